// Carries the consents for live nodes over to their copy. A copy has other times and processes, so its risks have other IDs.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { etcdInputOf } from "../../control-plane/plan/propose/etcd";
import { Consents } from "../../core/consent";
import { withAcceptedRollBack } from "../../etcd/plan/restore/discarded-data";
import type { RehearsalSetup } from "../rehearsal/scenario-subject";
import { planOf } from "../rehearsal/subject";

/** Declares the consents that the checkers must know as the keys that they read. */
export function withConsentKeys(
  { controlPlane, observations, history }: PlannerInput,
  real: Plan,
): ControlPlaneDeclaration {
  const { accept, repairSeveral } = controlPlane;
  const input = accept && etcdInputOf(controlPlane, observations, history, () => []);
  if (input === undefined || controlPlane.etcd === undefined) return controlPlane;
  const { restore } = withAcceptedRollBack({
    ...input,
    consents: new Consents(input.consents.firstScope, { accept }),
  }).etcd;
  return {
    ...controlPlane,
    etcd: { ...controlPlane.etcd, restore },
    repairSeveral: repairSeveral || acceptedById(real).some(({ kind }) => kind === "several-down"),
  };
}

/** Accepts each risk of the copy whose kind the real plan has accepted for the same node. One consent may reveal the next risk. */
export function withOwnIds({ subject, world }: RehearsalSetup, real: Plan): RehearsalSetup {
  const accepted = acceptedById(real);
  if (accepted.length === 0) return { subject, world };
  const { accept = [] } = subject.controlPlane;
  const ids = planOf(subject, world)
    .blockers.flatMap(({ risks = [] }) => risks)
    .filter((risk) => accepted.some(({ kind, where }) => kind === risk.kind && where === risk.where))
    .map(({ id }) => id)
    .filter((id) => !accept.includes(id));
  if (ids.length === 0) return { subject, world };
  const controlPlane = { ...subject.controlPlane, accept: [...accept, ...ids] };
  return withOwnIds({ subject: { ...subject, controlPlane }, world }, real);
}

function acceptedById({ accepted = [] }: Plan): NonNullable<Plan["accepted"]> {
  return accepted.filter(({ by }) => by === "accept");
}
