// Shortens the result of an outage to one screen. `--details`, JSON and the HTML report have everything.

import { countText } from "../../core/count";
import type { StoredFinding } from "../../core/finding";
import { isInconclusiveCode } from "../../core/inconclusive-codes";
import { comesBeforeAllAdvice, type NextStep } from "../../core/next-step";
import { isChange, type RunResult } from "../run-result";

type Blocker = RunResult["blockers"][number];

/** Notes that can wait until the outage is over. A note of any other kind is always shown. */
const housekeepingKinds: readonly string[] = [
  "backup-missing",
  "backup-not-encrypted",
  "boot-not-checked",
  "etcd-events-unmanaged",
  "file-label-undeclared",
  "files-not-declared",
  "foundation-differs",
  "foundation-layout",
  "kubeconfig-outdated",
  "manifest-undeclared",
  "node-cordoned",
  "recovery-obstacle",
  "rule-broken",
  "rule-notice",
];

/** Faults that follow from others. A later group follows from an earlier one. */
const symptomKinds: readonly (readonly string[])[] = [
  ["etcd-member"],
  ["pod-not-running", "pod-outdated", "pod-failing", "pod-back-off", "pod-unprobed", "node-unregistered"],
];

/** More items of one kind than this are folded into the first. */
const alikeMax = 3;

/** The characters that a list of names may take. */
const namesCharactersMax = 90;

/** Checks whether something is broken or refused. An edit or a working change alone is no outage. */
export function isOutage({ findings, blockers }: Pick<RunResult, "findings" | "blockers">): boolean {
  return findings.some(isBroken) || blockers.some(({ risks }) => risks === undefined);
}

function isBroken({ severity, difference = "fault" }: StoredFinding): boolean {
  return severity === "fault" && difference === "fault";
}

/** Leaves out housekeeping, and the symptoms that their cause lists. Only the deepest faults keep their log line. */
export function briefFindings(findings: readonly StoredFinding[]): readonly StoredFinding[] {
  const depth = Math.min(...findings.filter(isConclusive).map(depthOf));
  return findings
    .filter(({ severity, kind = "" }) => severity === "fault" || !housekeepingKinds.includes(kind))
    .filter((finding) => !isExplained(finding, findings) && !followsFromMember(finding, findings))
    .map((finding) => {
      const { evidence: _evidence, explains: _explains, ...headline } = finding;
      if (depthOf(finding) > depth) return headline;
      const { evidence, ...rest } = finding;
      // The cause may quote the whole log line, except for a word such as "panic".
      return evidence && finding.cause.includes(evidence.replace(/^\w+: /, "")) ? rest : finding;
    });
}

/** Checks whether the advice for a fault or a refusal can wait until the first step has been taken. */
export function isAdviceDeferred(item: StoredFinding | Blocker, next: NextStep): boolean {
  if ("reason" in item ? item.risks !== undefined : item.severity === "note") return false;
  const isSymptom = !("reason" in item) && depthOf(item) > 0;
  const hasSameCode = next.code !== undefined && next.code === ("reason" in item ? item.reason : item.code);
  return isSymptom || hasSameCode || item.where === next.where || comesBeforeAllAdvice(next.code);
}

/** Leaves out the remarks of resources that the run does not change. */
export function briefMessages({ messages, resources }: RunResult): RunResult["messages"] {
  const isUnchanged = (resource: string) => {
    const own = resources.filter(({ type, name }) => `${type} ${name}` === resource);
    return own.length > 0 && own.every(({ operation }) => !isChange(operation));
  };
  return messages.filter(({ severity, resource }) => severity !== "info" || !isUnchanged(resource));
}

/** Checks whether another finding on the same node lists this one as its effect. */
export function isExplained({ where, cause }: StoredFinding, findings: readonly StoredFinding[]): boolean {
  return findings.some((root) => root.where === where && root.explains?.includes(cause) === true);
}

/** Every pod needs etcd, and the node's row lists the ones that are down. */
function followsFromMember({ kind, code, where }: StoredFinding, findings: readonly StoredFinding[]): boolean {
  const hasMemberFault = findings.some((other) => other.kind === "etcd-member" && other.where === where);
  return kind === "pod-not-running" && code === undefined && hasMemberFault;
}

function isConclusive(finding: StoredFinding): boolean {
  return isBroken(finding) && !isInconclusiveCode(finding.code);
}

/** 0 for a cause, and more for a symptom. */
function depthOf({ kind = "", code, difference }: StoredFinding): number {
  if (code !== undefined || difference !== undefined) return 0;
  return symptomKinds.findIndex((kinds) => kinds.includes(kind)) + 1;
}

export interface Folded<Item> {
  readonly first: Item;
  /** The items that `first` stands for. */
  readonly others: readonly Item[];
}

/** Folds each large group of items with the same key into its first item. An item without a key stays by itself. */
export function foldAlike<Item>(
  items: readonly Item[],
  keyOf: (item: Item) => string | undefined,
  groupMax = alikeMax,
): readonly Folded<Item>[] {
  const groups = new Map<string | undefined, Item[]>();
  for (const item of items) groups.set(keyOf(item), [...(groups.get(keyOf(item)) ?? []), item]);
  return items.flatMap((item) => {
    const [first = item, ...others] = groups.get(keyOf(item)) ?? [];
    if (keyOf(item) === undefined || others.length < groupMax) return { first: item, others: [] };
    return item === first ? { first, others } : [];
  });
}

/** Lists names, or gives the first one and a count if they would fill the line. */
export function briefNames(names: readonly string[]): string {
  const [first = "", ...others] = new Set(names);
  const list = [first, ...others].join(", ");
  return list.length <= namesCharactersMax || others.length === 0
    ? list
    : `${first} and ${countText(others.length, "other")}`;
}
