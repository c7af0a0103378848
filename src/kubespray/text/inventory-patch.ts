// Writes the edits that a recovery needs in the site's own inventory as a patch. It changes single lines, to keep the user's layout.

import { dirname, relative, resolve, sep } from "node:path";
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from "diff";
import { isRecoveryError } from "../../core/errors";
import type { InventoryHost, InventoryText, Site } from "../inventory";
import { GroupTree } from "../read/group-tree";
import { mergeFiles } from "../read/read-site";

export interface HostEdit {
  readonly host: InventoryHost;
  readonly newName: string;
  /** A value of undefined removes the variable. */
  readonly variables: ReadonlyMap<string, string | undefined>;
}

export interface InventoryPatch {
  /** The directory to apply it in. */
  readonly directory: string;
  readonly text: string;
}

/** Returns undefined if the patched files would not give exactly the wanted inventory, as with host ranges or YAML anchors. */
export function patchInventory({ inventoryTexts = [] }: Site, edits: readonly HostEdit[]): InventoryPatch | undefined {
  const patched = inventoryTexts.map((file) => ({ ...file, text: editFile(file, edits) }));
  const changed = inventoryTexts.flatMap(({ path, text }, index) => {
    const after = patched[index]?.text ?? text;
    return after === text ? [] : { path: resolve(path), text, after };
  });
  if (changed[0] === undefined || !hasEdits(inventoryTexts, patched, edits)) return undefined;
  let directory = dirname(changed[0].path);
  while (changed.some(({ path }) => relative(directory, path).startsWith(`..${sep}`))) directory = dirname(directory);
  const options = { context: 3, headerOptions: FILE_HEADERS_ONLY };
  const parts = changed.map(({ path, text, after }) => {
    const name = relative(directory, path);
    return createTwoFilesPatch(`a/${name}`, `b/${name}`, text, after, undefined, undefined, options);
  });
  return { directory, text: parts.join("") };
}

function editFile({ path, text, format }: InventoryText, edits: readonly HostEdit[]): string {
  const end = text.includes("\r\n") ? "\r\n" : "\n";
  const isIni = format === "ini";
  const lines: (string | undefined)[] = text.split(end);
  const change = ({ file, line }: InventoryHost["position"], edit: (old: string) => string | undefined): void => {
    if (file === path) lines[line - 1] = edit(lines[line - 1] ?? "");
  };
  for (const { host, newName, variables } of edits) {
    const added: [string, string][] = [];
    for (const [name, value] of variables) {
      const position = host.variables.find((variable) => variable.name === name)?.position;
      const setting = new RegExp(`([\\s{,]${name}${isIni ? "=" : ":\\s+"})("[^"]*"|'[^']*'|[^\\s,}]+)`);
      if (position === undefined) added.push([name, value ?? ""]);
      else if (value !== undefined) change(position, (old) => old.replace(setting, (_all, key) => key + value));
      else change(position, (old) => (isIni ? old.replace(setting, "") : undefined));
    }
    const model = isIni ? undefined : host.variables[0]?.position;
    for (const [name, value] of added)
      change(model ?? host.position, (old) => {
        if (isIni) return old.replace(/\s+#.*$|\s*$/, (rest) => ` ${name}=${value}${rest}`);
        if (old.includes("{ ") && !old.includes("{{")) return old.replace("{ ", `{ ${name}: ${value}, `);
        const line = `${/^ */.exec(old)?.[0]}${model === undefined ? "  " : ""}${name}: ${value}`;
        return model === undefined ? `${old.replace(/:\s*\{\}/, ":")}${end}${line}` : `${line}${end}${old}`;
      });
    for (const [index, line] of lines.entries())
      lines[index] = line?.replace(/^(\s*["']?)([^\s"':]+)/, (all, lead, name) =>
        name === host.name ? lead + newName : all,
      );
  }
  return lines.filter((line) => line !== undefined).join(end);
}

function hasEdits(
  before: readonly InventoryText[],
  after: readonly InventoryText[],
  edits: readonly HostEdit[],
): boolean {
  const describe = (texts: readonly InventoryText[], applied: readonly HostEdit[]): string => {
    const inventory = mergeFiles([], texts);
    const editOf = (name: string) => applied.find(({ host }) => host.name === name);
    const rename = (name: string) => editOf(name)?.newName ?? name;
    const tree = new GroupTree(inventory);
    const hosts = inventory.hosts.map(({ name, variables }) => {
      const values = new Map<string, unknown>(variables.map((variable) => [variable.name, variable.value]));
      for (const [key, value] of editOf(name)?.variables ?? []) values.set(key, value);
      const kept = [...values].filter(([, value]) => value !== undefined);
      return [rename(name), kept.sort(([a], [b]) => (a < b ? -1 : 1))];
    });
    const groups = inventory.groups.map(({ name }) => [name, tree.hostsOf(name).map(rename)]);
    return JSON.stringify([hosts, groups], (_, value) => (/^(bigint|number)$/.test(typeof value) ? `${value}` : value));
  };
  try {
    // guard: patch-with-other-edits
    if (describe(after, []) !== describe(before, edits)) return false;
    return true;
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    return false;
  }
}
