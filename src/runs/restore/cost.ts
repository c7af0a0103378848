// Works out what a restore does to the objects. It compares the source with the data of the newest member, running or
// stopped. If no member has any, it uses the newest state in the backup store.

import { join } from "node:path";
import { isDiskFull } from "../../adapters/disk-full";
import { saveLiveSnapshot } from "../../backup/create/live-snapshot";
import { findBackups } from "../../backup/repository/node-backups";
import { type OpenedData, openData } from "../../backup/repository/open-data";
import { readStoppedMember, saveMemberSnapshot } from "../../backup/restore/member-data";
import { observeAll } from "../../control-plane/converge/round";
import { newestResponder } from "../../control-plane/plan/restore/request";
import { isRecoveryError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { observedViews } from "../../etcd/assessment";
import { clusterHeldBy, mayRun, revisionHeldBy } from "../../etcd/observation";
import { hashDoubtOf, hashDoubtTexts } from "../../etcd/plan/assess/corruption";
import { describeUnused, findArchives, findUnusedData } from "../../etcd/plan/assess/unused-data";
import { viewOf } from "../../etcd/plan/assess/views";
import { hasUsableData } from "../../etcd/plan/restore/held-data";
import { isBlank } from "../../etcd/planning";
import type { KeySpace } from "../../etcd-data/key-space";
import { openSnapshot } from "../../etcd-data/snapshot";
import type { NodeObservation } from "../../nodes/observation";
import { diffKeySpaces, type ObjectDiff } from "../../objects/diff";
import type { EncryptionKeys } from "../../objects/encryption";
import { zonedTimeText } from "../backup/point";
import { backupPlaces, dataSources } from "../backup/source";
import type { ObservedSession } from "./session";
import type { SnapshotData } from "./source";

export interface RestoreCost {
  /** Sentences that say what the source was compared with, and what could not be compared. */
  readonly notes: readonly string[];
  readonly diff?: ObjectDiff;
  /** A verified snapshot of the data that the restore replaces. */
  readonly currentFile?: string;
}

const optionalStoreMs = 10_000;
const noKeys: KeySpace = { revision: 0, entries: () => [], get: () => undefined, close: () => undefined };

export async function costOfSnapshot(
  session: ObservedSession,
  source: SnapshotData,
  encryptionKeys: EncryptionKeys,
): Promise<RestoreCost> {
  const notes: string[] = [];
  const compare = (current: KeySpace, note: string): RestoreCost => {
    try {
      return { notes: [...notes, note], diff: diffKeySpaces(current, source.keys, encryptionKeys) };
    } finally {
      current.close();
    }
  };
  const compareOn = (node: string, current: KeySpace): RestoreCost =>
    compare(current, `Compared with the data on ${node} (revision ${current.revision}):`);
  const read = <T>(node: string, action: () => Promise<T>) =>
    orNote(notes, `Could not read the data on ${node}`, action);
  const { nodes, etcd, directory } = session;
  const views = observedViews(session.views);
  // The way back must not come from a corrupt member. Two hashes show that there is one, and three which it is.
  const canCompare = views.filter((view) => view.etcd.status.kind === "seen").length > 1;
  const hashed = canCompare ? await observeAll(session.site.controlPlane, nodes) : undefined;
  const compared = hashed?.map(viewOf) ?? views;
  const responder = newestResponder(compared);
  const doubt = responder && hashDoubtOf(compared, responder);
  if (doubt) notes.push(`The way back comes from ${responder}, whose data ${hashDoubtTexts[doubt]}.`);
  const currentFile = responder && (await read(responder, () => saveCurrentData(session, responder, hashed)));
  const saved = knownFields({ currentFile });
  const [newest] = views
    .filter((view) => view.node in etcd.members && hasUsableData(view.etcd))
    .sort((a, b) => (revisionHeldBy(b.etcd) ?? 0) - (revisionHeldBy(a.etcd) ?? 0) || +mayRun(b.etcd) - +mayRun(a.etcd));
  if (newest !== undefined && newest.etcd.status.kind !== "seen") {
    const { node } = newest;
    const use = (keys: KeySpace) => compareOn(node, keys);
    const cost = await read(node, () => readStoppedMember(nodes, etcd, node, directory, use));
    if (cost !== undefined) return { ...cost, ...saved };
  } else if (responder !== undefined && currentFile !== undefined) {
    const cost = await read(responder, async () => compareOn(responder, openSnapshot(currentFile)));
    if (cost !== undefined) return { ...cost, ...saved };
  }
  const unknown =
    "The data on the nodes was not compared, so the number of objects that will vanish or revert is unknown.";
  // guard: count-objects-of-unread-data
  if (newest !== undefined) return { notes: [...notes, unknown], ...saved };
  const hasRemains = Object.keys(etcd.members).some((node) => {
    const seen = views.find((view) => view.node === node)?.etcd;
    return seen === undefined || (!isBlank(seen) && revisionHeldBy(seen) !== 1);
  });
  if (hasRemains) notes.push(unknown);
  if (hasStore(session) && source.backup?.isLatest !== true) {
    const cost = await orNote(notes, "Could not read the newest backup", async () => {
      const { keys, origin, close } = await openLatest(session);
      const time = origin.kind === "backup" ? ` (${zonedTimeText(origin.atMs)})` : "";
      try {
        return compare(keys, `Compared with the newest state in the store${time}:`);
      } finally {
        close();
      }
    });
    if (cost !== undefined) return cost;
  }
  if (hasRemains) return { notes };
  return compare(
    noKeys,
    "No newer data could be read, so every object is listed as coming back, and later changes cannot be listed.",
  );
}

/** A damaged member's files can hold writes that no backup has. A snapshot file may already be the result of a salvage. */
export function salvageAdvice({ views, options }: ObservedSession): readonly string[] {
  if ((options.snapshot ?? options.dataDir) !== undefined) return [];
  const observed = observedViews(views);
  const archives = observed.some(({ etcd }) => hasUsableData(etcd)) ? [] : findArchives(observed);
  const unused = [...findUnusedData(observed, undefined), ...archives]
    .slice(0, 1)
    .map((data) => `${describeUnused(data)} has etcd data too. If that is newer, restore it with --data-dir.`);
  if (newestResponder(views) !== undefined) return unused;
  const holders = observedViews(views).filter(
    ({ etcd: { data } }) => data.state === "present" || data.identity !== undefined,
  );
  if (holders.length === 0) return unused;
  const nodes = holders.map(({ node }) => node).join(", ");
  return [
    ...unused,
    `etcd's files on ${nodes} may have newer writes. If they are damaged, \`quorate salvage\` can recover those writes from a copy.`,
  ];
}

/**
 * Returns the highest revision in the store's records, which need no key and no intact snapshot. Returns undefined if there is none, and
 * adds a warning if the store or a record cannot be read.
 */
export async function highestStoredRevision(
  { site, context, options }: ObservedSession,
  warnings: string[],
): Promise<number | undefined> {
  // A snapshot file must be restorable without the store.
  const signal = (options.snapshot ?? options.dataDir) === undefined ? undefined : AbortSignal.timeout(optionalStoreMs);
  const problem = "Could not read the revisions of the backups, so the restored cluster may reuse revisions";
  const found = await orNote(warnings, problem, () =>
    findBackups(backupPlaces(context, options, site.controlPlane, signal) ?? {}),
  );
  for (const { id, reason } of found?.unreadable ?? []) warnings.push(`${problem}: backup ${id}: ${reason}.`);
  return found?.backups.length ? Math.max(...found.backups.map(({ record }) => record.revision)) : undefined;
}

function hasStore({ site: { controlPlane }, options }: ObservedSession): boolean {
  return (options.store ?? controlPlane.backupPolicy ?? controlPlane.backups) !== undefined;
}

/** The data is only compared, so it need not be the backup that the passphrase is for. */
function openLatest({ context, options, site }: ObservedSession): Promise<OpenedData> {
  const { places, secrets } = dataSources(context, options, async () => site.controlPlane);
  return openData({ kind: "latest" }, { places, secrets: { ...secrets, isPassphraseOptional: true } }, "inspect");
}

/** The planner refuses a survivor if another member has newer data, so only the store can show what the survivor lacks. */
export async function costOfSurvivor(session: ObservedSession, node: string): Promise<RestoreCost> {
  const notes = [`Every object stays as it is on ${node}. Writes that ${node} had not received are lost.`];
  const etcd = observedViews(session.views).find((view) => view.node === node)?.etcd;
  const revision = etcd && revisionHeldBy(etcd);
  if (etcd === undefined || revision === undefined || !hasStore(session)) return { notes };
  const problem = "Could not compare it with the newest backup (an encrypted one needs --identity)";
  const diff = await orNote(notes, problem, async () => {
    const point = await openLatest(session);
    const clusterId = point.origin.kind === "backup" ? point.origin.backup.record.clusterId : undefined;
    try {
      if (clusterId !== clusterHeldBy(etcd) || point.keys.revision <= revision) return undefined;
      notes.push(
        `The backup store has newer data: revision ${point.keys.revision}, and ${node} has ${revision}. To restore that, remove --survivor.`,
      );
      const survivor = openSnapshot(await saveCurrentData(session, node));
      try {
        return diffKeySpaces(point.keys, survivor);
      } finally {
        survivor.close();
      }
    } finally {
      point.close();
    }
  });
  return diff === undefined ? { notes } : { notes, diff };
}

/** Returns undefined and adds a note if `read` fails. Only a full disk on this machine keeps the cluster from being restored. */
async function orNote<T>(notes: string[], problem: string, read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (!isRecoveryError(error) || error.code === "invariant" || isDiskFull(error)) throw error;
    notes.push(`${problem}: ${error.message}.`);
    return undefined;
  }
}

/** Saves a verified snapshot and returns its path. etcd's API sends one even without a quorum. */
async function saveCurrentData(
  { nodes, site, directory }: ObservedSession,
  node: string,
  observations?: readonly NodeObservation[],
): Promise<string> {
  const file = join(directory, "current.db");
  if (!(await saveMemberSnapshot(nodes, node, file)))
    await saveLiveSnapshot(site.controlPlane, nodes, file, { observations });
  return file;
}
