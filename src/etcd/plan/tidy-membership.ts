// Entries of the member list that are not as declared: members that belong to no declared node, which are named and left alone,
// and peer URLs that the peers look for in vain, which are corrected.

import type { AssessedMember } from "../assessment";
import type { EtcdBlocker } from "../etcd-plan";
import { etcdOf, healthyVoters, isOwnData, type Planning, settingsOf } from "../planning";
import { isListedAt } from "../settings";
import type { EtcdStep } from "../steps";
import { updatePeerUrl } from "../steps/update-peer-url";
import { strayAdvice } from "./add-blockers";
import { act, nothing, type PlanPart, refuse } from "./plan-part";

/** Reports members that are neither declared nor retired. It removes none: a missing entry may be a typo, or a member that is joining. */
export function nameStrays(planning: Planning): PlanPart {
  const [survivor] = healthyVoters(planning);
  const { strays } = planning.assessment;
  if (survivor === undefined) return nothing;
  const blockers = strays.map((stray): EtcdBlocker => {
    const { id, name, peerUrls } = stray;
    const where = peerUrls.join(", ");
    const message =
      name === ""
        ? `member ${id} (${where}) was added and has not started yet, and no declared node has that address`
        : `member ${name} (${id}, ${where}) is in the cluster and not declared`;
    return { reason: "etcd-member-undeclared", where: survivor.node, message, ...strayAdvice(planning, stray) };
  });
  return refuse(...blockers);
}

/**
 * Corrects the peer URLs of members that are listed at another address. The one that the declaration calls its former address is corrected
 * before the member is started: no peer of it looks for it where it is now.
 */
export function correctPeerUrls(planning: Planning): PlanPart {
  const steps = planning.assessment.members.flatMap((member): readonly EtcdStep[] => {
    const own = settingsOf(planning, member.node);
    const { entry } = member;
    if (entry === undefined || entry.peerUrls.includes(own.peerUrl)) return [];
    // A single member tells itself.
    const [survivor] = [...healthyVoters(planning, member.node), ...(member.state === "voting" ? [member] : [])];
    // Only this node's own process, answering as that member, shows that it is here. What is replaced is announced anew.
    const isFormer = isListedAt(entry.peerUrls, own) && hasOwnData(planning, member);
    if (survivor === undefined || !(isFormer || ["voting", "learning"].includes(member.state))) return [];
    const reason = `the peers look for ${own.name} at ${entry.peerUrls.join(", ")}, and it is declared at ${own.peerUrl}`;
    return [updatePeerUrl(planning, survivor.node, entry.id, own.peerUrl, reason)];
  });
  // One after each look: a vote may be away meanwhile.
  return act(steps.slice(0, 1));
}

function hasOwnData(planning: Planning, member: AssessedMember): boolean {
  const etcd = etcdOf(planning, member.node);
  const { quorum } = planning.assessment;
  return etcd !== undefined && quorum !== undefined && isOwnData(etcd, quorum, member);
}
