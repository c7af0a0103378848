// Verifies the newest part of the journal. With the key, it checks that one backup plus the journal equals the next backup, key by key.

import { countText } from "../../core/count";
import { isRecoveryError } from "../../core/errors";
import { withChanges } from "../../etcd-data/changes";
import type { KeySpace } from "../../etcd-data/key-space";
import type { ObjectStore } from "../object-store";
import type { PolicyRecord } from "../policy-record";
import { damagedLastSegment, findSegment, type JournalRun, readJournalIndex } from "./journal-reach";
import { foldJournal, type JournalSource } from "./journal-replay";
import { readSegment, segmentKey } from "./journal-segment";
import { fetchBackup } from "./point-in-time";

export interface JournalCheck {
  readonly isGood: boolean;
  /** What was checked, or what is wrong. */
  readonly summary: string;
}

const bad = (summary: string): JournalCheck => ({ isGood: false, summary });

/** Checks the journal from the second newest backup of its last chain to its end. */
export async function verifyJournal(
  store: ObjectStore,
  records: readonly PolicyRecord[],
  identities: readonly string[],
): Promise<JournalCheck> {
  const journal = await readJournalIndex(store, records);
  const damaged = damagedLastSegment(journal);
  if (damaged !== undefined) return bad(`${damaged} is damaged`);
  const run = journal.runs.at(-1);
  if (run === undefined) return bad("the store has no journal");
  const [newest, previous] = run.bases.filter(({ revision }) => revision <= run.last.revision);
  if (newest === undefined) return bad("the journal has no backup to start from since its last gap");
  const oldest = previous ?? newest;
  const damage = await findDamage(store, run, oldest.revision);
  if (damage !== undefined) return bad(damage);
  const revisions = `the revisions after ${oldest.revision} up to ${run.last.revision}`;
  if (run.last.isEncrypted && identities.length === 0)
    return { isGood: true, summary: `${revisions} match their checksums; pass --identity to check their content` };
  try {
    const differing = await countDifferences({ store, run, identities }, newest, previous);
    const sum = `backup ${oldest.id} plus the journal`;
    if (differing > 0) return bad(`${sum} differs from backup ${newest.id} in ${countText(differing, "key")}`);
    const equality = previous === undefined ? "" : `; ${sum} equals backup ${newest.id}, key by key`;
    return { isGood: true, summary: `${revisions} are complete${equality}` };
  } catch (error) {
    if (!isRecoveryError(error) || error.code !== "input") throw error;
    return bad(error.message);
  }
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

/** Also folds the journal after the newest backup, which throws if a write is missing. */
async function countDifferences(
  source: JournalSource,
  newest: PolicyRecord,
  previous: PolicyRecord | undefined,
): Promise<number> {
  const { store, run, identities } = source;
  const later = await fetchBackup(store, newest, identities);
  try {
    await foldJournal(source, later.snapshot, run.last.revision);
    if (previous === undefined) return 0;
    const earlier = await fetchBackup(store, previous, identities);
    try {
      const { revision } = later.snapshot;
      const changes = await foldJournal(source, earlier.snapshot, revision);
      return countDifferentKeys(withChanges(earlier.snapshot, changes, revision), later.snapshot);
    } finally {
      earlier.close();
    }
  } finally {
    later.close();
  }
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
