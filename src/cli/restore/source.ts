// Opens and checks the data that `quorate restore` is asked to restore. Does not change a node.

import { join, resolve } from "node:path";
import type { PolicyRecord } from "../../backup/policy-record";
import { openStore } from "../../backup/store/open-store";
import { namedBackup, type PointRequest } from "../../backup/store/point-in-time";
import { fetchBackupFile, listPolicyBackups } from "../../backup/store/repository";
import { sharedStoreWarnings } from "../../backup/store/verify-origin";
import { blockedError, inputError, unsupportedError } from "../../core/errors";
import { lacksUid } from "../../etcd/kube-system";
import { withDeclaredIdentity } from "../../etcd/plan/emptied";
import { kubeSystemKey, kubeSystemOf } from "../../etcd/probe/kube-system";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot, verifySnapshotHash } from "../../etcd-data/snapshot";
import { readRootUsers, writeWithoutAuthentication } from "../../etcd-data/users";
import { readIdentities } from "../backup/identity";
import { zonedTimeText } from "../backup/point-option";
import { foreignMembers, type OpenedStore, writePoint } from "../backup/point-source";
import { policyOf } from "../backup/site";
import { locate } from "../context";
import { snapshotOfDirectory } from "./data-directory";
import type { RestoreSession } from "./session";

export { requestedPoint } from "../backup/point-source";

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
  /** The backup that has the nodes' files. Undefined for a snapshot file without --files-from. */
  readonly backup?: SourceBackup;
}

export interface SourceBackup {
  readonly id: string;
  readonly takenAt: string;
  readonly isLatest: boolean;
  /** The nodes whose files the backup has. */
  readonly nodes: readonly string[];
  /** Writes a node's files to `tarFile`, verified and uncompressed. */
  fetchArchive(node: string, tarFile: string): Promise<void>;
}

export function sourceBackup(
  { store, identities }: OpenedStore,
  record: PolicyRecord,
  isLatest: boolean,
): SourceBackup {
  const archives = record.files.filter(({ role }) => role === "files");
  const fetchArchive = async (node: string, tarFile: string): Promise<void> => {
    for (const file of archives.filter((archive) => archive.node === node))
      await fetchBackupFile(store, record, file, identities, tarFile);
  };
  const nodes = archives.flatMap(({ node }) => node ?? []);
  return { id: record.id, takenAt: record.takenAt, isLatest, nodes, fetchArchive };
}

export type RestoreData = SnapshotData | (Described & { readonly kind: "survivor"; readonly node: string });

/** Names the exact time, because a time such as "10m ago" means other data in the next run. */
export function retryAdvice(point: PointRequest): string {
  return `run the same command again${point.kind === "time" ? ` with --at ${zonedTimeText(point.atMs)}` : ""}`;
}

/** @throws RecoveryError if the source is missing, damaged or from another cluster. */
export async function openSource(session: RestoreSession, point: PointRequest): Promise<RestoreData> {
  const { options, etcd, site } = session;
  const node = options.survivor;
  if (node !== undefined) {
    const retired = Object.entries(etcd.retired ?? {}).filter(([, { access }]) => access !== undefined);
    const names = [...Object.keys(etcd.members), ...retired.map(([name]) => name)];
    if (!names.includes(node))
      throw inputError(`node ${node} has no declared etcd member`, { hint: `use one of: ${names.join(", ")}` });
    return { kind: "survivor", node, title: `the data on ${node}`, key: `survivor ${node}` };
  }
  if (Object.values(site.controlPlane.nodes).some(({ access }) => access.kind === "simulated"))
    throw unsupportedError("cannot restore a backup or a snapshot file: simulated nodes have no etcd data", {
      hint: "select a stack with real nodes, or practice with `quorate drill lost-all-masters`",
    });
  const file = options.dataDir === undefined ? options.snapshot : await snapshotOfDirectory(session, options.dataDir);
  const data = checkIdentity(
    session,
    file === undefined ? await openBackup(session, point) : await openFile(session, file),
  );
  // guard: restore-other-clusters-snapshot
  if (options.otherCluster !== true) requireOwnCluster(session, data);
  return options.disableEtcdAuth === true ? withoutAuthentication(session, data) : data;
}

