// Blockers for members that are left unchanged: one for each state that quorate cannot assess or repair.

import { type Advice, acceptRisks, advice, commandFor, quorate } from "../../../core/advice";
import type { NamedRisk, Risk } from "../../../core/consent/risk";
import { type NextAction, restoreNewestBackup } from "../../../core/next-action";
import { timeoutAdvice } from "../../../core/probe-timeout";
import { quoteWord } from "../../../core/quote";
import { type AssessedMember, type EtcdMemberState, observedViews } from "../../assessment";
import type { EtcdBlocker, EtcdBlockerReason } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { etcdOf, isBlank, type Planning, runnerOf, settingsOf } from "../../planning";
import { missingNameAdvice } from "../assess/certificates";
import { foreignCaFaults } from "../assess/foreign-ca";
import { isTimedOut } from "../assess/timeouts";
import { blocker } from "../plan-part";

interface BlockerTemplate {
  readonly reason: EtcdBlockerReason;
  what(node: string): string;
  next(node: string, planning: Planning): Advice;
}

const refusals: Readonly<Partial<Record<EtcdMemberState, BlockerTemplate>>> = {
  unreachable: {
    reason: "etcd-node-unreachable",
    what: (node) => `cannot replace the member on ${node} while the node is unreachable: it may still be running`,
    next: (node) =>
      advice`bring ${node} back or reprovision it; ${quorate("preview")} then prints the command to accept its new host key`,
  },
  unknown: {
    reason: "etcd-member-unknown",
    what: (node) => `${node} is left unchanged, because the state of its member is unknown`,
    next: () => advice`fix the error above, then run ${quorate("preview")}`,
  },
  "half-seen": {
    reason: "etcd-member-unknown",
    what: (node) =>
      `the member on ${node} votes but was only partly observed, so it is not counted toward the quorum for membership changes`,
    next: (node) => advice`check ${node} for high load or a hung disk, then run ${quorate("preview")}`,
  },
  misrouted: {
    reason: "etcd-endpoint-misrouted",
    what: (node) => `${node} is left unchanged, because its declared etcd address routes to a different member`,
    next: (node, planning) =>
      `make ${settingsOf(planning, node).clientUrl} route to etcd on ${node} (check DNS, load balancers, NAT and swapped addresses), or declare a clientUrl that does`,
  },
  moved: {
    reason: "etcd-member-moved",
    what: (node) =>
      `${node} and its member are left unchanged, because the member is listed at another address and may be running there`,
    next: movedAdvice,
  },
  isolated: {
    reason: "etcd-member-isolated",
    what: (node) => `the member on ${node} is running with its data but has no leader: it cannot reach its peers`,
    next: (node) =>
      `restore connectivity between ${node} and its peers on the peer port; replacing the member would not help`,
  },
  certificates: {
    reason: "etcd-certificates",
    what: (node) => `the member on ${node} has certificate errors; its data is left unchanged`,
    next: (node, planning) =>
      lostEverythingAdvice(planning) ??
      foreignCaAdvice(node, planning) ??
      missingNameAdvice(planning, node) ??
      certificateAdvice(planning),
  },
  "tool-failure": {
    reason: "etcd-tool-failure",
    what: (node) => `could not query etcd on ${node}, so the member is left unchanged`,
    next: () =>
      advice`install a working etcdctl of the server's version on the node (see client.command), then run ${quorate("preview")}`,
  },
};

/** New certificates do not help if no node has any data. */
function lostEverythingAdvice({ input: { etcd, views } }: Planning): Advice | undefined {
  const isLost = etcd.restore === undefined && views.every((view) => view.kind === "observed" && isBlank(view.etcd));
  return isLost
    ? advice`no node has etcd's data: run ${commandFor(restoreNewestBackup)}, which also puts missing certificates back from the backup`
    : undefined;
}

/** Checks whether a member in this state is left unchanged. */
export function isRefused(state: EtcdMemberState): boolean {
  return state === "timed-out" || state === "start-failed" || refusals[state] !== undefined;
}

/** Returns the blockers for members in the given states, or in any state if none are given. */
export function memberBlockers(planning: Planning, states?: readonly EtcdMemberState[]): readonly EtcdBlocker[] {
  return planning.assessment.members
    .filter(({ state }) => states === undefined || states.includes(state))
    .flatMap((member) => memberBlocker(planning, member) ?? []);
}

/** Returns the blocker for the member's state, or undefined if that state blocks nothing. */
function memberBlocker(planning: Planning, member: AssessedMember): EtcdBlocker | undefined {
  const { node, state, evidence } = member;
  if (isTimedOut(member)) return timeoutBlocker(planning, member);
  if (state === "start-failed") return startFailedBlocker(planning, member);
  const refusal = refusals[state];
  if (refusal === undefined) return undefined;
  const because = evidence.length === 0 ? "" : ` (${evidence.slice(0, 3).join("; ")})`;
  const found = blocker(refusal.reason, node, `${refusal.what(node)}${because}`, refusal.next(node, planning));
  if (state !== "certificates" || lostEverythingAdvice(planning) === undefined) return found;
  return { ...found, nextActions: [{ kind: "fix-node", node, problem: "certificates" }, restoreNewestBackup] };
}

