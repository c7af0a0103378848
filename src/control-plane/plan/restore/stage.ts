// Works out how far a restore has come, and adds its steps to each plan of a run.

import type { Consents } from "../../../core/consent";
import { viewOf } from "../../../etcd/plan/assess/views";
import { restoreConsents } from "../../../etcd/plan/restore/discarded-data";
import { isEtcdStep } from "../../../etcd/steps";
import type { NodeObservation } from "../../../nodes/observation";
import type { Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { applyRestoreRules } from "../holds/apply";
import { mayHaveKeyInMemory } from "../keys/in-memory";
import { proposeRestore } from "./propose";
import { hasRestoredData, membersInput, type RestoreInput, whyNotRestored } from "./request";
import { StaleClients } from "./stale-clients";

type Replan = (controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[]) => Plan;

export class RestoreStage {
  /** Once a plan has restored, its stops make the members look as if they only needed a start. */
  private isNeeded = false;
  private readonly clients = new StaleClients();

  /** `replan` makes the plan for other nodes or another declaration, without this stage. */
  constructor(private readonly replan: Replan) {}

  apply(plan: Plan, input: RestoreInput, given: Consents): Plan {
    const { controlPlane, observations, history, request } = input;
    const { etcd } = controlPlane;
    if (history.backupFiles === undefined && request === undefined && etcd?.restore === undefined) return plan;
    const restores =
      request !== "files" && etcd?.restore !== undefined && !hasRestoredData(etcd, observations.map(viewOf));
    const hasWrites = history.backupFiles?.nodes.some(({ delivery }) => delivery !== undefined) === true;
    const ofEtcd = hasWrites && restores ? this.withoutCertificates(input) : plan;
    const needless = restores && !this.isNeeded ? whyNotRestored(ofEtcd) : undefined;
    if (needless !== undefined && request === undefined) return plan;
    const { chain = [] } = ofEtcd.etcd ?? {};
    const members = membersInput(input, given);
    const consents = members ? restoreConsents(members) : given;
    const facts = { ...input, chain, restores, needless, hasBegun: this.isNeeded, consents };
    const planned = applyRestoreRules(proposeRestore(plan, facts), facts);
    this.isNeeded ||= planned.steps.some((step) => isEtcdStep(step) || step.kind === "deliverPki");
    const isResumed = request === "data" && !this.clients.hasRemembered && planned.steps.length > 0;
    const whole = restores || isResumed ? this.clients.remember(planned, input) : this.clients.propose(planned, input);
    return hasWrites && mayHaveKeyInMemory(input) ? { ...whole, needsApiChecks: true } : whole;
  }

  /** A certificate repair holds back the etcd steps. The backup's files take the place of that repair. */
  private withoutCertificates({
    controlPlane: { certificates: _, ...controlPlane },
    observations,
  }: RestoreInput): Plan {
    const unread = observations.map((node) => {
      if (node.kind !== "observed") return node;
      const { certificates: _certificates, ...rest } = node;
      return rest;
    });
    return this.replan(controlPlane, unread);
  }
}
