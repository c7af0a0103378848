// Recognizes an etcd that was emptied and then filled again by its clients. It keeps its cluster ID, and in time passes the recorded
// revision. The UID of kube-system shows that it is a new cluster. Without Kubernetes, the creation time in its write-ahead log does,
// and once that is purged, the age of its directories. A clock can be set back and an age can be unknown, so one recorded mark must also remain.

import { toMinute } from "../../../certificates/fault-text";
import { knownFields } from "../../../core/known-fields";
import type { EtcdHistory, EtcdQuorum, ObservedView } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { type KubeSystem, lacksUid, uidPattern } from "../../kube-system";
import { parseHexId } from "../../member-id";
import type { EtcdObservation } from "../../observation";
import { isEmptyStore } from "../adopt";
import {
  ageOfDirectories,
  identifyCluster,
  isRestoreLeftOver,
  mayHaveStartedEmpty,
  sharesMark,
  uniqueNameOf,
} from "./cluster-identity";
import { describeEarlier, findEarlierData, isServingElsewhere } from "./unused-data";

interface Facts {
  readonly etcd: EtcdDeclaration;
  readonly views: readonly ObservedView[];
  readonly history: EtcdHistory;
}

/** Adds `etcd.identity` to the history of a stack whose state records no cluster. The state wins, because it follows restores. */
export function withDeclaredIdentity<History extends Omit<EtcdHistory, "backups">>(
  { identity }: EtcdDeclaration,
  history: History,
): History {
  if (identity === undefined || history.lastClusterId !== undefined) return history;
  if (uidPattern.test(identity)) return { lastKubeSystem: identity, ...history };
  const [clusterId = "", time, ...marks] = identity.split(/[@+]/);
  const lastCreatedBySeconds = time === undefined ? undefined : Number(time);
  const lastMarks = marks.length === 0 ? undefined : marks.map(Number);
  return { ...history, lastClusterId: parseHexId(clusterId), ...knownFields({ lastCreatedBySeconds, lastMarks }) };
}

/** Returns the value of `etcd.identity` for a cluster. Undefined if its store could not be read, or if it may have been emptied. */
export function identityToDeclare(views: readonly ObservedView[], quorum: EtcdQuorum): string | undefined {
  // guard: declare-emptied-cluster
  if (findEarlierData(views, quorum, undefined) !== undefined) return undefined;
  if (quorum.kubeSystem === undefined || compareWithManifests(views, quorum) !== undefined) return undefined;
  const { lastCreatedBySeconds, lastMarks } = originToRecord(views, quorum, {});
  const name = uniqueNameOf({ ...quorum, createdAtSeconds: lastCreatedBySeconds });
  return lastMarks === undefined ? name : [name, ...lastMarks].join("+");
}

type Origin = Pick<EtcdHistory, "lastCreatedBySeconds" | "lastMarks">;

/** Returns what to record about the creation of a cluster. The recorded marks are kept if none could be read. */
export function originToRecord(
  views: readonly ObservedView[],
  quorum: EtcdQuorum,
  known: Origin & Pick<EtcdHistory, "lastClusterId" | "lastKubeSystem">,
): Origin {
  const uid = quorum.kubeSystem === undefined ? known.lastKubeSystem : quorum.kubeSystem.uid;
  if (uid !== undefined) {
    // The UID cannot be read while etcd is down. The time in the log can.
    const recorded = uid === known.lastKubeSystem ? known.lastCreatedBySeconds : undefined;
    const nowSeconds = Math.floor(Math.max(0, ...views.map(({ timeSeconds }) => timeSeconds)));
    return { lastCreatedBySeconds: quorum.createdAtSeconds ?? recorded ?? nowSeconds };
  }
  const lastCreatedBySeconds = createdBy(views, quorum, known);
  if (lastCreatedBySeconds === undefined) return {};
  const lastMarks = quorum.marks ?? (known.lastClusterId === quorum.clusterId ? known.lastMarks : undefined);
  return { lastCreatedBySeconds, ...knownFields({ lastMarks }) };
}

