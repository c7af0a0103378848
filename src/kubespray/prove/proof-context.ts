// Builds the input for the rules that a recovery inventory must meet. The input contains the original inventory, and the recovery
// inventory as parsed from its rendered text.

import { addressNames } from "../derive/broken-hosts";
import type { DerivedInventory } from "../derive/derive";
import type { ChosenProcedure } from "../derive/procedure";
import type { Situation } from "../derive/situation";
import type { Inventory, InventoryVariable, SourcePosition } from "../inventory";
import type { PreparationStep } from "../preparation-step";
import { EffectiveVariables } from "../read/effective-variables";
import { isSameValue } from "../read/inventory-builder";
import { parseIniInventory, splitHostLine } from "../read/parse-ini";
import { parseYamlInventory } from "../read/parse-yaml";
import type { EvidenceLine, ProvenRule, VariableChange, Violation } from "../recovery";
import type { RecoveryCommand } from "../text/command";

/** The data that a rule may inspect. */
export type ProofContext = Readonly<ReturnType<typeof contextOf>>;

/** Builds the input for the rules from a derived recovery. `texts` maps file names to their rendered content. */
export function contextOf(
  { situation, chosen, command, preparation, inventoryPath }: Derivation,
  texts: ReadonlyMap<string, string>,
) {
  const { site, brokenEtcd, renamed, hasQuorum } = situation;
  const parse = site.inventory.format === "ini" ? parseIniInventory : parseYamlInventory;
  const written = parse(inventoryPath, texts.get(inventoryPath) ?? "");
  const variables = new EffectiveVariables({ ...site, inventory: written });
  const etcd = variables.tree.hostsOf("etcd");
  const broken = brokenEtcd.map((host) => renamed.get(host) ?? host);
  return {
    situation,
    chosen,
    command,
    preparation,
    written,
    /** Variables of the recovery inventory, including the copied group_vars and host_vars. */
    variables,
    /** Host variables that differ from the original, regardless of the file that sets them. */
    changes: variableChanges(situation, written, variables),
    /** Hosts in [etcd] of the recovery inventory. */
    etcd,
    /** Hosts in [broken_etcd] of the recovery inventory. */
    listedBroken: variables.tree.hostsOf("broken_etcd"),
    /** The broken etcd hosts, by their names in the new [etcd] group. */
    broken,
    /** Hosts that keep their etcd member: all healthy hosts if etcd has quorum, otherwise only the first host in [etcd]. */
    staying: hasQuorum ? etcd.filter((host) => !broken.includes(host)) : etcd.slice(0, 1),
    /** Lines of the written files, by file name. */
    lines: new Map([...texts].map(([path, text]) => [path, text.split("\n")])),
  };
}

/** Returns every host variable that differs from the original inventory, including variables from group_vars and host_vars. */
function variableChanges(
  { renamed, variables: original }: Situation,
  written: Inventory,
  variables: EffectiveVariables,
) {
  const changes: VariableChange[] = [];
  const replacedBy = new Map([...renamed].map(([oldHost, newHost]) => [newHost, oldHost]));
  for (const { name: host } of written.hosts) {
    const before = original.of(replacedBy.get(host) ?? host);
    const after = variables.of(host);
    for (const name of new Set([...after.keys(), ...before.keys()])) {
      const [old, now] = [before.get(name), after.get(name)];
      if (!isSameValue(old?.value, now?.value)) changes.push({ host, name, before: shown(old), after: shown(now) });
    }
  }
  return changes;
}

/** The variables whose values may be quoted. Any other may be a password, and the proof is printed and stored. */
const quotableNames: readonly string[] = [...addressNames, "etcd_member_name", "main_ip", "main_access_ip"];

function shown(variable: InventoryVariable | undefined): string | undefined {
  if (variable === undefined) return undefined;
  const { name, value } = variable;
  return quotableNames.includes(name) && typeof value !== "object" ? String(value) : "(value not shown)";
}

