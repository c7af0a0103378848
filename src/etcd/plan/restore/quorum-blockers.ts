// Blockers for a cluster that has no quorum and is not being restored. Each blocker says how to recover.

import { advice, commandFor, inProject, quorate, withoutActions } from "../../../core/advice";
import { restoreNewestBackup } from "../../../core/next-action";
import { type EtcdUnknownReason, type ForeignCluster, observedViews } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { answered, clusterHeldBy } from "../../observation";
import { etcdOf, hasNeverJoined, type Planning } from "../../planning";
import { isEmptyStore } from "../adopt";
import { isForeign } from "../assess/cluster-identity";
import { findMovedData } from "../assess/moved-data";
import { asRollBack } from "../assess/roll-back";
import { describeUnused, restoreOf, unusedDataOf } from "../assess/unused-data";
import { findMembership, isRetiredVoter, undeclaredVoters } from "../assess/voters";
import { servingClusters } from "../assess/votes";
import { adviseOnRetired } from "../members/uncounted-retired";
import { firstNode } from "../plan-part";
import { adviseAdoption } from "./adoption-advice";
import { findForcedMember, findUncountedCluster } from "./fork-advice";
import { hasUsableData } from "./held-data";
import { adviseOnLostData } from "./lost-data-advice";
import {
  type Advice,
  adviseBringBack,
  advisedBlocker,
  adviseRecovery,
  rollBackActions,
  unreachableMembers,
} from "./recovery-advice";
import { identityOf, restoreSources, servingSources } from "./sources";

export function lostBlocker(planning: Planning): EtcdBlocker {
  const { text, choices, actions } = adviseRecovery(planning);
  const first =
    countMissingVoters(planning) === 0
      ? ""
      : inProject(
          "if the undeclared voters still exist, start and declare them; otherwise ",
          "if the other voters still exist, add their nodes with --node and run this command again; otherwise ",
        );
  return advisedBlocker(
    "etcd-quorum-lost",
    survivorNode(planning),
    `${planning.assessment.clusterState.summary}; \`up\` does not restore on its own, because that can lose acknowledged writes`,
    { text: advice`${first}${movedDataFirst(planning)}${text}`, choices, actions },
  );
}

/** Data that was only moved needs no restore, and is newer than any backup. */
function movedDataFirst(planning: Planning): Advice["text"] {
  const views = observedViews(planning.input.views);
  const keys = views.flatMap(({ node, etcd }) => {
    const member = planning.input.etcd.members[node];
    const moved = member && findMovedData(etcd, member.name);
    return moved === undefined ? [] : `etcd.members.${node}.dataDirectory: ${moved}`;
  });
  if (keys.length > 0)
    return inProject(
      advice`if the data was moved on purpose, set ${keys.join(" and ")}, run ${quorate("up")} to start etcd, then ${quorate("capture", "--update")}; otherwise `,
    );
  const isGone = views.length > 0 && views.every(({ etcd }) => hasNeverJoined(etcd));
  // The probe looks only next to the data directory, and where etcd's definition points.
  return isGone && unusedDataOf(planning).length === 0
    ? "if the data was only moved or unmounted, put it back; otherwise "
    : "";
}

/** Counts the voters that are neither declared nor retired. They may still be running. */
export function countMissingVoters({ input: { etcd, views, history } }: Planning): number {
  const undeclared = undeclaredVoters(etcd, views, findMembership(etcd, views, history));
  return undeclared.filter((voter) => !isRetiredVoter(etcd, voter)).length;
}

