// The structure of a YAML text, stored as three integers for each node. A parser needs about thirty times as much memory.
// yaml-scanner.ts fills the outline. The outline checks the nesting and alias limits as each node is added.

import { EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";
import { type Limit, limits, valuesInString } from "../limits";
import { IntegerList, NameTable } from "./name-table";

/** Ends a scan. Without a limit, the scanner could not follow the text. */
export class ScanEnd extends Error {
  constructor(readonly limit?: Limit) {
    super("the scan ended early");
  }
}

/** A collection that is not complete yet, and its size with aliases expanded. */
interface OpenNode {
  node: number;
  values: number;
  levels: number;
  /** The number of its anchor, or 0. */
  readonly anchor: number;
}

// A node's first integer is one of these negative kinds, or the form of a scalar.
const [map, list, alias] = [-1, -2, -3];

/** The bits of a scalar's form. The lowest three are js-yaml's style. A block scalar also stores its chomping and indentation. */
export const scalarForm = { style: 7, verbatim: 8, tagged: 16, chompingShift: 5, indentShift: 7 } as const;

/** A node is identified by its position. The root is node 0, and the children of a collection follow it. */
export class YamlOutline {
  /** The anchor and tag of the next node. */
  anchor: string | undefined;
  isTagged = false;
  /** The position of the next node. */
  size = 0;
  private readonly cells: Int32Array;
  // A text can have millions of anchors, so their nodes and sizes are stored in lists, by the number of the anchor's name.
  private readonly anchors = new NameTable();
  private readonly anchoredNodes = new IntegerList();
  private readonly anchoredValues = new IntegerList();
  private readonly anchoredLevels = new IntegerList();
  private readonly open: OpenNode[] = [];
  private openAnchors = 0;
  /** The anchor of the last scalar. */
  private lastAnchor = 0;
  private aliases = 0;
  private aliasValues = 0;

  constructor(
    readonly text: string,
    private readonly aliasLimit: Limit | undefined,
  ) {
    // A character adds at most two nodes, and a token at most four. Unused cells take no physical memory.
    this.cells = new Int32Array(3 * (Math.min(2 * text.length, 4 * limits.inventoryTokens.max) + 8));
  }

  addScalar(form: number, start: number, end: number): void {
    const node = this.add(this.isTagged ? form | scalarForm.tagged : form, start, end);
    // Decoding is slow, and the length matters only if an alias can repeat the scalar.
    const values = this.anchor !== undefined || this.openAnchors > 0 ? valuesInString(this.textOf(node)) : 1;
    this.lastAnchor = this.takeAnchor(node, values, 0);
    this.count(values, 0);
  }

  addAlias(name: string): void {
    const anchor = this.anchors.numberOf(name);
    const values = this.anchoredValues.get(anchor);
    // Every node has at least one value, so the anchor is undefined.
    if (values === 0) throw new ScanEnd();
    this.add(alias, this.anchoredNodes.get(anchor), 0);
    this.count(values, this.anchoredLevels.get(anchor));
    this.lastAnchor = 0;
    this.aliases += 1;
    this.aliasValues += values;
    if (this.aliasLimit !== undefined && this.aliases > this.aliasLimit.max) throw new ScanEnd(this.aliasLimit);
    if (this.aliasValues > limits.aliasValues.max) throw new ScanEnd(limits.aliasValues);
  }

  start(kind: "map" | "list"): void {
    if (this.open.length > limits.nesting.max) throw new ScanEnd(limits.nesting);
    const node = this.add(kind === "map" ? map : list, 0, 0);
    // Until the node is complete, it counts as too deep, because an alias inside its own anchor would nest forever.
    const anchor = this.takeAnchor(node, 1, limits.nesting.max + 1);
    if (anchor !== 0) this.openAnchors += 1;
    this.open.push({ node, values: 1, levels: 0, anchor });
  }

  /** Starts a map whose first key is the last node that was added. */
  startAround(key: number): void {
    if (this.kindOf(this.resolve(key)) !== "scalar") throw new ScanEnd();
    this.start("map");
    // Swap the key and the map. The key's values stay counted in the parent, which gives the same total.
    this.cells.copyWithin(key + 3, key, key + 3);
    this.cells[key] = map;
    for (const opened of this.open.slice(-1)) opened.node = key;
    if (this.lastAnchor !== 0) this.anchoredNodes.set(this.lastAnchor, key + 3);
    this.count(0, 0);
  }

  /** Completes the innermost open collection. */
  finish(): void {
    const done = this.open.pop();
    if (done === undefined) return;
    this.cells[done.node + 2] = this.size;
    if (done.anchor !== 0) this.openAnchors -= 1;
    // A child may have redefined the anchor.
    if (done.anchor !== 0 && this.anchoredNodes.get(done.anchor) === done.node) {
      this.anchoredValues.set(done.anchor, done.values);
      this.anchoredLevels.set(done.anchor, done.levels);
    }
    this.count(done.values, done.levels);
  }

  /** Returns the anchored node for an alias, and any other node unchanged. */
  resolve(node: number): number {
    return this.cell(node) === alias ? this.cell(node + 1) : node;
  }

  /** `node` must be resolved. */
  kindOf(node: number): "map" | "list" | "scalar" {
    const kind = this.cell(node);
    return kind >= 0 ? "scalar" : kind === map ? "map" : "list";
  }

  /** Returns the position of a collection's first child. The collection is empty if this equals `after(node)`. */
  firstIn(node: number): number {
    return node + 3;
  }

  /** Returns the position after a node and its children. */
  after(node: number): number {
    const kind = this.cell(node);
    return kind === map || kind === list ? this.cell(node + 2) : node + 3;
  }

  /** Checks whether a scalar has neither quotes nor a tag. */
  isPlain(node: number): boolean {
    return (this.cell(node) & (scalarForm.style | scalarForm.tagged)) === SCALAR_STYLE.PLAIN;
  }

  /** Checks whether a node is a scalar with this text. Faster than comparing `textOf`. */
  isText(node: number, text: string): boolean {
    const form = this.cell(node);
    if (form < 0 || (form & scalarForm.verbatim && this.cell(node + 2) - this.cell(node + 1) !== text.length))
      return false;
    return this.textOf(node) === text;
  }

  /** Returns the number of a scalar's text in `names`. */
  numberIn(names: NameTable, node: number): number {
    if (this.cell(node) & scalarForm.verbatim)
      return names.numberOf(this.text, this.cell(node + 1), this.cell(node + 2));
    return names.numberOf(this.textOf(node));
  }

  /** Returns the decoded text of a scalar. */
  textOf(node: number): string {
    const form = this.cell(node);
    if (form & scalarForm.verbatim) return this.text.slice(this.cell(node + 1), this.cell(node + 2));
    return getScalarValue(this.text, {
      type: EVENT_ID.SCALAR,
      valueStart: this.cell(node + 1),
      valueEnd: this.cell(node + 2),
      anchorStart: -1,
      anchorEnd: -1,
      tagStart: -1,
      tagEnd: -1,
      style: (form & scalarForm.style) as ScalarEvent["style"],
      chomping: ((form >> scalarForm.chompingShift) & 3) as ScalarEvent["chomping"],
      indent: (form >> scalarForm.indentShift) - 1,
      fast: false,
    });
  }

  private cell(index: number): number {
    return this.cells[index] ?? 0;
  }

  private add(kind: number, first: number, second: number): number {
    const node = this.size;
    if (node >= this.cells.length) throw new ScanEnd();
    this.cells[node] = kind;
    this.cells[node + 1] = first;
    this.cells[node + 2] = second;
    this.size += 3;
    this.isTagged = false;
    return node;
  }

  /** Gives the pending anchor to a node. Returns the anchor's number, or 0 if there is none. */
  private takeAnchor(node: number, values: number, levels: number): number {
    if (this.anchor === undefined) return 0;
    const anchor = this.anchors.numberOf(this.anchor);
    this.anchor = undefined;
    this.anchoredNodes.set(anchor, node);
    this.anchoredValues.set(anchor, values);
    this.anchoredLevels.set(anchor, levels);
    return anchor;
  }

  private count(values: number, levels: number): void {
    if (this.open.length + levels > limits.nesting.max) throw new ScanEnd(limits.nesting);
    const parent = this.open[this.open.length - 1];
    if (parent === undefined) return;
    parent.values += values;
    if (levels >= parent.levels) parent.levels = levels + 1;
  }
}
