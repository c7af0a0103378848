// Blockers for a restore's declared source: the source is unusable, or the restore would discard newer data or a serving cluster.

import { advice, commandFor, quorate } from "../../../core/advice";
import type { Consents } from "../../../core/consent";
import { majorityOf } from "../../../core/majority";
import { storedWith } from "../../assessment";
import { formatMegabytes, largestDatabaseBytes } from "../../database-size";
import type { EtcdBlocker } from "../../etcd-plan";
import { isSameId } from "../../member-id";
import { answered, type EtcdObservation, revisionHeldBy } from "../../observation";
import { etcdOf, type Planning, settingsOf } from "../../planning";
import { isListedAt } from "../../settings";
import { ownIdentity } from "../assess/own-identity";
import { restoreOf } from "../assess/unused-data";
import { blocker } from "../plan-part";
import { type Discard, findDiscards, replacedData, restoreConsents } from "./discarded-data";
import { findForeignSource, findForeignSurvivor, findUnconfirmedSource, findUnlinkedSource } from "./foreign-source";
import { isRestoredData, type RestoreGoal, snapshotOn } from "./goal";
import { describeSource } from "./held-data";
import { adviseStored } from "./newest-stored";
import { type Advice, advisedBlocker, adviseRecovery, adviseSources } from "./recovery-advice";
import { isUnread, restoreSources } from "./sources";

/** Space for a label, and for the overhead of encryption. */
const labelBytes = 1024 * 1024;

/** Returns the blockers for the declared source. */
export function sourceBlockers(planning: Planning, goal: RestoreGoal): readonly (EtcdBlocker | undefined)[] {
  const { source } = goal.restore;
  const unusable = source.kind === "survivor" ? survivorBlocker(planning, goal, source.node) : undefined;
  if (unusable !== undefined) return [unusable];
  const consents = restoreConsents(planning.input);
  const discards = findDiscards(planning.input, goal.restore).map((discard) =>
    consents.accepts(discard.risk) ? undefined : consents.ask(discardBlocker(planning, goal, discard), discard.risk),
  );
  return [openingBlocker(planning, goal, consents), localSpaceBlocker(planning, goal), ...discards];
}

/** Blocks a source that is another cluster's, or that cannot be decrypted. */
// guard: restore-other-clusters-data
function openingBlocker(planning: Planning, goal: RestoreGoal, consents: Consents): EtcdBlocker | undefined {
  const { input } = planning;
  const { source } = goal.restore;
  const [first = ""] = goal.nodes;
  // The source has passed these checks before it reached the nodes, so that any operator can finish the restore.
  if (goal.nodes.every((node) => snapshotOn(planning, goal, node) !== undefined)) return undefined;
  const { sourceComparison } = input.history;
  if (sourceComparison?.obstacle !== undefined)
    return blocker(
      "etcd-restore-source",
      first,
      sourceComparison.obstacle,
      "set QUORATE_AGE_IDENTITY_FILE to the file with that key, and run the same command again",
    );
  const checkSnapshot = (sha256: string) => {
    const identity = sourceComparison?.identity ?? storedWith(input.history, sha256)?.identity ?? {};
    const cluster = ownIdentity(input);
    return (
      findForeignSource(identity, cluster) ??
      findUnlinkedSource({ identity, sha256 }, cluster, input.views) ??
      findUnconfirmedSource({ identity, sha256 }, cluster, input)
    );
  };
  const foreign = source.kind === "survivor" ? findForeignSurvivor(input, source.node) : checkSnapshot(source.sha256);
  if (foreign === undefined) return undefined;
  const nextStep = advice`check the stack and the source; ${quorate("backup", "list")} shows this cluster's backups`;
  return consents.ask(blocker("etcd-restore-source", source.node ?? first, foreign.message, nextStep), foreign.risk);
}

