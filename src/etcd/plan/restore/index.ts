// Restores a cluster that has lost its quorum, from the snapshot or surviving member that the declaration names. It stops the API servers,
// downloads the survivor's data, stops all members and archives their data, then restores and starts one member with a new cluster token.
// The other members rejoin as learners, as in a normal replacement.
// Restored data is recognized by its cluster id, which is derived from the restore's name.

import { basename } from "node:path";
import { backupFileName, parseBackupFileName, storedWith } from "../../assessment";
import { restoreFileName } from "../../cluster-id";
import type { EtcdRestore } from "../../declaration";
import type { EtcdBlocker } from "../../etcd-plan";
import { copyPath, encryptedSuffix } from "../../local-copy";
import { isStartedAs } from "../../membership";
import { canRun, etcdOf, fileToolOn, isBlank, type Planning, settingsOf } from "../../planning";
import type { EtcdStep } from "../../steps";
import { archiveData } from "../../steps/archive-data";
import { collectSnapshot } from "../../steps/collect-snapshot";
import { deliverSnapshot } from "../../steps/deliver-snapshot";
import { quarantineData } from "../../steps/quarantine-data";
import { restoreSnapshot } from "../../steps/restore-snapshot";
import { beforeDownload, saveSnapshot } from "../../steps/save-snapshot";
import { startMember } from "../../steps/start-member";
import { stopMember } from "../../steps/stop-member";
import { stopWriters } from "../../steps/stop-writers";
import { waitForMember } from "../../steps/wait-for-member";
import { canBumpRevision } from "../../version";
import { outvotedNodes } from "../assess/corruption";
import { identityOn, ownIdentity } from "../assess/own-identity";
import { diskFullBlocker } from "../disk-space";
import { prepareDataDirectory } from "../members/replace";
import { act, type PlanPart, refuse } from "../plan-part";
import { restoreBlockers } from "./blockers";
import { isReadFromFiles, isRestoredData, type RestoreGoal, restoreGoal, snapshotOn } from "./goal";
import { isUnread, snapshotsOnNodes } from "./sources";

/** Returns the steps that restore the cluster, or all blockers. */
export function restoreQuorum(planning: Planning, restore: EtcdRestore): PlanPart {
  const goal = restoreGoal(planning, restore);
  const blockers = restoreBlockers(planning, goal);
  if (blockers.length > 0) {
    const isUsed = blockers.some(({ reason }) => reason === "etcd-restore-used");
    const full = isUsed ? fullDiskBlockers(planning, goal) : [];
    return refuse(...(full.length > 0 ? full : blockers));
  }
  return act(restoreSteps(planning, goal));
}

/** Returns the steps of a restore, whatever blocks it. */
export function restoreSteps(planning: Planning, goal: RestoreGoal): readonly EtcdStep[] {
  const { restore } = goal;
  // Any of these members may hold the newest data. Nothing is moved until all revisions are known.
  const unread = planning.settings.filter(({ node }) => {
    const etcd = etcdOf(planning, node);
    return etcd !== undefined && isUnread(etcd) && !isRestoredData(etcd, goal);
  });
  const why = "it is not responding, so it must be stopped to read the revision from its database";
  if (unread.length > 0) return unread.map(({ node }) => stopMember(planning, node, why));
  const stops = stopAll(planning, goal);
  // If the survivor responds, save its snapshot and then stop it. Otherwise stop it and then copy its database file.
  const before = isReadFromFiles(planning, goal) ? stops.filter(({ node }) => node === restore.source.node) : [];
  const [writers, store] = [stopAllWriters(planning), storeSource(planning, goal)];
  return [
    // Once a snapshot is on a node, any operator can finish the restore. So nothing is stopped until then.
    ...(restore.source.kind === "snapshot" ? [...store, ...writers] : [...writers, ...before, ...store]),
    ...stops.filter((step) => !before.includes(step)),
    ...archiveOthers(planning, goal),
    ...goal.nodes.flatMap((node) => restoreNode(planning, goal, node)),
  ];
}

/** Returns blockers for members of the restored cluster whose disk is full. Freeing space lets them run, without discarding any data. */
function fullDiskBlockers(planning: Planning, goal: RestoreGoal): readonly EtcdBlocker[] {
  return planning.assessment.members.flatMap((member) => {
    const etcd = etcdOf(planning, member.node);
    return etcd !== undefined && isRestoredData(etcd, goal) ? (diskFullBlocker(planning, member) ?? []) : [];
  });
}

