// Pure functions that retire or add a member in an etcd declaration. The commands write the results to the stack config file.

import { isIP } from "node:net";
import { advice, declarationFile, quorate } from "../core/advice";
import { inputError } from "../core/errors";
import { mapStrings } from "../core/json";
import { knownFields } from "../core/known-fields";
import { quotePattern } from "../core/quote";
import { hostOfUrl, includesHost, includesUrl, isSameHost, replaceHost, withHost } from "../core/url";
import type { AccessDeclaration } from "../nodes/declaration";
import type { EtcdDeclaration, EtcdRetiredMember } from "./declaration";
import { peerUrlsOf } from "./membership";
import { isRetired } from "./retired";

/** A member as etcd lists it. */
export type ListedMember = Pick<EtcdRetiredMember, "name" | "peerUrl">;

interface Retirement {
  /** How to reach the machine. Without it the machine is never contacted. */
  readonly access?: AccessDeclaration | undefined;
  /** Identifies a member that is not in the declaration. */
  readonly listed?: ListedMember | undefined;
}

/** A machine to add, and the declared node whose settings it copies. */
export interface NewNode {
  readonly node: string;
  readonly address: string;
  readonly like: string;
  /** Further addresses or DNS names, for a member whose URLs have several hosts. */
  readonly otherHosts?: readonly string[];
}

/**
 * Moves a node's member from `members` to `retired`. Also drops a `restore` that names this node, because it could no longer run.
 * @throws RecoveryError "input" for an unknown node and for the last member.
 */
export function retireMember(etcd: EtcdDeclaration, node: string, retirement: Retirement = {}): EtcdDeclaration {
  const { access, listed } = retirement;
  const member = Object.hasOwn(etcd.members, node) ? etcd.members[node] : undefined;
  if (member === undefined) {
    const known = isRetired(etcd, node) ? etcd.retired?.[node] : undefined;
    const isSame =
      listed === undefined || (known?.name === listed.name && includesUrl(peerUrlsOf(known), listed.peerUrl));
    if (known !== undefined && isSame) return withoutRestoreOnto(etcd, node);
    if (listed !== undefined) return { ...etcd, retired: { ...etcd.retired, [node]: listed } };
    throw inputError(`${node} is not a declared member of etcd`, {
      hint: `the declared members are ${Object.keys(etcd.members).sort().join(", ")}; to retire a member that exists only in etcd's member list, add --peer-url`,
    });
  }
  if (listed !== undefined && !includesUrl(peerUrlsOf(member), listed.peerUrl))
    throw inputError(`${node} is declared at ${member.peerUrl}, not at ${listed.peerUrl}`, {
      hint: "omit --peer-url to retire the declared node",
    });
  const { [node]: _retired, ...members } = etcd.members;
  if (Object.keys(members).length === 0)
    throw inputError(`${node} is the last member of etcd and cannot be retired`, {
      hint: advice`add its replacement with ${quorate("add-node")} first`,
    });
  const { state: _state, ...settings } = member;
  // Drop the `access` of a BOSH instance, because Quorate cannot stop etcd there permanently. Only the director can do that. If anything
  // else stops the etcd job, BOSH starts it again.
  const retired = { ...settings, ...knownFields({ access: access?.kind === "bosh" ? undefined : access }) };
  return { ...withoutRestoreOnto(etcd, node), members, retired: { ...etcd.retired, [node]: retired } };
}

function withoutRestoreOnto(etcd: EtcdDeclaration, node: string): EtcdDeclaration {
  const { restore, ...rest } = etcd;
  return restore?.source.node === node ? rest : etcd;
}

/**
 * Adds a member that copies the settings of another member, with its own name and address.
 * @throws RecoveryError "input" if the name or address is in use, or the node to copy is not a member.
 */
