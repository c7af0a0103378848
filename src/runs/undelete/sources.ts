// Opens the sources that need no search: the state at a time, and the WAL.

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { realEtcdOf } from "../../backup/create/live-snapshot";
import { readEncryptionKeys } from "../../backup/repository/node-backups";
import { type DataRequest, type OpenedData, openData } from "../../backup/repository/open-data";
import { inputError, RecoveryError } from "../../core/errors";
import { walDirectoryOf } from "../../etcd/directories";
import { resolveMember } from "../../etcd/settings";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";
import { walPuts } from "../../etcd-data/wal";
import { datedRevisions, revisionAt } from "../../objects/undelete/history";
import type { Origin } from "../../objects/undelete/lives";
import { type IndexOptions, indexKeySpace, indexVersions } from "../../objects/undelete/object-index";
import { safeLine } from "../../objects/undelete/undelete-text";
import { zonedTimeText } from "../backup/point";
import { originText } from "../backup/source";
import type { LiveCluster, NodeWorkspace } from "./cluster";
import type { Source, Target, Workspace } from "./workspace";

/** The API server renews its own lease every 10 seconds. */
const undatedMsMax = 15_000;

export function originOf(data: OpenedData): Origin {
  return { kind: data.origin.kind === "file" ? "snapshot" : "backup", name: originText(data) };
}

/** Adds the encryption keys that a backup has. */
export async function optionsFor({ origin }: OpenedData, { options, sources }: Target): Promise<IndexOptions> {
  const keys = origin.kind === "backup" ? await readEncryptionKeys(origin.backup, sources.secrets) : [];
  return { ...options, keys: [...options.keys, ...keys] };
}

/** Opens the state at a time: from the journal, or from the history in a database. */
export async function openAtTime(
  { own }: Workspace,
  target: Target,
  atMs: number,
  where: DataRequest | { readonly kind: "history"; readonly file: string },
): Promise<Source> {
  if (where.kind === "history") {
    const origin = { kind: "history", name: "etcd's history" } as const;
    return historyAt(own(openSnapshot(where.file)), origin, atMs, target.options);
  }
  const data = own(await openData(where, target.sources));
  const [origin, options] = [originOf(data), await optionsFor(data, target)];
  const { warnings } = data;
  if (where.kind !== "time") return { ...historyAt(data.snapshot, origin, atMs, options), warnings };
  const description = `${origin.name}, at ${zonedTimeText(atMs)}`;
  return { kind: "backup", description, objects: indexKeySpace(data.keys, options), warnings, doubts: [], others: [] };
}

function historyAt(snapshot: Snapshot, { kind, name }: Origin, atMs: number, options: IndexOptions): Source {
  const dated = datedRevisions(snapshot.events(snapshot.compactedRevision), options.keys);
  const point = revisionAt(dated, atMs);
  if (point === undefined) {
    const start = dated[0] && zonedTimeText(Math.ceil(dated[0].atMs / 1000) * 1000);
    throw inputError(`${name} does not reach back to ${zonedTimeText(atMs)}`, {
      hint: `${start === undefined ? "it has no lease renewals to tell the time by" : `it starts at ${start}`}; leave out --at, or try --from wal`,
    });
  }
  const time = zonedTimeText(point.atMs);
  return {
    kind,
    description: `${name} at ${time} (revision ${point.revision}), by the nodes' clocks`,
    objects: indexVersions(snapshot.entriesAt(point.revision), options),
    warnings: [],
    doubts: atMs - point.atMs > undatedMsMax ? [`the objects are as of ${time}; later changes are missing`] : [],
    others: [],
  };
}

/** Uses the first member whose log can be copied. */
export async function openWal(
  { controlPlane, nodes, directory, notify }: NodeWorkspace,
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
    const doubts = [
      "the log has only the objects written in its last 5 files, and includes objects that were deleted on purpose",
      "an object may come back with a change that the API server had rejected; check each one",
    ];
    const objects = indexVersions(walPuts(into, "/"), cluster.options);
    return { kind: "wal", description: `etcd's write-ahead log on ${node}`, objects, warnings: [], doubts, others: [] };
  }
  const message = "could not copy the write-ahead log of any member";
  const hint = "check etcd.dataDirectory and etcd.walDirectory in the declaration";
  throw new RecoveryError({ code: "command-failed", message, problems, hint, retriable: true });
}
