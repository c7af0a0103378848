// Reads an inventory from disk, together with the variable files that Ansible would load.

import { isUtf8 } from "node:buffer";
import { existsSync, readdirSync, statSync } from "node:fs";
import { basename, extname, join, resolve } from "node:path";
import { type FileText, type Parser, type ParserInput, parseBounded } from "../../core/bounded-parser";
import { inputError } from "../../core/errors";
import { limits } from "../../core/limits";
import { quoteWord } from "../../core/quote";
import { encodingOf, readUserBytes } from "../../core/user-file";
import type { Inventory, InventoryText, Site, VariablesFile } from "../inventory";
import { GroupTree } from "./group-tree";
import { InventoryBuilder } from "./inventory-builder";
import { type InventoryFile, isDirectory, listInventoryFiles } from "./inventory-sources";
import { addIniInventory } from "./parse-ini";
import { addYamlInventory, dynamicInventoryHint, parseVariables } from "./parse-yaml";
import { directoriesToCopy, variablesLayers } from "./site-directories";

/** The extra variable files to pass to Ansible. */
export interface ExtraVarsOption {
  readonly paths: readonly string[];
  /** The playbook's working directory, used to resolve relative paths. Defaults to the current directory. */
  readonly playbookFolder: string | undefined;
}

/** A group_vars or host_vars file that has not been parsed yet. */
interface VariablesText extends Pick<VariablesFile, "kind" | "owner" | "path"> {
  readonly source: FileText;
}

export const inventoryParser: Parser<
  { readonly sources: readonly string[]; readonly files: readonly InventoryText[] },
  Inventory
> = {
  name: "inventory",
  cost: 1,
  parse: ({ sources, files }) => mergeFiles(sources, files),
};

export const variablesParser: Parser<ParserInput, readonly VariablesFile["variables"][]> = {
  name: "variables",
  cost: 1,
  parse: ({ files }) => files.map(({ path, text }) => parseVariables(path, text)),
};

/**
 * Reads a site (an inventory with its variable files) from one or more sources. Each source is a file or a directory.
 * @throws RecoveryError "input" with file and line.
 */
export function readSite(source: string | readonly string[], extraVars: ExtraVarsOption): Site {
  const sources = [source].flat();
  const { inventory, texts } = readInventoryFiles(sources);
  const layers = variablesLayers(sources);
  const variablesTexts = layers.flatMap(({ directory, copy }, layer) => {
    const files = [...readVariablesFiles(directory, "group"), ...readVariablesFiles(directory, "host")];
    return files.map((file) => ({ ...file, path: join(copy, file.path), layer }));
  });
  const extraTexts = extraVars.paths.map((path) => readExtraVars(path, extraVars.playbookFolder));
  const variables = parseBounded(variablesParser, {
    files: [...variablesTexts.map(({ source }) => source), ...extraTexts],
  });
  return {
    inventory,
    sources: sources.map((path) => resolve(path)),
    inventoryTexts: texts,
    variablesFiles: variablesTexts.map(({ source: _source, ...file }, index) => ({
      ...file,
      variables: variables[index],
    })),
    extraVars: extraTexts.map(({ path }, index) => ({ path, variables: variables[variablesTexts.length + index] })),
    copies: directoriesToCopy(sources, inventory),
    variablesSources: layers.slice(0, -1).map(({ copy }) => join(copy, "hosts.ini")),
  };
}

/**
 * Reads and merges the inventory files, without the variable files. Ansible up to 2.18 skips `.ini` files in a directory, and so does
 * any version that uses kubespray's ansible.cfg. Ansible 2.19 reads them by default. quorate reads them only if the other files
 * define no etcd hosts.
 */
export function readInventory(source: string | readonly string[]): Inventory {
  return readInventoryFiles([source].flat()).inventory;
}

function readInventoryFiles(sources: readonly string[]) {
  const files = listInventoryFiles(sources);
  const iniFiles = files.filter(({ path, isFound }) => isFound && path.endsWith(".ini"));
  let texts: readonly InventoryText[] = [];
  const read = (chosen: readonly InventoryFile[]) => {
    texts = loadFiles(chosen);
    return parseBounded(inventoryParser, { sources, files: texts });
  };
  const inventory = withIniFiles(read(files.filter((file) => !iniFiles.includes(file))), iniFiles, () => read(files));
  return { inventory, texts };
}

function withIniFiles(others: Inventory, iniFiles: readonly InventoryFile[], readAll: () => Inventory): Inventory {
  if (iniFiles.length === 0) return others;
  const isComplete = new GroupTree(others).hostsOf("etcd").length > 0;
  const inventory = isComplete ? others : readAll();
  const remarks = iniFiles.map(({ path }) =>
    isComplete
      ? `${path} was not read, because kubespray's ansible.cfg skips .ini files in a directory. Specify the file directly to include it.`
      : `${path} was read, as in Ansible 2.19. Older versions and kubespray's ansible.cfg skip .ini files in a directory.`,
  );
  return { ...inventory, remarks: [...remarks, ...inventory.remarks] };
}