export function stopAllWriters(planning: Planning): readonly EtcdStep[] {
  const isWriting = (node: string) => etcdOf(planning, node)?.writers.some((writer) => writer.isRunning) === true;
  const members = planning.settings.filter(
    ({ node }) => isWriting(node) || planning.input.rekeyedWriters?.includes(node),
  );
  const separate = planning.input.separateWriters?.filter(({ isReachable }) => isReachable) ?? [];
  return [...members, ...separate].map(({ node }) => stopWriters(planning, node));
}

/** Copies the snapshot off its source node and onto the nodes that need it. */
function storeSource(planning: Planning, goal: RestoreGoal): readonly EtcdStep[] {
  const { source, name: heldFor } = goal.restore;
  const { history, views } = planning.input;
  const pending = goal.nodes.filter((node) => {
    const etcd = etcdOf(planning, node);
    return etcd !== undefined && !isRestoredData(etcd, goal);
  });
  if (source.kind === "snapshot") {
    const { file: localFile, sha256 } = source;
    const deliveries = pending.flatMap((node) => deliver(planning, goal, node, localFile, sha256));
    // The declared snapshot may exist only on a node, and must then be downloaded first. Do that only if its declared path is in Quorate's
    // own snapshot directory, so that no file of the operator's is overwritten.
    const named = parseBackupFileName(basename(localFile));
    const isOffered = named && localFile === copyPath(history, backupFileName(named));
    const onNode = isOffered
      ? snapshotsOnNodes(planning).find(({ backup }) => backup.sha256 === sha256)?.onNode
      : undefined;
    if (onNode === undefined || deliveries.length === 0) return deliveries;
    const reason = "the declared snapshot is stored only on this node";
    const label = { identity: { ...ownIdentity(planning.input).generations.at(-1) }, heldFor };
    return [
      collectSnapshot(planning, onNode.node, { path: onNode.path, sha256, localFile, label }, reason),
      ...deliveries,
    ];
  }
  if (pending.length === 0) return [];
  const { node: from } = source;
  const saved = snapshotOn(planning, goal, from);
  const { sha256 = "", revision = 0, takenAtSeconds = 0 } = saved ?? {};
  const backup = storedWith(history, saved?.sha256);
  const steps: EtcdStep[] = [];
  if (saved === undefined) {
    const reason = `${from} has the newest data, so a snapshot is taken before anything is moved`;
    const isOfFiles = isReadFromFiles(planning, goal);
    const save = saveSnapshot(planning, from, restoreFileName(goal.restore), reason, isOfFiles);
    steps.push(beforeDownload(planning, save));
  }
  if (backup === undefined) {
    const reason = "the only copy of the data must not be on the node that is about to be changed";
    const localFile = copyPath(history, backupFileName({ revision, takenAtSeconds, sha256 }));
    // The local file name contains the revision and checksum, which are known only after the snapshot is saved.
    const target = saved === undefined ? {} : { localFile };
    const label = { identity: identityOn(views, from), heldFor };
    steps.push(collectSnapshot(planning, from, { path: goal.pathOn(from), sha256, label, ...target }, reason));
  }
  const others = pending.filter((node) => node !== from);
  const deliveries = others.flatMap((node) => deliver(planning, goal, node, backup?.file ?? "", sha256));
  if (backup?.file.endsWith(encryptedSuffix) !== true) return [...steps, ...deliveries];
  const original = { node: from, at: settingsOf(planning, from), path: goal.pathOn(from) };
  return [...steps, ...deliveries.map((step) => ({ ...step, original }))];
}

function deliver(planning: Planning, goal: RestoreGoal, node: string, localFile: string, sha256: string) {
  if (snapshotOn(planning, goal, node)?.sha256 === sha256 && sha256 !== "") return [];
  return [deliverSnapshot(planning, node, localFile, goal.pathOn(node), sha256)];
}

