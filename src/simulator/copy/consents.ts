// Carries the consents for live nodes over to their copy. A copy has other times and processes, so its risks have other IDs.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { PlannerInput } from "../../control-plane/plan/planner";
import { etcdInputOf } from "../../control-plane/plan/propose/etcd";
import { Consents } from "../../core/consent";
import { withAcceptedRollBack } from "../../etcd/plan/restore/discarded-data";
import type { RehearsalSetup } from "../rehearsal/scenario-subject";
import { planOf } from "../rehearsal/subject";

/** Declares a restore that is accepted by ID as the rollback that the checkers must know. */
export function withDeclaredRollBack({ controlPlane, observations, history }: PlannerInput): ControlPlaneDeclaration {
  const { accept } = controlPlane;
  const input = accept && etcdInputOf(controlPlane, observations, history, () => []);
  if (input === undefined || controlPlane.etcd === undefined) return controlPlane;
  const { restore } = withAcceptedRollBack({
    ...input,
    consents: new Consents(input.consents.firstScope, { accept }),
  }).etcd;
  return { ...controlPlane, etcd: { ...controlPlane.etcd, restore } };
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
  const repairSeveral = accepted.some(({ kind }) => kind === "several-down");
  return withOwnIds({ subject: { ...subject, controlPlane, repairSeveral }, world }, real);
}

function acceptedById({ accepted = [] }: Plan): NonNullable<Plan["accepted"]> {
  return accepted.filter(({ by }) => by === "accept");
}
