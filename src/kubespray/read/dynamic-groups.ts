// Adds the groups that kubespray's first play builds with `group_by`, so that their group_vars apply to Quorate too.
// Source: kubespray legacy_groups.yml (v2.16 to v2.26), playbooks/boilerplate.yml (v2.27) and roles/dynamic_groups.

import type { Inventory, Site } from "../inventory";
import type { KubesprayTree } from "../recovery";
import { GroupTree } from "./group-tree";

export function withDynamicGroups(site: Site, { minor }: KubesprayTree): Site {
  if (minor < 16) return site;
  const sources = {
    kube_control_plane: ["kube-master"],
    kube_node: ["kube-node"],
    calico_rr: ["calico-rr"],
    no_floating: ["no-floating"],
    k8s_cluster: minor < 27 ? ["k8s-cluster"] : ["kube_control_plane", "kube_node", "calico_rr"],
  };
  return { ...site, inventory: Object.entries(sources).reduce(addHosts, site.inventory) };
}

/** Lists the hosts directly, as `group_by` does. As children, their groups would get a higher precedence. */
function addHosts(inventory: Inventory, [name, sources]: readonly [string, readonly string[]]): Inventory {
  const tree = new GroupTree(inventory);
  const listed = new Set(tree.hostsOf(name));
  const missing = new Set(sources.flatMap((source) => tree.hostsOf(source)).filter((host) => !listed.has(host)));
  if (missing.size === 0) return inventory;
  const position = { file: inventory.path, line: 1 };
  const before = tree.group(name);
  const hosts = [...(before?.hosts ?? []), ...[...missing].map((host) => ({ name: host, position }))];
  const groups =
    before === undefined
      ? [...inventory.groups, { name, position, hosts, children: [], variables: [] }]
      : inventory.groups.map((group) => (group === before ? { ...group, hosts } : group));
  return { ...inventory, groups };
}
