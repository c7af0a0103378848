// Builds an Inventory from parsed hosts and groups, handling duplicates as Ansible does. Collects errors so that they can all be
// reported at once.

import { countText } from "../../core/count";
import { inputError } from "../../core/errors";
import { exceeds, limitError, limits } from "../../core/limits";
import { quoteWord } from "../../core/quote";
import type {
  Inventory,
  InventoryComment,
  InventoryGroup,
  InventoryHost,
  InventoryRepetition,
  InventoryValue,
  InventoryVariable,
  SourcePosition,
} from "../inventory";
import { EntryLimitError, EntrySyntaxError } from "./entry-syntax-error";
import type { HostPattern } from "./host-pattern";
import { HostTally } from "./inventory-size";

/** Maximum number of errors shown. A file that is not an inventory has an error on every line. */
const problemsMax = 20;

const nestingMax = limits.nesting.max;

/** A host or group under construction, with its lists stored as maps by name. */
type Draft<T> = { readonly [Key in keyof T]: T[Key] extends readonly (infer Entry)[] ? Map<string, Entry> : T[Key] };

const impliedGroups: ReadonlySet<string> = new Set(["all", "ungrouped"]);

/** One line or key that lists hosts in a group. */
interface HostEntry {
  readonly pattern: HostPattern;
  readonly groupName: string;
  readonly position: SourcePosition;
  readonly listed: readonly InventoryVariable[];
  /** The port from `host:port`. */
  readonly port: InventoryVariable | undefined;
}

/** Collects the files of one inventory. */
export class InventoryBuilder {
  readonly comments: InventoryComment[] = [];
  private readonly hosts = new Map<string, Draft<InventoryHost>>();
  private readonly groups = new Map<string, Draft<InventoryGroup>>();
  private readonly repetitions: InventoryRepetition[] = [];
  private readonly tally = new HostTally();
  /** Host entries are expanded only after all of them have passed the size limits. */
  private readonly entries: HostEntry[] = [];
  private readonly remarks: string[] = [];
  private readonly problems: string[] = [];
  /** Total number of errors. Only the first `problemsMax` are stored, because the user may have passed a large, unrelated file. */
  private problemsCount = 0;
  /** Whether one of the errors is an exceeded limit. */
  private isOverLimit = false;

  /** `sources`: the files and directories as the user gave them. */
  constructor(private readonly sources: readonly string[]) {}

  private get path(): string {
    return this.sources.join(", ");
  }

  /** Returns the names of the groups read so far. */
  groupNames(): readonly string[] {
    return [...this.groups.keys()];
  }

  /** Reads one entry, and records any {@link EntrySyntaxError} that it throws. */
  read(position: SourcePosition, entry: () => void): void {
    try {
      entry();
    } catch (thrown) {
      if (!(thrown instanceof EntrySyntaxError)) throw thrown;
      if (thrown instanceof EntryLimitError) this.isOverLimit = true;
      this.problem(position, thrown.message);
    }
  }

  problem({ file, line }: SourcePosition, message: string): void {
    this.problemsCount += 1;
    if (this.problems.length < problemsMax) this.problems.push(`${file}:${line}: ${message}`);
  }

  /** Records a problem that Ansible tolerates with a warning. */
  remark({ file, line }: SourcePosition, message: string): void {
    this.remarks.push(`${file}:${line}: ${message}`);
  }

  group(name: string, position: SourcePosition): Draft<InventoryGroup> {
    const known = this.groups.get(name);
    if (known !== undefined) return known;
    const draft = { name, position, hosts: new Map(), children: new Map(), variables: new Map() };
    this.groups.set(name, draft);
    return draft;
  }

  /** @throws RecoveryError "input" if the entry makes the inventory exceed a limit. */
  hostEntry(entry: HostEntry): void {
    const excess = this.tally.add(entry.pattern, entry.listed.length);
    if (excess !== undefined) throw limitError(`${entry.position.file}:${entry.position.line}: the inventory`, excess);
    this.entries.push(entry);
  }

  private host(name: string, { groupName, position, listed, port }: HostEntry): void {
    const known = this.hosts.get(name);
    const variables = known === undefined && port !== undefined ? [port, ...listed] : listed;
    if (known !== undefined && port !== undefined && known.variables.get(port.name)?.value !== port.value)
      this.remark(
        position,
        `Ansible ignores the port of '${name}' because the host was already defined. Set ansible_port instead.`,
      );
    const host = known ?? { name, position, variables: new Map() };
    this.hosts.set(name, host);
    if (!impliedGroups.has(groupName)) {
      const { hosts } = this.group(groupName, position);
      const first = hosts.get(name)?.position;
      if (first === undefined) hosts.set(name, { name, position });
      else this.repetitions.push({ kind: "host", host: name, subject: groupName, first, again: position });
    }
    for (const variable of variables) {
      const before = host.variables.get(variable.name);
      if (before !== undefined && !isSameValue(before.value, variable.value)) {
        const [first, again] = [before.position, variable.position];
        this.repetitions.push({ kind: "variable", host: name, subject: variable.name, first, again });
      }
      host.variables.set(variable.name, variable);
    }
  }