/** Reports members that are running but accept no connections at their declared address. */
export function deadAddressBlockers(planning: Planning): readonly EtcdBlocker[] {
  return planning.assessment.members.flatMap(({ node, state }): readonly EtcdBlocker[] => {
    const etcd = etcdOf(planning, node);
    if (state !== "starting" || etcd?.service.state !== "running" || etcd.status.kind !== "failed") return [];
    if (etcd.status.failure !== "refused" && etcd.status.failure !== "no-connection") return [];
    const { clientUrl } = settingsOf(planning, node);
    return [
      {
        reason: "etcd-member-unknown",
        where: node,
        message: `etcd is running on ${node} but is unreachable at ${clientUrl}: ${etcd.status.message}`,
        nextStep: `make ${clientUrl} route to etcd on ${node}, or declare a clientUrl that does`,
        nextActions: [{ kind: "fix-node", node, problem: "network" }],
      },
    ];
  });
}

/** Reports what timed out on a member. */
export function timeoutBlocker(planning: Planning, { node, timeouts = [] }: AssessedMember): EtcdBlocker {
  const consequence =
    planning.assessment.quorum === undefined
      ? "it may be healthy, so no member is replaced and nothing is restored"
      : "it may be healthy, so it is not changed and not counted toward the quorum";
  const { nextStep, nextActions = [] } = timeoutAdvice(node, planning.input.probeTimeoutSeconds);
  // A timeout may also mean a network problem. After a member starts, it does not respond to any request until it reaches a leader.
  const mayBeCutOff = planning.assessment.quorum === undefined && timeouts.includes("status");
  return {
    reason: "etcd-timeout",
    where: node,
    message: `etcd on ${node} timed out (${timeouts.slice(0, 4).join(", ")}${timeouts.length > 4 ? ", ..." : ""}); ${consequence}`,
    nextStep: mayBeCutOff
      ? advice`${nextStep}; if it still does not respond, check that it can reach its peers on the peer port`
      : nextStep,
    nextActions: mayBeCutOff ? [...nextActions, { kind: "fix-node", node, problem: "network" }] : nextActions,
  };
}

/** Returns the risk of treating a member's data as damaged. */
export function replacementRisk(planning: Planning, node: string, memberId: string): Risk {
  const { state } = planning.assessment.members.find((member) => member.node === node) ?? {};
  // A member that starts after all catches up, so it fails at another revision the next time.
  const isStuck = state === "start-failed" || state === "crash-looping";
  const revision = isStuck ? etcdOf(planning, node)?.data.offline?.revision : undefined;
  const summary = `archive the data of etcd member ${memberId} as damaged, and replace the member`;
  return { kind: "replace-member", where: node, facts: { memberId, revision }, summary };
}

/** Returns how to accept that risk: as advice, and as an action. */
export function replacementConsent(
  planning: Planning,
  node: string,
  memberId: string,
): { text: Advice; action: NextAction; risks: readonly NamedRisk[] } {
  const risk = planning.input.consents.name(replacementRisk(planning, node, memberId));
  return {
    text: acceptRisks([risk.id]),
    action: { kind: "accept", ids: [risk.id] },
    risks: [risk],
  };
}

function startFailedBlocker(planning: Planning, { node, startFailure }: AssessedMember): EtcdBlocker {
  const isKnown = startFailure?.kind === "environment";
  const problem = startFailure?.message || "its log gives no reason";
  const consent = replacementConsent(planning, node, etcdOf(planning, node)?.data.identity?.memberId ?? "");
  const what = isKnown ? "for a reason unrelated to its data" : "with no sign that its data is the cause";
  const fix = isKnown ? `fix this error on ${node}` : `find the cause in etcd's log on ${node} and fix it`;
  // The only member has no peer to get its data from.
  const { text, action, ...risks } =
    planning.settings.length > 1
      ? consent
      : { text: advice`run ${commandFor(restoreNewestBackup)}`, action: restoreNewestBackup };
  return {
    reason: "etcd-start-failed",
    where: node,
    message: `etcd on ${node} exits ${what}, so the member is not replaced: ${problem}`,
    nextStep: advice`${fix}, then run ${quorate("up")}; only if the data is damaged, ${text}`,
    nextActions: [{ kind: "fix-node", node, problem: "settings" }, action],
    ...risks,
  };
}

/** Returns the next step for a moved member. Only the operator knows whether it should run at its listed address or on `node`. */
function movedAdvice(node: string, planning: Planning): string {
  const { entry } = planning.assessment.members.find((member) => member.node === node) ?? {};
  if (entry === undefined)
    return `start and declare the machine at the member's listed address; to use ${node} instead, make sure that nothing is running at that address, then start etcd on ${node} manually`;
  const isOwn = isSameId(etcdOf(planning, node)?.data.identity?.memberId, entry.id);
  const [listed = ""] = entry.peerUrls;
  const last = isOwn
    ? `declare formerPeerUrl: ${listed} next to its peerUrl`
    : `run \`etcdctl member remove ${quoteWord(entry.id)}\` on another member`;
  return `if the member is running at ${listed}, declare that machine; to use ${node} instead, make sure that nothing is running at that address, then ${last}`;
}

/** Returns the next step for a node with the wrong CA, where renewing the certificates would not help. */
function foreignCaAdvice(node: string, planning: Planning): Advice | undefined {
  const own = etcdOf(planning, node);
  const voters = planning.assessment.quorum?.nodes.filter((other) => other !== node) ?? [];
  const peers = observedViews(planning.input.views).filter((view) => voters.includes(view.node));
  if (own === undefined || foreignCaFaults(own, peers).length === 0) return undefined;
  return advice`replace the etcd CA on ${node} with the CA from ${voters[0] ?? "a voter"}, move the member's certificates aside and reissue them (${runnerOf(planning).issuing}), then run ${quorate("preview")}`;
}

/** Returns the next step for renewing certificates, which depends on how etcd is run (static pod, systemd unit or BOSH job). */
export function certificateAdvice(planning: Planning): Advice {
  return advice`${runnerOf(planning).renewal}, then run ${quorate("preview")}`;
}
