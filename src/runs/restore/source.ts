// Opens and checks the data that `quorate restore` is asked to restore. Does not change a node.

import { dirname, join } from "node:path";
import type { DeclaredPlaces } from "../../backup/repository/node-backups";
import {
  type DataRequest,
  type DataSources,
  findBackup,
  type OpenedData,
  openData,
} from "../../backup/repository/open-data";
import { type SourceBackup, sourceBackup } from "../../backup/restore/source-backup";
import { identityOfBackup, identityOfFile, readLabel, writeLabel } from "../../backup/snapshot/label";
import type { ObserveOptions } from "../../control-plane/node-access";
import { advice, quorate } from "../../core/advice";
import type { Consents } from "../../core/consent";
import { inputError, unsupportedError } from "../../core/errors";
import { observedViews } from "../../etcd/assessment";
import type { CopyIdentity } from "../../etcd/identity";
import { heldClusters } from "../../etcd/plan/assess/cluster-identity";
import { identityOfUnused, ownIdentity } from "../../etcd/plan/assess/own-identity";
import { viewOf } from "../../etcd/plan/assess/views";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot } from "../../etcd-data/snapshot";
import { readRootUsers, writeWithoutAuthentication } from "../../etcd-data/users";
import type { NodeObservation } from "../../nodes/observation";
import { parseTime, zonedTimeText } from "../backup/point";
import { dataSources, located, originText, parseSource } from "../backup/source";
import { snapshotOfDirectory } from "./data-directory";
import { chooseFilesSource } from "./files-source";
import type { RestoreRequest, RestoreSession } from "./session";
import { sessionConsents } from "./session";
import { checkSource, leftOutOfSource } from "./source-risks";

/** What opening a source needs. It includes neither a stack nor nodes. */
export interface SourceSession extends Pick<RestoreSession, "context" | "options" | "directory"> {
  /** The stack's control plane, for its backup stores. Without it, a backup's ID, "latest" or a time needs --store. */
  readonly declared?: DeclaredPlaces | undefined;
}

interface Described {
  /** Completes "Restoring from ...". */
  readonly title: string;
  /** Equal for two commands that restore the same data. */
  readonly key: string;
  readonly warnings?: readonly string[];
}

export interface SnapshotData extends Described {
  readonly kind: "snapshot";
  readonly file: string;
  readonly sha256: string;
  readonly keys: KeySpace;
  /** Whose data this is. */
  readonly identity: CopyIdentity;
  /** The backup that has the nodes' files. Undefined for a snapshot file without --files-from. */
  readonly backup?: SourceBackup;
}

/** @throws RecoveryError if the time is invalid. */
export function requestedPoint(options: Pick<RestoreRequest, "at" | "backup">, nowMs: number): DataRequest {
  const { at, backup = "latest" } = options;
  return at === undefined ? parseSource(backup, nowMs) : { kind: "time", atMs: parseTime(at, nowMs) };
}

export type RestoreData = SnapshotData | (Described & { readonly kind: "survivor"; readonly node: string });

/** Names the exact time, because a time such as "10m ago" means other data in the next run. */
export function retryAdvice(point: DataRequest): string {
  return `run the same command again${point.kind === "time" ? ` with --at ${zonedTimeText(point.atMs)}` : ""}`;
}

/** @throws RecoveryError if the source is missing, damaged or from another cluster. */
export async function openSource(
  session: RestoreSession,
  point: DataRequest,
  observe: (wish: ObserveOptions) => Promise<readonly NodeObservation[]>,
): Promise<RestoreData> {
  const { options, etcd, site } = session;
  const node = options.survivor;
  // A crashed survivor has a snapshot, which was made from its log.
  if (node !== undefined && options.snapshot === undefined) {
    const retired = Object.entries(etcd.retired ?? {}).filter(([, { access }]) => access !== undefined);
    const names = [...Object.keys(etcd.members), ...retired.map(([name]) => name)];
    if (!names.includes(node))
      throw inputError(`node ${node} has no declared etcd member`, { hint: `use one of: ${names.join(", ")}` });
    return { kind: "survivor", node, title: `the data on ${node}`, key: `survivor ${node}` };
  }
  if (Object.values(site.controlPlane.nodes).some(({ access }) => access.kind === "simulated"))
    throw unsupportedError("cannot restore a backup or a snapshot file: simulated nodes have no etcd data", {
      hint: advice`select a stack with real nodes, or practice with ${quorate("drill", "lost-all-masters")}`,
    });
  const path = options.dataDir === undefined ? undefined : await snapshotOfDirectory(session, options.dataDir);
  const request = path === undefined ? await chooseFilesSource(session, point) : ({ kind: "path", path } as const);
  const opened = await openSnapshotData({ ...session, declared: site.controlPlane }, request);
  try {
    const observations = await observe({
      peerUrls: leftOutOfSource(session, opened.file).flatMap(({ peerUrls }) => peerUrls),
    });
    const consents = sessionConsents(session, observations);
    const views = observedViews(observations.map(viewOf));
    const [holder = "", directory = ""] = options.dataDir?.split(":") ?? [];
    const known = { ...opened.identity, ...identityOfUnused(views, { node: holder, path: directory }) };
    const data = { ...opened, identity: identityOfFile(opened.file, etcd, known) };
    await checkSource(session, data, observations);
    if (options.files === "none")
      listRequest(consents, "unchecked-files", data, "restore without checking the CA and the keys");
    const final = options.disableEtcdAuth === true ? withoutAuthentication(session, data, consents) : data;
    const ownIds = () =>
      ownIdentity({ etcd, views, history: site.history() }).generations.map(({ clusterId }) => clusterId);
    // The restore's record has named the old data, whichever cluster the nodes or the state have now.
    const wayBack = options.goBack === true && { replacedBy: [...heldClusters(views), ...ownIds()] };
    // The planner gets only the file. One that the operator has named keeps its own label.
    if (dirname(final.file) === session.directory)
      writeLabel(final.file, { identity: { ...data.identity, ...wayBack } });
    return final;
  } catch (error) {
    opened.keys.close();
    throw error;
  }
}

