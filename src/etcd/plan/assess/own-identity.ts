// The identity of the declared cluster: from the stack's state, else from `etcd.identity`, else from the nodes. It selects the
// cluster's own copies among those on the operator's machine and on the nodes.

import { keyIdOf, readCertificates } from "../../../certificates/pem";
import { knownFields } from "../../../core/known-fields";
import {
  type EtcdBackup,
  type EtcdHistory,
  type EtcdNodeView,
  type EtcdQuorum,
  type ObservedView,
  observedViews,
} from "../../assessment";
import { restoreFileName } from "../../cluster-id";
import type { EtcdDeclaration } from "../../declaration";
import { isCaRole } from "../../declared-fields";
import { type CopyIdentity, type Generation, generationsOf, type Identity, ownershipOf } from "../../identity";
import { answered, clusterHeldBy, type EtcdObservation, revisionHeldBy } from "../../observation";
import { isEmptyStore } from "../adopt";
import { mayHaveStartedEmpty, sharesMark } from "./cluster-identity";
import { whyEmptied, withDeclaredIdentity } from "./emptied";
import { servingClusters } from "./votes";

type Recorded = Omit<EtcdHistory, "backups">;

interface Facts {
  readonly etcd: EtcdDeclaration;
  readonly views: readonly EtcdNodeView[];
  readonly history: Recorded & Partial<Pick<EtcdHistory, "backups">>;
}

/** Bounds the stack's state. Each replaced member adds two marks, and each restore a generation. */
const marksMax = 64;
const generationsMax = 32;

export function ownIdentity({ etcd, views, history: given }: Facts): Identity {
  const observed = observedViews(views);
  const history = withDeclaredIdentity(etcd, given);
  const isRecorded = history.lastRevision !== undefined && history.lastClusterId !== undefined;
  const caKeyIds = [...Object.values(history.lastAuthorities ?? {}).flat(), ...caKeyIdsOn(observed)];
  const known = recordedGenerations(history);
  if (known.length > 0 || history.lastKubeSystem !== undefined) {
    // A state that begins with a restored cluster lacks the generation that `init` has seen.
    const declared =
      isRecorded && known[0]?.startedEmpty !== true
        ? withDeclaredIdentity<Recorded>(etcd, { lastRevision: undefined })
        : undefined;
    const earlier = (declared ? recordedGenerations(declared) : []).map(({ startedEmpty: _, ...first }) => first);
    const uid = history.lastKubeSystem;
    // Every release that records the generations records the UID too.
    const hasNoUid = uid === undefined && history.generations !== undefined && uidsOn(etcd, observed, given).size === 0;
    return { uid, caKeyIds, generations: [...earlier, ...known], isRecorded, ...(hasNoUid && { hasNoUid }) };
  }
  const holders = observed.filter(({ etcd: seen }) => holdsData(seen));
  const isEmptied = servingClusters(etcd, observed).some(
    (quorum) => whyEmptied({ etcd, views: observed, history: { ...history, backups: [] } }, quorum) !== undefined,
  );
  const uids = uidsOn(etcd, holders, given);
  const [clusterId, ...otherIds] = new Set(holders.flatMap((view) => clusterHeldBy(view.etcd) ?? []));
  if (isEmptied || uids.size > 1 || clusterId === undefined || otherIds.length > 0)
    return { uid: undefined, caKeyIds, generations: [], isRecorded };
  return { uid: [...uids][0], caKeyIds, generations: [{ clusterId, ...ageOf(holders) }], isRecorded };
}

function uidsOn(etcd: EtcdDeclaration, views: readonly ObservedView[], history: Facts["history"]): ReadonlySet<string> {
  return new Set(views.flatMap((view) => view.etcd.kubeSystem?.uid ?? savedUid(etcd, view, history) ?? []));
}

/** A stopped member shows no UID, but the snapshot that the running restore has saved from it does. */
function savedUid({ restore }: EtcdDeclaration, { node, etcd }: ObservedView, { backups = [] }: Facts["history"]) {
  if (restore?.source.kind !== "survivor" || restore.source.node !== node) return undefined;
  const saved = answered(etcd.snapshots)?.files.find(({ path }) => path.endsWith(`/${restoreFileName(restore)}`));
  return backups.find(({ sha256 }) => sha256 === saved?.sha256)?.identity?.kubeSystem?.uid;
}

function holdsData(etcd: EtcdObservation): boolean {
  return etcd.data.state === "present" && !isEmptyStore(revisionHeldBy(etcd) ?? Infinity, answered(etcd.keyCount));
}

function recordedGenerations({ generations, lastClusterId, lastCreatedBySeconds, lastMarks }: Recorded) {
  if (lastClusterId === undefined) return [];
  if (generations?.at(-1)?.clusterId === lastClusterId) return generations;
  // The time is one of the marks only if it was read from the start of the log.
  const startedEmpty = lastMarks?.some((mark) => mark === lastCreatedBySeconds) || undefined;
  const known = { createdBySeconds: lastCreatedBySeconds, startedEmpty, marks: lastMarks && [...lastMarks] };
  return [{ clusterId: lastClusterId, ...knownFields(known) }];
}

