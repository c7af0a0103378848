// Discovers an undeclared etcd: how it is run, and which member is on which node. The first query goes to the addresses in the manifests,
// or to localhost. The responses provide the addresses for later queries.

import { isEqualJson, type JsonObject, type JsonValue, mapValues } from "../../core/json";
import { knownFields } from "../../core/known-fields";
import { plainMessages } from "../../core/mistake";
import { hostOfUrl } from "../../core/url";
import { type EtcdDeclaration, type EtcdDeclarationInput, etcdDeclarationSchema } from "../../etcd/declaration";
import { isMemberName } from "../../etcd/declared-fields";
import { dataDirectoryOf } from "../../etcd/declared-pod";
import { answered, type EtcdObservation } from "../../etcd/observation";
import { etcdRunnerKinds } from "../../etcd/runners";
import { etcdCommand, isEtcdPod } from "../../nodes/etcd-pod";
import { intendedPod, type NodeObservation, type ObservedNode, valueIn } from "../../nodes/observation";
import { flagOf, podName } from "../../nodes/pod";
import type { ControlPlaneDeclaration } from "../declaration";
import { valuesOf } from "./capture";
import { isUnderMonit } from "./discover-services";

type MemberInput = EtcdDeclarationInput["members"][string];
type ListedEntry = Extract<EtcdObservation["members"], { kind: "seen" }>["value"][number];

export type DiscoveredEtcd =
  | { readonly kind: "none" }
  /** etcd exists, but no declaration can be derived for it. */
  | { readonly kind: "unclear"; readonly reason: string; readonly nextStep: string }
  | { readonly kind: "seen"; readonly etcd: EtcdDeclarationInput };

/** With kubeadm, kubespray and PKS, every member listens on localhost as well as on its own address. */
const ownAddress = { peerUrl: "https://127.0.0.1:2380", clientUrl: "https://127.0.0.1:2379" } as const;

/** Derives the etcd declaration from the flags of its static pods. Returns undefined if any node lacks those flags. */
export function etcdOfPods(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): EtcdDeclarationInput | undefined {
  const { etcd, isComplete } = firstGuess(controlPlane, observations);
  return isComplete && etcd.runner.kind === "static-pod" ? etcd : undefined;
}

/** Guesses the etcd declaration for the first query, from the nodes' manifests and services alone. */
export function guessEtcd(controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[]) {
  return withEtcdDefaults(firstGuess(controlPlane, observations).etcd);
}

function firstGuess(controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[]) {
  const pods = new Map(observations.flatMap((node) => (node.kind === "observed" ? etcdPodOn(node) : [])));
  const [pod] = pods.values();
  const runner: EtcdDeclarationInput["runner"] =
    pod !== undefined
      ? { kind: "static-pod", ...(podName(pod) === "etcd" ? {} : { pod: podName(pod) }) }
      : { kind: isUnderMonit(observations) ? "monit" : "systemd" };
  const { defaults } = etcdRunnerKinds[runner.kind];
  const seenDirectory = pod && dataDirectoryOf(pod);
  const dataDirectory = seenDirectory === defaults.dataDirectory ? undefined : seenDirectory;
  const fromPods = mapValues(controlPlane.nodes, (_, node) => memberOf(pods.get(node)));
  const members = mapValues(fromPods, (member, node) => member ?? { name: node, ...ownAddress });
  const isComplete = Object.values(fromPods).every((member) => member !== undefined);
  const etcd: EtcdDeclarationInput = { runner, ...knownFields({ dataDirectory }), members };
  return { etcd, isComplete };
}

/** Derives the etcd declaration from observations. The probes must have used the etcd settings in `controlPlane.etcd`. */
export function discoverEtcd(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): DiscoveredEtcd {
  const { etcd: asked } = controlPlane;
  const views = observations.flatMap((node) => {
    const etcd = node.kind === "observed" ? valueIn(node.etcd) : undefined;
    if (etcd === undefined || node.kind !== "observed") return [];
    const hasNoUnit = asked?.runner.kind === "systemd" && isAbsent(etcd);
    return [{ node: node.node, etcd, addressWithoutUnit: hasNoUnit ? valuesOf(node).address : undefined }];
  });
  if (asked === undefined || views.every(({ etcd }) => isAbsent(etcd))) return { kind: "none" };
  const lists = views.flatMap(({ etcd }) => {
    const list = answered(etcd.members);
    return list === undefined ? [] : [list];
  });
  const hosts = hostsOf(controlPlane, observations);
  const found = lists.length === 0 ? withoutList(hosts, asked, views) : byList(hosts, mostCommon(lists), views);
  if (found.kind === "unclear") return found;
  const etcd = { ...sharedSettings(asked, views), members: found.members };
  const { error } = etcdDeclarationSchema.safeParse(etcd, plainMessages);
  if (error !== undefined) {
    const [issue] = error.issues;
    const reason = `${issue?.path.join(".")} ${issue?.message}`;
    return { kind: "unclear", reason, nextStep: "declare quorate:etcd by hand" };
  }
  return { kind: "seen", etcd };
}

