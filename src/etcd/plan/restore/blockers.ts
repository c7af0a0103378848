// Collects all blockers for restoring a lost cluster, so that they are reported together.

import { advice, inProgram, isSameAdvice, quorate, stackKey } from "../../../core/advice";
import { observedViews } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { answered, type EtcdObservation } from "../../observation";
import { databaseBytes, etcdOf, isBlank, type Planning, settingsOf } from "../../planning";
import { replacedClusters } from "../assess/cluster-identity";
import { findMembership, isNewMachine } from "../assess/voters";
import { databaseSpaceBlocker, snapshotSpaceBlocker } from "../disk-space";
import { memberBlockers } from "../members/blockers";
import { blocker } from "../plan-part";
import { ownerObstacle, preflightBlockers } from "../preflight";
import { restoreToolBlocker } from "../tools";
import { isRestoredData, type RestoreGoal, snapshotOn } from "./goal";
import { type Advice, adviseBringBack, advisedBlocker, adviseRecovery } from "./recovery-advice";
import { sourceBlockers } from "./source-blockers";

/** Returns every blocker for the restore. */
export function restoreBlockers(planning: Planning, goal: RestoreGoal): readonly EtcdBlocker[] {
  const { source } = goal.restore;
  const all = affectedNodes(planning, goal);
  // The survivor is the node whose data is restored. It is checked too, because its files show how far the restore has progressed.
  const holders = new Set([...goal.nodes, ...(source.kind === "survivor" ? [source.node] : [])]);
  const found = [
    ...all.map((node) => nodeBlocker(planning, node)),
    ...all.flatMap((node) => preflightBlockers(planning, node)),
    ...all.flatMap((node) => writerBlockers(planning, node)),
    ...goal.nodes.map((node) => restoreToolBlocker(planning, node)),
    ...unusableNodeBlockers(planning, holders),
    ...[...holders].map((node) => snapshotBlocker(planning, node)),
    ...all.map((node) => spaceBlocker(planning, goal, node)),
    ...goal.nodes.map((node) => ownerBlocker(planning, node)),
    ...all.map((node) => hasLeaderBlocker(planning, goal, node)),
    ...sourceBlockers(planning, goal),
    reusedNameBlocker(planning, goal),
  ];
  return found.filter((refusal) => refusal !== undefined);
}

/**
 * Blocks nodes with bad certificates, because the restored member would serve no client. Also blocks nodes whose etcd tool prints
 * unparsable output, because that tool cannot verify a snapshot.
 */
function unusableNodeBlockers(planning: Planning, nodes: ReadonlySet<string>): readonly EtcdBlocker[] {
  const hasBrokenTool = (node: string): boolean => {
    const status = etcdOf(planning, node)?.status;
    return status?.kind === "failed" && status.failure === "garbage";
  };
  const broken = memberBlockers(planning, ["tool-failure"]).filter(({ where }) => hasBrokenTool(where));
  return [...memberBlockers(planning, ["certificates"]), ...broken].filter(({ where }) => nodes.has(where));
}

/** Returns the nodes that the restore depends on. A new machine without data is needed only when it joins. */
function affectedNodes(planning: Planning, goal: RestoreGoal): readonly string[] {
  const { etcd, views, history } = planning.input;
  const membership = findMembership(etcd, views, history);
  const newNodes = views
    .filter((view) => isNewMachine(etcd, view, membership, history) && (view.kind !== "observed" || isBlank(view.etcd)))
    .map(({ node }) => node);
  return planning.settings
    .map(({ node }) => node)
    .filter((node) => goal.nodes.includes(node) || !newNodes.includes(node));
}

function adviseRetry(text: Advice["text"], node: string, problem: "performance" | "tools"): Advice {
  return { text, actions: [{ kind: "fix-node", node, problem }, { kind: "retry" }] };
}

// guard: restore-with-unseen-node
function nodeBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const member = planning.assessment.members.find((candidate) => candidate.node === node);
  const etcd = etcdOf(planning, node);
  if (etcd !== undefined && etcd.data.state !== "unknown" && etcd.service.state !== "unknown") return undefined;
  const why = member?.evidence[0] ?? "it was not observed";
  return advisedBlocker(
    "etcd-restore-node",
    node,
    `cannot restore the cluster until etcd on ${node} can be stopped and its data archived: ${why}`,
    member?.state === "unreachable"
      ? adviseBringBack(planning, [node])
      : adviseRetry(
          advice`find out why ${node} could not be observed, then run ${quorate("preview")}`,
          node,
          "performance",
        ),
  );
}

/** Blocks if the snapshot directory is unreadable. Its files show the restore's progress. Without them, the restore would start over. */
// guard: restore-with-unlisted-snapshots
function snapshotBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const snapshots = etcdOf(planning, node)?.snapshots;
  if (snapshots?.kind !== "failed") return undefined;
  const { snapshotDirectory } = settingsOf(planning, node);
  return advisedBlocker(
    "etcd-no-snapshot",
    node,
    `cannot restore the cluster: could not list ${snapshotDirectory} on ${node}: ${snapshots.message}`,
    adviseRetry(
      advice`find out why ${node} cannot read that directory in time, then run ${quorate("preview")}`,
      node,
      "performance",
    ),
  );
}

