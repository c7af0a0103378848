// Finds the host entries and child groups in the outline of a YAML inventory. It follows the same rules as parse-yaml.ts, which
// reports the errors.

import { IntegerList } from "../../core/read/name-table";
import type { YamlOutline } from "../../core/read/yaml-outline";
import type { InventoryCounter } from "./inventory-size";
import { plainYamlValue } from "./yaml-scalar";

export function scanYamlInventory(outline: YamlOutline, counter: InventoryCounter): void {
  new Walk(outline, counter).groups(0, undefined);
}

class Walk {
  /** The entries of the maps that are being visited. Each takes two items: the number of its name, and its key node. */
  private readonly stack = new IntegerList();
  /** The last position of each name on the stack. It may be out of date. */
  private readonly positionOf = new IntegerList();

  constructor(
    private readonly outline: YamlOutline,
    private readonly counter: InventoryCounter,
  ) {}

  groups(node: number, parent: number | undefined): void {
    this.forEntries(node, (group, _, data) => {
      if (parent !== undefined) this.counter.child(parent, group);
      if (this.outline.kindOf(data) === "map") this.group(group, data);
    });
  }

  private group(group: number, data: number): void {
    const { outline, counter } = this;
    this.forEntries(data, (_, key, section) => {
      const part = outline.textOf(key);
      if (part !== "hosts" && part !== "children") return;
      if (outline.kindOf(section) === "scalar") {
        // Ansible treats a single name as a map with that key.
        const name = outline.textOf(section);
        if (outline.isPlain(section) && plainYamlValue(name) === null) return;
        if (part === "hosts") counter.hosts(name, 0);
        else counter.child(group, counter.names.numberOf(name));
      } else if (part === "children") this.groups(section, group);
      else
        this.forEntries(section, (_, host, variables) => counter.hosts(outline.textOf(host), this.sizeOf(variables)));
    });
  }

  /** Visits the entries of a map, and ignores any other node. The key and value are resolved. */
  private forEntries(node: number, visit: (name: number, key: number, value: number) => void): void {
    const { outline, stack } = this;
    const start = stack.length;
    this.collect(node, start);
    for (let at = start; at < stack.length; at += 2) {
      const key = stack.get(at + 1);
      visit(stack.get(at), outline.resolve(key), outline.resolve(outline.after(key)));
    }
    stack.length = start;
  }

  private sizeOf(node: number): number {
    const start = this.stack.length;
    this.collect(node, start);
    const size = (this.stack.length - start) / 2;
    this.stack.length = start;
    return size;
  }

  /** Adds a map's entries to those from `start` on. The last duplicate wins, and own entries override entries merged with `<<`. */
  private collect(node: number, start: number): void {
    const { outline, stack } = this;
    if (outline.kindOf(node) !== "map") return;
    const first = outline.firstIn(node);
    const end = outline.after(node);
    for (let key = first; key < end; key = outline.after(outline.after(key)))
      if (outline.isText(outline.resolve(key), "<<")) this.merge(outline.resolve(outline.after(key)), start);
    for (let key = first; key < end; key = outline.after(outline.after(key))) {
      const scalar = outline.resolve(key);
      if (outline.kindOf(scalar) !== "scalar" || outline.isText(scalar, "<<")) continue;
      const name = outline.numberIn(this.counter.names, scalar);
      const known = this.positionOf.get(name);
      if (known >= start && known < stack.length && stack.get(known) === name) stack.set(known + 1, key);
      else {
        this.positionOf.set(name, stack.length);
        stack.push(name);
        stack.push(key);
      }
    }
  }

  private merge(value: number, start: number): void {
    const { outline } = this;
    if (outline.kindOf(value) !== "list") {
      this.collect(value, start);
      return;
    }
    const sources: number[] = [];
    for (let item = outline.firstIn(value); item < outline.after(value); item = outline.after(item))
      sources.push(outline.resolve(item));
    for (const source of sources.reverse()) this.collect(source, start);
  }
}
