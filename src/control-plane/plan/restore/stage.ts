// Works out how far a restore has come, and adds its steps to each plan of a run.

import type { Consents } from "../../../core/consent";
import { viewOf } from "../../../etcd/plan/assess/views";
import { restoreConsents } from "../../../etcd/plan/restore/discarded-data";
import { isEtcdStep } from "../../../etcd/steps";
import type { Plan } from "../../control-plane-plan";
import { withHold } from "../hold";
import { mayHaveKeyInMemory } from "../keys/in-memory";
import { holdDataChanges, proposeRestore } from "./propose";
import { holdEndedRestore } from "./record";
import { hasRestoredData, membersInput, type RestoreInput, whyNotRestored } from "./request";
import { StaleClients } from "./stale-clients";

export class RestoreStage {
  /** Once a plan has restored, its stops make the members look as if they only needed a start. */
  private isNeeded = false;
  private readonly clients = new StaleClients();

  apply(plan: Plan, input: RestoreInput, given: Consents): Plan {
    const { controlPlane, observations, history, request } = input;
    const { etcd } = controlPlane;
    if (history.backupFiles === undefined && request === undefined && etcd?.restore === undefined) return plan;
    const restores =
      request !== "files" && etcd?.restore !== undefined && !hasRestoredData(etcd, observations.map(viewOf));
    const hasWrites = history.backupFiles?.nodes.some(({ delivery }) => delivery !== undefined) === true;
    const chain = (hasWrites && restores ? plan.etcd?.chainAfterFiles : plan.etcd?.chain) ?? [];
    const needless =
      restores && !this.isNeeded
        ? whyNotRestored({ ...plan, ...(plan.etcd && { etcd: { ...plan.etcd, chain } }) })
        : undefined;
    if (needless !== undefined && request === undefined) return plan;
    const members = membersInput(input, given);
    const consents = members ? restoreConsents(members) : given;
    const facts = { ...input, chain, restores, needless, hasBegun: this.isNeeded, consents };
    const proposed = proposeRestore(plan, facts);
    const open = withHold(proposed, holdEndedRestore(proposed, facts));
    const planned = withHold(open, holdDataChanges(open, facts));
    this.isNeeded ||= planned.steps.some((step) => isEtcdStep(step) || step.kind === "deliverPki");
    const isResumed = request === "data" && !this.clients.hasRemembered && planned.steps.length > 0;
    const whole = restores || isResumed ? this.clients.remember(planned, input) : this.clients.propose(planned, input);
    return hasWrites && mayHaveKeyInMemory(input) ? { ...whole, needsApiChecks: true } : whole;
  }
}
