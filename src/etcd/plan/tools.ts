// Refuses etcd's steps while etcdctl is missing. A member can be observed without etcdctl, but the steps need it. A repair must not
// find that out after it has removed or stopped a member.

import { etcdOf, keptMembers, type Planning } from "../planning";
import { podNameOf } from "../runners";
import { isQueriedDirectly } from "../settings";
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
  const missing = [...nodes].sort().filter((node) => lacksEtcdctl(planning, node));
  if (missing.length === 0) return part;
  const blockers = missing.map((node) =>
    blocker(
      "etcd-tool-failure",
      node,
      `etcd is left unchanged, because its repair needs etcdctl, which could not be run on ${node}`,
      "install a working etcdctl of the server's version on the node (see client.command), or start the container runtime if etcdctl is in etcd's container; then run `quorate preview`",
    ),
  );
  const others = part.blockers.filter(
    ({ reason, where }) => reason !== "etcd-tool-failure" || !missing.includes(where),
  );
  return refuse(...blockers, ...others);
}

function lacksEtcdctl(planning: Planning, node: string): boolean {
  const { etcd: declaration } = planning.input;
  const etcd = etcdOf(planning, node);
  // If the member was queried with etcdctl, a fault of etcdctl is already part of its state.
  if (etcd === undefined || etcd.tools.etcdctl !== undefined || !isQueriedDirectly(declaration, node)) return false;
  // A static pod brings its own etcdctl when it starts.
  return podNameOf(declaration.runner) === undefined || etcd.service.hasProcess;
}