export function addMemberLike(etcd: EtcdDeclaration, added: NewNode, likeAddress?: string): EtcdDeclaration {
  const { node, address, like, otherHosts = [] } = added;
  const peer = Object.hasOwn(etcd.members, like) ? etcd.members[like] : undefined;
  if (peer === undefined) throw inputError(`${like} is not a declared member of etcd, so ${node} cannot copy it`);
  for (const [other, member] of Object.entries({ ...etcd.members, ...etcd.retired })) {
    const taken = [address, ...otherHosts].find((host) => includesHost(peerUrlsOf(member).map(hostOfUrl), host));
    if (other !== node && taken === undefined) continue;
    const hint = isRetired(etcd, other)
      ? advice`finish its removal with ${quorate("up")}, then delete etcd.retired.${other} from ${declarationFile}`
      : "choose a name and an address that no other node uses";
    const role = isRetired(etcd, other) ? "retired" : "declared";
    throw inputError(other === node ? `${node} is already ${role}` : `${taken} is the address of ${other}`, { hint });
  }
  const { formerPeerUrl: _former, ...settings } = peer;
  const pairs = pairHosts(peer, added, likeAddress);
  const atAddress = (url: string) => {
    const host = hostOfUrl(url) ?? "";
    const paired = pairs.find(({ from }) => isSameHost(from, host));
    if (paired !== undefined) return withHost(url, paired.to);
    // A URL that contains the peer's node name, such as master-0.etcd.internal, gets the new node's name.
    const named = adaptToNode(url, added, undefined);
    if (isIP(host) === 0 && named !== url) return named;
    const hasOneHost = peerUrlsOf(peer).every((other) => isSameHost(hostOfUrl(other), hostOfUrl(peer.peerUrl)));
    if (hasOneHost && (isIP(host) === 0 || isIP(host) === isIP(address) || pairs.length === 0))
      return withHost(url, address);
    throw inputError(`${like} also uses ${host}, and ${node} has no address or name to use in its place`, {
      hint: `list each of the node's addresses: ${node}=${[address, ...otherHosts].join(",")},${isIP(host) === 0 ? "NAME" : "ADDRESS"}`,
    });
  };
  const member = {
    ...adaptToNode(settings, added, hostOfUrl(peer.peerUrl)),
    name: newMemberName(etcd, added, peer.name),
    peerUrl: atAddress(peer.peerUrl),
    ...knownFields({ otherPeerUrls: peer.otherPeerUrls?.map(atAddress) }),
    clientUrl: atAddress(peer.clientUrl),
  };
  return { ...etcd, members: { ...etcd.members, [node]: member } };
}

/**
 * Pairs the hosts of the copied member with those of the new node, in order within each kind: IPv4, IPv6 and DNS names.
 * @throws RecoveryError "input" if one of the further hosts has no counterpart.
 */
export function pairHosts(peer: EtcdDeclaration["members"][string], added: NewNode, likeAddress: string | undefined) {
  const hosts = [likeAddress, ...[...peerUrlsOf(peer), peer.clientUrl].map(hostOfUrl)].filter(
    (host) => host !== undefined,
  );
  const pairs: { readonly from: string; readonly to: string }[] = [];
  for (const to of [added.address, ...(added.otherHosts ?? [])]) {
    const from = hosts.find((host) => isIP(host) === isIP(to) && !pairs.some((pair) => isSameHost(pair.from, host)));
    if (from !== undefined) pairs.push({ from, to });
    else if (to !== added.address)
      throw inputError(`${added.like} has no etcd URL in which ${added.node} could use ${to}`, { hint: `omit ${to}` });
  }
  return pairs;
}

/** Replaces the copied node's name and address with those of the new node in every string of a value. */
export function adaptToNode<T>(value: T, { node, address, like }: NewNode, likeAddress: string | undefined): T {
  // Match only the full name: "cp-1" matches in member-cp-1.pem, but not in cp-10.
  const name = new RegExp(`(?<![A-Za-z0-9])${quotePattern(like)}(?![A-Za-z0-9])`, "g");
  return mapStrings(value, (text) => {
    // A placeholder keeps a node name such as "db" from matching inside an IPv6 address.
    const marked = likeAddress === undefined || isIP(likeAddress) === 0 ? text : replaceHost(text, likeAddress, "\0");
    return marked.replace(name, node).replaceAll("\0", address);
  }) as T;
}

/** kubeadm names a member after its node. kubespray numbers them: etcd1, etcd2 and so on. */
function newMemberName(etcd: EtcdDeclaration, { node, like }: NewNode, peerName: string): string {
  if (peerName === like || !/^etcd\d+$/.test(peerName)) return node;
  const names = Object.values({ ...etcd.members, ...etcd.retired }).map(({ name }) => name);
  return `etcd${Math.max(...names.map((name) => Number(/^etcd(\d+)$/.exec(name)?.[1] ?? 0))) + 1}`;
}