/** A survivor's snapshot is downloaded after the API servers have been stopped. */
// guard: restore-survivor-to-full-disk
function localSpaceBlocker(planning: Planning, goal: RestoreGoal): EtcdBlocker | undefined {
  const { source } = goal.restore;
  const { history } = planning.input;
  const survivor = source.kind === "survivor" ? etcdOf(planning, source.node) : undefined;
  if (source.kind !== "survivor" || survivor === undefined || isRestoredData(survivor, goal)) return undefined;
  const saved = snapshotOn(planning, goal, source.node);
  if (storedWith(history, saved?.sha256) !== undefined) return undefined;
  const bytes = saved?.bytes ?? largestDatabaseBytes([survivor]);
  const full = history.disks?.find(({ freeBytes, copies }) => freeBytes < copies * (bytes + labelBytes));
  if (full === undefined) return undefined;
  const other = full.directory === history.directory ? "declare etcd.storedSnapshots" : "set TMPDIR to a directory";
  return blocker(
    "local-disk-full",
    "",
    `${full.directory} is full: the snapshot of ${source.node} needs ${formatMegabytes(full.copies * (bytes + labelBytes))} on this machine, and ${formatMegabytes(full.freeBytes)} are free`,
    `free up space on that disk, or ${other} on another disk; then run the same command again`,
  );
}

/** Says how to keep the data. */
function discardBlocker(planning: Planning, goal: RestoreGoal, { worst, message }: Discard): EtcdBlocker {
  const { node, relation, hasQuorum, isRefilled } = worst;
  const { revision = 0, survivor } = describeSource(planning.input, goal.restore);
  if (worst.storeProblem !== undefined) {
    const text = advice`make the store readable, check it with ${quorate("backup", "list")}, and run the same command again`;
    return refuseSource(planning, "", message, { text, actions: [{ kind: "investigate" }] });
  }
  if (worst.isInStore) return refuseSource(planning, "", message, adviseStored(worst.revision ?? 0));
  if (survivor !== undefined && node === goal.restore.source.node)
    return refuseSource(planning, node, message, adviseReplay(planning, node));
  if (relation === "newer" && !hasQuorum) {
    const newer = restoreSources(planning).filter(
      (other) => other.kind !== "serving" && (other.revision ?? 0) > revision,
    );
    const where = goal.restore.source.node ?? goal.nodes[0] ?? "";
    if (newer.length > 0) return refuseSource(planning, where, message, adviseSources(planning, newer));
  }
  if (worst.isDamaged) return refuseSource(planning, node, message, adviseSalvage(planning, node));
  // Without a record, an emptied cluster is not known as such. So do not advise keeping an unverified one that is behind the snapshot.
  const isBehind = survivor === undefined && (worst.revision ?? Infinity) < revision;
  const mayBeEmptied = isRefilled || (isBehind && planning.assessment.quorum === undefined);
  // A refusal leads only to data that ranks before its source. Otherwise it could advise itself, or two could advise each other.
  const sources = restoreSources(planning);
  const rank = sources.findIndex((other) => other.kind === "survivor" && other.node === goal.restore.source.node);
  const better = rank < 0 || survivor === undefined ? sources : sources.slice(0, rank);
  const hasOtherWay = better.length > 0 || sources.some(({ kind }) => kind === "serving");
  if (hasQuorum && !mayBeEmptied && hasOtherWay) return refuseSource(planning, node, message);
  const keep = advice`; to keep the data on ${node}, start etcd on the members that have it, or run ${quorate("restore", "--survivor", node)} if too few are left`;
  // A running member may serve no snapshot: a login with a password needs a quorum, for example.
  const canBeCompared =
    relation === "unknown" &&
    !hasQuorum &&
    goal.restore.source.kind === "snapshot" &&
    etcdOf(planning, node)?.status.kind === "seen";
  const first = canBeCompared
    ? `stop etcd on ${node} so that its files can be compared, and run the same command again`
    : "check that this is the right source";
  const nextStep = advice`${first}${hasQuorum ? "" : keep}`;
  // A script takes the first action that it knows, so the actions that keep the data come before the consent.
  const holders = better.filter((other) => other.kind === "survivor" && other.node === node);
  const keeping = isRefilled || holders.length === 0 ? [] : adviseSources(planning, holders).actions;
  const nextActions = [{ kind: "investigate" } as const, ...keeping];
  return { reason: "etcd-restore-source", where: node, message, nextStep, nextActions };
}

