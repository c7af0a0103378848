// Turns an unused data directory on a node into a snapshot. Its WAL is replayed, because etcd acknowledges a write before the database has it.

import { mkdirSync, rmSync } from "node:fs";
import { join, posix } from "node:path";
import { isDiskFull } from "../../adapters/disk-full";
import { advice, quorate } from "../../core/advice";
import { inputError, isRecoveryError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { type ObservedView, observedViews } from "../../etcd/assessment";
import { findArchives, findUnusedData } from "../../etcd/plan/assess/unused-data";
import { kubeSystemKey, kubeSystemOf } from "../../etcd/probe/kube-system";
import { resolveMember } from "../../etcd/settings";
import type { KeySpace } from "../../etcd-data/key-space";
import { type Salvaged, salvage } from "../../etcd-data/salvage";
import { isRestorable } from "../../etcd-data/salvage/report";
import { writeSnapshot } from "../../etcd-data/write-snapshot";
import { refusal } from "./refusal";
import type { ObservedSession, RestoreSession } from "./session";

/** Returns the snapshot's path. `given` is NODE:DIR. @throws RecoveryError if the directory is missing, in use or damaged. */
export function snapshotOfDirectory(session: RestoreSession, given: string): Promise<string> {
  return readDirectory(session, given, (salvaged) => {
    const file = join(session.directory, "snapshot.db");
    writeSnapshot(file, salvaged, salvaged);
    return file;
  });
}

/**
 * Compares the chosen data with the newest unused directory of each other member, because a follower may lack acknowledged writes.
 * Returns warnings. @throws RecoveryError "blocked" if another member has later writes.
 */
export async function compareWithPeers(
  session: ObservedSession,
  given: string,
  keys: KeySpace,
): Promise<readonly string[]> {
  const { etcd, site, views } = session;
  const unused = findUnusedData(observedViews(views), site.history().lastClusterId);
  const unread: string[] = [];
  let newest = { directory: given, revision: keys.revision };
  for (const peer of Object.keys(etcd.members).filter((name) => !given.startsWith(`${name}:`))) {
    const path = unused.find(({ node, isOwn }) => node === peer && isOwn)?.path;
    const directory = `${peer}:${path}`;
    const revision =
      path === undefined
        ? undefined
        : await readIfIntact(session, directory, (data) =>
            uidOf(session, data) === uidOf(session, keys) ? data.revision : undefined,
          );
    if (revision === undefined) unread.push(peer);
    else if (revision > newest.revision) newest = { directory, revision };
  }
  // guard: restore-directory-behind-peer
  if (newest.directory !== given)
    throw refusal("restore-source-behind", {
      message: `${given} is at revision ${keys.revision}, but ${newest.directory} has revision ${newest.revision}`,
      nextStep: `run the same command with --data-dir ${quoteWord(newest.directory)}`,
    });
  // Each acknowledged write is on a majority of the members.
  if (unread.length <= Object.keys(etcd.members).length / 2) return [];
  return [
    `No intact data was found to compare on ${unread.join(", ")}. Writes that only those members had received are lost.`,
  ];
}

/**
 * Writes a snapshot of the newest data that a stopped cluster has left on the nodes, in place or archived. `unread` lists the members
 * without intact data. Every acknowledged write is on a majority.
 */
export async function snapshotOfCluster(session: RestoreSession, views: readonly ObservedView[], clusterId: string) {
  let newest: { readonly file: string; readonly directory: string; readonly revision: number } | undefined;
  const unread: string[] = [];
  for (const node of Object.keys(session.etcd.members)) {
    const data = views.find((view) => view.node === node)?.etcd.data;
    const isInPlace = data?.identity?.clusterId === clusterId && !data.isQuarantined;
    const path = isInPlace
      ? `${data.directory}/member`
      : data?.archives?.find((own) => own.clusterId === clusterId)?.path;
    const directory = `${node}:${path}`;
    const keep = (salvaged: Salvaged): true => {
      const { revision } = salvaged;
      if (newest !== undefined && revision <= newest.revision) return true;
      if (newest !== undefined) rmSync(newest.file);
      const file = join(session.directory, `cluster-${revision}.db`);
      newest = undefined;
      writeSnapshot(file, salvaged, salvaged);
      newest = { file, directory, revision };
      return true;
    };
    if (path === undefined || !(await readIfIntact(session, directory, keep))) unread.push(node);
  }
  return { newest, unread };
}

/** Returns the revision in the newest intact archive. Clients may have seen it, although no member has it any more. */
export async function archivedRevision(session: ObservedSession, warnings: string[]): Promise<number | undefined> {
  for (const { node, path } of findArchives(observedViews(session.views))) {
    const revision = await readIfIntact(session, `${node}:${path}`, (data) => data.revision);
    if (revision !== undefined) return revision;
    warnings.push(`Could not read the archive ${node}:${path}, so the restored cluster may reuse its revisions.`);
  }
  return undefined;
}

function uidOf({ etcd }: RestoreSession, data: KeySpace): string | undefined {
  return kubeSystemOf(data.get(kubeSystemKey(etcd))).uid;
}

/** Returns undefined if the directory is missing, in use or damaged. */
function readIfIntact<T>(
  session: RestoreSession,
  given: string,
  use: (salvaged: Salvaged) => T,
): Promise<T | undefined> {
  return readDirectory(session, given, use).catch((error) => {
    if (!isRecoveryError(error) || isDiskFull(error)) throw error;
    return undefined;
  });
}

async function readDirectory<T>(session: RestoreSession, given: string, use: (salvaged: Salvaged) => T): Promise<T> {
  const copy = join(session.directory, "member");
  await copyMember(session, given, copy);
  const salvaged = salvage({ databaseFile: join(copy, "db"), walDirectory: copy });
  try {
    // guard: restore-damaged-directory
    if (!isRestorable(salvaged.report))
      throw refusal("restore-source-damaged", {
        message: `the data in ${given} is damaged`,
        problems: salvaged.report.database.problems.slice(0, 3),
        nextStep: advice`copy the directory to this machine and run ${quorate("salvage")} on it, or remove --data-dir to restore the newest backup`,
      });
    return use(salvaged);
  } finally {
    salvaged.close();
    rmSync(copy, { recursive: true });
  }
}

async function copyMember({ etcd, nodes }: RestoreSession, given: string, into: string): Promise<void> {
  const [, node = "", path = ""] = /^([^:]+):(\/.*)$/.exec(given) ?? [];
  const names = Object.keys(etcd.members);
  const member = names.includes(node) ? resolveMember(etcd, node) : undefined;
  if (member === undefined)
    throw inputError(`--data-dir must be an etcd node and an absolute path, not ${JSON.stringify(given)}`, {
      hint: `for example, pass ${names[0]}:/var/lib/etcd/member.bak`,
    });
  const problems: string[] = [];
  const [own, inner] = [posix.resolve(path), posix.resolve(path, "member")];
  // An archive has a separate WAL beside its `member`.
  const layouts = [[own, own], [inner, inner], ...(member.walDirectory === undefined ? [] : [[inner, own]])];
  for (const [directory, walParent] of layouts) {
    rmSync(into, { recursive: true, force: true });
    mkdirSync(into, { mode: 0o700 });
    const separateWal = directory === `${member.dataDirectory}/member` ? member.walDirectory : undefined;
    const outcome = await nodes.copyWal?.(node, separateWal ?? `${walParent}/wal`, into, `${directory}/snap`);
    if (outcome?.kind === "done") return;
    if (outcome !== undefined) problems.push(outcome.message);
  }
  throw inputError(`could not copy the etcd data in ${given}`, {
    problems,
    hint: `pass a directory with snap/db and wal that no running etcd uses; an interrupted restore may have moved it to ${member.archiveDirectory}`,
  });
}
