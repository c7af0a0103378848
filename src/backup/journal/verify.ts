// Verifies the journal, or its newest part. With the key, it checks that one backup plus the journal equals the next backup, key by key.

import { countText } from "../../core/count";
import { isRecoveryError } from "../../core/errors";
import { withChanges } from "../../etcd-data/changes";
import type { KeySpace } from "../../etcd-data/key-space";
import type { Snapshot } from "../../etcd-data/snapshot";
import type { ObjectStore } from "../object-store";
import { ownBackups } from "../plan/ownership";
import type { PolicyRecord } from "../policy-record";
import { type FetchedBackup, fetchBackup } from "./point-in-time";
import { damagedLastSegment, findSegment, type JournalRun, readJournalIndex } from "./reach";
import { foldJournal, type JournalSource } from "./replay";
import { listSequences, readSegment, segmentKey } from "./segment";

export interface JournalCheck {
  readonly isGood: boolean;
  /** What was checked, or what is wrong. */
  readonly summary: string;
}

const bad = (summary: string): JournalCheck => ({ isGood: false, summary });

/** Checks the journal from the second newest backup of its last chain to its end. With `isAll`, checks every chain from its start. */
export async function verifyJournal(
  store: ObjectStore,
  records: readonly PolicyRecord[],
  identities: readonly string[],
  isAll = false,
): Promise<JournalCheck> {
  const journal = await readJournalIndex(store, records);
  const damaged = damagedLastSegment(journal);
  if (damaged !== undefined) return bad(`${damaged} is damaged`);
  const { runs } = journal;
  const last = runs.at(-1);
  if (last === undefined) return bad("the store has no journal");
  const anywhere = isAll ? ((await findAnyDamage(store)) ?? findHole(runs, records)) : undefined;
  // guard: verify-damaged-earlier-chain
  if (anywhere !== undefined) return bad(anywhere);
  const summaries: string[] = [];
  for (const run of isAll ? runs : [last]) {
    const bases = run.bases.filter(({ revision }) => revision <= run.last.revision);
    const [newest, ...older] = isAll ? bases : bases.slice(0, 2);
    if (newest === undefined && run === last) return bad("the journal has no backup to start from since its last gap");
    if (newest === undefined) continue;
    const damage = isAll ? undefined : await findDamage(store, run, (older[0] ?? newest).revision);
    const check = damage === undefined ? await verifyRun({ store, run, identities }, newest, older) : bad(damage);
    if (!check.isGood) return check;
    summaries.push(check.summary);
  }
  return { isGood: true, summary: summaries.join("; ") };
}

/** `older` is sorted newest first. */
async function verifyRun(
  source: JournalSource,
  newest: PolicyRecord,
  older: readonly PolicyRecord[],
): Promise<JournalCheck> {
  const { store, run, identities } = source;
  const oldest = older.at(-1) ?? newest;
  const revisions = `the revisions after ${oldest.revision} up to ${run.last.revision}`;
  if (run.last.isEncrypted && identities.length === 0)
    return { isGood: true, summary: `${revisions} match their checksums; pass --identity to check their content` };
  const sumOf = ({ id }: PolicyRecord) => `backup ${id} plus the journal`;
  let later: FetchedBackup | undefined;
  try {
    later = await fetchBackup(store, newest, identities);
    // This throws if a write is missing.
    await foldJournal(source, later.snapshot, run.last.revision);
    for (const [index, record] of older.entries()) {
      const expected: FetchedBackup = later;
      later = await fetchBackup(store, record, identities);
      const differing = await countDifferences(source, later.snapshot, expected.snapshot).finally(expected.close);
      const { id } = older[index - 1] ?? newest;
      if (differing > 0) return bad(`${sumOf(record)} differs from backup ${id} in ${countText(differing, "key")}`);
    }
    const equality = older.length === 0 ? "" : `; ${sumOf(oldest)} equals backup ${newest.id}, key by key`;
    return { isGood: true, summary: `${revisions} are complete${equality}` };
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    return bad(error.message);
  } finally {
    later?.close();
  }
}

/** A listed segment that is missing has just been pruned. */
async function findAnyDamage(store: ObjectStore): Promise<string | undefined> {
  for (const sequence of await listSequences(store))
    if ((await readSegment(store, sequence)) === "damaged") return `${segmentKey(sequence)} is damaged`;
  return undefined;
}

/** Pruning removes only the oldest segments, except that it skips the chains of another cluster. */
function findHole(runs: readonly JournalRun[], records: readonly PolicyRecord[]): string | undefined {
  const mayBeShared = records[0] !== undefined && ownBackups(records[0], records).length < records.length;
  for (const [index, { first }] of runs.entries()) {
    const before = runs[index - 1]?.last;
    if (before === undefined || first.sequence === before.sequence + 1) continue;
    if (!mayBeShared || first.chain.firstSequence === before.chain.firstSequence)
      return `${segmentKey(before.sequence + 1)} is missing`;
  }
  return undefined;
}

async function findDamage(store: ObjectStore, run: JournalRun, afterRevision: number): Promise<string | undefined> {
  const range = [run.first.sequence, run.last.sequence] as const;
  const first = await findSegment(store, range, ({ revision }) => revision > afterRevision);
  for (let sequence = first; sequence <= run.last.sequence; sequence += 1) {
    const segment = await readSegment(store, sequence);
    if (typeof segment === "string") return `${segmentKey(sequence)} is ${segment}`;
  }
  return undefined;
}

async function countDifferences(source: JournalSource, earlier: Snapshot, later: Snapshot): Promise<number> {
  const changes = await foldJournal(source, earlier, later.revision);
  return countDifferentKeys(withChanges(earlier, changes, later.revision), later);
}

function countDifferentKeys(folded: KeySpace, expected: KeySpace): number {
  let count = 0;
  for (const { key, value, modRevision } of folded.entries()) {
    const other = expected.get(key);
    if (other?.modRevision !== modRevision || !other.value.equals(value)) count += 1;
  }
  for (const { key } of expected.entries()) if (folded.get(key) === undefined) count += 1;
  return count;
}
