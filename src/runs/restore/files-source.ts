// Chooses and checks the backup for `quorate restore --files-only` with --path, --from or --replace-authorities. The newest backup may
// have been taken after the accident, and then has the wrong keys or lacks the file.

import { posix } from "node:path";
import { isWithin } from "../../backup/plan/restore-files";
import type { ArchivedFiles } from "../../backup/repository/file-archive";
import {
  archivedNodes,
  type BackupPlaces,
  type BackupSecrets,
  findBackups,
  type NodeBackup,
  readNodeFiles,
} from "../../backup/repository/node-backups";
import { type DataRequest, findBackup } from "../../backup/repository/open-data";
import { identifyKeyFile, idsOf, keyIdsIn } from "../../certificates/key-material";
import { sharesFingerprint } from "../../certificates/observation";
import { isCaCertificatePath } from "../../certificates/rules";
import { filesOfKind, knownCas } from "../../control-plane/plan/certificates/declared-credentials";
import { advice, quorate } from "../../core/advice";
import { inputError, isRecoveryError } from "../../core/errors";
import type { RestoreFiles } from "../../etcd/restore-files";
import type { RecordedControlPlane } from "../../stack/recorded-control-plane";
import { dataSources, located } from "../backup/source";
import type { RestoreRequest, RestoreSession } from "./session";

type Site = Pick<RecordedControlPlane, "controlPlane" | "history">;
type Archives = ReadonlyMap<string, ArchivedFiles>;

export interface WantedFiles {
  /** The node whose archive is used. */
  readonly node: string;
  readonly paths: readonly string[];
}

interface Selection {
  readonly site: Site;
  readonly options: Pick<RestoreRequest, "path">;
}

/** Returns the values of --path by node, or undefined if there are none. @throws RecoveryError if one is invalid. */
export function selectedPaths({ site, options: { path: given = [] } }: Selection): RestoreFiles["paths"] {
  const nodes = Object.keys(site.controlPlane.nodes);
  const selected: Record<string, string[]> = {};
  for (const text of given) {
    const [, node, path] = /^(?:([^/:]+):)?(\/[^\n\0]*)$/.exec(text) ?? [];
    if (path === undefined)
      throw inputError(`invalid --path ${JSON.stringify(text)}`, { hint: "pass an absolute path, or NODE:PATH" });
    if (node !== undefined && !nodes.includes(node))
      throw inputError(`--path names the unknown node ${node}`, { hint: `use one of: ${nodes.join(", ")}` });
    for (const name of node === undefined ? nodes : [node])
      selected[name] = [...(selected[name] ?? []), posix.resolve(path)];
  }
  return given.length === 0 ? undefined : selected;
}

/** Returns the request for the backup to use. @throws RecoveryError if that backup cannot provide the selected files. */
export async function chooseFilesSource(session: RestoreSession, point: DataRequest): Promise<DataRequest> {
  const { context, options, site } = session;
  const { from, replaceAuthorities } = options;
  const selected = selectedPaths(session);
  if ((selected ?? from ?? replaceAuthorities) === undefined || point.kind === "time") return point;
  const wanted = Object.keys(selected ?? site.controlPlane.nodes).map((node) => ({
    node: from ?? node,
    paths: selected?.[node] ?? ["/"],
  }));
  const sources = dataSources(context, options, async () => site.controlPlane);
  const backup =
    options.backup === undefined
      ? await chooseBackup(site, wanted, sources.secrets, await sources.places())
      : (await findBackup(located(context, options, point), sources)).backup;
  const archives = await readNodeFiles(backup, sources.secrets);
  const lacking = findLacking(archives, wanted);
  if (lacking !== undefined)
    throw inputError(`backup ${backup.id} does not have ${lacking}`, {
      hint: `check the path, name another backup, or take the shared files of another node with --from (the backup has ${archivedNodes(backup).join(", ")})`,
    });
  const disputed = replaceAuthorities === true && from === undefined ? findDisputedCa(archives) : undefined;
  // guard: replace-authorities-from-disputed-backup
  if (disputed !== undefined)
    throw inputError(`the nodes had different versions of ${disputed} when backup ${backup.id} was taken`, {
      hint: "name a node that had the right CAs with --from, or name an older backup",
    });
  return options.backup === undefined ? { kind: "backup", id: backup.id } : point;
}