/** A restore from the member's directory replays its log, and needs both files. */
function adviseSalvage(planning: Planning, node: string): Advice {
  const path = settingsOf(planning, node).dataDirectory;
  const salvage = advice`copy ${path} from ${node} to this machine, and run ${quorate("salvage")} on it`;
  if (etcdOf(planning, node)?.data.state !== "present")
    return { text: advice`to recover those writes, ${salvage}`, actions: [{ kind: "investigate" }] };
  const replay = restoreOf({ node, path });
  return {
    text: advice`to recover those writes, run ${commandFor(replay)}; if that is refused, ${salvage}`,
    actions: [replay, { kind: "investigate" }],
  };
}

function adviseReplay(planning: Planning, node: string): Advice {
  const replay = restoreOf({ node, path: settingsOf(planning, node).dataDirectory });
  const text = advice`start etcd on ${node} once, so that it replays the log; or run ${commandFor(replay)}`;
  return { text, actions: [replay] };
}

function refuseSource(
  planning: Planning,
  node: string,
  message: string,
  advice: Advice = adviseRecovery(planning),
): EtcdBlocker {
  return advisedBlocker("etcd-restore-source", node, message, advice);
}

/** Returns a blocker if the cluster cannot be restored from this node's data. */
function survivorBlocker(planning: Planning, goal: RestoreGoal, node: string): EtcdBlocker | undefined {
  const etcd = etcdOf(planning, node);
  if (etcd === undefined || isRestoredData(etcd, goal)) return undefined;
  const { summary } = planning.assessment.clusterState;
  // guard: restore-from-serving-survivor
  if (etcd.read.kind === "seen")
    return refuseSource(planning, node, `${node} is already serving and does not need a restore: ${summary}`);
  const serving = findServingPeer(planning, node, etcd);
  // guard: restore-over-serving-peers
  if (serving !== undefined) {
    const message = `${serving.node} is serving the same cluster with a quorum, so it is not stopped to restore from ${node}: ${summary}`;
    const refusal = refuseSource(planning, node, message);
    // The operator may stop a quorum that has lost writes which the survivor still has.
    const own = replacedData(planning.input, goal.restore).find(({ worst }) => worst.clusterId === serving.clusterId);
    const isBehind = serving.revision < (revisionHeldBy(etcd) ?? 0);
    const open = isBehind && own !== undefined ? planning.input.consents.ask(refusal, own.risk) : refusal;
    if (open !== undefined) return open;
  }
  if (snapshotOn(planning, goal, node) !== undefined || isUnread(etcd)) return undefined;
  const { state, isQuarantined, damage } = etcd.data;
  // guard: restore-from-quarantined-data
  if (isQuarantined) {
    const { text, choices, actions } = adviseRecovery(planning);
    const { archiveDirectory } = settingsOf(planning, node);
    const unmark = `only if you are sure that this data is correct, remove its quarantined-* marker from ${archiveDirectory}`;
    const message = `the data on ${node} was found to be bad and is quarantined`;
    return refuseSource(planning, node, message, { text: advice`${unmark}; otherwise ${text}`, choices, actions });
  }
  // guard: restore-from-damaged-data
  if (damage !== undefined) return refuseSource(planning, node, `the database on ${node} is damaged: ${damage}`);
  if (state === "present" && revisionHeldBy(etcd) !== undefined) return undefined;
  const why = state === "present" ? "its database could not be read" : state;
  return refuseSource(planning, node, `${node} has no data to restore from (${why})`);
}

/**
 * Finds another node that proves that the survivor's cluster still has a quorum. The survivor is the node whose data would be restored.
 * The other node must serve the same cluster id, and its member list must contain the survivor or most of the declared members.
 * A member started with --force-new-cluster does not qualify: it keeps the cluster id, but its member list contains only itself.
 */
function findServingPeer(planning: Planning, node: string, { data: { identity } }: EtcdObservation) {
  for (const peer of planning.settings) {
    const etcd = etcdOf(planning, peer.node);
    const status = etcd?.read.kind === "seen" ? answered(etcd.status) : undefined;
    if (status === undefined || peer.node === node || !isSameId(status.clusterId, identity?.clusterId)) continue;
    const members = answered(etcd?.members) ?? [];
    const listed = planning.settings.filter((own) => members.some(({ peerUrls }) => isListedAt(peerUrls, own)));
    if (
      members.some(({ id }) => isSameId(id, identity?.memberId)) ||
      listed.length >= majorityOf(planning.settings.length)
    )
      return { ...status, node: peer.node };
  }
  return undefined;
}
