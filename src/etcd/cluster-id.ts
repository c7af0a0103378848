// Computes the IDs that etcd assigns when it bootstraps a cluster. They depend only on the peer URLs and the token, so a restored
// cluster can be recognized by its ID, and no marker file is needed to track a restore in progress.
// Source: etcd server/etcdserver/api/membership/{member,cluster}.go computeMemberID, genID; the same since 3.0.

import { createHash } from "node:crypto";
import { invariantError } from "../core/errors";
import { memoized } from "../core/memoized";
import { includesUrl } from "../core/url";
import type { EtcdDeclaration, EtcdRestore } from "./declaration";
import { compareIds, type MemberId, memberIdOf } from "./member-id";
import { type InitialMember, membersOf, peerUrlsOf } from "./membership";
import type { EtcdMember } from "./observation";

/** The peer URL of one member, or all of its peer URLs. */
type PeerUrls = string | readonly string[];

/** Returns the ID of a member that bootstraps a cluster with this token. */
export function bootstrapMemberId(peerUrls: PeerUrls, token: string): MemberId {
  return idFrom(Buffer.from(`${[peerUrls].flat().sort().join("")}${token}`));
}

/** Returns the ID of the cluster that these peers bootstrap with this token. */
export function bootstrapClusterId(peers: readonly PeerUrls[], token: string): MemberId {
  return clusterIdOf(peers.map((urls) => bootstrapMemberId(urls, token)));
}

/** Returns the ID of the cluster that has these founding members. */
export function clusterIdOf(founders: readonly MemberId[]): MemberId {
  const ids = [...founders].sort(compareIds);
  const bytes = Buffer.alloc(8 * ids.length);
  ids.forEach((id, index) => {
    bytes.writeBigUInt64BE(BigInt(`0x${id}`), 8 * index);
  });
  return idFrom(bytes);
}

/** `hasClusterId` hashes every subset of the IDs, which takes exponential time. */
const idsMax = 12;

/**
 * Checks whether some of the member IDs are those of the cluster's founders. A snapshot still contains these IDs, because etcd keeps the
 * ID of every member it has had. Returns undefined if there are none, or too many.
 */
export function hasClusterId(ids: readonly MemberId[], clusterId: string): boolean | undefined {
  if (ids.length === 0 || ids.length > idsMax) return undefined;
  for (let subset = 1; subset < 2 ** ids.length; subset += 1) {
    if (clusterIdOf(ids.filter((_, index) => (subset >> index) & 1)) === clusterId) return true;
  }
  return false;
}

/** Returns the member list of a cluster that these members bootstrap with this token. */
export function bootstrapMembers(entries: readonly InitialMember[], token: string): readonly EtcdMember[] {
  return membersOf(entries).map((member) => ({
    id: bootstrapMemberId(member.peerUrls, token),
    ...member,
    clientUrls: [],
    isLearner: false,
  }));
}

/** Returns the ID that the member at this peer URL gets when it bootstraps with this --initial-cluster. */
export function founderIdAt(peerUrl: string, entries: readonly InitialMember[], token: string): MemberId {
  const own = membersOf(entries).find(({ peerUrls }) => includesUrl(peerUrls, peerUrl));
  return bootstrapMemberId(own?.peerUrls ?? peerUrl, token);
}

/** Returns the cluster token for a declared restore. Each restore name gives a different token. */
export function restoreToken(restore: Pick<EtcdRestore, "name">): string {
  return `quorate-${restore.name}`;
}

/** Returns the file name that the snapshot of a declared restore has on the nodes. */
export function restoreFileName(restore: Pick<EtcdRestore, "name">): string {
  return `restore-${restore.name}.db`;
}

export function idFrom(bytes: Buffer): MemberId {
  const id = memberIdOf(createHash("sha1").update(bytes).digest().readBigUInt64BE(0));
  if (id === undefined) throw invariantError("the SHA-1 hash starts with eight zero bytes");
  return id;
}

/** Returns the cluster IDs that the declared restore can produce, if any. Cached, because every plan needs them several times. */
export const restoredClusterIds = memoized((etcd: EtcdDeclaration): readonly MemberId[] =>
  etcd.restore === undefined ? [] : idsRestoredUnder(etcd, etcd.restore.name),
);

/** Returns the cluster IDs that a restore with this name can produce. */
export function idsRestoredUnder(etcd: EtcdDeclaration, name: string): readonly MemberId[] {
  const token = restoreToken({ name });
  const all = Object.entries({ ...etcd.members, ...etcd.retired });
  const wanted = all.filter(([node]) => etcd.retired?.[node] === undefined);
  // A restore creates the cluster in one of two ways. Either one member is restored and the others join it, or (if etcd has no
  // learners) all members are restored from the same snapshot.
  const founders = [...all.map((member) => [member]), wanted, ...(wanted.length < all.length ? [all] : [])];
  return founders.map((members) =>
    bootstrapClusterId(
      members.map(([, member]) => peerUrlsOf(member)),
      token,
    ),
  );
}

/**
 * Returns the names to suggest for a restore of the lost cluster, in order. The names contain the start of the lost cluster's ID. Each
 * restore creates a new cluster ID, so a later outage gets different names.
 */
export function offeredRestoreNames(lost: MemberId | undefined): readonly string[] {
  const stem = lost === undefined ? "restore" : `restore-${lost.slice(0, 8)}`;
  return Array.from({ length: 9 }, (_, index) => `${stem}-${index + 1}`);
}