/** Fills in the defaults. Validates each member separately, because a first guess may give several members the same address. */
export function withEtcdDefaults(etcd: EtcdDeclarationInput): EtcdDeclaration {
  const each = Object.entries(etcd.members).map(([node, member]) =>
    etcdDeclarationSchema.parse({ ...etcd, members: { [node]: member } }),
  );
  const [first = etcdDeclarationSchema.parse(etcd)] = each;
  return { ...first, members: Object.assign({}, ...each.map(({ members }) => members)) };
}

type Hosts = Readonly<Record<string, readonly string[]>>;
interface View {
  readonly node: string;
  readonly etcd: EtcdObservation;
  /** The API server's address on a node without an etcd unit. Such a node need not have a member, so it gets none by elimination. */
  readonly addressWithoutUnit: string | undefined;
}
type SeenMembers =
  | Extract<DiscoveredEtcd, { kind: "unclear" }>
  | { readonly kind: "members"; readonly members: Readonly<Record<string, MemberInput>> };

function etcdPodOn(node: ObservedNode): readonly (readonly [string, JsonObject])[] {
  const pods = (valueIn(node.manifests) ?? []).map(({ content }) => intendedPod(content));
  return pods.filter((pod) => pod !== undefined && isEtcdPod(pod)).map((pod) => [node.node, pod as JsonObject]);
}

function memberOf(pod: JsonObject | undefined): MemberInput | undefined {
  const args = pod === undefined ? [] : etcdCommand(pod);
  const flag = (name: string) => flagOf(args, name)?.split(",")[0] ?? "";
  const member = {
    name: flag("name"),
    peerUrl: flag("initial-advertise-peer-urls"),
    clientUrl: flag("advertise-client-urls"),
  };
  const etcd = { runner: { kind: "static-pod" }, members: { node: member } };
  return etcdDeclarationSchema.safeParse(etcd).success ? member : undefined;
}

function isAbsent({ definition, service, status }: EtcdObservation): boolean {
  return definition.state === "absent" && !service.hasProcess && status.kind !== "seen";
}