function loadFiles(files: readonly InventoryFile[]): readonly InventoryText[] {
  const texts: InventoryText[] = [];
  for (const { path } of files) {
    const text = readText(path, "the inventory");
    // An empty YAML file is an error on its own, but harmless alongside other files.
    const isEmpty = !/^(?![^\S\n]*(#|$)|---[^\S\n]*$)/m.test(text);
    if (isEmpty && files.length > 1 && !text.startsWith("#!")) continue;
    texts.push({ path, text, format: formatOf(path, text) });
  }
  return texts;
}

/** Merges inventory files. The result is INI if all files are INI. Otherwise it is YAML, which can represent every value. */
export function mergeFiles(sources: readonly string[], texts: readonly InventoryText[]): Inventory {
  const builder = new InventoryBuilder(sources);
  for (const { path, text, format } of texts)
    (format === "ini" ? addIniInventory : addYamlInventory)(builder, path, text);
  return builder.build(texts.every(({ format }) => format === "ini") ? "ini" : "yaml");
}

/** Detects a file's format from the extension or else from the first lines. @throws RecoveryError "input" if it is not supported. */
function formatOf(path: string, text: string): Inventory["format"] {
  if (text.startsWith("$ANSIBLE_VAULT;")) {
    throw inputError(`${path} is vault-encrypted`, {
      hint: `decrypt it first: ansible-vault decrypt ${quoteWord(path)}`,
    });
  }
  // Only an executable file is a script. In any other file, Ansible treats the shebang as a comment.
  if (text.startsWith("#!") && (statSync(path).mode & 0o111) !== 0) {
    throw inputError(`${path}:1: the file is a dynamic inventory script, which is not supported`, {
      hint: dynamicInventoryHint(path),
    });
  }
  if (text.includes("\u0000")) throw inputError(`${path}:1: this is a binary file, not an inventory`);
  if (isYaml(path, text)) return "yaml";
  if (text.startsWith("\ufeff")) {
    throw inputError(
      `${path}:1: the file starts with a byte order mark, which Ansible reads as part of the first line`,
      {
        hint: `remove it: sed -i '1s/^\\xEF\\xBB\\xBF//' ${quoteWord(path)}`,
      },
    );
  }
  return "ini";
}

function isYaml(path: string, text: string): boolean {
  const extension = extname(path).toLowerCase();
  if ([".yml", ".yaml", ".json"].includes(extension)) return true;
  if (extension !== "") return false;
  // Ansible tries YAML first for files without an extension. A first line such as `all:` indicates YAML.
  const first = /^[^\S\r\n]*[^\s#].*/m.exec(text.replace(/^\ufeff/, ""))?.[0] ?? "";
  return first.startsWith("---") || /^[\w-]+:\s*$/.test(first) || first.startsWith("{");
}

function readText(path: string, what: string): string {
  try {
    if (statSync(path).isDirectory()) throw inputError(`${path} is a directory, but ${what} must be a file`);
    return decode(path, readUserBytes(path, limits.inventoryBytes));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOENT") throw inputError(`${what} ${path} does not exist`, { hint: "check the path" });
    if (code === "EACCES") throw inputError(`could not read ${what} ${path}: permission denied`);
    throw error;
  }
}

/** Decodes UTF-8, as Ansible does. Rejects other encodings, which would corrupt characters in the recovery inventory. */
function decode(path: string, bytes: Buffer): string {
  if (isUtf8(bytes)) return bytes.toString("utf8");
  if (encodingOf(bytes) !== "utf-8")
    throw inputError(`${path}:1: the file is UTF-16, but Ansible requires UTF-8`, {
      hint: `convert it: iconv -f UTF-16 -t UTF-8 ${quoteWord(path)} > converted`,
    });
  let line = 1;
  for (let from = 0; ; line += 1) {
    const end = bytes.indexOf(0x0a, from);
    if (end < 0 || !isUtf8(bytes.subarray(from, end))) break;
    from = end + 1;
  }
  throw inputError(`${path}:${line}: the line is not valid UTF-8, which Ansible requires`, {
    hint: `convert the file, for example from the Korean Windows encoding: iconv -f CP949 -t UTF-8 ${quoteWord(path)} > converted`,
  });
}

/** Reads group_vars or host_vars. Like Ansible, tries a directory or file with the exact name first, then the known extensions. */
function readVariablesFiles(directory: string, kind: VariablesFile["kind"]): readonly VariablesText[] {
  const root = `${kind}_vars`;
  const files: VariablesText[] = [];
  const owners = listDirectory(join(directory, root)).map((name) =>
    isVariablesName(name) ? basename(name, extname(name)) : name,
  );
  for (const owner of new Set(owners)) {
    const name = ["", ".yml", ".yaml", ".json"]
      .map((extension) => owner + extension)
      .find((entry) => existsSync(join(directory, root, entry)));
    if (name === undefined) continue;
    for (const path of variablePaths(directory, `${root}/${name}`)) {
      const full = join(directory, path);
      files.push({ kind, owner, path, source: { path: full, text: readText(full, "the variables file") } });
    }
  }
  return files;
}

function variablePaths(directory: string, path: string): readonly string[] {
  const full = join(directory, path);
  if (!statSync(full).isDirectory()) return [path];
  return listDirectory(full).flatMap((name) => {
    const child = `${path}/${name}`;
    if (name.startsWith(".") || name.endsWith("~")) return [];
    if (statSync(join(directory, child)).isDirectory())
      return extname(name) === "" ? variablePaths(directory, child) : [];
    return extname(name) === "" || isVariablesName(name) ? [child] : [];
  });
}

function listDirectory(path: string): readonly string[] {
  return isDirectory(path) ? readdirSync(path).sort() : [];
}

function isVariablesName(name: string): boolean {
  return [".yml", ".yaml", ".json"].includes(extname(name));
}

function readExtraVars(path: string, playbookFolder: string | undefined): FileText {
  const found = playbookFolder === undefined ? path : resolve(playbookFolder, path);
  return { path, text: readText(found, "the extra variables file") };
}
