// Finds the directories next to an inventory (group_vars, host_vars, credentials and patches), and decides where each is copied in the
// recovery directory.

import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { CopiedDirectory, Inventory } from "../inventory";
import { GroupTree } from "./group-tree";
import { variablesDirectoryOf } from "./inventory-sources";

const variablesNames = ["group_vars", "host_vars"];

/** A directory with group_vars or host_vars. */
export interface VariablesLayer {
  readonly directory: string;
  /** The subdirectory of the recovery directory that receives the copy; empty for the recovery directory itself. */
  readonly copy: string;
}

/**
 * Returns the directories that contain group_vars or host_vars, in Ansible's order. They are copied separately instead of merged, for
 * two reasons. First, a variable in a later directory overrides one in an earlier directory, even if the earlier variable belongs to a
 * more specific group. Second, vault-encrypted files cannot be merged.
 */
export function variablesLayers(sources: readonly string[]): readonly VariablesLayer[] {
  const all = sources.map(variablesDirectoryOf);
  const distinct = all.filter(
    (directory, index) => !all.slice(index + 1).some((later) => resolve(later) === resolve(directory)),
  );
  const used = distinct.filter((directory) => variablesNames.some((name) => existsSync(join(directory, name))));
  const directories = used.length > 0 ? used : distinct.slice(-1);
  return directories.map((directory, index) => ({
    directory,
    copy: index === directories.length - 1 ? "" : `vars-${index + 1}`,
  }));
}

/**
 * Returns the directories to copy into a recovery. kubespray stores generated secrets in `credentials`. Without that directory it
 * would generate new secrets, including the key for encryption at rest.
 */
export function directoriesToCopy(sources: readonly string[], inventory: Inventory): readonly CopiedDirectory[] {
  const variables = variablesLayers(sources).flatMap(({ directory, copy }) =>
    variablesNames.map((name) => ({ from: join(directory, name), to: join(copy, name) })),
  );
  const home = inventoryDirectory(inventory);
  const candidates = [home, ...sources.map(variablesDirectoryOf)];
  const others = ["credentials", "patches"].map((name) => {
    const directory = candidates.find((candidate) => existsSync(join(candidate, name))) ?? home;
    return { from: join(directory, name), to: name };
  });
  return [...variables, ...others];
}

/** Returns Ansible's `inventory_dir` for the first control-plane host: the directory of the first file that lists the host. */
function inventoryDirectory(inventory: Inventory): string {
  const tree = new GroupTree(inventory);
  const [first] = ["kube_control_plane", "kube-master", "etcd"].flatMap((group) => tree.hostsOf(group));
  const host = inventory.hosts.find(({ name }) => name === first);
  return dirname(host?.position.file ?? inventory.path);
}
