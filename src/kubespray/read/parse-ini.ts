// Parses Ansible's INI dialect. Unlike standard INI, host lines use shell quoting, `:vars` lines do not, and order matters.
// See docs/decisions/0010-own-reader-for-ansible-ini.md for why the `ini` package is not used.
// Source: ansible-core lib/ansible/plugins/inventory/ini.py.

import { describeLookalike, findInWord, findLookalike, type Lookalike } from "../../core/lookalikes";
import type { Inventory, InventoryVariable, SectionPart, SourcePosition } from "../inventory";
import { EntrySyntaxError } from "./entry-syntax-error";
import { parseHostPattern } from "./host-pattern";
import { InventoryBuilder } from "./inventory-builder";
import { checkLength } from "./inventory-size";
import { parsePythonLiteral } from "./python-literal";

const sectionPattern = /^\[([^:\]\s]+)(?::(\w+))?\]\s*(#.*)?$/;
const childPattern = /^([^:\]\s]+)\s*(#.*)?$/;

// Ansible uses Python's splitlines, which also breaks lines at these characters.
const lineSeparators = String.fromCharCode(0x0b, 0x0c, 0x1c, 0x1d, 0x1e, 0x85, 0x2028, 0x2029);
const lineBreak = new RegExp(`\r\n|[\n\r${lineSeparators}]`);

/** A reference to a group. If the group is never declared, the error message starts with `description`. */
interface GroupReference {
  readonly position: SourcePosition;
  readonly description: string;
}

/**
 * One parsed line of the inventory. `name` is the host, group or variable on that line. Comments above the line are stored under this name.
 */
interface Entry {
  readonly name: string | undefined;
  /** The trailing comment. */
  readonly comment?: string | undefined;
}

/**
 * Parses an INI inventory.
 * @throws RecoveryError "input" with every problem found, each with file and line.
 */
export function parseIniInventory(path: string, text: string): Inventory {
  const builder = new InventoryBuilder([path]);
  addIniInventory(builder, path, text);
  return builder.build("ini");
}

/** Adds an INI inventory to the builder. It may refer to groups from earlier files. */
export function addIniInventory(builder: InventoryBuilder, path: string, text: string): void {
  checkLength(path, text);
  new IniReader(builder, path).read(text);
}

class IniReader {
  private position: SourcePosition;
  private group = "ungrouped";
  private part: SectionPart = "hosts";
  private isInSection = false;
  /** Comments read since the last entry. */
  private comments: string[] = [];
  private readonly declared: Set<string>;
  /** The first reference to each group from a `:children` or `:vars` section. The group may be declared later. */
  private readonly references = {
    children: new Map<string, GroupReference>(),
    vars: new Map<string, GroupReference>(),
  };

  constructor(
    private readonly builder: InventoryBuilder,
    path: string,
  ) {
    this.declared = new Set(["all", "ungrouped", ...builder.groupNames()]);
    this.position = { file: path, line: 0 };
  }

  read(text: string): void {
    for (const raw of text.split(lineBreak)) {
      this.position = { ...this.position, line: this.position.line + 1 };
      const line = raw.trim();
      if (/^[#;]/.test(line)) this.comments.push(line);
      else if (line !== "") this.builder.read(this.position, () => this.readLine(line));
    }
    this.placeComments(undefined);
    for (const [group, { position, description }] of [...this.references.children, ...this.references.vars]) {
      if (!this.declared.has(group))
        this.builder.problem(position, `${description} an undefined group, '${group}': add a [${group}] section`);
    }
  }

  private readLine(line: string): void {
    if (line.startsWith("[") && this.readHeader(line)) return;
    const { name, comment } = this.readEntry(line);
    if (comment !== undefined) this.comments.push(comment);
    this.placeComments(name);
  }

  private placeComments(before: string | undefined): void {
    // Hosts above the first section header are written to the [all] section of the recovery inventory, so their comments go there too.
    const name = this.group === "ungrouped" && this.part === "hosts" ? "all" : this.group;
    const group = this.isInSection || before !== undefined ? name : undefined;
    for (const text of this.comments) this.builder.comments.push({ text, group, part: this.part, before });
    this.comments = [];
  }

  /** Starts a new section. Returns false if the line is not a section header. */
  private readHeader(line: string): boolean {
    const [, group, part = "hosts", comment] = sectionPattern.exec(line) ?? [];
    if (group === undefined) {
      if (!line.endsWith("]")) return false;
      refuse(findInWord(line));
      throw new EntrySyntaxError("invalid section header: must contain no spaces and at most one ':'");
    }
    if (part !== "hosts" && part !== "children" && part !== "vars")
      throw new EntrySyntaxError(`section [${group}:${part}] has an unknown type: use :children, :vars or no suffix`);
    this.placeComments(undefined);
    this.group = group;
    this.part = part;
    this.isInSection = true;
    if (comment !== undefined) this.comments.push(comment);
    this.builder.group(group, this.position);
    if (part === "vars") this.addReference(part, group, `[${group}:vars] refers to`);
    else this.declared.add(group);
    return true;
  }

  private addReference(part: keyof typeof this.references, group: string, description: string): void {
    if (!this.references[part].has(group)) this.references[part].set(group, { position: this.position, description });
  }

  private readEntry(line: string): Entry {
    switch (this.part) {
      case "hosts":
        return this.readHosts(line);
      case "children": {
        const [, name, comment] = childPattern.exec(line) ?? [];
        if (name === undefined) refuse(findInWord(line));
        if (name === undefined) throw new EntrySyntaxError("expected one group name");
        this.builder.child(this.group, name, this.position);
        this.addReference("children", name, `[${this.group}:children] includes`);
        return { name, comment };
      }
      case "vars": {
        const at = line.indexOf("=");
        const name = line.slice(0, Math.max(at, 0)).trim();
        if (name === "") throw new EntrySyntaxError("expected key=value");
        const text = line.slice(at + 1).trim();
        refuse(findLookalike(name) ?? findLookalike(text));
        const variable = this.variable(name, text);
        if (variable.value === text && /\s[#;]\s/.test(text))
          this.builder.remark(this.position, `Ansible reads the comment after '${name}' as part of its value.`);
        this.builder.groupVariable(this.group, variable);
        return { name };
      }
    }
  }

  private readHosts(line: string): Entry {
    const {
      words: [pattern = "", ...assignments],
      comment,
    } = splitHostLine(line);
    const hosts = parseHostPattern(pattern);
    const { port } = hosts;
    const portVariable = port === undefined ? undefined : this.variable("ansible_port", String(port));
    const variables: InventoryVariable[] = [];
    for (const [index, assignment] of assignments.entries()) {
      const at = assignment.indexOf("=");
      if (at < 1)
        throw new EntrySyntaxError(
          `word ${index + 2} of the host line is not key=value; quote a value that has spaces`,
        );
      variables.push(this.variable(assignment.slice(0, at), assignment.slice(at + 1)));
    }
    this.builder.hostEntry({
      pattern: hosts,
      groupName: this.group,
      position: this.position,
      listed: variables,
      port: portVariable,
    });
    return { name: hosts.nameAt(0), comment };
  }

  private variable(name: string, text: string): InventoryVariable {
    return { name, value: parsePythonLiteral(text), text, position: this.position };
  }
}

/** Matches the next token: whitespace, a comment, or part of a word (escaped, single-quoted, double-quoted or bare). */
const piece = /[ \t\r]+|(#.*)|\\(.)|'([^']*)'|"([^"\\]*(?:\\.[^"\\]*)*)"|([^ \t\r"'\\#]+)/sy;

/**
 * Splits a line on whitespace. Handles quotes, backslashes and `#` as Python's shlex does.
 * @throws EntrySyntaxError for an unclosed quote or a trailing backslash.
 */
export function splitHostLine(line: string): { readonly words: readonly string[]; readonly comment?: string } {
  // Fast path: a large site has many lines, and most contain no special characters.
  if (!/["'\\#\u00a0-\uffff]/.test(line)) return { words: line.split(/[ \t\r]+/).filter(Boolean) };
  const words: string[] = [];
  let isInWord = false;
  for (let at = 0; at < line.length; at = piece.lastIndex) {
    piece.lastIndex = at;
    const match = piece.exec(line);
    if (match === null) {
      const reason = line[at] === "\\" ? "trailing backslash" : `missing closing quote (${line[at]})`;
      throw new EntrySyntaxError(`invalid host line: ${reason}`);
    }
    const [, comment, escaped, single, double, bare] = match;
    if (comment !== undefined) return { words, comment: comment.trim() };
    if (bare !== undefined) refuse(findInWord(bare));
    // Inside double quotes, a backslash escapes only a double quote or another backslash.
    const text = escaped ?? single ?? double?.replace(/\\(["\\])/g, "$1") ?? bare;
    if (text !== undefined) words.push((isInWord ? (words.pop() ?? "") : "") + text);
    isInWord = text !== undefined;
  }
  return { words };
}

/** Rejects a Unicode lookalike of a space or quote, which Ansible would read as part of a name or value. */
function refuse(lookalike: Lookalike | undefined): void {
  if (lookalike !== undefined) throw new EntrySyntaxError(describeLookalike(lookalike));
}