/** Stops every member that is not part of the restored cluster. The nodes to restore are stopped last. */
function stopAll(planning: Planning, goal: RestoreGoal): readonly EtcdStep[] {
  const isLast = (node: string) => goal.nodes.includes(node);
  const ordered = [...planning.settings].sort(
    (a, b) => Number(isLast(a.node)) - Number(isLast(b.node)) || (a.node < b.node ? -1 : 1),
  );
  const old = ordered.filter(({ node }) => {
    const etcd = etcdOf(planning, node);
    return etcd !== undefined && canRun(etcd) && !isRestoredData(etcd, goal);
  });
  const reason = "an old member left running could be mistaken for a member of the restored cluster";
  return [
    ...old.flatMap(({ node }) => markBadData(planning, goal, node)),
    ...old.map(({ node }) => stopMember(planning, node, reason)),
  ];
}

/**
 * Quarantines a member's data if it crashes etcd, or differs from the majority's. Once the members are stopped, nothing else shows that,
 * and a later plan or the way back would use it.
 */
function markBadData(planning: Planning, goal: RestoreGoal, node: string): readonly EtcdStep[] {
  const { source } = goal.restore;
  const isCrashing = planning.assessment.members.some(
    (member) => member.node === node && member.state === "crash-looping",
  );
  const { identity, isQuarantined } = etcdOf(planning, node)?.data ?? {};
  const isCorrupt = !isQuarantined && outvotedNodes(planning.input.views).includes(node);
  const memberId = identity?.memberId;
  const isSource = source.kind === "survivor" && source.node === node;
  if (!(isCrashing || isCorrupt) || isSource || memberId === undefined) return [];
  return [
    quarantineData(
      planning,
      node,
      memberId,
      `the data on ${node} ${isCrashing ? "crashes etcd" : "differs from the majority's"} and must not be treated as intact later`,
    ),
  ];
}

function archiveOthers(planning: Planning, goal: RestoreGoal): readonly EtcdStep[] {
  const others = planning.settings.filter(({ node }) => !goal.nodes.includes(node));
  return others.flatMap(({ node }) =>
    prepareDataDirectory(planning, node, "the old data would keep this member from joining the restored cluster"),
  );
}

/** Returns how far a snapshot is behind the revision that the lost cluster had reached. */
function lagOf(planning: Planning, goal: RestoreGoal): { readonly revisionsBehind?: number } {
  const { history, recordedRevision = 0 } = planning.input;
  const { source } = goal.restore;
  const revisionsBehind =
    source.kind === "snapshot"
      ? Math.max(history.lastRevision ?? 0, source.aboveRevision ?? 0, recordedRevision) - source.revision
      : recordedRevision - (snapshotOn(planning, goal, source.node)?.revision ?? recordedRevision);
  return revisionsBehind > 0 ? { revisionsBehind } : {};
}

function restoreNode(planning: Planning, goal: RestoreGoal, node: string): readonly EtcdStep[] {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined) return [];
  const isRestored = isRestoredData(etcd, goal);
  const steps: EtcdStep[] = [];
  if (!isRestored && !isBlank(etcd))
    steps.push(archiveData(planning, node, "the old data is kept in addition to the restored data"));
  if (!isRestored) {
    const { token, members: initialCluster } = goal;
    const { sha256 = "", bytes: databaseBytes = 0 } = snapshotOn(planning, goal, node) ?? {};
    const fileTool = fileToolOn(planning, node);
    const tool = { fileTool, canBumpRevision: canBumpRevision(fileTool, etcd.tools) };
    const restored = {
      path: goal.pathOn(node),
      sha256,
      databaseBytes,
      token,
      initialCluster,
      ...tool,
      ...lagOf(planning, goal),
    };
    steps.push(restoreSnapshot(planning, node, goal.restore.name, restored));
  }
  const reason = `${node} starts as a member of the restored cluster`;
  // The kubelet may take more than a minute to stop the previous container.
  const isAsWanted = isStartedAs(etcd.definition, goal.members) && planning.input.definitionDrifts[node] === undefined;
  const isStarting = etcd.service.state === "starting" && isAsWanted;
  if (!isRestored || !(etcd.service.hasProcess || isStarting))
    steps.push(startMember(planning, node, goal.members, goal.token, reason));
  if (node === goal.nodes.at(-1))
    steps.push(waitForMember(planning, node, true, "the restored cluster must be serving before members are added"));
  return steps;
}
