// Refuses etcd's steps while etcdctl is missing. A member can be observed without etcdctl, but the steps need it. A repair must not
// find that out after it has removed or stopped a member.

import { type Finding, note } from "../../core/finding";
import { installEtcdctlAdvice, lacksEtcdctl } from "../missing-etcdctl";
import { etcdOf, keptMembers, type Planning } from "../planning";
import { etcdStepKind } from "../steps";
import { blocker, type PlanPart, refuse } from "./plan-part";

/** Returns the sub-plan unchanged, or without its steps if a node that may have to run etcdctl has none. */
export function requireEtcdctl(planning: Planning, part: PlanPart): PlanPart {
  const users = part.steps.filter(
    (step) => etcdStepKind(step).needsTools === true || step.kind === "etcdWaitForMember",
  );
  // Later steps are planned again, and any member may then be chosen to send a request.
  const sendsRequests = users.some((step) => etcdStepKind(step).needsTools === true);
  const nodes = new Set([...users, ...(sendsRequests ? keptMembers(planning) : [])].map(({ node }) => node));
  const missing = [...nodes].sort().filter((node) => lacksEtcdctl(planning.input.etcd, node, etcdOf(planning, node)));
  if (missing.length === 0) return part;
  const blockers = missing.map((node) =>
    blocker(
      "etcd-tool-failure",
      node,
      `etcd is left unchanged, because its repair needs etcdctl, which could not be run on ${node}`,
      `${installEtcdctlAdvice}; then run \`quorate preview\``,
    ),
  );
  const others = part.blockers.filter(
    ({ reason, where }) => reason !== "etcd-tool-failure" || !missing.includes(where),
  );
  return refuse(...blockers, ...others);
}

/** Warns of a missing etcdctl while the member is still healthy. */
export function etcdctlNotes(planning: Planning): readonly Finding[] {
  return keptMembers(planning)
    .filter(({ node, state }) => state === "voting" && lacksEtcdctl(planning.input.etcd, node, etcdOf(planning, node)))
    .map(({ node }) =>
      note("etcdctl-missing", node, "etcdctl could not be run, so a repair of etcd would be refused", {
        nextStep: installEtcdctlAdvice,
      }),
    );
}
