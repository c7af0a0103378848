// Parses YAML inventories, group_vars, host_vars and extra variable files, and records the line of every entry.
// Source: ansible-core lib/ansible/plugins/inventory/yaml.py.

import { inputError, type RecoveryError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import type { Inventory, InventoryValue, InventoryVariable, SourcePosition } from "../inventory";
import { EntrySyntaxError } from "./entry-syntax-error";
import { parseHostPattern } from "./host-pattern";
import { InventoryBuilder } from "./inventory-builder";
import { emptyScalar, parseYamlNodes, type YamlMap, type YamlNode, type YamlPair } from "./yaml-nodes";
import { plainYamlValue } from "./yaml-scalar";

/** A parsed YAML file whose nodes are interpreted as in Ansible. */
class YamlFile {
  readonly root: YamlNode;

  /** @throws RecoveryError "input" with the line number, if the YAML is invalid. */
  constructor(
    private readonly path: string,
    text: string,
  ) {
    this.root = parseYamlNodes(path, text);
  }

  placeOf({ line }: YamlNode): SourcePosition {
    return { file: this.path, line };
  }

  error({ line }: YamlNode, message: string): RecoveryError {
    return inputError(`${this.path}:${line}: ${message}`);
  }

  /** Returns a map's entries. The last duplicate key wins, and the map's own entries override entries merged with `<<`. */
  itemsOf(map: YamlMap): readonly YamlPair[] {
    const entries = new Map<string, YamlPair>();
    for (const { value } of map.pairs.filter(isMerge)) {
      for (const source of value.kind === "list" ? value.items.toReversed() : [value]) {
        if (source.kind === "map") for (const item of this.itemsOf(source)) entries.set(item.key.text, item);
      }
    }
    for (const pair of map.pairs) if (!isMerge(pair)) entries.set(pair.key.text, pair);
    return [...entries.values()];
  }

  variableOf({ key, value }: YamlPair): InventoryVariable {
    return { name: key.text, value: this.valueOf(value), position: this.placeOf(key) };
  }

  /** Returns a node's value as Ansible would print it. Vault-encrypted values stay encrypted. */
  private valueOf(node: YamlNode): InventoryValue {
    if (node.kind === "map")
      return Object.fromEntries(this.itemsOf(node).map(({ key, value }) => [key.text, this.valueOf(value)] as const));
    if (node.kind === "list") return node.items.map((item) => this.valueOf(item));
    const { tag, text, isPlain } = node;
    if (tag === "!vault" || tag === "!vault-encrypted") return { __ansible_vault: text };
    if (tag === "!unsafe") return { __ansible_unsafe: text };
    return isPlain ? plainYamlValue(text) : text;
  }
}

function isMerge({ key }: YamlPair): boolean {
  return key.text === "<<";
}

function isNothing(node: YamlNode): boolean {
  return node.kind === "scalar" && node.isPlain && plainYamlValue(node.text) === null;
}

/**
 * Parses the top-level variables of a YAML or JSON file. Returns undefined if the entire file is vault-encrypted.
 * @throws RecoveryError "input" with file and line, if the top level is not a map.
 */
export function parseVariables(path: string, text: string): readonly InventoryVariable[] | undefined {
  if (text.startsWith("$ANSIBLE_VAULT;")) return undefined;
  const file = new YamlFile(path, text);
  const { root } = file;
  if (isNothing(root)) return [];
  if (root.kind !== "map") throw file.error(root, "expected a map of variables (name: value)");
  // Record the first occurrence of each key, to report duplicates.
  const first = new Map(root.pairs.toReversed().map((pair) => [pair.key.text, pair]));
  return file.itemsOf(root).map((pair) => {
    const variable = file.variableOf(pair);
    const before = first.get(variable.name) ?? pair;
    return before === pair ? variable : { ...variable, replaces: file.placeOf(before.key) };
  });
}

/**
 * Returns the hint that explains how to export a dynamic inventory. The user must reorder the etcd hosts afterwards, because member
 * names depend on their order and Ansible's YAML export does not keep it.
 */
export function dynamicInventoryHint(path: string): string {
  return `export it to a static file with \`ansible-inventory -i ${quoteWord(path)} --list --yaml > hosts.yml\`, then reorder the etcd hosts in that file to match \`ansible -i ${quoteWord(path)} etcd --list-hosts\``;
}

/**
 * Parses a YAML or JSON inventory.
 * @throws RecoveryError "input" with every problem found, each with file and line.
 */
export function parseYamlInventory(path: string, text: string): Inventory {
  const builder = new InventoryBuilder([path]);
  addYamlInventory(builder, path, text);
  return builder.build("yaml");
}

/**
 * Adds a YAML or JSON inventory to the builder.
 * @throws RecoveryError "input" if the file is not an inventory.
 */
export function addYamlInventory(builder: InventoryBuilder, path: string, text: string): void {
  const file = new YamlFile(path, text);
  const { root } = file;
  if (root.kind !== "map") throw inputError(`${path}:1: expected a map of groups with hosts, children and vars`);
  if (root.pairs.some(({ key }) => key.text === "plugin"))
    throw inputError(`${path}:1: the file configures an inventory plugin, which is not supported`, {
      hint: dynamicInventoryHint(path),
    });
  readGroups(file, builder, file.itemsOf(root));
  // The positions of comments in a YAML inventory are not preserved. All comments go to the top of the generated inventory.
  for (const line of text.split(/\r\n?|\n/)) {
    const comment = /^\s*(#.*)$/.exec(line)?.[1]?.trimEnd();
    if (comment !== undefined)
      builder.comments.push({ text: comment, group: undefined, part: "hosts", before: undefined });
  }
}

/** Reads a list of groups. `parent` is their parent group, and is unused at the top level. */
function readGroups(
  file: YamlFile,
  builder: InventoryBuilder,
  groups: readonly YamlPair[],
  parent = "",
  depth = 0,
): void {
  for (const pair of groups) {
    const position = file.placeOf(pair.key);
    if (depth > 0) builder.child(parent, pair.key.text, position);
    builder.read(position, () => readGroup(file, builder, pair, depth));
  }
}

function readGroup(file: YamlFile, builder: InventoryBuilder, pair: YamlPair, depth: number): void {
  const group = pair.key.text;
  const data = pair.value;
  builder.group(group, file.placeOf(pair.key));
  if (isNothing(data)) return;
  if (data.kind !== "map") throw new EntrySyntaxError(`group '${group}' must be a map with hosts, children or vars`);
  for (const section of file.itemsOf(data)) {
    const part = section.key.text;
    const place = file.placeOf(section.key);
    builder.read(place, () => {
      if (part === "hosts") {
        for (const host of entriesOf(file, section, group))
          builder.read(file.placeOf(host.key), () => readHosts(file, builder, group, host));
      } else if (part === "vars") {
        for (const variable of entriesOf(file, section, group)) builder.groupVariable(group, file.variableOf(variable));
      } else if (part === "children") {
        readGroups(file, builder, entriesOf(file, section, group), group, depth + 1);
      } else {
        const problem = `'${part}' in group '${group}' is not hosts, children or vars`;
        builder.remark(place, `${problem}. Ansible ignores it, so the recovery inventory omits it.`);
      }
    });
  }
}

function entriesOf(file: YamlFile, section: YamlPair, group: string): readonly YamlPair[] {
  const value = section.value;
  if (value.kind === "map") return file.itemsOf(value);
  if (isNothing(value)) return [];
  // Ansible treats a single name as a map with that key.
  if (value.kind === "scalar") return [{ key: value, value: emptyScalar(value.line) }];
  throw new EntrySyntaxError(`'${section.key.text}' of group '${group}' must be a map (name: ...), not a list`);
}

function readHosts(file: YamlFile, builder: InventoryBuilder, group: string, entry: YamlPair): void {
  const position = file.placeOf(entry.key);
  const pattern = parseHostPattern(entry.key.text);
  const { port } = pattern;
  const data = entry.value;
  if (!isNothing(data) && data.kind !== "map")
    throw new EntrySyntaxError(`the variables of host '${entry.key.text}' must be a map (name: value)`);
  const variables = data.kind === "map" ? file.itemsOf(data).map((pair) => file.variableOf(pair)) : [];
  const portVariable = port === undefined ? undefined : { name: "ansible_port", value: port, position };
  builder.hostEntry({ pattern, groupName: group, position, listed: variables, port: portVariable });
}
