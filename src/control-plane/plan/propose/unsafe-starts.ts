// Reports the etcd members that must not restart as they are set up now, unless the plan corrects that.

import { isSameAdvice } from "../../../core/advice";
import { unsafeStartBlocker } from "../../../etcd/plan/assess/unsafe-start";
import { resolveMembers } from "../../../etcd/settings";
import { type NodeObservation, observedNode, valueIn } from "../../../nodes/observation";
import type { Blocker, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import type { Step } from "../../step";
import { IgnoredParts } from "../scope/ignored-parts";

/** These steps may correct the setting. The plan that follows them shows whether they did. */
const corrections: readonly Step["kind"][] = ["writeFile", "archiveFile", "reloadUnits", "etcdStartMember"];

export function unsafeStartBlockers(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly Blocker[] {
  const ignored = new IgnoredParts(controlPlane);
  return (controlPlane.etcd === undefined ? [] : resolveMembers(controlPlane.etcd)).flatMap((member) => {
    const etcd = valueIn(observedNode(observations, member.node)?.etcd);
    return etcd === undefined || ignored.hasMember(member.node) ? [] : (unsafeStartBlocker(member, etcd) ?? []);
  });
}

/** Adds the blockers whose cause the plan does not remove. */
export function withUnsafeStarts(plan: Plan, blockers: readonly Blocker[]): Plan {
  const left = blockers.filter(
    ({ where }) => !plan.steps.some(({ node, kind }) => node === where && corrections.includes(kind)),
  );
  return left.length === 0 ? plan : { ...plan, blockers: mergeBlockers(plan.blockers, left) };
}

/** Adds the blockers that ask for something new on their node. */
export function mergeBlockers(known: readonly Blocker[], more: readonly Blocker[]): readonly Blocker[] {
  const isNew = ({ where, nextStep }: Blocker): boolean =>
    !known.some((other) => other.where === where && isSameAdvice(other.nextStep, nextStep));
  return [...known, ...more.filter(isNew)];
}
