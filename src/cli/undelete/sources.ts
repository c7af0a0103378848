// Opens the sources of deleted objects: etcd's uncompacted history, a backup with its journal, a snapshot file, and the WAL.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { keysOfBackup } from "../../backup/store/backup-files";
import { realEtcdOf } from "../../backup/store/live-snapshot";
import { openStore } from "../../backup/store/open-store";
import { openPoint, type PointRequest } from "../../backup/store/point-in-time";
import { listPolicyBackups } from "../../backup/store/repository";
import type { BackupPolicy } from "../../control-plane/backup-policy";
import { inputError, RecoveryError } from "../../core/errors";
import { walDirectoryOf } from "../../etcd/directories";
import { resolveMember } from "../../etcd/settings";
import { openSnapshot } from "../../etcd-data/snapshot";
import { walPuts } from "../../etcd-data/wal";
import {
  changedVersions,
  datedRevisions,
  deletedVersions,
  historyOf,
  revisionAt,
} from "../../objects/undelete/history";
import { indexKeySpace, indexVersions, type ObjectIndex } from "../../objects/undelete/object-index";
import { safeLine } from "../../objects/undelete/undelete-text";
import { zonedTimeText } from "../backup/point-option";
import type { LiveCluster, Workspace } from "./cluster";
import type { UndeleteRequest } from "./request";

export interface Source {
  readonly kind: "history" | "backup" | "snapshot" | "wal";
  readonly description: string;
  readonly objects: ObjectIndex;
  readonly warnings: readonly string[];
}

/** Opens the history in the live snapshot, or the objects and the history in `file`. */
export function openHistory({ own }: Workspace, cluster: LiveCluster, atMs: number | undefined, file?: string): Source {
  const { options } = cluster;
  const path = file ?? cluster.file;
  const [kind, name] = file === undefined ? (["history", "etcd's history"] as const) : (["snapshot", file] as const);
  const snapshot = own(openSnapshot(path));
  const { compactedRevision } = snapshot;
  const dated = datedRevisions(snapshot.events(compactedRevision), options.keys);
  const start = dated[0] && zonedTimeText(Math.ceil(dated[0].atMs / 1000) * 1000);
  if (atMs !== undefined) {
    const point = revisionAt(dated, atMs);
    if (point === undefined)
      throw inputError(`${name} does not reach back to ${zonedTimeText(atMs)}`, {
        hint: `${start === undefined ? "it has no lease renewals to tell the time by" : `it starts at ${start}`}; leave out --at, or try --from wal`,
      });
    const objects = indexKeySpace(own(openSnapshot(path, { revision: point.revision })), options);
    const description = `${name} at ${zonedTimeText(point.atMs)} (revision ${point.revision}), by the nodes' clocks`;
    return { kind, description, objects, warnings: [] };
  }
  const compacted = compactedRevision > 0 ? own(openSnapshot(path, { revision: compactedRevision })) : undefined;
  const history = historyOf(snapshot, compacted);
  if (file === undefined) {
    const description = `the deletions in etcd's history since ${start ?? `revision ${compactedRevision}`}`;
    return { kind, description, objects: indexVersions(deletedVersions(history), options), warnings: [] };
  }
  const changed = indexVersions(changedVersions(history, compactedRevision), options);
  const objects = new Map([...indexKeySpace(snapshot, options), ...changed]);
  return { kind, description: `${file} (revision ${snapshot.revision}), with its history`, objects, warnings: [] };
}

export async function openBackup(
  { own }: Workspace,
  { options }: LiveCluster,
  { source, atMs, identities }: UndeleteRequest,
  policy: BackupPolicy,
  env: NodeJS.ProcessEnv,
): Promise<Source> {
  const store = openStore(policy.store, env);
  const request = async (): Promise<PointRequest> => {
    if (atMs !== undefined) return { kind: "time", atMs };
    // Not "latest": the journal's end already has the deletion.
    const id = ("id" in source ? source.id : undefined) ?? (await listPolicyBackups(store)).records[0]?.id;
    if (id !== undefined) return { kind: "backup", id };
    throw inputError(`${store.location} has no readable backup`, { hint: "try --from history, then --from wal" });
  };
  const point = own(await openPoint(store, await request(), identities));
  const keys = [...options.keys, ...(await keysOfBackup(store, point.record, identities))];
  const time = zonedTimeText(point.atMs);
  const name = `backup ${point.record.id}`;
  const description =
    point.keys.revision > point.record.revision ? `${name} and the journal, at ${time}` : `${name}, as of ${time}`;
  return {
    kind: "backup",
    description,
    objects: indexKeySpace(point.keys, { ...options, keys }),
    warnings: point.warnings,
  };
}

/** Uses the first member whose log can be copied. */
export async function openWal(
  { controlPlane, nodes, directory, notify }: Workspace,
  cluster: LiveCluster,
): Promise<Source> {
  const problems: string[] = [];
  for (const [index, node] of cluster.nodeNames.entries()) {
    const member = resolveMember(realEtcdOf(controlPlane), node);
    if (member === undefined) continue;
    const into = join(directory, `wal-${index}`);
    mkdirSync(into, { mode: 0o700 });
    notify(`${node}: download the write-ahead log`);
    const outcome = await nodes.copyWal?.(node, walDirectoryOf(member), into);
    if (outcome?.kind !== "done") {
      problems.push(safeLine(`${node}: ${outcome?.message ?? "no connection"}`));
      continue;
    }
    const warnings = [
      "the log has only the objects written in its last 5 files, and includes objects that were deleted on purpose",
      "an object may come back with a change that the API server had rejected; check each one",
    ];
    const objects = indexVersions(walPuts(into, "/"), cluster.options);
    return { kind: "wal", description: `etcd's write-ahead log on ${node}`, objects, warnings };
  }
  const message = "could not copy the write-ahead log of any member";
  const hint = "check etcd.dataDirectory and etcd.walDirectory in the declaration";
  throw new RecoveryError({ code: "command-failed", message, problems, hint, retriable: true });
}
