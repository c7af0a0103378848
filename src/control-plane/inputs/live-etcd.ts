// Writes the live etcd state into the resource inputs that are recorded in Pulumi's state: member states, undeclared members and active
// alarms. A member whose state is unknown keeps its recorded state.

import { isJsonObject, type JsonObject, mapValues } from "../../core/json";
import type { EtcdMemberState } from "../../etcd/assessment";
import type { Plan } from "../control-plane-plan";

const unknownStates: readonly EtcdMemberState[] = ["unreachable", "unknown"];

/** Returns the recorded etcd inputs, updated with the observed state. */
export function liveEtcd(recorded: JsonObject, plan: Plan): JsonObject {
  const { etcd } = plan;
  if (etcd === undefined || !isJsonObject(recorded.members)) return recorded;
  const members = mapValues(recorded.members, (member, node) => {
    const seen = etcd.assessment.members.find((candidate) => candidate.node === node);
    if (!isJsonObject(member) || seen === undefined || unknownStates.includes(seen.state)) return member;
    // A state that is uncertain because of a timeout is not drift.
    const hasDrift = plan.drifts.some((drift) => drift.kind === "etcd-member" && drift.node === node);
    if (seen.state !== "voting" && !hasDrift) return member;
    return { ...member, state: stateOf(node, seen.state, plan) };
  });
  const live = { ...recorded, members };
  if (etcd.assessment.quorum === undefined) return live;
  const strays = plan.drifts.flatMap((drift) => {
    if (drift.kind === "etcd-retired-member") return [`${drift.node} (retired)`];
    return drift.kind === "etcd-stray-member" ? [drift.member] : [];
  });
  const alarms = plan.drifts.flatMap((drift) => (drift.kind === "etcd-alarm" ? [drift.alarm] : []));
  return { ...live, strayMembers: strays.sort(), alarms: alarms.sort() };
}

/** Returns the declared etcd inputs, without the live state that a refresh added. */
export function declaredEtcd({ strayMembers: _strays, alarms: _alarms, ...rest }: JsonObject): JsonObject {
  if (!isJsonObject(rest.members)) return rest;
  const members = mapValues(rest.members, (member) => {
    if (!isJsonObject(member)) return member;
    const { state: _state, ...own } = member;
    return own;
  });
  return { ...rest, members };
}

function stateOf(node: string, condition: EtcdMemberState, plan: Plan): string {
  const more = plan.drifts.flatMap((drift) => {
    if (drift.node !== node) return [];
    if (drift.kind === "etcd-peer-url") return [`listed at ${drift.observed}`];
    if (drift.kind === "service-not-enabled" && drift.isOfMember === true) return ["not enabled"];
    return drift.kind === "etcd-paused" && condition === "voting" ? ["not watched"] : [];
  });
  return [condition, ...more].join(", ");
}
