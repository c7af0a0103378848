// Follows the structure of a long YAML text, so that the limits can be checked before the parser spends seconds and a gigabyte on it.
// For valid YAML, the scanner finds the same nodes as the parser. It does not validate: syntax errors are left to the parser.

import { SCALAR_STYLE } from "js-yaml";
import type { Limit } from "../limits";
import { YamlCursor } from "./yaml-cursor";
import { ScanEnd, scalarForm, YamlOutline } from "./yaml-outline";

/** The outline, or the exceeded nesting or alias limit. Has neither if the scanner could not follow the text. */
interface YamlScan {
  readonly outline?: YamlOutline;
  readonly excess?: Limit | undefined;
}

/** Scans the first document of a text. `aliasLimit` limits the number of aliases. */
export function scanYaml(text: string, aliasLimit?: Limit): YamlScan {
  const outline = new YamlOutline(text.replace(/\r(?!\n)/g, "\n"), aliasLimit);
  try {
    new Scanner(outline).document();
    return { outline };
  } catch (error) {
    if (!(error instanceof ScanEnd)) throw error;
    return { excess: error.limit };
  }
}

/** The indentation to require of continuation lines when a scalar must fit on one line. */
const oneLine = Number.POSITIVE_INFINITY;

class Scanner {
  private readonly cursor: YamlCursor;

  constructor(private readonly outline: YamlOutline) {
    this.cursor = new YamlCursor(outline.text);
  }

  document(): void {
    const { cursor } = this;
    cursor.skipSpace();
    const hasDirectives = cursor.peek() === "%";
    for (; cursor.peek() === "%"; cursor.skipSpace()) cursor.skipLine();
    // Directives are always followed by the marker.
    if (hasDirectives || cursor.isAtDocumentStart()) cursor.at += 3;
    this.blockNode(-1, false, false);
    cursor.skipSpace();
    if (cursor.column() >= 0) throw new ScanEnd();
  }

  /**
   * Scans a node outside brackets. `parent` is the indentation of its collection. After `-` or `?`, a collection may start on the same
   * line (`isCompact`). In a map, a list may have the same indentation as its key (`isInMap`).
   */
  private blockNode(parent: number, isCompact: boolean, isInMap: boolean): void {
    const { cursor } = this;
    for (let mayOpen = isCompact; ; mayOpen = false) {
      cursor.skipSpace();
      const column = cursor.column();
      const isFirst = cursor.isFirstOnLine();
      const isItem = cursor.isAtIndicator("-");
      if (column < 0 || (isFirst && column <= (isInMap && isItem ? parent - 1 : parent))) this.empty();
      else if ((isFirst || mayOpen) && isItem) this.blockList(column);
      // The parser also lets a key with an anchor or a tag start a map in the middle of a line.
      else if ((isFirst || mayOpen || cursor.isAtProperty()) && this.isAtKey()) this.blockMap(column);
      else if (this.property()) continue;
      else if (cursor.peek() === "|" || cursor.peek() === ">") {
        cursor.block(parent);
        this.scalar();
      } else this.content(parent + 1, false);
      return;
    }
  }

  private blockList(indent: number): void {
    const { cursor, outline } = this;
    outline.start("list");
    do {
      cursor.at += 1;
      this.blockNode(indent, true, false);
    } while (this.continuesAt(indent) && cursor.isAtIndicator("-"));
    outline.finish();
  }

  private blockMap(indent: number): void {
    const { cursor, outline } = this;
    outline.start("map");
    do {
      const isExplicit = cursor.isAtIndicator("?");
      const isCompact = isExplicit || cursor.isAtIndicator(":");
      if (isExplicit) {
        cursor.at += 1;
        this.blockNode(indent, true, true);
      } else {
        while (this.property()) cursor.skipInlineSpace();
        this.content(oneLine, false);
        cursor.skipInlineSpace();
      }
      if ((!isExplicit || this.continuesAt(indent)) && cursor.isAtIndicator(":")) {
        cursor.at += 1;
        this.blockNode(indent, isCompact, true);
      } else if (isExplicit) this.empty();
      else throw new ScanEnd();
    } while (this.continuesAt(indent));
    outline.finish();
  }

