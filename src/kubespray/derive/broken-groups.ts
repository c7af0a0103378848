// Derives the inventory for kubespray's own recovery role, which works from [broken_etcd], and refuses what that role is known to harm.
// Source: kubespray roles/recover_control_plane and roles/etcd/tasks/join_etcd_member.yml, v2.13 to v2.31.

import { parseVersion } from "../../core/version";
import type { Inventory } from "../inventory";
import { factsOf, type Violation } from "../recovery";
import { assemble, type DerivedInventory, whyEmpty } from "./derive";
import { isPositionalName } from "./member-names";
import type { Situation } from "./situation";

export function withBrokenGroups(situation: Situation, derived: DerivedInventory): Inventory {
  const { traits, brokenEtcd, brokenControlPlane } = situation;
  const kept = keptNames(situation, derived);
  const hosts = derived.inventory.hosts.map((host) => ({
    ...host,
    variables: host.variables.map((variable) =>
      variable.name === "etcd_member_name" ? { ...variable, value: kept.get(host.name) ?? variable.value } : variable,
    ),
  }));
  // The join task calls the member at position N "etcdN", so a host of that name can only join from that position.
  const placed = [...kept]
    .filter(([, name]) => isPositionalName(name, derived.etcd.length))
    .map(([host, name]) => ({ host, index: Number(name.slice("etcd".length)) - 1 }))
    .sort((a, b) => a.index - b.index);
  const etcd = derived.etcd.filter((name) => !placed.some(({ host }) => host === name));
  for (const { host, index } of placed) etcd.splice(index, 0, host);
  const lists = new Map([
    ["etcd", etcd],
    ["broken_etcd", brokenEtcd],
    [traits.brokenControlPlaneGroup, brokenControlPlane],
  ]);
  const comments = derived.inventory.comments.filter(({ text }) => text !== whyEmpty);
  return assemble({ ...derived.inventory, comments }, hosts, lists, (host) => host);
}

/** Returns the derived inventory with the member names that the role leaves. */
export function withKeptNames(situation: Situation, derived: DerivedInventory): DerivedInventory {
  const after = new Map([...derived.names.after, ...keptNames(situation, derived)]);
  return { ...derived, names: { ...derived.names, after } };
}

/** With quorum, the role removes a member by the name under which its host then joins. */
function keptNames({ hasQuorum, brokenEtcd, renamed }: Situation, { names }: DerivedInventory) {
  const hosts = hasQuorum ? brokenEtcd.filter((host) => !renamed.has(host)) : [];
  return new Map(hosts.map((host) => [host, names.before.get(host) ?? host]));
}

// guard: stock-recovery-harms
export function findRoleHarms(situation: Situation, derived: DerivedInventory): readonly Violation[] {
  const { isStacked, hasQuorum, brokenEtcd, etcdHosts, request, tree } = situation;
  const harms: string[] = [];
  if (isStacked) harms.push("kubeadm runs etcd, so the role would delete the Nodes but leave their members");
  if (brokenEtcd.length === etcdHosts.length) harms.push("no etcd host is left, and the role needs one to work on");
  if (request.pkiBackup !== undefined) harms.push("the role restores no certificates, and would create a new CA");
  const others = [...new Set([...derived.etcd, ...derived.nodes])];
  for (const broken of brokenEtcd) {
    const victim = others.find((host) => !brokenEtcd.includes(host) && `-${host}-key.pem`.includes(broken));
    const isGeneric = "ca-key.pem ca.pem admin- member- node-".includes(broken);
    if (victim !== undefined || isGeneric)
      harms.push(`the role runs \`rm *${broken}*\`, which also deletes the certificates of ${victim ?? "other hosts"}`);
  }
  const [first = ""] = situation.controlPlaneHosts;
  if (brokenEtcd.includes(first) && situation.renamed.has(first))
    harms.push(`the role deletes node-${first}.pem, which every API server uses, and issues none for a former name`);
  for (const [host, name] of keptNames(situation, derived))
    if (name === "etcd1")
      harms.push(`${host} would join as etcd1, the name that the role gives the first survivor, and could not start`);
  const minor = brokenEtcd.length === 0 ? undefined : etcdMinor(situation, derived.etcd[0] ?? "");
  if (!hasQuorum && (minor ?? 0) >= 6)
    harms.push("the role deletes the survivor's data, and then restores it with a command that etcd 3.6 does not have");
  if (hasQuorum && minor !== undefined && minor >= 5 !== tree.minor >= 18)
    harms.push(`this release misreads the output of etcdctl 3.${minor}, and would restore over a cluster with quorum`);
  return harms.map((message) => ({ code: "stock-recovery-harms", message, smallestChange: "remove --broken-groups" }));
}

/** Returns the minor version of etcd as observed or set, or else the default of the release if that is 3.6. */
function etcdMinor({ facts, variables, tree }: Situation, host: string): number | undefined {
  const minorOf = (text: unknown) => parseVersion(String(text).replace(/^v/, ""))?.[1];
  const known = minorOf(factsOf(facts, host)?.etcdVersion ?? variables.winning(host, "etcd_version")?.value);
  const kubernetes = minorOf(variables.winning(host, "kube_version")?.value) ?? 35;
  return known ?? (tree.minor >= 31 && kubernetes >= 35 ? 6 : undefined);
}

/** Returns what prepare.yml would do, and the operator now has to. */
export function workBeforeRole(situation: Situation, derived: DerivedInventory): readonly string[] {
  const { hasQuorum, brokenEtcd, brokenControlPlane, controlPlaneHosts, etcdHosts, traits } = situation;
  const [first] = derived.etcd;
  const stopped = hasQuorum ? brokenEtcd : etcdHosts.filter((host) => host !== first);
  const work = [`Save a snapshot and the certificates from ${first} to another machine. The role keeps no copy.`];
  if (stopped.length > 0) work.push(`Stop etcd on ${stopped.join(", ")}, and move its data aside.`);
  if (!hasQuorum)
    work.push(`Check that etcd's data directory on ${first} is not a mount point. The role fails on one.`);
  if (brokenControlPlane.length === controlPlaneHosts.length)
    work.push(
      `Put the cluster's keys on ${derived.controlPlane[0]}. Without an API server the playbook stops at "Wait for apiserver": then empty both broken groups, and run it again.`,
    );
  else if (brokenControlPlane.includes(controlPlaneHosts[0] ?? ""))
    work.push(
      `Without a load balancer, point the kubeconfigs and the ConfigMaps cluster-info and kubeadm-config at ${derived.controlPlane[0]}.`,
    );
  return [
    ...work,
    `Empty [broken_etcd] and [${traits.brokenControlPlaneGroup}] before any second run, which would wipe the hosts that have joined.`,
  ];
}
