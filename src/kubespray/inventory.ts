// The data model of an Ansible inventory: hosts, groups, variables and comments, each with its source line. The parsers are in
// src/kubespray/read/parse-*.ts, and the recovery types are in recovery.ts.

/** A line in one of the user's files. */
export interface SourcePosition {
  /** Path as the user gave it. */
  readonly file: string;
  /** 1-based. */
  readonly line: number;
}

/**
 * A variable's value. A `!vault` or `!unsafe` YAML value is stored as the single-key map that `ansible-inventory --list` prints
 * (`__ansible_vault`, `__ansible_unsafe`), so that it passes through unchanged.
 */
export type InventoryValue =
  string | number | bigint | boolean | null | readonly InventoryValue[] | { readonly [key: string]: InventoryValue };

/** One variable of a host or a group. */
export interface InventoryVariable {
  readonly name: string;
  /** The value as Ansible evaluates it. */
  readonly value: InventoryValue;
  /** INI only: the text before Ansible's literal evaluation, written back unchanged; undefined for YAML and new values. */
  readonly text?: string | undefined;
  readonly position: SourcePosition;
  /** Position of an overridden earlier definition in the same file; undefined if the variable is set only once. */
  readonly replaces?: SourcePosition | undefined;
}

/** A host or child group as it is listed in a group. */
export interface GroupEntry {
  readonly name: string;
  readonly position: SourcePosition;
}

/** A host, with the position of its first mention and its inline variables (excluding group_vars and host_vars). */
export interface InventoryHost extends GroupEntry {
  /** One entry per name, in order of first appearance. The last value wins, as in Ansible. */
  readonly variables: readonly InventoryVariable[];
}

/** A group, with the position of its first declaration. `all` and `ungrouped` appear only if they have variables or children. */
export interface InventoryGroup extends GroupEntry {
  /** Direct hosts, in order and without duplicates. Empty for `all` and `ungrouped`, whose hosts are implicit. */
  readonly hosts: readonly GroupEntry[];
  /** Child groups, in order and without duplicates. */
  readonly children: readonly GroupEntry[];
  readonly variables: readonly InventoryVariable[];
}

/** The kind of INI section that contains a comment: `[group]`, `[group:children]` or `[group:vars]`. */
export type SectionPart = "hosts" | "children" | "vars";

/** A comment in the file, attached to the entry that follows it. */
export interface InventoryComment {
  /** Includes the comment character, but no surrounding whitespace. */
  readonly text: string;
  /** The enclosing group; undefined before the first section. */
  readonly group: string | undefined;
  readonly part: SectionPart;
  /** The host, child group or variable that follows the comment; undefined at the end of a section. */
  readonly before: string | undefined;
}

/** A host that is listed twice in one group, or that has two values for one variable. Ansible silently accepts both. */
export interface InventoryRepetition {
  readonly kind: "host" | "variable";
  readonly host: string;
  /** Group for "host", variable name for "variable". */
  readonly subject: string;
  readonly first: SourcePosition;
  readonly again: SourcePosition;
}

/** A complete inventory, read from one file or merged from several. */
export interface Inventory {
  /** The sources as the user gave them, separated by commas. */
  readonly path: string;
  readonly format: "ini" | "yaml";
  /** In order of first appearance. */
  readonly hosts: readonly InventoryHost[];
  /** In order of first appearance. */
  readonly groups: readonly InventoryGroup[];
  readonly comments: readonly InventoryComment[];
  readonly repetitions: readonly InventoryRepetition[];
  /** Problems that Ansible tolerates with a warning, as sentences with file and line. */
  readonly remarks: readonly string[];
}

export interface InventoryText {
  readonly path: string;
  readonly text: string;
  readonly format: Inventory["format"];
}

/** A file in group_vars or host_vars. */
export interface VariablesFile {
  readonly kind: "group" | "host";
  /** Group or host it belongs to. */
  readonly owner: string;
  /** Path of its copy in the recovery directory, with `/`: `group_vars/all/etcd.yml`. */
  readonly path: string;
  /** If several directories have group_vars or host_vars, the index of this file's directory. A higher index wins. Default: 0. */
  readonly layer?: number;
  /** Top-level variables; undefined if the entire file is vault-encrypted and was not read. */
  readonly variables: readonly InventoryVariable[] | undefined;
}

/** A file given with `-e @FILE`; its path is as on the command line, without the `@`. */
export type ExtraVarsFile = Pick<VariablesFile, "path" | "variables">;

/** A directory next to the original inventory that is copied into the recovery directory. It may not exist. */
export interface CopiedDirectory {
  readonly from: string;
  /** Relative to the recovery directory. */
  readonly to: string;
}

/** An inventory with its variable files and related directories. */
export interface Site {
  readonly inventory: Inventory;
  /** The absolute paths of the inventory's sources. Default: its path. */
  readonly sources?: readonly string[];
  /** The files that the inventory was merged from, in order. Default: not known. */
  readonly inventoryTexts?: readonly InventoryText[];
  /** In the order in which Ansible reads them. */
  readonly variablesFiles: readonly VariablesFile[];
  /** In the order in which they are passed. */
  readonly extraVars: readonly ExtraVarsFile[];
  /** Default: none. */
  readonly copies?: readonly CopiedDirectory[];
  /**
   * Paths of empty inventory files, relative to the recovery directory. Each is passed with -i before the recovery inventory, so that
   * Ansible loads the group_vars and host_vars that were copied next to it. Default: none.
   */
  readonly variablesSources?: readonly string[];
}

/** Returns the name of the inventory in a recovery directory. */
export function inventoryFileName(format: Inventory["format"]): string {
  return format === "ini" ? "hosts.ini" : "hosts.yml";
}
