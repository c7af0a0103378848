// The ids that etcd gives to members that boot a new cluster. They follow from peer URLs and token alone, so that a rebuilt
// cluster is recognised by its id and no flag on a disk has to say that a restore is under way.
// Source: etcd server/etcdserver/api/membership/{member,cluster}.go computeMemberID, genID; the same since 3.0.

import { createHash } from "node:crypto";
import { invariantError } from "../core/errors";
import { remembered } from "../core/remembered";
import type { EtcdDeclaration, EtcdRestore } from "./declaration";
import { compareIds, type MemberId, memberIdOf } from "./member-id";
import type { InitialMember } from "./membership";
import type { EtcdMember } from "./observation";

/** The id of a member that boots a new cluster with this token. */
export function bootstrapMemberId(peerUrl: string, token: string): MemberId {
  return idFrom(Buffer.from(`${peerUrl}${token}`));
}

/** The id of a new cluster that these peers boot with this token. */
export function bootstrapClusterId(peerUrls: readonly string[], token: string): MemberId {
  return clusterIdOf(peerUrls.map((url) => bootstrapMemberId(url, token)));
}

/** Returns the id of a cluster that these members found. */
export function clusterIdOf(founders: readonly MemberId[]): MemberId {
  const ids = [...founders].sort(compareIds);
  const bytes = Buffer.alloc(8 * ids.length);
  ids.forEach((id, index) => {
    bytes.writeBigUInt64BE(BigInt(`0x${id}`), 8 * index);
  });
  return idFrom(bytes);
}

/** The members that begin a new cluster with this token, as each of them lists all. */
export function bootstrapMembers(
  members: readonly (InitialMember & { readonly clientUrl?: string })[],
  token: string,
): readonly EtcdMember[] {
  return members.map(({ name, peerUrl, clientUrl }) => {
    const clientUrls = clientUrl === undefined ? [] : [clientUrl];
    return { id: bootstrapMemberId(peerUrl, token), name, peerUrls: [peerUrl], clientUrls, isLearner: false };
  });
}

/** The cluster token of a declared restore: as new as its name. */
export function restoreToken(restore: Pick<EtcdRestore, "name">): string {
  return `quorate-${restore.name}`;
}

/** The name of the snapshot that a declared restore is made from, as it lies on the nodes. */
export function restoreFileName(restore: Pick<EtcdRestore, "name">): string {
  return `restore-${restore.name}.db`;
}

export function idFrom(bytes: Buffer): MemberId {
  const id = memberIdOf(createHash("sha1").update(bytes).digest().readBigUInt64BE(0));
  if (id === undefined) throw invariantError("a SHA-1 sum begins with eight zero bytes");
  return id;
}

/** The ids that the cluster of the declared restore may have; none where none is declared. Asked several times for every plan. */
export const restoredClusterIds = remembered((etcd: EtcdDeclaration): readonly MemberId[] =>
  etcd.restore === undefined ? [] : idsRestoredUnder(etcd, etcd.restore.name),
);

/** Returns the ids that a restore of this name gives its cluster. */
export function idsRestoredUnder(etcd: EtcdDeclaration, name: string): readonly MemberId[] {
  const token = restoreToken({ name });
  const urlsOf = (members: EtcdDeclaration["retired"] = {}) => Object.values(members).map(({ peerUrl }) => peerUrl);
  const everyUrl = urlsOf({ ...etcd.members, ...etcd.retired });
  const retiredUrls = urlsOf(etcd.retired);
  const wantedUrls = everyUrl.filter((url) => !retiredUrls.includes(url));
  // One member that the others join, or, where there are no learners, all of them from the same snapshot.
  const founders = [...everyUrl.map((url) => [url]), wantedUrls, ...(retiredUrls.length > 0 ? [everyUrl] : [])];
  return founders.map((urls) => bootstrapClusterId(urls, token));
}

/** Returns the names to offer for restoring a lost cluster, in order. Each restore makes a new cluster id, so no name recurs later. */
export function offeredRestoreNames(lost: MemberId | undefined): readonly string[] {
  const stem = lost === undefined ? "restore" : `restore-${lost.slice(0, 8)}`;
  return Array.from({ length: 9 }, (_, index) => `${stem}-${index + 1}`);
}
