// Writes the record of a restore to the nodes that lack it.

import type { StepOutcome } from "../../core/step";
import type { Plan } from "../control-plane-plan";
import type { NodeAccess } from "../node-access";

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
