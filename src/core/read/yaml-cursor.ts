// Moves through a YAML text one token at a time, without copying any of it. yaml-scanner.ts uses it to follow the structure.

import { CHOMPING_MODE, SCALAR_STYLE } from "js-yaml";
import { ScanEnd, scalarForm } from "./yaml-outline";

const [tab, newline, carriageReturn, space, hash, colon, backslash, singleQuote] = [9, 10, 13, 32, 35, 58, 92, 39];
const [exclamationMark, ampersand] = [33, 38];

/** Checks for whitespace, or the 0 that stands for the end of the text. */
const isBlank = (code: number) => code <= space;
/** Checks for one of `,[]{}`. */
const isFlowIndicator = (code: number) => code === 44 || code === 91 || code === 93 || code === 123 || code === 125;

const blockHeader = /[|>]([-+]?)([1-9]?)([-+]?)[^\n]*\n?/y;

/** The text must have LF or CRLF line endings. */
export class YamlCursor {
  at: number;
  /** The form and range of the last scalar. */
  form = 0;
  start = 0;
  end = 0;
  private lineStart: number;
  /** The position of the current line's first token. */
  private firstToken = -1;
  private indent = 0;

  constructor(private readonly text: string) {
    this.at = text.startsWith("\ufeff") ? 1 : 0;
    this.lineStart = this.at;
  }

  /** Returns the current character, or "" at the end. */
  peek(): string {
    return this.text.charAt(this.at);
  }

  isFirstOnLine(): boolean {
    return this.at === this.firstToken;
  }

  /** Returns the column of the current token, or -1 at the end of the document. */
  column(): number {
    if (this.at >= this.text.length || (this.at === this.lineStart && this.endsDocument(this.at))) return -1;
    return this.isFirstOnLine() ? this.indent : this.at - this.lineStart;
  }

  /** Checks for `---`. Like the parser, allows it to be indented on the first line. */
  isAtDocumentStart(): boolean {
    return (this.at === this.lineStart || this.lineStart === 0) && this.hasMarker("---", this.at);
  }

  /** Checks for a character such as the `-` of a list item, which is syntax only before whitespace. */
  isAtIndicator(character: string): boolean {
    return this.code(this.at) === character.charCodeAt(0) && isBlank(this.code(this.at + 1));
  }

  /** Checks for an anchor or a tag. */
  isAtProperty(): boolean {
    const code = this.code(this.at);
    return code === ampersand || code === exclamationMark;
  }

  /** Skips whitespace and comments. */
  skipSpace(): void {
    const { text } = this;
    let { at } = this;
    let isNewLine = at === this.lineStart;
    if (isNewLine) {
      this.indent = this.spacesAt(at);
      at += this.indent;
    }
    while (at < text.length) {
      const code = text.charCodeAt(at);
      if (code === newline) {
        this.lineStart = at + 1;
        this.indent = this.spacesAt(at + 1);
        at += 1 + this.indent;
        isNewLine = true;
      } else if (code === space || code === tab || code === carriageReturn) at += 1;
      else if (code === hash) at = this.lineEnd(at);
      else break;
    }
    this.at = at;
    if (isNewLine) this.firstToken = at;
  }

  skipInlineSpace(): void {
    while (this.code(this.at) === space || this.code(this.at) === tab) this.at += 1;
  }

  skipLine(): void {
    this.at = this.lineEnd(this.at);
  }

  /** Skips an anchor, alias or tag, and returns it without its first character. */
  name(): string {
    const start = this.at + 1;
    if (this.code(this.at) === exclamationMark && this.text[start] === "<")
      this.at = Math.max(start, this.text.indexOf(">", start));
    while (!isBlank(this.code(this.at)) && !isFlowIndicator(this.code(this.at))) this.at += 1;
    return this.text.slice(start, this.at);
  }

