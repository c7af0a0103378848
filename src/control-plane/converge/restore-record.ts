// Writes the record of a restore to the nodes that lack it.

import type { StepOutcome } from "../../core/step";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import type { Plan } from "../control-plane-plan";
import type { NodeAccess } from "../node-access";
import { findOpenRecord, findRestoreRecord } from "../plan/restore/unfinished";

/** Returns a failure if no node has the record afterwards. One full disk does not hold up a restore. */
export async function writeRestoreRecord(
  { restoreRecord }: Plan,
  nodes: Pick<NodeAccess, "recordRestore">,
): Promise<StepOutcome | undefined> {
  if (restoreRecord === undefined) return undefined;
  const { record, isRecorded } = restoreRecord;
  const outcomes = await Promise.all(restoreRecord.nodes.map((node) => nodes.recordRestore?.(node, record)));
  const failures = outcomes.filter((outcome) => outcome !== undefined && outcome.kind !== "done");
  // guard: restore-without-record
  if (!isRecorded && failures.length === outcomes.length) return failures[0];
  return undefined;
}

/** Records that a restore has ended without its operator, for a command that makes no plan. The next outage could destroy the evidence. */
export async function recordRestoreEnd(
  observations: readonly NodeObservation[],
  nodes: Pick<NodeAccess, "recordRestore">,
): Promise<void> {
  const last = findRestoreRecord(observations);
  const observed = observations.filter((node) => node.kind === "observed");
  // A rollback that is running has a whole cluster before its first stop.
  const isLocked = observed.some(({ host }) => host.kind !== "seen" || valueIn(host)?.lock !== undefined);
  if (last === undefined || last.phase === "ended" || isLocked || findOpenRecord(observations) !== undefined) return;
  const record = { ...last, phase: "ended", writtenAtSeconds: last.writtenAtSeconds + 1 } as const;
  await Promise.all(observed.map(({ node }) => nodes.recordRestore?.(node, record)));
}
