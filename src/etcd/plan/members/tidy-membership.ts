// Handles member list entries that differ from the declaration. Undeclared members are reported and left alone, and outdated peer URLs
// are corrected.

import { areSameUrls } from "../../../core/url";
import type { AssessedMember } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { etcdOf, healthyVoters, isOwnData, type Planning, settingsOf } from "../../planning";
import { isListedAt } from "../../settings";
import type { EtcdStep } from "../../steps";
import { updatePeerUrl } from "../../steps/update-peer-url";
import { act, nothing, type PlanPart, refuse } from "../plan-part";
import { strayAdvice } from "./add-blockers";
import { wantedPeerUrls } from "./peer-urls";

/**
 * Reports members that are neither declared nor retired. They are never removed: the declaration may have a typo, or the member may
 * be in the middle of joining.
 */
export function reportUndeclaredMembers(planning: Planning): PlanPart {
  const [survivor] = healthyVoters(planning);
  const { strays } = planning.assessment;
  if (survivor === undefined) return nothing;
  const blockers = strays.map((stray): EtcdBlocker => {
    const { id, name, peerUrls } = stray;
    const where = peerUrls.join(", ");
    const message =
      name === ""
        ? `member ${id} (${where}) was added but has not started yet, and no declared node has that address`
        : `member ${name} (${id}, ${where}) is in the cluster but is not declared`;
    return { reason: "etcd-member-undeclared", where: survivor.node, message, ...strayAdvice(planning, stray) };
  });
  return refuse(...blockers);
}

/**
 * Corrects the peer URLs of members that are listed at another address. A member listed at its declared `formerPeerUrl` is corrected
 * before it is started, because its peers do not know its new address.
 */
export function correctPeerUrls(planning: Planning): PlanPart {
  const steps = planning.assessment.members.flatMap((member): readonly EtcdStep[] => {
    const own = settingsOf(planning, member.node);
    const { entry } = member;
    if (entry === undefined) return [];
    const wanted = wantedPeerUrls(own, entry.peerUrls);
    if (areSameUrls(entry.peerUrls, wanted)) return [];
    // If there is no other healthy voter, the member updates its own entry.
    const [survivor] = [...healthyVoters(planning, member.node), ...(member.state === "voting" ? [member] : [])];
    // Unless `formerPeerUrl` is declared, only a response from this node's own process proves that the member is on this node. A member
    // that will be replaced needs no update, because it is added again with the right URL.
    const isFormer = isListedAt(entry.peerUrls, own) && hasOwnData(planning, member);
    if (survivor === undefined || !(isFormer || ["voting", "learning"].includes(member.state))) return [];
    const reason = `${own.name} is listed at ${entry.peerUrls.join(", ")} but declared at ${wanted.join(", ")}`;
    return [updatePeerUrl(planning, survivor.node, entry.id, wanted, reason)];
  });
  // Update one URL per observation, because each update may briefly cost a vote.
  return act(steps.slice(0, 1));
}

function hasOwnData(planning: Planning, member: AssessedMember): boolean {
  const etcd = etcdOf(planning, member.node);
  const { quorum } = planning.assessment;
  return etcd !== undefined && quorum !== undefined && isOwnData(etcd, quorum, member);
}
