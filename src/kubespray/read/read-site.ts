// Reads an inventory from disk with everything that Ansible would read beside it.

import { isUtf8 } from "node:buffer";
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, extname, join, resolve } from "node:path";
import { inputError } from "../../core/errors";
import { limits } from "../../core/limits";
import { encodingOf, readUserBytes } from "../../core/user-file";
import type { ExtraVarsFile, Inventory, Site, VariablesFile } from "../inventory";
import { GroupTree } from "./group-tree";
import { InventoryBuilder } from "./inventory-builder";
import { type InventoryFile, isDirectory, listInventoryFiles } from "./inventory-sources";
import { addIniInventory } from "./parse-ini";
import { addYamlInventory, hintToWriteOneFile, parseVariables } from "./parse-yaml";
import { copiedFolders, variablesLayers } from "./site-folders";

/** Extra variables as they are passed. */
export interface ExtraVarsOption {
  readonly paths: readonly string[];
  /** Where the playbook will run and relative paths start; undefined when not known: the working directory. */
  readonly playbookFolder: string | undefined;
}

/**
 * Reads a site from one source or several, each a file or a directory.
 * @throws RecoveryError "input" naming file and line.
 */
export function readSite(source: string | readonly string[], extraVars: ExtraVarsOption): Site {
  const sources = [source].flat();
  const inventory = readInventory(sources);
  const layers = variablesLayers(sources);
  const variablesFiles = layers.flatMap(({ folder, copy }, layer) => {
    const files = [...readVariablesFiles(folder, "group"), ...readVariablesFiles(folder, "host")];
    return files.map((file) => ({ ...file, path: join(copy, file.path), layer }));
  });
  return {
    inventory,
    variablesFiles,
    extraVars: extraVars.paths.map((path) => readExtraVars(path, extraVars.playbookFolder)),
    copies: copiedFolders(sources, inventory),
    variablesSources: layers.slice(0, -1).map(({ copy }) => join(copy, "hosts.ini")),
  };
}

/**
 * Reads and merges the inventory files alone. In a directory, Ansible skips `.ini` files up to 2.18, and with kubespray's
 * ansible.cfg in every version. Plain Ansible 2.19 reads them. A site that has no etcd hosts without them must rely on that.
 */
export function readInventory(source: string | readonly string[]): Inventory {
  const sources = [source].flat();
  const files = listInventoryFiles(sources);
  const iniFiles = files.filter(({ path, isFound }) => isFound && path.endsWith(".ini"));
  const others = mergeFiles(
    sources,
    files.filter((file) => !iniFiles.includes(file)),
  );
  if (iniFiles.length === 0) return others;
  const isComplete = new GroupTree(others).hostsOf("etcd").length > 0;
  const inventory = isComplete ? others : mergeFiles(sources, files);
  const remarks = iniFiles.map(({ path }) =>
    isComplete
      ? `${path} was not read: kubespray's ansible.cfg skips .ini files in a directory. Name the file to read it.`
      : `${path} was read, as by Ansible 2.19. Older versions and kubespray's ansible.cfg skip .ini files in a directory.`,
  );
  return { ...inventory, remarks: [...remarks, ...inventory.remarks] };
}

