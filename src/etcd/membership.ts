// Builds a member's --initial-cluster value and writes it into the declared Pod. etcd reads the value only while the member has no
// data. The value must match the cluster's member list exactly.

import type { JsonObject } from "../core/json";
import { etcdContainer, withMembershipFlags } from "../nodes/etcd-pod";
import { isMemberName } from "./declared-fields";
import type { EtcdDefinition, EtcdMember } from "./observation";

/** One entry of --initial-cluster. */
export interface InitialMember {
  readonly name: string;
  readonly peerUrl: string;
}

/** An entry in the member list. A member that a planned step will add has no ID yet. */
export type Listed = Pick<EtcdMember, "name" | "peerUrls" | "isLearner"> & {
  readonly id: EtcdMember["id"] | undefined;
};

/**
 * Returns the entry that `member add` will create. etcd lists the new member without a name until the member starts. The returned entry
 * includes the name anyway, because joining members may use the name in their --initial-cluster.
 */
export function addedMember(name: string, peerUrl: string, isLearner: boolean): Listed {
  return { id: undefined, name, peerUrls: [peerUrl], isLearner };
}

/**
 * Returns the listed members plus the starting member, sorted by name. A duplicate or invalid name is replaced by `member-<ID>`.
 * If two members had the same name, etcd would treat them as one member with two addresses. An invalid name is unsafe: etcd accepts
 * any string as a name, and the names end up in files that a shell reads.
 */
export function initialCluster(list: readonly Listed[], self: InitialMember): readonly InitialMember[] {
  const others = list.filter((member) => !member.peerUrls.includes(self.peerUrl));
  const taken = new Set([self.name]);
  const entries = others.flatMap((member) => {
    const [peerUrl] = member.peerUrls;
    const isUsableName = isMemberName(member.name) && !taken.has(member.name);
    const name = isUsableName ? member.name : `member-${member.id ?? taken.size}`;
    taken.add(name);
    return peerUrl === undefined ? [] : [{ name, peerUrl }];
  });
  return sortByName([...entries, { name: self.name, peerUrl: self.peerUrl }]);
}

/** The declared members, sorted by name. */
export function declaredCluster(members: readonly InitialMember[]): readonly InitialMember[] {
  return sortByName(members.map(({ name, peerUrl }) => ({ name, peerUrl })));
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
  return [...members].sort((a, b) => (a.name < b.name ? -1 : 1));
}