/** Lists a risk that only its own option causes. */
function listRequest(
  consents: Consents,
  kind: "unchecked-files" | "disable-etcd-auth",
  { key }: SnapshotData,
  summary: string,
): void {
  consents.accepts({ kind, where: "", facts: { source: key }, summary });
}

function withoutAuthentication(session: RestoreSession, data: SnapshotData, consents: Consents): SnapshotData {
  if (readRootUsers(data.file) === undefined) return data;
  listRequest(consents, "disable-etcd-auth", data, "turn off etcd's authentication");
  const file = join(session.directory, "without-authentication.db");
  const { sha256 } = writeWithoutAuthentication(data.file, file);
  const warning =
    "etcd's authentication will be off: afterwards, set the passwords with `etcdctl user passwd` and run `etcdctl auth enable`";
  const warnings = [...(data.warnings ?? []), warning];
  return { ...data, file, sha256, key: `${data.key} without authentication`, warnings };
}

/**
 * Opens --snapshot, or else `point`, with the files of --files-from. It does not check whose data this is. The caller closes `keys`.
 * @throws RecoveryError if the source is missing, damaged or empty.
 */
export async function openSnapshotData(session: SourceSession, point: DataRequest): Promise<SnapshotData> {
  const { context, options, directory, declared } = session;
  const sources = dataSources(context, options, async () => declared);
  const files = options.filesFrom === undefined ? undefined : await filesFrom(session, sources, options.filesFrom);
  const given: DataRequest = options.snapshot === undefined ? point : { kind: "path", path: options.snapshot };
  // The source of an unfinished restore was accepted when it began.
  const use = (options.filesOnly ?? options.finish) === true ? "inspect" : "restore";
  const data = await openData(located(context, options, given), sources, use);
  try {
    const { origin } = data;
    const { revision } = data.keys;
    // guard: restore-empty-snapshot
    if (revision <= 1)
      throw inputError(`${options.dataDir ?? originText(data)} is a snapshot of an empty etcd`, {
        hint: "use a snapshot from before the data was lost",
      });
    if (origin.kind === "file" && files === undefined && options.files === "replace")
      throw inputError("--files replace needs a backup: a snapshot file has only etcd's data", {
        hint: "pass the file with --snapshot and add --files-from, or remove --files",
      });
    const { file, sha256 } = data.saveSnapshot(join(directory, "restored.db"));
    const own =
      origin.kind === "backup" ? sourceBackup(origin.backup, sources.secrets, given.kind === "latest") : undefined;
    const backup = files?.backup ?? own;
    const title = `${options.title ?? `${titleOf(data, options)} (revision ${revision})`}${files ? `, with the files of backup ${files.backup.id}` : ""}`;
    const key = origin.kind === "file" ? `snapshot ${sha256}` : `backup ${origin.backup.record.clusterId} ${revision}`;
    const warnings = [...data.warnings, ...(files?.warnings ?? [])];
    return {
      kind: "snapshot",
      file,
      sha256,
      keys: openSnapshot(file),
      identity:
        origin.kind === "file" ? (readLabel(origin.path)?.identity ?? {}) : identityOfBackup(origin.backup.record),
      title,
      key,
      warnings,
      ...(backup && { backup }),
    };
  } finally {
    data.close();
  }
}

function titleOf(data: OpenedData, { dataDir }: RestoreRequest): string {
  const { origin } = data;
  if (origin.kind === "file") return dataDir === undefined ? `the snapshot ${origin.path}` : `the directory ${dataDir}`;
  const { backup, atMs } = origin;
  const place = backup.kind === "policy" ? backup.store.location : dirname(backup.folder);
  return `${originText(data)} in ${place}: the state at ${zonedTimeText(atMs)}`;
}

async function filesFrom({ context, options }: SourceSession, sources: DataSources, text: string) {
  const request = parseSource(text, Date.now());
  if (request.kind === "time")
    throw inputError("--files-from needs a backup, not a time", {
      hint: `pass a backup's ID or directory, or "latest"`,
    });
  const { backup, warnings } = await findBackup(located(context, options, request), sources);
  return { backup: sourceBackup(backup, sources.secrets, false), warnings };
}