/** Returns the generations to record for a cluster that has a quorum. */
export function generationsToRecord(known: Recorded, quorum: EtcdQuorum): readonly Generation[] {
  const { clusterId, createdAtSeconds, oldestDataSeconds, kubeSystem } = quorum;
  const earlier: readonly Generation[] = recordedGenerations(known);
  const last = earlier.at(-1);
  const hasSameUid = kubeSystem?.uid !== undefined && kubeSystem.uid === known.lastKubeSystem;
  const isSame =
    last?.clusterId === clusterId &&
    (hasSameUid || !last.marks || !quorum.marks || sharesMark(last.marks, quorum.marks));
  const marks = [...new Set([...(isSame ? (last.marks ?? []) : []), ...(quorum.marks ?? [])])].slice(-marksMax);
  const current = {
    clusterId,
    ...knownFields({
      createdBySeconds: createdAtSeconds ?? (isSame ? last.createdBySeconds : undefined) ?? oldestDataSeconds,
      startedEmpty: createdAtSeconds !== undefined || (isSame && last.startedEmpty) || undefined,
      marks: marks.length === 0 ? undefined : marks,
    }),
  };
  if (isSame) return earlier.with(-1, current);
  return mayHaveStartedEmpty(quorum) && !quorum.isRestored ? [current] : [...earlier, current].slice(-generationsMax);
}

/** Returns what the nodes show about the cluster whose data is on this node. */
export function identityOn(views: readonly EtcdNodeView[], node: string): CopyIdentity {
  const observed = observedViews(views);
  const view = observed.find((candidate) => candidate.node === node);
  if (view === undefined) return {};
  const { kubeSystem, data } = view.etcd;
  const clusterId = clusterHeldBy(view.etcd);
  const peers = observed.filter(
    ({ etcd }) => clusterHeldBy(etcd) === clusterId && etcd.data.createdAtSeconds === data.createdAtSeconds,
  );
  return { ...knownFields({ clusterId, kubeSystem }), ...ageOf(peers), caKeyIds: caKeyIdsOn([view]) };
}

/** Returns what the nodes show about an unused data directory. Only a log that starts empty tells two clusters apart. */
export function identityOfUnused(
  views: readonly ObservedView[],
  { node, path }: { node: string; path: string },
): CopyIdentity {
  const { others = [] } = views.find((view) => view.node === node)?.etcd.data ?? {};
  const { clusterId, createdAtSeconds } = others.find((other) => [path, `${path}/member`].includes(other.path)) ?? {};
  return createdAtSeconds === undefined ? {} : { clusterId, createdBySeconds: createdAtSeconds, startedEmpty: true };
}

function ageOf(views: readonly ObservedView[]): Omit<Generation, "clusterId"> {
  const data = views.map(({ etcd }) => etcd.data);
  const [createdBySeconds] = data.flatMap(({ createdAtSeconds }) => createdAtSeconds ?? []);
  const marks = data.flatMap(({ createdAtSeconds, directoryMarks = [] }) =>
    [createdAtSeconds ?? [], directoryMarks].flat(),
  );
  return {
    ...(createdBySeconds !== undefined && { createdBySeconds, startedEmpty: true }),
    marks: [...new Set(marks)],
  };
}

function caKeyIdsOn(views: readonly ObservedView[]): string[] {
  const files = views.flatMap(({ etcd }) => etcd.certificates).filter(({ role }) => isCaRole(role));
  const pems = new Set(files.flatMap(({ pem }) => pem ?? []));
  return [...new Set([...pems].flatMap((pem) => readCertificates(pem).map(keyIdOf)))];
}

/** Checks whether a file on a node is from an earlier cluster that had this cluster's ID. */
export function predates(
  takenAtSeconds: number,
  generation: Pick<Generation, "createdBySeconds"> | undefined,
): boolean {
  return takenAtSeconds < (generation?.createdBySeconds ?? 0);
}

/** Leaves the cluster's own snapshots in `backups`, and marks those whose revision the cluster need not have reached. */
export function withOwnCopies(facts: Facts & { readonly history: EtcdHistory }): EtcdHistory {
  const { history } = facts;
  const { backups, variants } = history;
  if (![...backups, ...(variants ?? [])].some(({ identity }) => identity !== undefined)) return history;
  const cluster = ownIdentity(facts);
  const own = backups.filter((backup) => isOwnSnapshot(facts, cluster, backup));
  const isComparable = ({ identity, isReleased }: EtcdBackup): boolean =>
    identity === undefined ||
    (isReleased !== true &&
      generationsOf(identity, cluster)?.at(-1) === cluster.generations.at(-1) &&
      cluster.generations.length > 0);
  return {
    ...history,
    backups: own.map((backup) => (isComparable(backup) ? backup : { ...backup, isUnconfirmed: true })),
    otherBackups: backups.filter((backup) => !own.includes(backup)),
    variants: variants?.filter(({ identity = {} }) => ownershipOf(identity, cluster).kind !== "foreign"),
  };
}

function isOwnSnapshot({ etcd, views }: Facts, cluster: Identity, { identity, sha256, takenAtSeconds }: EtcdBackup) {
  if (identity === undefined) return true;
  const { kind } = ownershipOf(identity, cluster);
  if (kind !== "unknown" || identity.clusterId !== undefined) return kind === "own";
  // An earlier release has stored it, for an etcd without kube-system. Another cluster may have the same ID, so that needs a second sign.
  const generation = generationsOf(identity, cluster)?.at(-1);
  if (generation === undefined || predates(takenAtSeconds, generation)) return false;
  const wasRestoredSince = generation.clusterId !== cluster.generations.at(-1)?.clusterId;
  const isOnNode = observedViews(views).some((view) =>
    answered(view.etcd.snapshots)?.files.some((file) => file.sha256 === sha256),
  );
  return wasRestoredSince || isOnNode || (etcd.storedSnapshots ?? etcd.keptSnapshots) !== undefined;
}
