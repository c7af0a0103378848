// Turns the sources given with `-i` into the files that Ansible reads, in its order.
// Source: ansible-core lib/ansible/inventory/manager.py, INVENTORY_IGNORE_EXTS, and the ansible.cfg of kubespray v2.13 to v2.32.

import { existsSync, readdirSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { inputError } from "../../core/errors";

/**
 * Entries of a directory that are never an inventory. Ansible skips the first four kinds, and kubespray's ansible.cfg adds
 * `artifacts` and `credentials`. `patches` holds kubeadm patches, in which Ansible finds no host.
 */
const ignoredNames = /^\.|^(host_vars|group_vars|vars_plugins|patches)$|artifacts|credentials/;

/** Ansible's own list and that of kubespray's ansible.cfg. `.ini` is handled apart, because they disagree about it. */
const ignoredEndings = /(~|\.(pyc|pyo|swp|bak|rpm|md|txt|rst|orig|cfg|retry|creds|gpg))$/;

/** A file that a source stands for. */
export interface InventoryFile {
  readonly path: string;
  /** True if it was found in a directory, false if it was named. */
  readonly isFound: boolean;
}

/**
 * Lists the files of the sources. A directory is read recursively, in the byte order of its names.
 * @throws RecoveryError "input" for a directory without an inventory file, or one that contains itself.
 */
export function listInventoryFiles(sources: readonly string[]): readonly InventoryFile[] {
  return sources.flatMap((source): readonly InventoryFile[] => {
    if (!isDirectory(source)) return [{ path: source, isFound: false }];
    const paths = listDirectory(source, []);
    if (paths.length === 0) {
      throw inputError(`the directory ${source} has no inventory file`, {
        hint: "name the file itself: as in Ansible, hidden files and endings such as .bak, .cfg and .txt are skipped in a directory",
      });
    }
    return paths.map((path) => ({ path, isFound: true }));
  });
}

/** Returns the directory in which Ansible looks for the group_vars and host_vars of a source. */
export function variablesFolderOf(source: string): string {
  return isDirectory(source) ? source : dirname(source);
}

export function isDirectory(path: string): boolean {
  return existsSync(path) && statSync(path).isDirectory();
}

function listDirectory(directory: string, parents: readonly string[]): readonly string[] {
  const real = realpathSync(directory);
  if (parents.includes(real))
    throw inputError(`${directory} is a link to a directory that contains it`, { hint: "remove the link" });
  return readdirSync(directory)
    .filter((name) => !ignoredNames.test(name) && !ignoredEndings.test(name))
    .sort((left, right) => Buffer.compare(Buffer.from(left), Buffer.from(right)))
    .flatMap((name) => {
      const path = join(directory, name);
      return isDirectory(path) ? listDirectory(path, [...parents, real]) : [path];
    });
}
