// Asks for consent before members are repaired while several are down, because their common cause could take down another one.

import { type Risk, severalDownRisk } from "../../../core/consent/risk";
import type { AssessedMember } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { etcdOf, keptMembers, type QuorumPlanning } from "../../planning";
import { isDown } from "../assess/completeness";
import { isTimedOut } from "../assess/timeouts";
import { blocker } from "../plan-part";
import { hasYetToJoin } from "./add-blockers";
import { timeoutBlocker } from "./blockers";

// guard: replace-while-several-down
export function severalDown(planning: QuorumPlanning): EtcdBlocker | undefined {
  const down = keptMembers(planning).filter((member) => member.state !== "voting" && !hasYetToJoin(planning, member));
  const [first] = down;
  if (first === undefined || down.length < 2) return undefined;
  // One stopped member may be started even if other members were only partly observed, because a start can only add a vote.
  const known = down.filter((member) => isDown(member, etcdOf(planning, member.node)));
  if (known.length < 2 && known.every(({ state }) => ["stopped", "starting"].includes(state))) return undefined;
  const { consents } = planning.input;
  const risk = riskOf(planning, down);
  if (consents.accepts(risk)) return undefined;
  // A slow member delays the repair of another member, but does not count as a second failure.
  const slow = down.filter(isTimedOut);
  if (slow[0] !== undefined && down.length - slow.length < 2) return timeoutBlocker(planning, slow[0]);
  const nodes = down.map((member) => `${member.node} (${member.state})`).join(", ");
  const unreachable = down.filter(({ state }) => state === "unreachable").map(({ node }) => node);
  const refusal = blocker(
    "several-nodes-down",
    first.node,
    `${down.length} members are down at once: ${nodes}; the same cause could take down another member during the repair`,
    unreachable.length > 0 ? `bring ${unreachable.join(", ")} back, or find the cause` : "find the common cause",
  );
  return consents.ask(refusal, risk);
}

function riskOf(planning: QuorumPlanning, down: readonly AssessedMember[]): Risk {
  const { input, quorum } = planning;
  const adoption = input.history.isAdopted === true ? "adoption" : undefined;
  return severalDownRisk({
    cluster: quorum.clusterId,
    members: down.map(({ node }) => node),
    joining: keptMembers(planning)
      .filter((member) => hasYetToJoin(planning, member))
      .map(({ node }) => node),
    outage: JSON.stringify(down.map((member) => markOf(planning, member))),
    follows: quorum.isRestored ? "restore" : adoption,
  });
}

/**
 * Returns what a repair changes: a replaced member gets a new ID, and a started one writes to its data. The state is left out, because
 * a crashing member alternates between several states.
 */
function markOf(planning: QuorumPlanning, { node, entry, state }: AssessedMember): readonly unknown[] {
  const data = state === "stopped" ? etcdOf(planning, node)?.data : undefined;
  return [entry?.id, state === "unreachable", data?.offline?.revision, data?.writtenAtSeconds];
}
