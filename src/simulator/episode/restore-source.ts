// Finds the data that a simulated `quorate restore` is asked for: in the store, on the operator's machine or on the nodes.

import { checkOldData, type ResumeRefusal, resumeRestore } from "../../control-plane/plan/restore/resume";
import { inputError } from "../../core/errors";
import type { RestoreAction } from "../../core/next-action";
import type { EtcdDeclaration } from "../../etcd/declaration";
import { contentSum, snapshotContent } from "../../etcd/world/new-ids";
import type { NodeObservation } from "../../nodes/observation";
import { memberOn } from "../etcd-on-nodes";
import { storeDirectory } from "../rehearsal/subject";
import type { StoredBackup, World } from "../world";
import type { Site } from "./site";

export interface SnapshotSource {
  readonly kind: "snapshot";
  readonly file: string;
  readonly sha256: string;
  readonly revision: number;
  /** Set if the source has the nodes' files too. */
  readonly backup?: StoredBackup;
}

export type Source = SnapshotSource | { readonly kind: "survivor"; readonly node: string };

/** Checks whether the operator can run the command. A data directory is not simulated as a source. */
export function hasSource({ world }: Site, { source }: RestoreAction): boolean {
  if (source.kind === "newest-backup") return world.backups?.[0] !== undefined;
  if (source.kind === "snapshot") return world.etcd?.backups.some(({ file }) => file === source.file) === true;
  return source.kind !== "data-directory";
}

/** "restart": the old members only need a start. @throws RecoveryError if the source does not exist. */
export function openSource(
  world: World,
  etcd: EtcdDeclaration,
  { source, rollBack }: RestoreAction,
  observations: readonly NodeObservation[],
): Source | ResumeRefusal | "restart" {
  if (source.kind === "survivor") return source;
  if (source.kind === "snapshot") {
    const { file, sha256, revision } = existing(world.etcd?.backups.find((kept) => kept.file === source.file));
    return { kind: "snapshot", file, sha256, revision };
  }
  if (source.kind !== "finish" && source.kind !== "go-back") {
    const backup = existing(world.backups?.[0]);
    return { ...opened(backup.sha256, backup.record.revision), backup };
  }
  const next = resumeRestore({ way: source.kind, rollBack }, etcd, observations);
  if (next.kind === "restart") return "restart";
  if (next.kind === "survivor" || next.kind === "refused") return next;
  const members = observations.flatMap(({ kind, node }) => (kind === "observed" && memberOn(world, node)) || []);
  if (next.kind === "snapshot") {
    const copy = existing(members.flatMap(({ snapshots }) => snapshots).find(({ sha256 }) => sha256 === next.sha256));
    return opened(copy.sha256, copy.revision);
  }
  const [newest] = members
    .flatMap(({ name, data, archive }) => [data, ...archive].map((own) => ({ ...own, directory: name })))
    .filter((data) => data.kind === "present")
    .filter(({ group, damage }) => world.etcd?.groups[group]?.clusterId === next.replaced.clusterId && !damage)
    .toSorted((a, b) => b.revision - a.revision);
  const old = checkOldData(next.replaced, newest);
  if ("reason" in old) return old;
  return opened(contentSum(snapshotContent(old.group, old.revision, false)), old.revision);
}

function existing<Found>(found: Found | undefined): Found {
  if (found === undefined) throw inputError("the source was not found");
  return found;
}

function opened(sha256: string, revision: number): SnapshotSource {
  return { kind: "snapshot", file: `${storeDirectory}/${sha256.slice(0, 12)}.db`, sha256, revision };
}