function withoutAuthentication({ directory }: RestoreSession, data: SnapshotData): SnapshotData {
  if (readRootUsers(data.file) === undefined) return data;
  const file = join(directory, "without-authentication.db");
  const { sha256 } = writeWithoutAuthentication(data.file, file);
  const warning =
    "etcd's authentication will be off: afterwards, set the passwords with `etcdctl user passwd` and run `etcdctl auth enable`";
  const warnings = [...(data.warnings ?? []), warning];
  return { ...data, file, sha256, key: `${data.key} without authentication`, warnings };
}

export function openPolicyStore({ context, options, site }: RestoreSession): OpenedStore {
  return { store: openStore(policyOf(site).store, context.env), identities: readIdentities(context, options) };
}

async function backupWithFiles(session: RestoreSession, id: string) {
  const opened = openPolicyStore(session);
  const backups = await listPolicyBackups(opened.store);
  const record = namedBackup(opened.store, backups, id);
  return { ...sourceBackup(opened, record, false), warnings: sharedStoreWarnings(record, backups.records) };
}

async function openFile(session: RestoreSession, given: string): Promise<SnapshotData> {
  const { context, options } = session;
  const backup = options.filesFrom === undefined ? undefined : await backupWithFiles(session, options.filesFrom);
  const file = resolve(locate(context, options).cwd, given);
  const { sha256 } = verifySnapshotHash(file);
  const keys = openSnapshot(file);
  // guard: restore-empty-snapshot
  if (keys.revision <= 1) {
    keys.close();
    throw inputError(`${options.dataDir ?? file} is a snapshot of an empty etcd`, {
      hint: "use a snapshot from before the data was lost",
    });
  }
  const files = backup === undefined ? "" : `, with the files of backup ${backup.id}`;
  const origin = options.dataDir === undefined ? `the snapshot ${file}` : `the directory ${options.dataDir}`;
  const title = `${origin} (revision ${keys.revision})${files}`;
  return {
    kind: "snapshot",
    file,
    sha256,
    keys,
    title,
    key: `snapshot ${sha256}`,
    ...(backup && { backup, warnings: backup.warnings }),
  };
}

async function openBackup(session: RestoreSession, request: PointRequest): Promise<SnapshotData> {
  const opened = openPolicyStore(session);
  const file = join(session.directory, "snapshot.db");
  const { record, sha256, revision, title, warnings } = await writePoint(opened, request, file);
  return {
    kind: "snapshot",
    file,
    sha256,
    keys: openSnapshot(file),
    title,
    key: `backup ${record.clusterId} ${revision}`,
    warnings,
    backup: sourceBackup(opened, record, request.kind === "latest"),
  };
}

function compareUids({ etcd, site }: RestoreSession, keys: KeySpace) {
  const recorded = withDeclaredIdentity(etcd, site.history()).lastKubeSystem;
  if (recorded === undefined) return undefined;
  const found = kubeSystemOf(keys.get(kubeSystemKey(etcd)));
  return { recorded, uid: found.uid ?? "none", isOther: lacksUid(found, recorded) };
}

/**
 * Refuses a directory with another cluster's data, because `up` offers directories without opening them. Another source only gets a
 * warning: the stack may have been created for the new cluster that the restore replaces.
 */
function checkIdentity(session: RestoreSession, data: SnapshotData): SnapshotData {
  const uids = compareUids(session, data.keys);
  if (uids?.isOther !== true) return data;
  const message = `the data is from another cluster: the UID of kube-system is ${uids.uid}, but the stack records ${uids.recorded}`;
  // guard: restore-other-clusters-directory
  if (session.options.dataDir !== undefined && session.options.otherCluster !== true) {
    data.keys.close();
    throw blockedError(message, [], {
      hint: "use another directory or a backup; to restore this data anyway, pass --other-cluster",
    });
  }
  return { ...data, warnings: [...(data.warnings ?? []), message] };
}

function requireOwnCluster(session: RestoreSession, { file, keys }: SnapshotData): void {
  const { etcd, site, options } = session;
  // A directory that etcdutl restored with its defaults lists a member at localhost.
  if (options.dataDir !== undefined && compareUids(session, keys)?.isOther === false) return;
  const members = foreignMembers(file, etcd, site.history().lastClusterId);
  if (members.length === 0) return;
  keys.close();
  throw blockedError("the snapshot may be from another cluster: its members are not the declared ones", members, {
    hint: "check the stack and the source; if the machines have new names or addresses, pass --other-cluster",
  });
}
