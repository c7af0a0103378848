// Everything that stands in the way of rebuilding a lost cluster, all at once.

import type { EtcdBlocker } from "../etcd-plan";
import { isSameId } from "../member-id";
import { answered } from "../observation";
import { databaseBytes, etcdOf, isBlank, type Planning, settingsOf, versionOn } from "../planning";
import { fileToolFor } from "../version";
import { groundBlocker } from "./ground";
import { memberBlockers } from "./member-blockers";
import { type Advice, adviseBringBack, advisedBlocker, adviseRecovery } from "./recovery-advice";
import { isRestoredData, type RestoreGoal, snapshotOn } from "./restore-goal";
import { sourceBlockers } from "./restore-source-blockers";
import { copyBlocker } from "./room";
import { findMembership, isNewMachine } from "./voters";

/** All reasons not to rebuild the cluster now; empty when there is none. */
export function restoreBlockers(planning: Planning, goal: RestoreGoal): readonly EtcdBlocker[] {
  const { source } = goal.restore;
  const all = affectedNodes(planning, goal);
  // What lies on the survivor says how far the restore has come, too.
  const holders = new Set([...goal.nodes, ...(source.kind === "survivor" ? [source.node] : [])]);
  const found = [
    ...all.map((node) => nodeBlocker(planning, node)),
    ...all.map((node) => groundBlocker(planning, node)),
    ...goal.nodes.map((node) => toolBlocker(planning, node)),
    ...unusableNodeBlockers(planning, holders),
    ...[...holders].map((node) => snapshotBlocker(planning, node)),
    ...goal.nodes.map((node) => spaceBlocker(planning, goal, node)),
    ...all.map((node) => ledBlocker(planning, goal, node)),
    ...sourceBlockers(planning, goal),
    usedBlocker(planning, goal),
  ];
  return found.filter((blocker) => blocker !== undefined);
}

/** A member restored with bad certificates would serve no client, and a tool that prints garbage cannot verify a snapshot. */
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

function adviseRetry(text: string, node: string, problem: "performance" | "tools"): Advice {
  return { text, actions: [{ kind: "fix-node", node, problem }, { kind: "retry" }] };
}

function nodeBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const member = planning.assessment.members.find((candidate) => candidate.node === node);
  const etcd = etcdOf(planning, node);
  if (etcd !== undefined && etcd.data.state !== "unknown" && etcd.service.state !== "unknown") return undefined;
  const why = member?.evidence[0] ?? "it was not observed";
  return advisedBlocker(
    "etcd-restore-node",
    node,
    `the cluster is not rebuilt while ${node} cannot be stopped and archived: ${why}`,
    member?.state === "unreachable"
      ? adviseBringBack(planning, [node])
      : adviseRetry(`find out why ${node} could not be observed, then run \`quorate preview\``, node, "performance"),
  );
}

/** What lies on a node says how far a restore has come: not known, it would begin anew over what it has moved already. */
function snapshotBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const snapshots = etcdOf(planning, node)?.snapshots;
  if (snapshots?.kind !== "failed") return undefined;
  const { snapshotDirectory } = settingsOf(planning, node);
  return advisedBlocker(
    "etcd-no-snapshot",
    node,
    `the cluster is not rebuilt while it is not known what lies in ${snapshotDirectory} on ${node}: ${snapshots.message}`,
    adviseRetry(
      `find out why ${node} cannot read that directory in time, then run \`quorate preview\``,
      node,
      "performance",
    ),
  );
}

/** The restored database is made beside the old data, which is kept, and where there is none yet, so is the snapshot. */
function spaceBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || isRestoredData(etcd, goal)) return undefined;
  const saved = snapshotOn(planning, goal, node);
  const bytes = saved?.bytes ?? databaseBytes(planning);
  return copyBlocker(planning, node, saved === undefined ? 2 * bytes : bytes);
}

function toolBlocker(planning: Planning, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const version = versionOn(planning, node);
  if (etcd === undefined || (version !== "" && fileToolFor(version, etcd.tools) !== undefined)) return undefined;
  const what =
    version === "" ? "the version of etcd is not known" : `etcd ${version} is restored by etcdutl, which is not there`;
  return advisedBlocker(
    "etcd-restore-tool",
    node,
    `nothing on ${node} can restore a snapshot: ${what}`,
    adviseRetry(
      "put the etcdutl of the server's version on the node (client.fileCommand names it), or declare etcd.version",
      node,
      "tools",
    ),
  );
}

/**
 * A voter that names a leader has a quorum around it: without one it forgets its leader within an election timeout. That it did not
 * answer a read, or was not allowed to, says nothing against that. A learner never campaigns, so it keeps naming a dead leader.
 */
function ledBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  const status = answered(etcd?.status);
  if (etcd?.read.kind !== "failed" || status?.leaderId === undefined || status.isLearner) return undefined;
  if (isSameId(status.clusterId, goal.clusterId)) return undefined;
  const text =
    "let etcdctl read there (a user and password if authentication is on, more time if it is slow), then run `quorate preview`";
  return advisedBlocker(
    "etcd-restore-source",
    node,
    `${node} is led by member ${status.leaderId}, so that its cluster has a quorum and is not rebuilt; it could not be read: ${etcd.read.message}`,
    adviseRetry(text, node, etcd.read.failure === "denied" ? "tools" : "performance"),
  );
}

/** A name makes the token: used twice, the old members could not be told from the new. */
function usedBlocker(planning: Planning, goal: RestoreGoal): EtcdBlocker | undefined {
  const holder = planning.assessment.members.find(({ node, state }) => {
    const etcd = etcdOf(planning, node);
    if (etcd === undefined) return false;
    if (!isSameId(answered(etcd.status)?.clusterId, goal.clusterId) && !isRestoredData(etcd, goal)) return false;
    if (["crash-looping", "damaged", "quarantined"].includes(state)) return true;
    // Only where one member is restored, and the others join it, does another member show that the restore was finished.
    if (goal.nodes.length > 1) return false;
    return !goal.nodes.includes(node) || (answered(etcd.members) ?? etcd.loggedMembers ?? []).length > 1;
  });
  const isRecorded = isSameId(planning.input.history.lastClusterId, goal.clusterId);
  if (holder === undefined && !isRecorded) return undefined;
  const evidence =
    holder === undefined ? "the stack's state records its cluster" : `${holder.name} holds data of its cluster`;
  return advisedBlocker(
    "etcd-restore-used",
    holder?.node ?? goal.nodes[0] ?? "",
    `the restore "${goal.restore.name}" has been carried out before: ${evidence}`,
    adviseRecovery(planning),
  );
}