/**
 * Returns the time to record for a cluster without kube-system: its creation time or, if the log no longer has that, the time of the first
 * observation. The time moves on as members are replaced, so that one directory always proves it. Returns undefined if the cluster may have kube-system.
 */
function createdBy(
  views: readonly ObservedView[],
  { clusterId, kubeSystem, createdAtSeconds, oldestDataSeconds = 0, nodes }: EtcdQuorum,
  known: Pick<EtcdHistory, "lastClusterId" | "lastCreatedBySeconds">,
): number | undefined {
  const recorded = known.lastClusterId === clusterId ? known.lastCreatedBySeconds : undefined;
  if (recorded === undefined && kubeSystem === undefined) return undefined;
  const clocks = views.filter(({ node }) => nodes.includes(node)).map(({ timeSeconds }) => Math.floor(timeSeconds));
  const nowSeconds = Math.max(0, ...clocks);
  return Math.max(createdAtSeconds ?? recorded ?? nowSeconds, Math.min(oldestDataSeconds, nowSeconds));
}

/** Checks whether the unit runs an etcd that is not this member, as it does with default settings after its own were lost. */
export function runsAnotherMember({ settings: { running } = {}, status }: EtcdObservation, name: string): boolean {
  return status.kind !== "seen" && running?.name !== undefined && running.name !== name;
}

/** Returns the evidence that a serving cluster has none of the stack's data. Undefined if there is none, or if the operator has agreed. */
// guard: trust-emptied-cluster
export function whyEmptied(facts: Facts, quorum: EtcdQuorum): string | undefined {
  const { lastKubeSystem, lastCreatedBySeconds } = facts.history;
  let evidence: string | undefined;
  if (lastKubeSystem !== undefined) evidence = compareUid(quorum, lastKubeSystem);
  else if (lastCreatedBySeconds !== undefined) evidence = compareCreation(facts, quorum, lastCreatedBySeconds);
  else evidence = compareWithUnusedData(facts, quorum);
  evidence ??= compareWithRestore(facts, quorum);
  return evidence === undefined || isAgreed(facts, quorum) ? undefined : evidence;
}

/** An emptied member bootstraps with the token of the last restore. A state from before that restore would take it for its result. */
// guard: trust-emptied-successor
function compareWithRestore({ etcd, views, history }: Facts, quorum: EtcdQuorum): string | undefined {
  const { id, origin } = identifyCluster(etcd, views, history);
  if (origin !== "restored" || id !== quorum.clusterId || quorum.isRestored) return undefined;
  const hasStartedEmpty = quorum.createdAtSeconds !== undefined || isEmptyStore(quorum.revision, 0);
  return hasStartedEmpty ? "it has the ID of a restored cluster, but it started empty" : undefined;
}

function compareUid({ kubeSystem }: EtcdQuorum, recorded: string): string | undefined {
  if (kubeSystem === undefined || !lacksUid(kubeSystem, recorded)) return undefined;
  if (kubeSystem.uid === undefined) return `it has no kube-system namespace, which had the UID ${recorded}`;
  return `${describeNamespace(kubeSystem)} instead of ${recorded}`;
}

function describeNamespace({ uid, createdAtSeconds }: KubeSystem): string {
  const when = createdAtSeconds === undefined ? "" : ` at ${toMinute(createdAtSeconds)} UTC`;
  return `kube-system was created again${when}, with the UID ${uid}`;
}

function compareCreation(facts: Facts, quorum: EtcdQuorum, recordedSeconds: number): string | undefined {
  const { history } = facts;
  if (quorum.clusterId !== history.lastClusterId && !quorum.isRestored) return undefined;
  if (runsOnDeletedFiles(facts)) return undefined;
  const isLater = (seconds: number | undefined): seconds is number =>
    seconds !== undefined && seconds > recordedSeconds;
  const existed = `the stack's cluster already existed at ${toMinute(recordedSeconds)} UTC`;
  // guard: trust-cluster-created-again
  if (isLater(quorum.createdAtSeconds))
    return `it started empty at ${toMinute(quorum.createdAtSeconds)} UTC, but ${existed}`;
  const oldest = ageOfDirectories(quorum);
  // guard: trust-cluster-of-new-directories
  if (isLater(oldest))
    return `it may have started empty: no member's directory is older than ${toMinute(oldest)} UTC, but ${existed}`;
  if (sharesMark(quorum.marks, history.lastMarks)) return undefined;
  // guard: trust-cluster-without-recorded-mark
  if (history.lastMarks !== undefined)
    return "it may have been emptied or restored: no member's write-ahead log is recognized as one of the stack's cluster";
  // guard: trust-cluster-of-unknown-age
  if (mayHaveStartedEmpty(quorum) && (quorum.createdAtSeconds ?? oldest) === undefined)
    return `it may have started empty: its log is purged and its directories have no creation time, but ${existed}`;
  return undefined;
}

