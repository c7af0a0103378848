// Builds a member's --initial-cluster value and writes it into the declared Pod. etcd reads the value only while the member has no
// data. The value must match the cluster's member list exactly.

import type { JsonObject } from "../core/json";
import { includesUrl } from "../core/url";
import { etcdContainer, withMembershipFlags } from "../nodes/etcd/pod";
import { isMemberName } from "./declared-fields";
import type { EtcdDefinition, EtcdMember } from "./observation";

/** One entry of --initial-cluster. A member has one entry for each of its peer URLs. */
export interface InitialMember {
  readonly name: string;
  readonly peerUrl: string;
}

type DeclaredMember = InitialMember & { readonly otherPeerUrls?: readonly string[] | undefined };

/** Returns all declared peer URLs of a member. */
export function peerUrlsOf({ peerUrl, otherPeerUrls = [] }: Omit<DeclaredMember, "name">): readonly string[] {
  return [peerUrl, ...otherPeerUrls];
}

/** An entry in the member list. A member that a planned step will add has no ID yet. */
export type Listed = Pick<EtcdMember, "name" | "isLearner"> & {
  readonly peerUrls: readonly string[];
  readonly id: EtcdMember["id"] | undefined;
};

/**
 * Returns the entry that `member add` will create. etcd lists the new member without a name until the member starts. The returned entry
 * includes the name anyway, because joining members may use the name in their --initial-cluster.
 */
export function addedMember(name: string, peerUrls: readonly string[], isLearner: boolean): Listed {
  return { id: undefined, name, peerUrls, isLearner };
}

/**
 * Returns the listed members plus the starting member, sorted by name. A duplicate or invalid name is replaced by `member-<ID>`.
 * If two members had the same name, etcd would treat them as one member with two addresses. An invalid name is unsafe: etcd accepts
 * any string as a name, and the names end up in files that a shell reads.
 */
export function initialCluster(list: readonly Listed[], self: DeclaredMember): readonly InitialMember[] {
  const own = list.find((member) => includesUrl(member.peerUrls, self.peerUrl));
  const others = list.filter((member) => !includesUrl(member.peerUrls, self.peerUrl));
  const taken = new Set([self.name]);
  const entries = others.flatMap((member) => {
    const isUsableName = isMemberName(member.name) && !taken.has(member.name);
    const name = isUsableName ? member.name : `member-${member.id ?? taken.size}`;
    taken.add(name);
    return entriesOf(name, member.peerUrls);
  });
  return sortByName([...entries, ...entriesOf(self.name, own?.peerUrls ?? peerUrlsOf(self))]);
}

/** The declared members, sorted by name. */
export function declaredCluster(members: readonly DeclaredMember[]): readonly InitialMember[] {
  return sortByName(members.flatMap(declaredEntries));
}

export function declaredEntries(member: DeclaredMember): readonly InitialMember[] {
  return entriesOf(member.name, peerUrlsOf(member));
}

function entriesOf(name: string, peerUrls: readonly string[]): readonly InitialMember[] {
  return peerUrls.map((peerUrl) => ({ name, peerUrl }));
}

/** Groups the entries of --initial-cluster into members, as etcd does: by name, and with sorted URLs. */
export function membersOf(entries: readonly InitialMember[]) {
  return [...new Set(entries.map(({ name }) => name))].map((name) => {
    const own = entries.filter((entry) => entry.name === name);
    return { name, peerUrls: own.map(({ peerUrl }) => peerUrl).sort() };
  });
}

/** Formats the value of --initial-cluster. */
export function initialClusterText(members: readonly InitialMember[]): string {
  return members.map((member) => `${member.name}=${member.peerUrl}`).join(",");
}

/** Returns the Pod with the flags for joining these members. */
export function podWithMembership(pod: JsonObject, podName: string, members: readonly InitialMember[], token: string) {
  const own = etcdContainer(pod, podName);
  const flags = [
    `--initial-cluster=${initialClusterText(members)}`,
    "--initial-cluster-state=existing",
    `--initial-cluster-token=${token}`,
  ];
  return withMembershipFlags(pod, flags, (container) => container === own);
}

/** Checks whether the definition (etcd's manifest, unit or BOSH job) would start a member with exactly this initial cluster. */
export function isStartedAs(definition: EtcdDefinition, members: readonly InitialMember[]): boolean {
  const { initialCluster: own, initialClusterState } = definition;
  if (own === undefined || initialClusterState === "new" || definition.isForcingNewCluster) return false;
  return initialClusterText(sortByName(own)) === initialClusterText(members);
}

function sortByName(members: readonly InitialMember[]): readonly InitialMember[] {
  return [...members].sort((a, b) => {
    const isBefore = a.name === b.name ? a.peerUrl < b.peerUrl : a.name < b.name;
    return isBefore ? -1 : 1;
  });
}
