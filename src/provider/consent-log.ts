// Writes a resource's consents to the Pulumi CLI's log. A `quorate` command prints them from the run record instead.

import { acceptedText, type RiskOutcome, unusedIdNotes } from "../core/consent/ids";
import { findingSentence } from "../core/finding-text";
import type { RunRecorder } from "../runs/record/recorder";
import type { ResourceContext } from "./resource";

export class ConsentLog {
  private readonly logged = new Set<string>();
  private readonly isPrinted: boolean;

  constructor(
    private readonly context: Pick<ResourceContext, "log">,
    record: RunRecorder | undefined,
  ) {
    this.isPrinted = record === undefined || record.order.isHistoryOnly === true;
  }

  /** Logs each accepted risk once, however many plans list it. */
  async logAccepted({ accepted = [] }: RiskOutcome): Promise<void> {
    const added = accepted.filter(({ id }) => !this.logged.has(id));
    for (const { id } of added) this.logged.add(id);
    if (!this.isPrinted) return;
    await this.context.log("warning", ...added.map((risk) => `accepted risk: ${acceptedText(risk)}`));
  }

  async logLastPlan(ids: readonly string[] | undefined, plan: RiskOutcome): Promise<void> {
    await this.logAccepted(plan);
    await this.logUnused(ids, plan);
  }

  /** Logs the declared IDs that match no risk of this plan or of an earlier one. */
  async logUnused(ids: readonly string[] | undefined, plan: RiskOutcome): Promise<void> {
    if (!this.isPrinted || ids === undefined) return;
    const others = ids.filter((id) => !this.logged.has(id));
    await this.context.log("info", ...unusedIdNotes(others, plan, "this resource").map(findingSentence));
  }
}