/** The directories then say nothing about the serving cluster. The plan has no step, and says how to rescue the data. */
function runsOnDeletedFiles({ etcd, views }: Facts): boolean {
  const deleted = views.filter((view) => view.etcd.data.isDeletedUnderProcess).map(({ node }) => node);
  return Object.keys(etcd.members).every((node) => deleted.includes(node));
}

/** Judges a cluster whose identity is not recorded. */
function compareWithUnusedData(facts: Facts, quorum: EtcdQuorum): string | undefined {
  const { views, history } = facts;
  if (quorum.kubeSystem?.uid !== undefined && isNewerThanUnusedData(facts, quorum))
    return describeNamespace(quorum.kubeSystem);
  const earlier = findEarlierData(views, quorum, history.lastClusterId);
  // guard: adopt-cluster-beside-earlier-data
  if (earlier !== undefined && history.isOfStack === true) return describeEarlier(earlier);
  return compareWithManifests(views, quorum);
}

/** An installation creates kube-system within this time of writing the API server's manifest. */
const installSeconds = 3600;
/** A cluster that has served for this long is the one that its owner wants. */
const settledSeconds = 7 * 24 * 3600;

/** Finds a recent kube-system or store that no installation explains. A new installation, or an upgrade, rewrites the manifests. */
// guard: adopt-cluster-younger-than-its-manifests
function compareWithManifests(views: readonly ObservedView[], quorum: EtcdQuorum): string | undefined {
  const { kubeSystem } = quorum;
  if (kubeSystem === undefined || !mayHaveStartedEmpty(quorum)) return undefined;
  // An API server that keeps running does not create kube-system again.
  const lacksIt = kubeSystem.uid === undefined && views.some(({ etcd }) => etcd.writers.length > 0);
  const created = lacksIt ? quorum.createdAtSeconds : kubeSystem.createdAtSeconds;
  if (created === undefined) return undefined;
  const what = lacksIt
    ? `it started empty at ${toMinute(created)} UTC and has no kube-system namespace`
    : describeNamespace(kubeSystem);
  for (const { node, timeSeconds, apiServerSinceSeconds: since } of views) {
    if (since === undefined || created - since <= installSeconds || timeSeconds - created > settledSeconds) continue;
    return `${what}, but the API server on ${node} was set up at ${toMinute(since)} UTC`;
  }
  return undefined;
}

function isNewerThanUnusedData({ views }: Facts, { nodes, kubeSystem }: EtcdQuorum): boolean {
  const createdAtSeconds = kubeSystem?.createdAtSeconds ?? 0;
  return views
    .filter(({ node }) => nodes.includes(node))
    .every(({ etcd }) => isServingElsewhere(etcd) && (etcd.data.writtenAtSeconds ?? Infinity) <= createdAtSeconds);
}

/** Checks whether the operator has restored this cluster. */
function isAgreed({ etcd, views, history }: Facts, quorum: EtcdQuorum): boolean {
  const { clusterId } = quorum;
  const { id, origin } = identifyCluster(etcd, views, history);
  const isSuccessor = id === clusterId && id !== history.lastClusterId;
  // An emptied member bootstraps with the token of the last restore, and so it can get another of that restore's IDs.
  const isNotRestored = quorum.createdAtSeconds !== undefined || !quorum.isRestored || isRestoreLeftOver(etcd, history);
  return isSuccessor && (origin === "restored" ? !isNotRestored : history.lastClusterId !== undefined);
}
