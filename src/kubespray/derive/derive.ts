// Derives the inventory for kubespray's recovery playbook. The result is data, not text: host order, member names, groups and addresses.
// After the inventory is rendered, the rules in src/kubespray/prove check its text independently.

import { isIP } from "node:net";
import { hostOfUrl } from "../../core/url";
import type { GroupEntry, Inventory, InventoryComment, InventoryHost } from "../inventory";
import { factsOf, type HostReplacement, type Violation } from "../recovery";
import { hasAddress } from "./broken-hosts";
import { type MemberNames, nameMembers } from "./member-names";
import { kubeletGroups } from "./observed-control-plane";
import type { ChosenProcedure } from "./procedure";
import type { Situation } from "./situation";

export const whyEmpty =
  "# The broken_* groups are empty on purpose: kubespray deletes the data and the Nodes of their hosts without a check. prepare.yml does that work.";

/** The recovery inventory as data. */
export type DerivedInventory = Readonly<ReturnType<typeof deriveInventory>>;

/** Derives the inventory for the chosen procedure. */
export function deriveInventory(situation: Situation, { firstEtcd }: ChosenProcedure) {
  const { site, traits, renamed, hasQuorum, etcdHosts } = situation;
  const rename = (host: string): string => renamed.get(host) ?? host;
  const survivors = etcdHosts
    .filter((host) => !situation.brokenEtcd.includes(host))
    .sort((a, b) => Number(b === firstEtcd) - Number(a === firstEtcd));
  const etcd = (
    hasQuorum ? [...survivors, ...situation.brokenEtcd] : [firstEtcd, ...etcdHosts.filter((host) => host !== firstEtcd)]
  ).map(rename);
  const names = nameMembers(situation, etcd, new Set(hasQuorum ? survivors : etcd.slice(0, 1)));
  const servers = situation.controlPlaneHosts.filter((host) => !situation.brokenControlPlane.includes(host));
  const controlPlane = [...servers, ...situation.brokenControlPlane].map(rename);
  const inNodeGroups = kubeletGroups.flatMap((group) => situation.variables.tree.hostsOf(group)).map(rename);
  const nodes = [...new Set([...controlPlane, ...inNodeGroups])];

  const addresses = mainAddresses(situation, traits.needsMainAddresses ? [...etcd, ...controlPlane] : []);
  const hosts = deriveHosts(situation, names, addresses.found);
  const lists = new Map([
    ["etcd", etcd],
    [traits.controlPlaneGroup, controlPlane],
    ["broken_etcd", []],
    [traits.brokenControlPlaneGroup, []],
  ]);
  const inventory = assemble(site.inventory, hosts, lists, rename);
  const reason: InventoryComment = { text: whyEmpty, group: "broken_etcd", part: "hosts", before: undefined };
  const comments = inventory.comments.filter(({ text }) => text !== whyEmpty);
  return {
    inventory: { ...inventory, comments: [...comments, reason] },
    names,
    /** The hosts of the etcd group, in their new order. */
    etcd,
    controlPlane,
    /** The hosts that run a kubelet. */
    nodes,
    /** The nodes that the playbook's `--limit` leaves out. */
    workers: nodes.filter((host) => !etcd.includes(host) && !controlPlane.includes(host)),
    violations: [...names.violations, ...addresses.violations, ...pinnedElsewhere(situation, names)],
  };
}

/** Host -> variable -> address. */
type Addresses = ReadonlyMap<string, Readonly<Record<string, string>>>;

/**
 * Finds main_ip and main_access_ip for each host. Since kubespray v2.28, the etcd role reads them before any task has set them. On an
 * Ansible controller without cached facts, they must therefore come from the inventory.
 */
function mainAddresses(situation: Situation, hosts: readonly string[]) {
  const { site, request, tree, facts, variables } = situation;
  const found = new Map<string, Readonly<Record<string, string>>>();
  const violations: Violation[] = [];
  for (const host of new Set(hosts)) {
    const named = request.replacements.find(({ newHost }) => newHost === host);
    const original = named?.oldHost ?? host;
    const replacement = named && !hasAddress(variables, original, named.address) ? named : undefined;
    const read = (name: string): string | undefined => variables.text(original, name);
    // The main addresses come from one IP family. Dual-stack hosts use IPv4.
    // Source: kubespray roles/network_facts/tasks/main.yaml; ipv4_stack is true by default.
    const isIpv6 = /^(?:false|no|off|n|f|0)$/i.test(String(variables.winning(original, "ipv4_stack")?.value));
    const [ip, accessIp] = isIpv6 ? ["ip6", "access_ip6"] : ["ip", "access_ip"];
    const listedAt = hostOfUrl(factsOf(facts, host)?.member?.peerUrl ?? "");
    // kubespray takes the address on the default route. The preflight checks that this is the one.
    const candidates = [named?.address, listedAt, read("ansible_host"), read("ansible_ssh_host"), host];
    const mainIp =
      replacement?.address ??
      read(ip) ??
      read("main_ip") ??
      candidates.find((address = "") => isIP(address) === (isIpv6 ? 6 : 4));
    const mainAccessIp = replacement?.address ?? read(accessIp) ?? read(ip) ?? read("main_access_ip") ?? mainIp;
    if (mainIp !== undefined && mainAccessIp !== undefined)
      found.set(host, { main_ip: mainIp, main_access_ip: mainAccessIp });
    else {
      violations.push({
        code: "main-address-unknown",
        message: `'${host}' has no address variable (${ip}, ${accessIp}), which kubespray v${tree.major}.${tree.minor} requires`,
        smallestChange: `set ${ip}=ADDRESS for ${host} in the inventory (the address on its default route), or use --observe`,
        position: site.inventory.hosts.find((entry) => entry.name === host)?.position,
      });
    }
  }
  return { found, violations };
}

