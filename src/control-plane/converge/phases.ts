// Follows a run from its repairs to its edits and reverts.

import type { Plan, PlannedDifference } from "../control-plane-plan";
import { atStart, type Progress } from "../plan/differences/order";

const keyOf = ({ node, part, subject }: PlannedDifference): string => `${node} ${part} ${subject}`;

export class Phases {
  private current = atStart;
  /** The differences that the earlier plans have left as they are. */
  private readonly kept = new Set<string>();

  get progress(): Progress {
    return this.current;
  }

  /** Returns the nodes on which this plan is the first to change a difference. It may be why their repair has failed. */
  notePlan({ differences = [] }: Plan): readonly string[] {
    const taken = differences.filter((difference) => !difference.isKept && this.kept.delete(keyOf(difference)));
    for (const difference of differences) if (difference.isKept) this.kept.add(keyOf(difference));
    return taken.map(({ node }) => node);
  }

  /** Call this before a step of the plan runs. */
  noteStep({ differences = [] }: Plan): void {
    if (differences.some(({ kind, isKept }) => kind !== "fault" && !isKept))
      this.current = { ...this.current, hasBegunChanges: true };
  }

  /** Call this if the plan has nothing left to run. Returns true if the next plan may have more. */
  endRepairs({ laterSteps, differences = [] }: Plan): boolean {
    const hasMore = laterSteps !== undefined || differences.some(({ kind, isKept }) => kind === "fault" && isKept);
    if (!hasMore || this.current.hasEndedRepairs) return false;
    this.current = { ...this.current, hasEndedRepairs: true };
    return true;
  }
}