/** Returns the newest backup that has the wanted files, with the cluster's CAs and the declared versions of the keys. */
export async function chooseBackup(
  site: Site,
  wanted: readonly WantedFiles[],
  secrets: BackupSecrets,
  places: BackupPlaces,
): Promise<NodeBackup> {
  const { backups } = await findBackups(places);
  const hint = advice`name a backup from ${quorate("backup", "list")}`;
  let firstError: unknown;
  for (const backup of backups) {
    const archives = await readNodeFiles(backup, secrets).catch((error) => {
      if (!isRecoveryError(error)) throw error;
      firstError ??= error;
      return undefined;
    });
    if (archives === undefined) continue;
    const filesOf = ({ node }: WantedFiles): ArchivedFiles => archives.get(node) ?? new Map();
    const [rotated] = wanted.flatMap((own) => findOtherEncryption(filesOf(own), site, own) ?? []);
    // guard: restore-files-rotated-encryption
    if (rotated !== undefined)
      throw inputError(`backup ${backup.id} has another version of ${rotated} than the declared one`, {
        hint: advice`${hint} that was taken after the last rotation of the encryption key`,
      });
    const archived = wanted.filter(({ node }) => archives.has(node));
    // guard: restore-files-other-identity
    if (!archived.every((own) => hasRecordedKeys(filesOf(own), site, own))) continue;
    if (findLacking(archives, wanted) === undefined) return backup;
  }
  throw (
    firstError ??
    inputError("no backup has these files with the cluster's recorded CAs and keys", {
      hint: advice`check the paths, ${hint}, or take the shared files of another node with --from`,
    })
  );
}

/** Returns a wanted path that none of its nodes' archives has. */
function findLacking(archives: Archives, wanted: readonly WantedFiles[]): string | undefined {
  for (const path of new Set(wanted.flatMap(({ paths }) => paths))) {
    const nodes = wanted.filter(({ paths }) => paths.includes(path)).map(({ node }) => node);
    const has = (node: string) =>
      archives
        .get(node)
        ?.keys()
        .some((file) => isWithin(file, [path]));
    if (!nodes.some(has)) return `${path} of ${[...new Set(nodes)].join(" or ")}`;
  }
  return undefined;
}

/** Returns a CA on which the archives disagree. */
function findDisputedCa(archives: Archives): string | undefined {
  const shared: Record<string, readonly string[]> = {};
  for (const [path, content] of archives.values().flatMap((files) => files.entries())) {
    if (!isCaCertificatePath(path)) continue;
    shared[path] = keyIdsIn("certificate", String(content)).filter((id) => shared[path]?.includes(id) ?? true);
  }
  return Object.keys(shared).find((path) => shared[path]?.length === 0);
}

/** Returns the path of a wanted encryption configuration that is valid, but not as declared. */
function findOtherEncryption(files: ArchivedFiles, { controlPlane }: Site, { node, paths }: WantedFiles) {
  return filesOfKind(controlPlane, node, "key").find(([path, { contains, fingerprint }]) => {
    const content = contains === "encryption" && isWithin(path, paths) ? files.get(path) : undefined;
    return content !== undefined && identifyKeyFile(contains, content)?.ids.includes(fingerprint) === false;
  })?.[0];
}

function hasRecordedKeys(files: ArchivedFiles, { controlPlane, history }: Site, { node, paths }: WantedFiles): boolean {
  const isWanted = (path: string) => isWithin(path, paths);
  const cas = knownCas(controlPlane, history().lastAuthorities);
  const hasCas = Object.entries(cas).every(
    ([path, ids]) =>
      !files.has(path) ||
      !isCaCertificatePath(path) ||
      sharesFingerprint(ids, keyIdsIn("certificate", String(files.get(path)))),
  );
  const hasKeys = filesOfKind(controlPlane, node, "key")
    .filter(([path]) => isWanted(path))
    .every(([path, entry]) => {
      const content = files.get(path);
      const ids = (content && identifyKeyFile(entry.contains, content)?.ids) ?? [];
      return sharesFingerprint(ids, [...idsOf(entry), ...Object.values(cas).flat()]);
    });
  return hasCas && hasKeys;
}
