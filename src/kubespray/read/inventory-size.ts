// Rejects an oversized inventory before the expensive steps: parsing it and expanding its ranges.

import { type Limit, limitError, limits } from "../../core/limits";
import type { HostPattern } from "./host-pattern";

/** Counts the hosts across all inventory files, with ranges expanded. */
export class HostTally {
  private readonly names = new Set<string>();
  private entries = 0;
  private variables = 0;

  /** Adds an entry. Returns the limit that the inventory now exceeds, if any. */
  add(pattern: HostPattern, variables: number): Limit | undefined {
    this.entries += pattern.count;
    this.variables += pattern.count * variables;
    if (this.entries > limits.hostEntries.max) return limits.hostEntries;
    if (this.variables > limits.hostVariables.max) return limits.hostVariables;
    for (let index = 0; index < pattern.count; index += 1) this.names.add(pattern.nameAt(index));
    return this.names.size > limits.hosts.max ? limits.hosts : undefined;
  }
}

/** @throws RecoveryError "input" if the text has too many lines and list items. */
export function checkLength(path: string, text: string): void {
  if (text.length <= limits.inventoryTokens.max) return;
  const separator = /[\n\r,[{]|[-?] /g;
  for (let count = 1; separator.test(text); count += 1) {
    if (text[separator.lastIndex - 1] === "\r" && text[separator.lastIndex] === "\n") separator.lastIndex += 1;
    if (count > limits.inventoryTokens.max) throw limitError(path, limits.inventoryTokens);
  }
}