  quoted(): void {
    const quote = this.code(this.at);
    const isSingle = quote === singleQuote;
    let verbatim: number = scalarForm.verbatim;
    let at = this.at + 1;
    for (let code = this.code(at); ; code = this.code(at)) {
      if (code === 0) throw new ScanEnd();
      const isEscape = isSingle ? code === quote && this.code(at + 1) === quote : code === backslash;
      if (code === quote && !isEscape) break;
      if (isEscape || code === newline) verbatim = 0;
      at += isEscape ? 2 : 1;
    }
    this.found((isSingle ? SCALAR_STYLE.SINGLE_QUOTED : SCALAR_STYLE.DOUBLE_QUOTED) | verbatim, this.at + 1, at);
    this.at = at + 1;
  }

  /** Skips an unquoted scalar, which may be empty. It continues on lines that have at least `indent` spaces. */
  plain(indent: number, isInFlow: boolean): void {
    let verbatim: number = scalarForm.verbatim;
    let isAfterBreak = false;
    let end = this.at;
    const { text } = this;
    for (let at = end; at < text.length; at += 1) {
      const code = text.charCodeAt(at);
      if (code === newline) {
        if (indent === Number.POSITIVE_INFINITY || this.endsDocument(at + 1)) break;
        const spaces = this.spacesAt(at + 1);
        at += spaces;
        if (spaces < indent && !this.isBlankLine(at + 1)) break;
        isAfterBreak = true;
      } else if (!isBlank(code)) {
        if (code === colon) {
          const next = this.code(at + 1);
          if (isBlank(next) || (isInFlow && isFlowIndicator(next))) break;
        } else if (code === hash ? at === 0 || isBlank(this.code(at - 1)) : isInFlow && isFlowIndicator(code)) break;
        if (isAfterBreak) verbatim = 0;
        end = at + 1;
      }
    }
    this.found(SCALAR_STYLE.PLAIN | verbatim, this.at, end);
    this.at = end;
  }

  /** Skips a `|` or `>` scalar. `parent` is the indentation of its collection. */
  block(parent: number): void {
    const style = this.peek() === "|" ? SCALAR_STYLE.LITERAL_BLOCK : SCALAR_STYLE.FOLDED_BLOCK;
    blockHeader.lastIndex = this.at;
    const [header = "", before, digit, after] = blockHeader.exec(this.text) ?? [];
    const sign = before || after;
    const chomping = sign === "+" ? CHOMPING_MODE.KEEP : sign === "-" ? CHOMPING_MODE.STRIP : CHOMPING_MODE.CLIP;
    const start = this.at + header.length;
    let indent = digit ? parent + Number(digit) : -1;
    let at = start;
    for (; at < this.text.length; at = Math.min(this.lineEnd(at) + 1, this.text.length)) {
      const spaces = this.spacesAt(at);
      const first = this.code(at + spaces);
      if (first === newline || first === carriageReturn || first === 0) continue;
      if (indent < 0 && spaces > parent) indent = spaces;
      if (indent < 0 || spaces < indent || this.endsDocument(at)) break;
    }
    this.found(style | (chomping << scalarForm.chompingShift) | ((indent + 1) << scalarForm.indentShift), start, at);
    this.at = at;
    this.lineStart = at;
  }

  private hasMarker(marker: string, at: number): boolean {
    return this.text.startsWith(marker, at) && isBlank(this.code(at + 3));
  }

  private endsDocument(lineStart: number): boolean {
    return this.code(lineStart) !== space && (this.hasMarker("---", lineStart) || this.hasMarker("...", lineStart));
  }

  private found(form: number, start: number, end: number): void {
    this.form = form;
    this.start = start;
    this.end = end;
  }

  private code(at: number): number {
    return at < this.text.length ? this.text.charCodeAt(at) : 0;
  }

  private spacesAt(start: number): number {
    const { text } = this;
    let at = start;
    while (at < text.length && text.charCodeAt(at) === space) at += 1;
    return at - start;
  }

  private isBlankLine(start: number): boolean {
    let at = start;
    while (this.code(at) === space || this.code(at) === tab || this.code(at) === carriageReturn) at += 1;
    return this.code(at) === newline;
  }

  private lineEnd(at: number): number {
    const end = this.text.indexOf("\n", at);
    return end < 0 ? this.text.length : end;
  }
}
