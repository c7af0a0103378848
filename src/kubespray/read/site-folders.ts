// The directories that belong to an inventory's sources, and where their copies go in a recovery directory.

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { CopiedFolder, Inventory } from "../inventory";
import { GroupTree } from "./group-tree";
import { variablesFolderOf } from "./inventory-sources";

const variablesNames = ["group_vars", "host_vars"];

/** A directory with group_vars or host_vars. */
export interface VariablesLayer {
  readonly folder: string;
  /** Subdirectory of the recovery that gets the copy; empty for the recovery directory itself. */
  readonly copy: string;
}

/**
 * Returns the directories with variables, in Ansible's order. A later one overrides an earlier one whatever the depth of the
 * groups, and a vaulted file cannot be merged. So each stays a source of its own in the recovery.
 */
export function variablesLayers(sources: readonly string[]): readonly VariablesLayer[] {
  const all = sources.map(variablesFolderOf);
  const distinct = all.filter(
    (folder, index) => !all.slice(index + 1).some((later) => resolve(later) === resolve(folder)),
  );
  const used = distinct.filter((folder) => variablesNames.some((name) => existsSync(join(folder, name))));
  const folders = used.length > 0 ? used : distinct.slice(-1);
  return folders.map((folder, index) => ({ folder, copy: index === folders.length - 1 ? "" : `vars-${index + 1}` }));
}

/**
 * Returns what has to be copied into a recovery. kubespray stores generated secrets in `credentials` and would make new ones,
 * among them the key of the encryption at rest, in a directory without it.
 */
export function copiedFolders(sources: readonly string[], inventory: Inventory): readonly CopiedFolder[] {
  const variables = variablesLayers(sources).flatMap(({ folder, copy }) =>
    variablesNames.map((name) => ({ from: join(folder, name), to: join(copy, name) })),
  );
  const home = inventoryDirectory(inventory);
  const candidates = [home, ...sources.map(variablesFolderOf)];
  const others = ["credentials", "patches"].map((name) => {
    const folder = candidates.find((candidate) => existsSync(join(candidate, name))) ?? home;
    return { from: join(folder, name), to: name };
  });
  return [...variables, ...others];
}

/** Ansible's `inventory_dir` of the first control plane host: the directory of the file that names the host first. */
function inventoryDirectory(inventory: Inventory): string {
  const tree = new GroupTree(inventory);
  const [first] = ["kube_control_plane", "kube-master", "etcd"].flatMap((group) => tree.hostsOf(group));
  const host = inventory.hosts.find(({ name }) => name === first);
  return dirname(host?.position.file ?? inventory.path);
}