/** The result is INI if all files are. Otherwise it is YAML, which can hold every value. */
function mergeFiles(sources: readonly string[], files: readonly InventoryFile[]): Inventory {
  const builder = new InventoryBuilder(sources);
  let format: Inventory["format"] = "ini";
  for (const { path } of files) {
    const text = readText(path, "the inventory");
    // An emptied YAML file is an error by itself, and harmless among others.
    const isEmpty = !/^(?![^\S\n]*(#|$)|---[^\S\n]*$)/m.test(text);
    if (isEmpty && files.length > 1 && !text.startsWith("#!")) continue;
    if (addFile(builder, path, text) === "yaml") format = "yaml";
  }
  return builder.build(format);
}

/** Adds one file, as INI or YAML by its name, else by its first lines. Returns its format. */
function addFile(builder: InventoryBuilder, path: string, text: string): Inventory["format"] {
  if (text.startsWith("$ANSIBLE_VAULT;")) {
    throw inputError(`${path} is vaulted as a whole`, { hint: `decrypt it first: ansible-vault decrypt ${path}` });
  }
  // Without the right to be run it is a comment, to Ansible too.
  if (text.startsWith("#!") && (statSync(path).mode & 0o111) !== 0) {
    throw inputError(`${path}:1: this is a script that prints an inventory`, {
      hint: hintToWriteOneFile(path),
    });
  }
  if (text.includes("\u0000")) throw inputError(`${path}:1: this is a binary file, not an inventory`);
  if (isYaml(path, text)) {
    addYamlInventory(builder, path, text);
    return "yaml";
  }
  if (text.startsWith("\ufeff")) {
    throw inputError(
      `${path}:1: the file begins with a byte order mark, which Ansible takes for a part of the first line`,
      {
        hint: `take it away: sed -i '1s/^\\xEF\\xBB\\xBF//' ${path}`,
      },
    );
  }
  addIniInventory(builder, path, text);
  return "ini";
}

function isYaml(path: string, text: string): boolean {
  const extension = extname(path).toLowerCase();
  if ([".yml", ".yaml", ".json"].includes(extension)) return true;
  if (extension !== "") return false;
  // Without an extension Ansible tries YAML first; a group with a colon at the end of the line gives YAML away.
  const first = /^[^\S\r\n]*[^\s#].*/m.exec(text.replace(/^\ufeff/, ""))?.[0] ?? "";
  return first.startsWith("---") || /^[\w-]+:\s*$/.test(first) || first.startsWith("{");
}

function readText(path: string, what: string): string {
  try {
    if (statSync(path).isDirectory()) throw inputError(`${path} is a folder; name one file as ${what}`);
    return decode(path, readUserBytes(path, limits.inventoryBytes));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") throw inputError(`${what} ${path} does not exist`, { hint: "check the path" });
    if (code === "EACCES") throw inputError(`${what} ${path} cannot be read: permission denied`);
    throw error;
  }
}

/** Ansible reads UTF-8. Of anything else characters would be lost on the way into the recovery inventory. */
function decode(path: string, bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString("utf8");
  if (encodingOf(bytes) !== "utf-8")
    throw inputError(`${path}:1: the file is UTF-16, and Ansible reads UTF-8`, {
      hint: `convert it: iconv -f UTF-16 -t UTF-8 ${path} > converted`,
    });
  let line = 1;
  for (let from = 0; ; line += 1) {
    const end = bytes.indexOf(0x0a, from);
    if (end < 0 || !isUtf8(bytes.subarray(from, end))) break;
    from = end + 1;
  }
  throw inputError(`${path}:${line}: this line is not UTF-8, which Ansible reads`, {
    hint: `convert the file, for example from Korean Windows: iconv -f CP949 -t UTF-8 ${path} > converted`,
  });
}

/** group_vars and host_vars, in Ansible's order: a folder or a file, else one of the known extensions. */
function readVariablesFiles(folder: string, kind: VariablesFile["kind"]): readonly VariablesFile[] {
  const root = `${kind}_vars`;
  const files: VariablesFile[] = [];
  const owners = listFolder(join(folder, root)).map((name) =>
    isVariablesName(name) ? basename(name, extname(name)) : name,
  );
  for (const owner of new Set(owners)) {
    const name = ["", ".yml", ".yaml", ".json"]
      .map((extension) => owner + extension)
      .find((entry) => existsSync(join(folder, root, entry)));
    if (name === undefined) continue;
    for (const path of variablePaths(folder, `${root}/${name}`)) {
      const full = join(folder, path);
      files.push({ kind, owner, path, variables: parseVariables(full, readText(full, "the variables file")) });
    }
  }
  return files;
}

function variablePaths(folder: string, path: string): readonly string[] {
  const full = join(folder, path);
  if (!statSync(full).isDirectory()) return [path];
  return listFolder(full).flatMap((name) => {
    const child = `${path}/${name}`;
    if (name.startsWith(".") || name.endsWith("~")) return [];
    if (statSync(join(folder, child)).isDirectory()) return extname(name) === "" ? variablePaths(folder, child) : [];
    return extname(name) === "" || isVariablesName(name) ? [child] : [];
  });
}

function listFolder(path: string): readonly string[] {
  return isDirectory(path) ? readdirSync(path).sort() : [];
}

function isVariablesName(name: string): boolean {
  return [".yml", ".yaml", ".json"].includes(extname(name));
}

function readExtraVars(path: string, playbookFolder: string | undefined): ExtraVarsFile {
  const found = playbookFolder === undefined ? path : resolve(playbookFolder, path);
  return { path, variables: parseVariables(path, readText(found, "the extra variables")) };
}
