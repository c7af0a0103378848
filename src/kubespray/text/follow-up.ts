// Lists what is left to do after a kubespray recovery: the edits of the site's inventory, and the update of a Quorate project.

import { dirname, isAbsolute, join, relative } from "node:path";
import { quoteWord } from "../../core/quote";
import { addressNames, hasAddress } from "../derive/broken-hosts";
import type { DerivedInventory } from "../derive/derive";
import type { Situation } from "../derive/situation";
import { type HostEdit, patchInventory } from "./inventory-patch";
import { fromProgram } from "./program-paths";

export const patchName = "inventory.patch";

/** Returns the tasks, and the patch that the first one applies. */
export function followUpWork(situation: Situation, derived: DerivedInventory) {
  const { request, site, hasQuorum, isRestoredFirst } = situation;
  const edits = inventoryEdits(situation, derived);
  const patch = edits.length === 0 || request.withBrokenGroups ? undefined : patchInventory(site, edits);
  const tasks = edits.map((edit) => `In ${site.inventory.path}, ${describeEdit(edit)}.`);
  if (patch !== undefined) {
    const { program } = request;
    const isMoving = program !== undefined && fromProgram(program, site.sources?.[0] ?? "") !== undefined;
    const directory = isMoving ? relative(program.directory, patch.directory) || "." : patch.directory;
    const written = join(dirname(request.inventoryAs), patchName);
    // patch changes its directory before it opens the file.
    const file = program === undefined && isAbsolute(written) ? written : relative(patch.directory, written);
    tasks.push(`To make those edits, run: patch -d ${quoteWord(directory)} -p1 -i ${quoteWord(file)}`);
  }
  for (const [oldHost, newHost] of situation.renamed)
    if (site.variablesFiles.some(({ kind, owner }) => kind === "host" && owner === oldHost))
      tasks.push(`In host_vars, rename ${oldHost} to ${newHost}, and correct any address or etcd_member_name there.`);
  if (request.replacements.some(({ oldHost, address }) => !hasAddress(situation.variables, oldHost, address))) {
    if (!request.withFollowUp)
      tasks.push(
        "Run cluster.yml without --limit, because nginx-proxy and calico on the workers still list the replaced hosts.",
      );
    tasks.push(
      "Keep the replaced machines off. Update their addresses in any load balancer, and in the etcd endpoints of the ConfigMap kubeadm-config.",
    );
  }
  if (!hasQuorum || isRestoredFirst)
    tasks.push(
      "Restart your own controllers and operators, because their caches may hold data from before the restore.",
    );
  const sources = (site.sources ?? [site.inventory.path]).map(
    (path) => `--inventory ${quoteWord(fromProgram(request.program, path) ?? path)}`,
  );
  tasks.push(`If a Quorate project declares this cluster, run in it: quorate capture --update ${sources.join(" ")}`);
  return { tasks, patch };
}

/** Returns the edits that make the site's own inventory describe the recovered cluster. */
function inventoryEdits(situation: Situation, derived: DerivedInventory): readonly HostEdit[] {
  const { site, request, etcdHosts, variables: original, isStacked } = situation;
  return site.inventory.hosts.flatMap((host) => {
    const replacement = request.replacements.find(({ oldHost }) => oldHost === host.name);
    const newName = replacement?.newHost ?? host.name;
    const variables = new Map<string, string | undefined>();
    const written = (replacement && derived.inventory.hosts.find(({ name }) => name === newName))?.variables;
    for (const { name } of written === undefined ? [] : [...host.variables, ...written]) {
      const [before, after] = [host.variables, written].map((all) => all?.find((own) => own.name === name)?.value);
      // What the new host inherits from host_vars stays there. It may be secret.
      const isOwn = name !== "etcd_member_name" && (before !== undefined || name === "ansible_host");
      if (before !== after && isOwn && (name.startsWith("main_") || addressNames.includes(name)))
        variables.set(name, after === undefined ? undefined : String(after));
    }
    const member = derived.names.after.get(newName);
    const position = member === undefined ? 0 : etcdHosts.indexOf(host.name) + 1;
    if (position > 0 && !isStacked && member !== (original.text(host.name, "etcd_member_name") ?? `etcd${position}`))
      variables.set("etcd_member_name", member);
    return newName === host.name && variables.size === 0 ? [] : { host, newName, variables };
  });
}

function describeEdit({ host, newName, variables }: HostEdit): string {
  const set = [...variables].flatMap(([name, value]) => (value === undefined ? [] : `${name}=${value}`));
  const removed = [...variables].flatMap(([name, value]) => (value === undefined ? name : []));
  return [
    newName !== host.name && `rename ${host.name} to ${newName} in every group`,
    set.length > 0 && `set ${set.join(" ")} for ${newName}`,
    removed.length > 0 && `remove its ${removed.join(" and ")}`,
  ]
    .filter(Boolean)
    .join(", and ");
}