/** Returns the member list that most members report, so that a member that has formed its own cluster is outvoted. */
function mostCommon(lists: readonly (readonly ListedEntry[])[]): readonly ListedEntry[] {
  const keyOf = (list: readonly ListedEntry[]) =>
    list
      .map(({ id }) => id)
      .sort()
      .join();
  const votes = (list: readonly ListedEntry[]) => lists.filter((other) => keyOf(other) === keyOf(list)).length;
  return [...lists].sort((a, b) => votes(b) - votes(a) || b.length - a.length)[0] ?? [];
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
function byList(hosts: Hosts, list: readonly ListedEntry[], views: readonly View[]): SeenMembers {
  const members = new Map<string, ListedEntry>();
  const left = () => list.filter((entry) => ![...members.values()].includes(entry));
  const claim = (node: string, is: (entry: ListedEntry) => boolean) => {
    const found = members.has(node) ? undefined : left().find(is);
    if (found !== undefined) members.set(node, found);
  };
  for (const { node, etcd } of views) {
    const own = answered(etcd.status)?.memberId ?? etcd.data.identity?.memberId;
    claim(node, ({ id }) => id === own);
  }
  for (const [node, own] of Object.entries(hosts)) {
    const name = views.find((view) => view.node === node)?.etcd.definition.name ?? node;
    claim(node, (entry) => entry.name === name);
    claim(node, ({ peerUrls }) => peerUrls.some((url) => own.some((host) => host === hostOfUrl(url))));
  }
  const withoutUnit = views.filter(({ addressWithoutUnit }) => addressWithoutUnit !== undefined);
  for (const { node, addressWithoutUnit } of withoutUnit)
    claim(node, ({ peerUrls }) => peerUrls.map(hostOfUrl).includes(addressWithoutUnit));
  const without = Object.keys(hosts).filter(
    (node) => !members.has(node) && !withoutUnit.some((view) => view.node === node),
  );
  if (without.length === 1 && left().length === 1) claim(without[0] ?? "", () => true);
  const [unmatched] = left().filter(({ name }) => name !== "");
  if (unmatched !== undefined) {
    const where = unmatched.peerUrls.join(", ");
    const reason = `member ${unmatched.name} at ${where} is not on any of the specified nodes`;
    return { kind: "unclear", reason, nextStep: "add that member's node with --node" };
  }
  const declared = [...members].map(([node, { name, peerUrls, clientUrls }]): readonly [string, MemberInput] => {
    const [peerUrl = ""] = peerUrls;
    return [node, { name: name || node, peerUrl, clientUrl: clientUrls[0] ?? clientUrlOf(peerUrl) }];
  });
  return { kind: "members", members: Object.fromEntries(declared) };
}

/** Finds the members when no member list is available. An unreachable node's member is taken from the other members' write-ahead logs. */
function withoutList(hosts: Hosts, asked: EtcdDeclaration, views: readonly View[]): SeenMembers {
  const defined = byDefinitions(asked, views);
  if (defined.kind === "members") return defined;
  const [newest] = views.map(({ etcd }) => etcd).sort((a, b) => (b.loggedIndex ?? 0) - (a.loggedIndex ?? 0));
  const named = views.flatMap(({ etcd }) => etcd.definition.initialCluster ?? []);
  const list = (newest?.loggedMembers ?? []).map(({ id, peerUrls, isLearner = false }) => {
    const name = named.find(({ peerUrl }) => peerUrls.includes(peerUrl))?.name ?? "";
    return { id, name, peerUrls, clientUrls: [], isLearner };
  });
  if (list.length === 0 || list.some(({ name }) => name === "")) return defined;
  const logged = byList(hosts, list, views);
  return logged.kind === "members" ? logged : defined;
}

/** Derives the members from each node's startup settings. This is needed without quorum, when no member returns the member list. */
function byDefinitions(asked: EtcdDeclaration, views: readonly View[]): SeenMembers {
  const members = Object.entries(asked.members).map(([node, { name, peerUrl, clientUrl }]) => {
    if (clientUrl !== ownAddress.clientUrl) return [node, { name, peerUrl, clientUrl }] as const;
    const definition = views.find((view) => view.node === node)?.etcd.definition;
    const own = definition?.initialCluster?.find((entry) => entry.name === definition.name);
    return [node, own && { ...own, clientUrl: clientUrlOf(own.peerUrl) }] as const;
  });
  const known = members.flatMap(([node, member]) => (member === undefined ? [] : [[node, member] as const]));
  if (known.length === members.length) return { kind: "members", members: Object.fromEntries(known) };
  const failures = views.flatMap(({ node, etcd }) =>
    etcd.members.kind === "failed" ? [`${node}: ${etcd.members.message}`] : [],
  );
  const reason = `could not read the member list from any member (${failures.join("; ")})`;
  return { kind: "unclear", reason, nextStep: "declare quorate:etcd by hand, with each member's name and URLs" };
}

/** Returns the settings that all members share, leaving out the defaults. */
function sharedSettings(asked: EtcdDeclaration, views: readonly View[]): Omit<EtcdDeclarationInput, "members"> {
  const { runner, dataDirectory } = asked;
  const { defaults } = etcdRunnerKinds[runner.kind];
  const owners = new Set(views.flatMap(({ etcd }) => (etcd.data.state === "present" ? (etcd.data.owner ?? []) : [])));
  const [owner] = owners.size === 1 ? owners : [];
  const token = views.flatMap(({ etcd }) => etcd.definition.token ?? []).find(isMemberName);
  const usual = etcdDeclarationSchema.parse({
    runner: { kind: runner.kind },
    members: { node: { name: "node", ...ownAddress } },
  });
  return {
    runner: isEqualJson(runner as JsonValue, usual.runner as JsonValue) ? { kind: runner.kind } : runner,
    ...knownFields({
      dataDirectory: dataDirectory === defaults.dataDirectory ? undefined : dataDirectory,
      owner: owner === defaults.owner ? undefined : owner,
      token: token === usual.token ? undefined : token,
    }),
  };
}

/** Source: etcd's own defaults, which kubeadm, kubespray and PKS keep. */
function clientUrlOf(peerUrl: string): string {
  return peerUrl.replace(/:[0-9]+$/, ":2379");
}