/** Leaves out the other variables of an INI host line. A line of a generated YAML inventory has at most one. */
function quotableLine(line: string): string {
  const [first, ...assignments] = splitHostLine(line).words;
  const kept = assignments.filter((word) => quotableNames.includes(word.split("=", 1)[0] ?? ""));
  return [first, ...kept, ...(kept.length < assignments.length ? ["(other variables not shown)"] : [])].join(" ");
}

/** The result of a rule: met, not needed, or violated, each with a reason. */
export type RuleOutcome = Pick<ProvenRule, "status" | "because" | "evidence"> | Violation;

/** A rule of the recovery. */
export interface Rule {
  readonly rule: string;
  readonly title: string;
  readonly check: (context: ProofContext) => RuleOutcome;
}

/** Returns the outcome for a rule that is met. */
export function met(because: string, evidence: readonly EvidenceLine[] = []): RuleOutcome {
  return { status: "met", because, evidence };
}

/** Returns the outcome for a rule that does not apply to this recovery. */
export function notNeeded(because: string): RuleOutcome {
  return { status: "not-needed", because, evidence: [] };
}

/** The default hint. Rules check files that quorate generated, so a violation usually means a bug in quorate. No files are written then. */
const reportBugHint =
  "report this as a bug: quorate generated an inventory that fails its own checks; the original is unchanged";

/** Returns the outcome for a violated rule. */
export function violated(
  message: string,
  { smallestChange = reportBugHint, code = "proof-failed" }: Partial<Pick<Violation, "smallestChange" | "code">> = {},
): RuleOutcome {
  return { code, message, smallestChange };
}

/** Maximum number of evidence lines per rule. A large site has thousands of similar lines. */
const evidenceMax = 12;

/** Returns the lines at these positions in the recovery inventory. */
function evidence({ lines, written }: ProofContext, positions: readonly (SourcePosition | undefined)[]) {
  const found = positions.flatMap((place) => (place === undefined ? [] : lineAt(lines, place))).slice(0, evidenceMax);
  return written.format === "ini" ? found.map((line) => ({ ...line, text: quotableLine(line.text) })) : found;
}

/** Returns the first line of a rendered file that contains `text`. */
export function lineWith({ lines }: ProofContext, file: string, text: string): readonly EvidenceLine[] {
  const index = lines.get(file)?.findIndex((line) => line.includes(text)) ?? -1;
  return lineAt(lines, { file, line: index + 1 });
}

function lineAt(lines: ProofContext["lines"], { file, line }: SourcePosition): readonly EvidenceLine[] {
  const text = lines.get(file)?.[line - 1];
  return text === undefined ? [] : [{ file, line, text: text.trim() }];
}

/** Returns the lines that list these hosts in a group. Returns the group's header line for an undefined host or an empty list. */
export function evidenceInGroup(context: ProofContext, group: string, hosts: readonly (string | undefined)[]) {
  const found = context.variables.tree.group(group);
  const places = new Map(found?.hosts.map(({ name, position }) => [name, position]));
  return evidence(
    context,
    (hosts.length === 0 ? [undefined] : hosts).map((host) => (host === undefined ? found?.position : places.get(host))),
  );
}

/** Returns the lines that set a variable for these hosts. */
export function evidenceOfVariable(context: ProofContext, hosts: readonly string[], name: string) {
  return evidence(
    context,
    hosts.map((host) => context.variables.of(host).get(name)?.position),
  );
}

/** A recovery that has been derived but not yet checked against the rules. */
export interface Derivation {
  readonly kind: "derived";
  readonly situation: Situation;
  readonly chosen: ChosenProcedure;
  readonly derived: DerivedInventory;
  readonly command: RecoveryCommand;
  readonly preparation: readonly PreparationStep[];
  readonly inventoryPath: string;
  /** File name -> content. */
  readonly texts: ReadonlyMap<string, string>;
}