function deriveHosts(situation: Situation, names: MemberNames, addresses: Addresses): readonly InventoryHost[] {
  const replacedBy = new Map(situation.request.replacements.map((r) => [r.oldHost, r]));
  const inNewOrder = (host: InventoryHost): InventoryHost =>
    withAdditions(situation, host, names.after.get(host.name), addresses.get(host.name));
  return situation.site.inventory.hosts.flatMap((host) => {
    const replacement = replacedBy.get(host.name);
    if (replacement === undefined) return [inNewOrder(host)];
    const created = inNewOrder(newHostOf(situation, host, replacement));
    if (created.name === host.name) return [created];
    return [withAdditions(situation, host, names.before.get(host.name)), created];
  });
}

/** Returns the host with its member name added. Also adds each address variable that the host does not have yet. */
function withAdditions(
  { variables }: Situation,
  host: InventoryHost,
  memberName: string | undefined,
  addresses: Readonly<Record<string, string>> = {},
): InventoryHost {
  const own = new Map(host.variables.map((variable) => [variable.name, variable]));
  // An added variable has no line in the original inventory, so it uses the position of its host.
  const add = (name: string, value: string) => own.set(name, { name, value, position: host.position });
  if (memberName !== undefined) add("etcd_member_name", memberName);
  for (const [name, address] of Object.entries(addresses)) {
    if (!own.has(name) && !variables.of(host.name).has(name)) add(name, address);
  }
  return { ...host, variables: [...own.values()] };
}

/** Builds a replacement host. It inherits the old host's inline variables and host_vars, except for addresses and the member name. */
function newHostOf(situation: Situation, host: InventoryHost, replacement: HostReplacement): InventoryHost {
  const files = situation.site.variablesFiles.filter(
    ({ kind, owner }) => kind === "host" && owner === host.name && owner !== replacement.newHost,
  );
  const inherited = [...host.variables, ...files.flatMap((file) => file.variables ?? [])];
  const variables = new Map(inherited.map((variable) => [variable.name, variable]));
  const keepsAddress = hasAddress(situation.variables, host.name, replacement.address);
  const set = (name: string) => variables.set(name, { name, value: replacement.address, position: host.position });
  variables.delete("etcd_member_name");
  if (!keepsAddress) {
    for (const name of ["main_ip", "main_access_ip", "ip6", "access_ip6"]) variables.delete(name);
    for (const name of ["ansible_host", "ansible_ssh_host", "ip", "access_ip"]) if (variables.has(name)) set(name);
  }
  if (!variables.has("ansible_host")) set("ansible_host");
  return { name: replacement.newHost, position: host.position, variables: [...variables.values()] };
}

/** Reports member names in host_vars that would override the name set in the recovery inventory. */
function pinnedElsewhere(situation: Situation, names: MemberNames): readonly Violation[] {
  return situation.site.variablesFiles.flatMap((file) => {
    const wanted = situation.renamed.has(file.owner) ? names.before.get(file.owner) : names.after.get(file.owner);
    if (file.kind !== "host" || wanted === undefined) return [];
    const pinned = (file.variables ?? []).find((variable) => variable.name === "etcd_member_name");
    if (pinned === undefined || String(pinned.value) === wanted) return [];
    return {
      code: "member-name-pinned-elsewhere",
      message: `${pinned.position.file}:${pinned.position.line}: etcd_member_name of '${file.owner}' overrides the inventory, but the recovery needs it to be '${wanted}'`,
      smallestChange: "delete that line (quorate sets the member name in the recovery inventory)",
      position: pinned.position,
    };
  });
}

/** Builds the inventory. `lists` replaces the hosts of the given groups. Missing groups are appended in the order of `lists`. */
export function assemble(
  original: Inventory,
  hosts: readonly InventoryHost[],
  lists: ReadonlyMap<string, readonly string[]>,
  rename: (host: string) => string,
): Inventory {
  const position = { file: original.path, line: 1 };
  const places = new Map(hosts.map((host) => [host.name, host.position]));
  const entry = (name: string): GroupEntry => ({ name, position: places.get(name) ?? position });
  const renameEntry = (old: GroupEntry): GroupEntry => ({ ...old, name: rename(old.name) });
  const groups = original.groups.map((group) => {
    const list = lists.get(group.name);
    return { ...group, hosts: list?.map(entry) ?? group.hosts.map(renameEntry) };
  });
  const known = new Set(groups.map((group) => group.name));
  for (const [name, list] of lists) {
    if (!known.has(name)) groups.push({ name, hosts: list.map(entry), children: [], variables: [], position });
  }
  return { ...original, hosts, groups, repetitions: [], remarks: [] };
}