  groupVariable(group: string, variable: InventoryVariable): void {
    this.group(group, variable.position).variables.set(variable.name, variable);
  }

  child(groupName: string, child: string, position: SourcePosition): void {
    const { children } = this.group(groupName, position);
    if (!children.has(child)) children.set(child, { name: child, position });
  }

  /** @throws RecoveryError "input" with every problem found, each with file and line. */
  build(format: Inventory["format"]): Inventory {
    this.checkNesting();
    if (this.isOverLimit) this.refuseIfProblems();
    for (const entry of this.entries.splice(0))
      for (let index = 0; index < entry.pattern.count; index += 1) this.host(entry.pattern.nameAt(index), entry);
    for (const { name, position } of this.hosts.values()) {
      const group = this.groups.get(name);
      // A group that contains only the host of the same name, such as kubespray's [bastion], is unambiguous.
      const isItself = group !== undefined && [...group.hosts.keys()].join() === name && group.children.size === 0;
      if (group !== undefined && !isItself) {
        this.problem(
          position,
          `'${name}' is both a host and a group, so Ansible would mix up their variables: rename one of them`,
        );
      }
    }
    this.refuseIfProblems();
    const hosts = [...this.hosts.values()].map((host) => ({ ...host, variables: [...host.variables.values()] }));
    const groups = [...this.groups.values()]
      .map((group) => ({
        ...group,
        hosts: [...group.hosts.values()],
        // YAML inventories nest every group under `all`, which is already implied.
        children: format === "yaml" && group.name === "all" ? [] : [...group.children.values()],
        variables: [...group.variables.values()],
      }))
      .filter((group) => !impliedGroups.has(group.name) || group.children.length + group.variables.length > 0);
    const { path, repetitions, remarks } = this;
    // Convert `;` comments from INI sources, because YAML does not support them.
    const comments = this.comments.map((comment) =>
      format === "yaml" ? { ...comment, text: comment.text.replace(/^;/, "#") } : comment,
    );
    return { path, format, hosts, groups, comments, repetitions, remarks };
  }

  private refuseIfProblems(): void {
    const [first] = this.problems;
    if (first === undefined) return;
    const more = this.problemsCount - 1;
    const left = this.problemsCount - this.problems.length;
    const problems = [
      ...this.problems,
      ...(left > 0 ? [`${this.path}: ${countText(left, "more problem")} not shown`] : []),
    ];
    throw inputError(more === 0 ? first : `${first} (and ${countText(more, "more problem")})`, {
      problems,
      quotesFirstProblem: true,
      hint: `fix ${this.path}, or check it with: ansible-inventory -i ${this.sources.map(quoteWord).join(" -i ")} --list`,
    });
  }

  private checkNesting(): void {
    /** The number of nested levels below each group. */
    const levels = new Map<string, number | "open">();
    const visit = (name: string, depth: number): number => {
      levels.set(name, "open");
      const group = this.groups.get(name);
      let below = 0;
      for (const child of group?.children.values() ?? []) {
        const known = levels.get(child.name);
        if (known === "open") {
          const cycle = child.name === name ? "itself" : `'${child.name}', which already contains '${name}'`;
          this.problem(child.position, `group '${name}' cannot contain ${cycle}`);
        } else below = Math.max(below, 1 + (known ?? (depth < nestingMax ? visit(child.name, depth + 1) : nestingMax)));
      }
      if (group !== undefined && below > nestingMax) {
        this.problem(group.position, `group '${name}' ${exceeds(limits.nesting)}`);
        this.isOverLimit = true;
        below = 0;
      }
      levels.set(name, below);
      return below;
    };
    for (const name of this.groups.keys()) if (!levels.has(name)) visit(name, 0);
  }
}

/** Checks whether Ansible would treat two values as equal. */
export function isSameValue(left: InventoryValue | undefined, right: InventoryValue | undefined): boolean {
  // Object.is makes NaN equal to NaN.
  if (left === right || Object.is(left, right)) return true;
  if (typeof left !== "object" || typeof right !== "object") return false;
  return comparable(left) === comparable(right);
}

function comparable(value: InventoryValue): string {
  return JSON.stringify(value, (_, inner: unknown) => {
    if (typeof inner === "bigint" || (typeof inner === "number" && !Number.isFinite(inner))) return `number ${inner}`;
    if (typeof inner !== "object" || inner === null || Array.isArray(inner)) return inner;
    return Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)));
  });
}