export function forkBlocker(planning: Planning): EtcdBlocker {
  const { summary } = planning.assessment.clusterState;
  const unasked = planning.assessment.members.find(({ state }) => state === "tool-failure")?.node;
  // That member may complete a quorum, so no way out can be chosen yet.
  if (unasked !== undefined)
    return advisedBlocker("etcd-forked", unasked, `${summary}; etcd on ${unasked} could not be queried`, {
      text: advice`install a working etcdctl on ${unasked}, then run ${quorate("preview")}`,
      actions: [{ kind: "fix-node", node: unasked, problem: "tools" }],
    });
  const { text, choices, actions, risks } = adviseOwnMembers(planning) ?? adviseRecovery(planning);
  const hasSource = restoreSources(planning).length > 0 || adviseOnLostData(planning) !== undefined;
  const [serving] = servingClusters(planning.input.etcd, observedViews(planning.input.views));
  const startOver = hasSource ? undefined : adviseAdoption(planning, serving?.nodes[0]);
  const lastResort = startOver && advice`; to start over with the empty cluster instead, ${startOver.text}`;
  const uncounted = findUncountedCluster(planning);
  const cause = uncounted ?? findForcedMember(planning);
  const rest = advice`${text}${lastResort ?? ""}`;
  const message = cause ? `${summary}; ${cause.fact}` : summary;
  // Every other action would discard the uncounted cluster, so neither a script nor a prompt may offer one.
  const way: Advice =
    uncounted === undefined
      ? { text: advice`${cause?.firstStep ?? ""}${rest}`, actions, risks: risks ?? startOver?.risks }
      : { text: advice`${uncounted.firstStep}${withoutActions(rest)}`, actions: [{ kind: "investigate" }] };
  return advisedBlocker("etcd-forked", survivorNode(planning), message, { ...way, choices });
}

/** Returns the blocker for another cluster that only the disks show. */
export function foreignDiskBlocker(planning: Planning, { kind, nodes, evidence }: ForeignCluster): EtcdBlocker {
  const message = `etcd's data on ${nodes.join(", ")} differs from the stack's record: ${evidence}`;
  const uncounted = findUncountedCluster(planning);
  if (uncounted !== undefined) {
    const capture = quorate("capture", "--update", "--stack", "STACK", "--inventory", "FILE");
    return advisedBlocker("etcd-forked", nodes[0] ?? "", `${message}; ${uncounted.fact}`, {
      text: advice`too few of its hosts are declared to adopt it: declare the current hosts with ${capture}, then run ${quorate("preview")}`,
      actions: [{ kind: "investigate" }],
    });
  }
  const unused = unusedDataOf(planning).find(({ isOwn }) => isOwn);
  const restore = unused ? restoreOf(unused) : restoreNewestBackup;
  const source = unused ? describeUnused(unused) : "the backup policy's newest backup";
  const away = unreachableMembers(planning);
  // An unreachable node may have the recorded cluster's data.
  const back: Advice =
    away.length > 0
      ? adviseBringBack(planning, away)
      : {
          text: advice`if this cluster lacks your data, run ${commandFor(asRollBack(restore, planning.input.views))} to restore ${source}`,
          actions: [...rollBackActions(planning), { kind: "investigate" }],
        };
  const adoption = adviseAdoption(planning, nodes[0]);
  // guard: advise-roll-back-over-restored-data
  if (adoption !== undefined && away.length === 0 && nodes.some((node) => mayBeRestored(planning, node)))
    return advisedBlocker("etcd-forked", nodes[0] ?? "", message, {
      text: advice`if the cluster was restored since the last \`up\`, this is its newest data: to keep it, ${adoption.text}; only if this cluster lacks your data, run ${withoutActions(commandFor(restore))} to restore ${source}`,
      actions: [{ kind: "investigate" }],
      risks: adoption.risks,
    });
  return advisedBlocker(
    kind === "behind" ? "etcd-revision-went-back" : "etcd-forked",
    nodes[0] ?? "",
    message,
    adoption === undefined
      ? back
      : {
          ...back,
          text: advice`${back.text}; only to keep the data that is there, ${adoption.text}`,
          risks: adoption.risks,
        },
  );
}

/** A restored cluster has a new ID, and its log does not start with the cluster's creation. */
function mayBeRestored(planning: Planning, node: string): boolean {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || !hasUsableData(etcd) || etcd.data.createdAtSeconds !== undefined) return false;
  return clusterHeldBy(etcd) !== planning.input.history.lastClusterId;
}

