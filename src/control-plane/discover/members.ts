// Works out which etcd member is on which node, from the member list or else from the nodes' settings and write-ahead logs.

import { type Advice, advice, bareKey } from "../../core/advice";
import { mapValues } from "../../core/json";
import { hostOfUrl, includesUrl, isLoopbackHost, isSameHost, withHost } from "../../core/url";
import type { EtcdDeclaration, EtcdDeclarationInput } from "../../etcd/declaration";
import { isMemberName } from "../../etcd/declared-fields";
import { isSameId } from "../../etcd/member-id";
import { isSharedClientUrl, pickMemberUrls } from "../../etcd/member-urls";
import { answered, clusterHeldBy, type EtcdMember, type EtcdObservation } from "../../etcd/observation";
import { intendedPods, type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import { containerFlag } from "../../nodes/pod";
import { valuesOf } from "../capture/pods";
import type { ControlPlaneDeclaration } from "../declaration";
import { type Installed, mostCommon } from "./installations";

type MemberInput = EtcdDeclarationInput["members"][string];
type Hosts = Readonly<Record<string, readonly string[]>>;

type KnownMember = Pick<EtcdMember, "id" | "name"> & { readonly peerUrls: readonly string[] };

export interface View {
  readonly node: string;
  readonly etcd: EtcdObservation;
  /** The API server's address on a node that has no etcd and needs none. Such a node gets no member by elimination. */
  readonly addressWithoutEtcd: string | undefined;
}

/** etcd exists, but no declaration can be derived for it. */
export interface Unclear {
  readonly kind: "unclear";
  readonly reason: string;
  readonly nextStep: Advice;
}

type SeenMembers = Unclear | { readonly kind: "members"; readonly members: Readonly<Record<string, MemberInput>> };

interface Site {
  readonly hosts: Hosts;
  readonly views: readonly View[];
  readonly installed: readonly Installed[];
  readonly mayLeaveOut: boolean;
}

/** What a restore knows about a cluster whose nodes cannot tell. */
export interface KnownCluster {
  /** From the data to restore, or from the record of an unfinished restore. */
  readonly members?: readonly KnownMember[];
  /** True if the caller checks for members that are on none of the nodes. */
  readonly mayLeaveOut?: boolean;
}

/** Where a member is asked if its settings could not be read. kubeadm, kubespray and PKS all listen there. */
export const fallbackUrls = { peerUrl: "https://127.0.0.1:2380", clientUrl: "https://127.0.0.1:2379" } as const;

export function viewsOf(asked: EtcdDeclaration, observations: readonly NodeObservation[]): readonly View[] {
  return observations.flatMap((node) => {
    const etcd = node.kind === "observed" ? valueIn(node.etcd) : undefined;
    if (etcd === undefined || node.kind !== "observed") return [];
    const needsNone = isAbsent(etcd) && (asked.runner.kind === "systemd" || usesRemoteEtcd(node));
    return [{ node: node.node, etcd, addressWithoutEtcd: needsNone ? valuesOf(node).address : undefined }];
  });
}

export function findMembers(
  controlPlane: ControlPlaneDeclaration & { readonly etcd: EtcdDeclaration },
  observations: readonly NodeObservation[],
  installed: readonly Installed[],
  { members: known = [], mayLeaveOut = false }: KnownCluster = {},
): SeenMembers {
  const views = viewsOf(controlPlane.etcd, observations);
  const site = { hosts: hostsOf(controlPlane, observations), views, installed, mayLeaveOut };
  const list = commonList(views);
  const seen = list === undefined ? withoutList(site, controlPlane.etcd, known) : byList(site, list);
  if (seen.kind !== "members") return seen;
  // The member that responds may have started a cluster of its own, or be the first one of a restore.
  const unlisted = installed.flatMap((own) => {
    const member = memberOf(own);
    const isKnown = member !== undefined && known.some(({ peerUrls }) => includesUrl(peerUrls, member.peerUrl));
    return isKnown ? [[own.node, member] as const] : [];
  });
  return {
    ...seen,
    members: { ...seen.members, ...Object.fromEntries(unlisted.filter(([node]) => !(node in seen.members))) },
  };
}

/** Returns the nodes that answer as members of the cluster. */
export function servingNodes(views: readonly View[]): readonly string[] {
  const common = idsOf(commonList(views) ?? []);
  const serving = views.filter(({ etcd }) => etcd.members.kind === "seen" && idsOf(etcd.members.value) === common);
  return serving.map(({ node }) => node);
}

/** Returns the member that a node's own settings describe. */
export function memberOf(own: Installed | undefined): MemberInput | undefined {
  const name = own?.effective.name ?? "";
  const urls = own && urlsOf(own.effective, own);
  return urls !== undefined && isMemberName(name) ? { name, ...urls } : undefined;
}

function urlsOf({ peerUrls, clientUrls }: Pick<EtcdMember, "peerUrls" | "clientUrls">, own: Installed | undefined) {
  // A Pod that listens on another port than it advertises has a fault, which must not become part of the declaration.
  const isIntended = (listener: string) =>
    own?.runner.kind !== "static-pod" || clientUrls.some((url) => withHost(listener, hostOfUrl(url) ?? "") === url);
  const listenClientUrls = own?.effective.listenClientUrls.filter(isIntended);
  return pickMemberUrls({ peerUrls, clientUrls, listenClientUrls, serverNames: own?.files?.serverNames });
}

export function isAbsent({ definition, service, status }: EtcdObservation): boolean {
  return definition.state === "absent" && !service.hasProcess && status.kind !== "seen";
}

function usesRemoteEtcd(node: ObservedNode): boolean {
  const servers = intendedPods(node).flatMap((pod) => containerFlag(pod, "--etcd-servers")?.split(",") ?? []);
  return servers.length > 0 && !servers.some((url) => isLoopbackHost(hostOfUrl(url) ?? ""));
}

/** Returns the member list that most members report, so that a member that has formed its own cluster is outvoted. */
function commonList(views: readonly View[]): readonly EtcdMember[] | undefined {
  // A member that was started with --force-new-cluster lists only itself, and its peers exit.
  const hasDroppedPeers = ({ node, etcd }: View): boolean =>
    etcd.definition.isForcingNewCluster &&
    answered(etcd.members)?.length === 1 &&
    views.some((other) => other.node !== node && isSameId(clusterHeldBy(other.etcd), clusterHeldBy(etcd)));
  const lists = views
    .filter((view) => !hasDroppedPeers(view))
    .map(({ etcd }) => answered(etcd.members))
    .filter((list) => list !== undefined);
  return mostCommon(
    lists.sort((a, b) => b.length - a.length),
    idsOf,
  );
}

function idsOf(list: readonly EtcdMember[]): string {
  return list
    .map(({ id }) => id)
    .sort()
    .join();
}

/** Returns each node's hostnames and addresses. The ssh configuration may map the declared name to an address. */
function hostsOf({ nodes }: ControlPlaneDeclaration, observations: readonly NodeObservation[]): Hosts {
  const unreachable = observations.filter((observation) => observation.kind === "unreachable");
  return mapValues(nodes, ({ access }, node) => {
    const address = unreachable.find((observation) => observation.node === node)?.address;
    // An address that several nodes share belongs to a jump host.
    const isOwn = address !== undefined && unreachable.filter((other) => other.address === address).length === 1;
    return [access.kind === "ssh" ? access.host : node, ...(isOwn ? [address] : [])];
  });
}

/** Matches members to nodes by the member ID that each node reports, then by name, then by address, and finally by elimination. */
function byList({ hosts, views, installed, mayLeaveOut }: Site, list: readonly EtcdMember[]): SeenMembers {
  const members = new Map<string, EtcdMember>();
  const ownOf = (node: string) => installed.find((own) => own.node === node);
  const left = () => list.filter((entry) => ![...members.values()].includes(entry));
  const claim = (node: string, is: (entry: EtcdMember) => boolean) => {
    const found = members.has(node) ? undefined : left().find(is);
    if (found !== undefined) members.set(node, found);
  };
  // The data comes first, because a load balancer may have sent the query to another member.
  for (const { node, etcd } of views) claim(node, ({ id }) => id === etcd.data.identity?.memberId);
  for (const { node, etcd } of views) claim(node, ({ id }) => id === answered(etcd.status)?.memberId);
  for (const [node, own] of Object.entries(hosts)) {
    const name = views.find((view) => view.node === node)?.etcd.definition.name ?? node;
    claim(node, (entry) => entry.name === name);
    claim(node, (entry) => isAtHost(entry, own));
    claim(node, ({ peerUrls }) => peerUrls.some((url) => includesUrl(ownOf(node)?.effective.peerUrls ?? [], url)));
  }
  const withoutEtcd = views.filter(({ addressWithoutEtcd }) => addressWithoutEtcd !== undefined);
  for (const { node, addressWithoutEtcd } of withoutEtcd)
    claim(node, (entry) => isAtHost(entry, [addressWithoutEtcd ?? ""]));
  const without = Object.keys(hosts).filter(
    (node) => !members.has(node) && !withoutEtcd.some((view) => view.node === node),
  );
  if (without.length === 1 && left().length === 1) claim(without[0] ?? "", () => true);
  const unmatched = left().filter(({ name }) => name !== "");
  if (unmatched.length > 0 && !mayLeaveOut) {
    const names = unmatched.map(({ name, peerUrls }) => `member ${name} at ${peerUrls.join(", ")}`).join(" and ");
    const [verb, nodes] = unmatched.length === 1 ? ["is", "that member's node"] : ["are", "their nodes"];
    const reason = `${names} ${verb} not on any of the specified nodes`;
    return { kind: "unclear", reason, nextStep: `add ${nodes} with --node` };
  }
  const declared = [...members].map(([node, { name, peerUrls, clientUrls }]): readonly [string, MemberInput] => {
    const [peerUrl = ""] = peerUrls;
    const own = memberOf(ownOf(node));
    const isOwn = (url: string) => !isSharedClientUrl(url, list);
    const guess = clientUrlOf(peerUrl, installed);
    const [clientUrl = own !== undefined && isOwn(own.clientUrl) ? own.clientUrl : guess, ...others] =
      clientUrls.filter(isOwn);
    const urls = urlsOf({ peerUrls, clientUrls: [clientUrl, ...others] }, ownOf(node)) ?? { peerUrl, clientUrl };
    return [node, { name: name || own?.name || node, ...urls }];
  });
  return { kind: "members", members: Object.fromEntries(declared) };
}

/**
 * Finds the members when no member list is available. The member of an unreachable or blank node is taken from the other members'
 * write-ahead logs, or else from the `known` members of a snapshot.
 */
function withoutList(site: Site, asked: EtcdDeclaration, known: readonly KnownMember[]): SeenMembers {
  const { views } = site;
  const defined = byDefinitions(site, asked);
  if (defined.kind === "members") return defined;
  const [newest] = views.map(({ etcd }) => etcd).sort((a, b) => (b.loggedIndex ?? 0) - (a.loggedIndex ?? 0));
  const named = [
    ...views.flatMap(({ etcd }) => etcd.definition.initialCluster ?? []),
    ...known.flatMap(({ name, peerUrls }) => peerUrls.map((peerUrl) => ({ name, peerUrl }))),
  ];
  const logged = (newest?.loggedMembers ?? []).map(({ id, peerUrls, isLearner = false }) => {
    const name = named.find(({ peerUrl }) => includesUrl(peerUrls, peerUrl))?.name ?? "";
    return { id, name, peerUrls, clientUrls: [], isLearner };
  });
  const list =
    logged.length > 0
      ? logged
      : known.map((member) => ({ ...member, peerUrls: [...member.peerUrls], clientUrls: [], isLearner: false }));
  // kubeadm's first node lists only itself as the initial cluster, and every member has the name of its node.
  if (list.length === 0 || (asked.runner.kind !== "static-pod" && list.some(({ name }) => name === ""))) return defined;
  const matched = byList(site, list);
  return matched.kind === "members" && Object.keys(matched.members).length === list.length ? matched : defined;
}

/** Derives the members from each node's startup settings. This is needed without quorum, when no member returns the member list. */
function byDefinitions({ views, installed }: Site, asked: EtcdDeclaration): SeenMembers {
  const members = Object.entries(asked.members).map(([node, { name, peerUrl, otherPeerUrls, clientUrl }]) => {
    if (peerUrl !== fallbackUrls.peerUrl)
      return [node, { name, peerUrl, ...(otherPeerUrls && { otherPeerUrls }), clientUrl }] as const;
    const definition = views.find((view) => view.node === node)?.etcd.definition;
    const own = definition?.initialCluster?.find((entry) => entry.name === definition.name);
    return [node, own && { ...own, clientUrl: clientUrlOf(own.peerUrl, installed) }] as const;
  });
  const known = members.flatMap(([node, member]) => (member === undefined ? [] : [[node, member] as const]));
  // A node without etcd has no member, unless the others know of a member that is still missing.
  const isNamed = ({ name }: { readonly name: string }) => known.some(([, member]) => member.name === name);
  const isComplete = views.every(
    ({ etcd }) =>
      (etcd.definition.initialCluster ?? []).every(isNamed) && (etcd.loggedMembers ?? []).length <= known.length,
  );
  const needsNone = (node: string) =>
    isComplete && views.some((view) => view.node === node && view.addressWithoutEtcd !== undefined);
  if (members.every(([node, member]) => member !== undefined || needsNone(node)))
    return { kind: "members", members: Object.fromEntries(known) };
  const failures = views.flatMap(({ node, etcd }) =>
    etcd.members.kind === "failed" ? [`${node}: ${etcd.members.message}`] : [],
  );
  const reason = `could not read the member list from any member (${failures.join("; ")})`;
  return {
    kind: "unclear",
    reason,
    nextStep: advice`declare ${bareKey("etcd")} by hand, with each member's name and URLs`,
  };
}

/** Guesses the client URL of a member that has not published one: like another member's, or else at etcd's default port. */
function clientUrlOf(peerUrl: string, installed: readonly Installed[]): string {
  const model = installed.map(memberOf).find((member) => member !== undefined);
  return model === undefined
    ? peerUrl.replace(/:[0-9]+$/, ":2379")
    : withHost(model.clientUrl, hostOfUrl(peerUrl) ?? "");
}

function isAtHost({ peerUrls }: EtcdMember, hosts: readonly string[]): boolean {
  return peerUrls.some((url) => hosts.some((host) => isSameHost(host, hostOfUrl(url) ?? "")));
}
