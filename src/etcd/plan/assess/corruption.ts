// Finds members whose data differs from the majority's. Hashes are only comparable at the same revision and compact revision.

import {
  type EtcdNodeView,
  type EtcdQuorum,
  type HashComparison,
  type ObservedView,
  observedViews,
} from "../../assessment";
import { isSameId } from "../../member-id";
import { answered } from "../../observation";

/** One node's hash at a given revision and compact revision. */
type KnownHash = ReturnType<typeof knownHashes>[number];

/**
 * Compares the hashes of the nodes in the quorum. Hashes at an earlier revision can prove corruption but not health, because the data may
 * have diverged since.
 */
export function compareHashes(views: readonly EtcdNodeView[], quorum: Pick<EtcdQuorum, "nodes">): HashComparison {
  const newest = groupHashes(knownHashes(views, quorum, false));
  const all = groupHashes([...knownHashes(views, quorum, false), ...knownHashes(views, quorum, true)]);
  // Only the first group with a mismatch is used. The groups after it are smaller or older, and are ignored.
  const [judged] = all.map(judgeGroup).filter((judgement) => judgement.differing.length > 0);
  const top = judgeGroup(newest[0] ?? []);
  const isUndecided = judged !== undefined && !judged.isDecided;
  const sound =
    judged === undefined || judged.isDecided
      ? top.agreeing.filter(({ node }) => top.agreeing.some((other) => other.node !== node && !other.isQuarantined))
      : [];
  const corrupt = judged === undefined || isUndecided ? [] : judged.differing.map((entry) => entry.node);
  return {
    corrupt: [...corrupt].sort(),
    isUndecided,
    isCompared: all[0]?.length === quorum.nodes.length,
    isProvenEqual: judged === undefined && newest[0]?.length === quorum.nodes.length,
    sound: sound.map((entry) => entry.node).sort(),
  };
}

/** Returns the responding members whose data differs from their cluster's majority, also in a cluster that a restore replaces. */
// guard: keep-corrupt-data-as-way-back
export function outvotedNodes(views: readonly EtcdNodeView[]): readonly string[] {
  const clusters = Map.groupBy(observedViews(views), ({ etcd }) => answered(etcd.status)?.clusterId);
  return [...clusters.values()].flatMap((own) => compareHashes(own, { nodes: own.map(({ node }) => node) }).corrupt);
}

/** How a member's data compares with its peers', if nothing shows that it is the same. */
export type HashDoubt = "uncompared" | "disputed";

/** Returns undefined if most members that reported a hash at some revision, and at least two, have this member's hash. */
export function hashDoubtOf(views: readonly EtcdNodeView[], node: string): HashDoubt | undefined {
  const statusOf = ({ etcd }: ObservedView) => answered(etcd.status);
  const observed = observedViews(views);
  const own = observed.find((view) => view.node === node);
  const nodes = observed
    .filter((view) => own && statusOf(view)?.clusterId === statusOf(own)?.clusterId)
    .map((view) => view.node);
  const judged = groupHashes([false, true].flatMap((isEarlier) => knownHashes(views, { nodes }, isEarlier)))
    .filter((group) => group.length > 1 && group.some((entry) => entry.node === node))
    .map(judgeGroup);
  if (judged.some(({ agreeing }) => !agreeing.some((entry) => entry.node === node))) return "disputed";
  const voters = own && answered(own.etcd.members)?.filter(({ isLearner }) => !isLearner);
  return judged.length > 0 || voters?.length === 1 ? undefined : "uncompared";
}

export const hashDoubtTexts: Readonly<Record<HashDoubt, string>> = {
  uncompared: "could not be compared with another member's data",
  disputed: "differs from another member's data, and no majority confirms it",
};

function knownHashes(views: readonly EtcdNodeView[], quorum: Pick<EtcdQuorum, "nodes">, isEarlier: boolean) {
  return observedViews(views).flatMap(({ node, etcd }) => {
    const newest = answered(etcd.hash);
    const known = isEarlier ? newest?.earlier : newest;
    if (!quorum.nodes.includes(node) || known === undefined) return [];
    const { hash, revision } = known;
    return [
      { node, hash, revision, at: `${revision} ${newest?.compactRevision}`, isQuarantined: etcd.data.isQuarantined },
    ];
  });
}

/** Groups hashes by revision and compact revision, with one hash per node. Sorts the largest group first, then the newest. */
function groupHashes(known: readonly KnownHash[]): readonly (readonly KnownHash[])[] {
  const groups = new Map<string, readonly KnownHash[]>();
  for (const entry of known) {
    const group = groups.get(entry.at) ?? [];
    if (!group.some(({ node }) => node === entry.node)) groups.set(entry.at, [...group, entry]);
  }
  return [...groups.values()].sort(
    (a, b) =>
      b.length - a.length ||
      (b[0]?.revision ?? 0) - (a[0]?.revision ?? 0) ||
      ((a[0]?.at ?? "") < (b[0]?.at ?? "") ? -1 : 1),
  );
}

/** Splits a group into the nodes that have the majority hash and the nodes that differ. */
function judgeGroup(group: readonly KnownHash[]) {
  // In a tie, ignore members whose data is quarantined (marked as bad, for example after an earlier comparison).
  const [first] = sizesOf(group.map((entry) => entry.hash));
  const isTied = first !== undefined && first[1] * 2 <= group.length;
  const judges = isTied ? group.filter((entry) => !entry.isQuarantined) : group;
  const [top] = judges.length === 0 ? [first] : sizesOf(judges.map((entry) => entry.hash));
  const isDecided = top !== undefined && top[1] * 2 > judges.length && judges.length > 0;
  return {
    isDecided,
    agreeing: isDecided ? group.filter((entry) => entry.hash === top[0]) : [],
    differing: group.filter((entry) => entry.hash !== top?.[0]),
  };
}

/**
 * Returns the nodes named by a CORRUPT alarm. etcd 3.4 and 3.5 raise the alarm for the member that detected the mismatch as well as for
 * the corrupt member. An alarm therefore counts only if the hashes confirm it or are unavailable.
 */
export function alarmedNodes(views: readonly EtcdNodeView[], quorum: EtcdQuorum): readonly string[] {
  const ids = quorum.alarms.filter((alarm) => alarm.alarm === "CORRUPT").map((alarm) => alarm.memberId);
  return observedViews(views)
    .filter(({ etcd }) => ids.some((id) => isSameId(id, answered(etcd.status)?.memberId)))
    .map(({ node }) => node);
}

function sizesOf(keys: readonly string[]): readonly (readonly [string, number])[] {
  const sizes = new Map<string, number>();
  for (const key of keys) sizes.set(key, (sizes.get(key) ?? 0) + 1);
  return [...sizes].sort((a, b) => b[1] - a[1] || (a[0] < b[0] ? -1 : 1));
}
