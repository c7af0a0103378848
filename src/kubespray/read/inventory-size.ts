// Refuses an inventory that is past a limit before it is parsed or its ranges are expanded, which is what takes time and memory.

import { type Limit, limitError, limits } from "../../core/limits";
import type { Inventory, SourcePosition } from "../inventory";
import type { HostPattern } from "./host-pattern";

/** Counts the hosts of all files of an inventory, with ranges expanded. */
export class HostTally {
  private readonly names = new Set<string>();
  private entries = 0;
  private variables = 0;

  /** @throws RecoveryError "input" at the entry that goes past a limit. */
  add(pattern: HostPattern, variables: number, { file, line }: SourcePosition): void {
    const check = (count: number, limit: Limit) => {
      if (count > limit.max) throw limitError(`${file}:${line}: the inventory`, limit);
    };
    this.entries += pattern.count;
    this.variables += pattern.count * variables;
    check(this.entries, limits.hostEntries);
    check(this.variables, limits.hostVariables);
    for (let index = 0; index < pattern.count; index += 1) this.names.add(pattern.nameAt(index));
    check(this.names.size, limits.hosts);
  }
}

/** @throws RecoveryError "input" if a text has too many lines and list items. */
export function checkLength(path: string, text: string): void {
  const separator = /[\n\r,[{]|[-?] /g;
  for (let count = 1; separator.test(text); count += 1) {
    if (text[separator.lastIndex - 1] === "\r" && text[separator.lastIndex] === "\n") separator.lastIndex += 1;
    if (count > limits.inventoryTokens.max) throw limitError(path, limits.inventoryTokens);
  }
}

/**
 * Counts the hosts that are listed by name, without parsing. The count is never too high; {@link HostTally} has the exact one.
 * @throws RecoveryError "input" past the host count limit.
 */
export function checkListedHosts(path: string, text: string, format: Inventory["format"]): void {
  // Each host takes a character and a line break.
  if (text.length < 2 * limits.hosts.max) return;
  const names = new Set<string>();
  for (const name of format === "ini" ? iniHosts(text) : yamlHosts(text)) {
    if (!name.includes("[")) names.add(name);
    if (names.size > limits.hosts.max) throw limitError(path, limits.hosts);
  }
}

function* iniHosts(text: string): Generator<string> {
  let isHostSection = true;
  for (const [, section, host] of text.matchAll(/^[ \t]*(?:(\[[^\]\s]*\])|([\w.[-]+))/gm)) {
    if (section !== undefined) isHostSection = !section.includes(":");
    else if (isHostSection && host !== undefined) yield host;
  }
}

function* yamlHosts(text: string): Generator<string> {
  yield* blockHosts(text);
  yield* flowHosts(text);
}

function* blockHosts(text: string): Generator<string> {
  let sectionIndent: number | undefined;
  let hostIndent: number | undefined;
  for (const [, { length: indent } = "", key = ""] of text.matchAll(/^( *)["']?([\w.-]+)["']?:/gm)) {
    if (sectionIndent !== undefined && indent > sectionIndent) {
      hostIndent ??= indent;
      if (indent === hostIndent) yield key;
    } else {
      sectionIndent = key === "hosts" ? indent : undefined;
      hostIndent = undefined;
    }
  }
}

/** The keys of `hosts: {...}`, as JSON has them. */
function* flowHosts(text: string): Generator<string> {
  let depth = 0;
  for (const [token, key] of text.matchAll(/(?<![\w.-])([\w.-]+)["']?: *\{?|[{}]/g)) {
    if (depth === 1 && key !== undefined) yield key;
    if (token === "}") depth = Math.max(0, depth - 1);
    else if (token.endsWith("{") && (depth > 0 || key === "hosts")) depth += 1;
  }
}
