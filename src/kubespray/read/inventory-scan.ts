// Checks the limits of an inventory across all its files before any file is parsed, because parsing takes much time and memory.
// For a valid inventory, the scan counts the same hosts, entries, variables and child groups as the parsers.

import { type Limit, limitError, limits } from "../../core/limits";
import { IntegerList, NameTable } from "../../core/read/name-table";
import type { Inventory } from "../inventory";
import { EntryLimitError, EntrySyntaxError } from "./entry-syntax-error";
import { parseHostPattern } from "./host-pattern";
import { checkLength, checkYaml, HostTally, type InventoryCounter } from "./inventory-size";
import { scanIniInventory } from "./scan-ini";
import { scanYamlInventory } from "./scan-yaml";

export class InventoryScan implements InventoryCounter {
  readonly names = new NameTable();
  private readonly tally = new HostTally();
  /** Each file, with the number of links in the files before it. */
  private readonly files: { readonly path: string; readonly linksBefore: number }[] = [];
  // A link joins a group to a child group. Links are numbered from 1, and each group has a linked list of them.
  private links = 0;
  private readonly lastLinkOf = new IntegerList();
  private readonly previousLink = new IntegerList();
  private readonly childOf = new IntegerList();
  private readonly parentCount = new IntegerList();

  /** @throws RecoveryError "input" if the files so far exceed a limit. */
  add(path: string, text: string, format: Inventory["format"]): void {
    this.files.push({ path, linksBefore: this.links });
    if (format === "ini") {
      checkLength(path, text);
      scanIniInventory(text, this);
    } else {
      const outline = checkYaml(path, text);
      if (outline !== undefined) scanYamlInventory(outline, this);
    }
  }

  hosts(entry: string, variables: number): void {
    let excess: Limit | undefined;
    try {
      excess = this.tally.add(parseHostPattern(entry), variables);
    } catch (error) {
      if (!(error instanceof EntrySyntaxError)) throw error;
      // The parser reports any other invalid entry, with its line number.
      if (error instanceof EntryLimitError) excess = error.limit;
    }
    if (excess !== undefined) this.refuse(this.files.length - 1, excess);
  }

  child(group: number, child: number): void {
    this.links += 1;
    this.previousLink.set(this.links, this.lastLinkOf.get(group));
    this.lastLinkOf.set(group, this.links);
    this.childOf.set(this.links, child);
    this.parentCount.set(child, this.parentCount.get(child) + 1);
  }

  /**
   * Visits the groups level by level, each after all its parents. Groups in a cycle are never reached; the parser reports them.
   * @throws RecoveryError "input" if the groups are nested too deeply.
   */
  finish(): void {
    const queue = new IntegerList();
    for (let group = 1; group <= this.names.size; group += 1)
      if (this.parentCount.get(group) === 0 && this.lastLinkOf.get(group) !== 0) queue.push(group);
    for (let depth = 0, at = 0; at < queue.length; depth += 1) {
      for (const end = queue.length; at < end; at += 1) {
        for (let link = this.lastLinkOf.get(queue.get(at)); link !== 0; link = this.previousLink.get(link)) {
          if (depth >= limits.nesting.max) this.refuse(this.fileOf(link), limits.nesting);
          const child = this.childOf.get(link);
          const parentsLeft = this.parentCount.get(child) - 1;
          this.parentCount.set(child, parentsLeft);
          if (parentsLeft === 0 && this.lastLinkOf.get(child) !== 0) queue.push(child);
        }
      }
    }
  }

  private fileOf(link: number): number {
    return this.files.findLastIndex(({ linksBefore }) => linksBefore < link);
  }

  private refuse(file: number, limit: Limit): never {
    const path = this.files[file]?.path ?? "";
    throw limitError(this.files.length > 1 ? `${path}: the inventory` : path, limit);
  }
}
