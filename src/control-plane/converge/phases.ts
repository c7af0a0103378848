// Follows a run from its repairs to its edits and reverts.

import { differenceKey, type Plan } from "../control-plane-plan";
import { atStart, type Progress } from "../plan/decide";

export class Phases {
  private current = atStart;
  /** The differences that the earlier plans have left as they are. */
  private readonly kept = new Set<string>();

  get progress(): Progress {
    return this.current;
  }

  /** Returns the nodes on which this plan is the first to change a difference. It may be why their repair has failed. */
  notePlan({ differences = [] }: Plan): readonly string[] {
    const taken = differences.filter((own) => own.answer === "apply" && this.kept.delete(differenceKey(own)));
    for (const own of differences) if (own.answer !== "apply") this.kept.add(differenceKey(own));
    return taken.map(({ node }) => node);
  }

  /** Call this before a step of the plan runs. */
  noteStep({ differences = [] }: Plan): void {
    if (differences.some(({ kind, answer }) => kind !== "fault" && answer === "apply"))
      this.current = { ...this.current, hasBegunChanges: true };
  }

  /** Call this if the plan has nothing left to run. Returns true if the next plan may have more. */
  endRepairs({ differences = [] }: Plan): boolean {
    if (this.current.hasEndedRepairs || !differences.some(({ answer }) => answer === "later")) return false;
    this.current = { ...this.current, hasEndedRepairs: true };
    return true;
  }
}