/** Checks for disk space for the restored database, and for the snapshot if the node does not have it yet. The old data is kept. */
function spaceBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || isRestoredData(etcd, goal)) return undefined;
  if (!goal.nodes.includes(node)) {
    // A member that joins later does not hold up the restore of a lost cluster. But a roll-back must not stop one that could not return.
    return etcd.read.kind === "seen" && isRollBack(goal)
      ? databaseSpaceBlocker(planning, node, databaseBytes(planning))
      : undefined;
  }
  const saved = snapshotOn(planning, goal, node);
  if (saved !== undefined) return databaseSpaceBlocker(planning, node, saved.bytes);
  const bytes = sourceBytes(planning, goal);
  return databaseSpaceBlocker(planning, node, 2 * bytes) ?? snapshotSpaceBlocker(planning, node, bytes);
}

/** Returns the size of the snapshot that is still to be saved or delivered. A survivor that does not respond has only its file to show it. */
function sourceBytes(planning: Planning, { restore: { source } }: RestoreGoal): number {
  const known =
    source.kind === "survivor"
      ? etcdOf(planning, source.node)?.data.databaseBytes
      : planning.input.history.sourceComparison?.snapshot?.bytes;
  return Math.max(databaseBytes(planning), known ?? 0);
}

function isRollBack({ restore: { source } }: RestoreGoal): boolean {
  return source.kind === "snapshot" && (source.replacesClusters?.length ?? 0) > 0;
}

// guard: restore-for-wrong-owner
function ownerBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const obstacle = ownerObstacle(planning, node);
  const isReported = preflightBlockers(planning, node).some(({ nextStep }) =>
    isSameAdvice(nextStep, obstacle?.nextStep),
  );
  if (obstacle === undefined || isReported) return undefined;
  return blocker(
    "etcd-node-unready",
    node,
    `cannot restore the data on ${node}: ${obstacle.detail}`,
    obstacle.nextStep,
  );
}

/** Blocks if an API server is declared as a static pod but is a unit. It would keep serving the replaced data from its cache. */
// guard: restore-with-undeclared-writer
function writerBlockers(planning: Planning, node: string): readonly EtcdBlocker[] {
  return (etcdOf(planning, node)?.writers ?? [])
    .filter(({ unit }) => unit !== undefined)
    .map(({ name, unit = name }) =>
      blocker(
        "etcd-node-unready",
        node,
        `cannot stop ${name} on ${node} for the restore: it runs as the systemd unit ${unit}, not as a static pod`,
        advice`set etcd.writers: [{ kind: service, manager: systemd, name: ${unit} }], and add ${unit} to ${inProgram("the node's `services`", stackKey("services"))} so that it is started again`,
      ),
    );
}

/**
 * Blocks the restore if a voter reports a leader. A voter without a quorum forgets its leader within an election timeout. So a reported
 * leader proves a quorum, even if a read failed or was denied. Learners are ignored: they never start an election, so they keep reporting
 * a dead leader.
 */
// guard: restore-over-leader
function hasLeaderBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const status = answered(etcd?.status);
  if (etcd?.read.kind !== "failed" || status?.leaderId === undefined || status.isLearner) return undefined;
  if (isSameId(status.clusterId, goal.clusterId)) return undefined;
  // A rollback stops a cluster that has a quorum. Its last member reports a leader until the election timeout.
  const { etcd: declared, views, history } = planning.input;
  if (replacedClusters(declared, observedViews(views), history).includes(status.clusterId)) return undefined;
  const text = advice`make sure that etcdctl can read on that node (set a user and password if authentication is enabled, or a longer timeout if it is slow), then run ${quorate("preview")}`;
  return advisedBlocker(
    "etcd-restore-source",
    node,
    `${node} reports leader ${status.leaderId}, so its cluster has a quorum and is not restored; reading from it failed: ${etcd.read.message}`,
    adviseRetry(text, node, etcd.read.failure === "denied" ? "tools" : "performance"),
  );
}

/** Blocks reuse of a restore name. The name determines the cluster token, so old and new members would be indistinguishable. */
// guard: restore-twice
function reusedNameBlocker(planning: Planning, goal: RestoreGoal): EtcdBlocker | undefined {
  const holder = planning.assessment.members.find(({ node, state }) => {
    const etcd = etcdOf(planning, node);
    if (etcd === undefined) return false;
    if (!isSameId(answered(etcd.status)?.clusterId, goal.clusterId) && !isRestoredData(etcd, goal)) return false;
    if (["crash-looping", "damaged", "quarantined"].includes(state)) return true;
    // If the restore creates a single member, any second member of that cluster joined later, which proves that the restore has finished.
    // If the restore creates all members at once, only a write proves that.
    if (goal.nodes.length > 1) return hasAcceptedWrites(etcd, snapshotOn(planning, goal, node)?.revision, goal);
    return !goal.nodes.includes(node) || (answered(etcd.members) ?? etcd.loggedMembers ?? []).length > 1;
  });
  const isRecorded = isSameId(planning.input.history.lastClusterId, goal.clusterId);
  if (holder === undefined && !isRecorded) return undefined;
  const evidence =
    holder === undefined ? "its cluster is recorded in the stack's state" : `${holder.name} has data from its cluster`;
  return advisedBlocker(
    "etcd-restore-used",
    holder?.node ?? goal.nodes[0] ?? "",
    `the restore "${goal.restore.name}" has already been run: ${evidence}`,
    adviseRecovery(planning),
  );
}

/** Such a restore does not bump the revision. Until it has had a quorum, its log has one entry for each member. */
function hasAcceptedWrites(etcd: EtcdObservation, restored: number | undefined, { nodes }: RestoreGoal): boolean {
  const status = answered(etcd.status);
  const revision = status === undefined ? etcd.data.offline?.revision : status.revision;
  if (restored === undefined || revision === undefined || revision <= Math.max(1, restored)) return false;
  return status === undefined || status.raftIndex > nodes.length;
}