/** Returns advice if a different cluster is serving and the declared cluster can still be started without a restore. */
function adviseOwnMembers(planning: Planning): Advice | undefined {
  const { etcd, views, history } = planning.input;
  const { identity, voters } = findMembership(etcd, views, history);
  const startable = planning.assessment.members.filter(({ node, state }) => {
    const seen = etcdOf(planning, node);
    const isOwn = seen !== undefined && !isForeign(identity, clusterHeldBy(seen));
    return isOwn && ["stopped", "starting"].includes(state);
  });
  const serving = servingSources(planning);
  const isOtherServing = serving.length > 0 && serving.every(({ clusterId }) => isForeign(identity, clusterId));
  if (identity.id === undefined || !isOtherServing || voters.length === 0) return undefined;
  if (startable.length * 2 <= voters.length) return undefined;
  const nodes = startable.map(({ node }) => node).join(", ");
  const own = adviseAdoption(planning, startable[0]?.node);
  const other = adviseAdoption(planning, serving[0]?.quorum.nodes[0]);
  if (own === undefined) return undefined;
  const instead = other && advice`; to keep the currently serving cluster instead, ${other.text}`;
  return {
    text: advice`to start the ${identity.origin} cluster on ${nodes} and have the other nodes rejoin it, ${own.text}${instead ?? ""}`,
    risks: own.risks,
    actions: [own.action],
  };
}

export function unknownBlockers(planning: Planning, why: EtcdUnknownReason): readonly EtcdBlocker[] {
  // This case is a single member with no recorded history. An empty store is a blocker. Otherwise its revision is recorded, with a note.
  if (why === "no-recorded-revision") return emptyStoreBlockers(planning);
  const node = firstNode(planning);
  const message = `etcd is left unchanged: ${planning.assessment.clusterState.summary}`;
  if (why === "revision-went-back")
    return [advisedBlocker("etcd-revision-went-back", node, message, adviseRecovery(planning))];
  const away = unreachableMembers(planning);
  if (away.length > 0) return [advisedBlocker("etcd-unknown", node, message, adviseBringBack(planning, away))];
  if (why === "too-few-declared-members" && planning.assessment.members.every(({ state }) => state !== "tool-failure"))
    return [advisedBlocker("etcd-unknown", node, message, adviseRecovery(planning))];
  const retiredAdvice = adviseOnRetired(planning);
  if (retiredAdvice !== undefined) return [advisedBlocker("etcd-unknown", node, message, retiredAdvice)];
  if (countMissingVoters(planning) > 0) {
    const text = advice`etcd lists undeclared voters: declare their nodes again, and use ${quorate("retire")} to remove a member`;
    return [advisedBlocker("etcd-unknown", node, message, { text, actions: [{ kind: "investigate" }] })];
  }
  const text = advice`run ${quorate("doctor")} to see why the members cannot be counted, fix the cause, then run ${quorate("preview")}`;
  return [advisedBlocker("etcd-unknown", node, message, { text, actions: [{ kind: "retry" }] })];
}

function emptyStoreBlockers(planning: Planning): readonly EtcdBlocker[] {
  const node = firstNode(planning);
  const etcd = etcdOf(planning, node);
  const status = answered(etcd?.status);
  if (status === undefined || !isEmptyStore(status.revision, answered(etcd?.keyCount))) return [];
  const message = `etcd on ${node} is serving an empty store, and there is no record of whether it ever contained data`;
  const adoption = adviseAdoption(planning, node);
  const recovery = adviseRecovery(planning);
  const text = adoption ? advice`if it was never used, ${adoption.text}; otherwise ${recovery.text}` : recovery.text;
  const actions = [...recovery.actions, ...(adoption ? [adoption.action] : [])];
  return [advisedBlocker("etcd-unknown", node, message, { ...recovery, text, actions, risks: adoption?.risks })];
}

/** Returns the node to report a blocker on: the node with the best remaining data of the declared cluster, or else the first node. */
function survivorNode(planning: Planning): string {
  const identity = identityOf(planning);
  const best = restoreSources(planning).find(
    ({ kind, clusterId }) => kind === "survivor" && !isForeign(identity, clusterId),
  );
  return best?.kind === "survivor" ? best.node : firstNode(planning);
}