  /** Moves to the next token, and checks whether it belongs to the collection with this indentation. */
  private continuesAt(indent: number): boolean {
    this.cursor.skipSpace();
    const column = this.cursor.column();
    if (column > indent || (column >= 0 && !this.cursor.isFirstOnLine())) throw new ScanEnd();
    return column === indent;
  }

  /** Checks whether a map entry starts here, without moving. */
  private isAtKey(): boolean {
    const { cursor } = this;
    if (cursor.isAtIndicator("?")) return true;
    const { at } = cursor;
    for (; cursor.isAtProperty(); cursor.skipInlineSpace()) cursor.name();
    const first = cursor.peek();
    if (first === "*") cursor.name();
    else if (first === '"' || first === "'") cursor.quoted();
    else if (first !== "[" && first !== "{" && first !== "|" && first !== ">") cursor.plain(oneLine, false);
    cursor.skipInlineSpace();
    const isKey = cursor.isAtIndicator(":");
    cursor.at = at;
    return isKey;
  }

  /** Scans an anchor or a tag. Returns false if there is neither. */
  private property(): boolean {
    if (!this.cursor.isAtProperty()) return false;
    const first = this.cursor.peek();
    const name = this.cursor.name();
    if (first === "&") this.outline.anchor = name;
    else this.outline.isTagged = true;
    return true;
  }

  /** Scans an alias, a collection in brackets, or a scalar other than a block scalar. */
  private content(indent: number, isInFlow: boolean): void {
    const { cursor } = this;
    const first = cursor.peek();
    if (first === "*") this.outline.addAlias(cursor.name());
    else if (first === "{" || first === "[") this.flowCollection(first === "{");
    else {
      if (first === '"' || first === "'") cursor.quoted();
      else cursor.plain(indent, isInFlow);
      this.scalar();
    }
  }

  /** Like Ansible, ignores indentation inside brackets. The end of the text closes the brackets. */
  private flowCollection(isMap: boolean): void {
    const { cursor, outline } = this;
    const closing = isMap ? "}" : "]";
    outline.start(isMap ? "map" : "list");
    cursor.at += 1;
    for (cursor.skipSpace(); cursor.peek() !== closing && cursor.peek() !== ""; cursor.skipSpace()) {
      this.flowEntry(isMap);
      if (cursor.peek() === ",") cursor.at += 1;
      else if (cursor.peek() !== closing && cursor.peek() !== "") throw new ScanEnd();
    }
    cursor.at += 1;
    outline.finish();
  }

  private flowEntry(isInMap: boolean): void {
    const { cursor, outline } = this;
    const isExplicit = cursor.isAtIndicator("?");
    if (isExplicit) cursor.at += 1;
    const key = this.flowNode();
    const hasValue = cursor.peek() === ":";
    if (!isInMap && !isExplicit && !hasValue) return;
    // In a list, `key: value` is a map with one entry.
    if (!isInMap) outline.startAround(key);
    if (hasValue) {
      cursor.at += 1;
      this.flowNode();
    } else this.empty();
    if (!isInMap) outline.finish();
  }

  /** Scans a node inside brackets, and returns its position in the outline. */
  private flowNode(): number {
    const node = this.outline.size;
    do this.cursor.skipSpace();
    while (this.property());
    this.content(0, true);
    this.cursor.skipSpace();
    return node;
  }

  private scalar(): void {
    this.outline.addScalar(this.cursor.form, this.cursor.start, this.cursor.end);
  }

  private empty(): void {
    this.outline.addScalar(SCALAR_STYLE.PLAIN | scalarForm.verbatim, 0, 0);
  }
}
