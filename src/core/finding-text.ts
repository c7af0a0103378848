// Renders findings, blockers and errors. Defines their parts, order and labels, and the plain-text layouts. The terminal
// (reports/text/finding-list.ts) and HTML (reports/text/html/parts.ts) renderers lay out the same parts.

import { type Advice, adviceText } from "./advice";
import type { Blocker } from "./blocker";
import type { RecoveryError } from "./errors";
import type { StoredFinding } from "./finding";

/** A line below the summary. */
export interface Detail {
  readonly role: "evidence" | "effects" | "next";
  /** The text in front of the items; empty for evidence. */
  readonly label: string;
  readonly items: readonly string[];
}

/** A finding or blocker, ready for layout. */
export interface TextParts {
  readonly summary: string;
  /** The code that `quorate explain` accepts. */
  readonly code: string | undefined;
  /** In display order. */
  readonly details: readonly Detail[];
}

const labels: Readonly<Record<Detail["role"], string>> = { evidence: "", effects: "impact", next: "next" };

type FindingText = Pick<StoredFinding, "kind" | "where" | "cause" | "code" | "evidence" | "explains" | "nextStep">;

/** The cause of these kinds names its node, also in the records of earlier releases. */
const kindsThatNameNode: readonly string[] = ["pod-failing", "pod-back-off"];

/** Returns the parts of a finding. */
export function findingParts({
  kind = "",
  where,
  cause,
  code,
  evidence,
  explains = [],
  nextStep,
}: FindingText): TextParts {
  const details = [detail("evidence", [evidence]), detail("effects", explains), detail("next", [nextStep])];
  const summary = where === "" || kindsThatNameNode.includes(kind) ? cause : `${where}: ${cause}`;
  return { summary, code, details: details.filter(({ items }) => items.length > 0) };
}

/** Returns the parts of a blocker. Its message already names the node. */
export function blockerParts({ reason, message, nextStep }: Omit<Blocker, "where">): TextParts {
  return { summary: message, code: reason, details: [detail("next", [nextStep])] };
}

function detail(role: Detail["role"], items: readonly (Advice | undefined)[]): Detail {
  return {
    role,
    label: labels[role],
    items: items.filter((item) => item !== undefined).map((item) => adviceText(item)),
  };
}

/** Returns the summary followed by the code. */
export function headline({ summary, code }: TextParts): string {
  return code === undefined ? summary : `${summary} (${code})`;
}

/** Returns the label of a detail with its separator, and its text. A terminal aligns wrapped lines with the text. */
export function labelledText({ label, items }: Detail): readonly [label: string, text: string] {
  return [label === "" ? "" : `${label}: `, items.join("; ")];
}

function detailLine(part: Detail): string {
  return labelledText(part).join("");
}

/** Returns the headline with the evidence, then one entry for each other detail. */
function compactLayout(parts: TextParts): readonly [string, ...string[]] {
  const evidence = parts.details.filter(({ role }) => role === "evidence");
  const others = parts.details.filter(({ role }) => role !== "evidence");
  return [[headline(parts), ...evidence.map(detailLine)].join(": "), ...others.map(detailLine)];
}

/** Returns a finding as unwrapped lines. `indent` goes in front of every line but the first. */
export function findingLines(finding: FindingText, indent = "  "): readonly string[] {
  const [first, ...others] = compactLayout(findingParts(finding));
  return [first, ...others.map((line) => `${indent}${line}`)];
}

/** Returns a finding as one sentence, for a log line or a list. */
export function findingSentence(finding: FindingText): string {
  return compactLayout(findingParts(finding)).join("; ");
}

/** Returns a blocker for a log or a runbook. `status` says what happens to the repair, such as "refused". */
export function renderBlocker(blocker: Omit<Blocker, "where">, status = "blocked"): string {
  const { summary, code, details } = blockerParts(blocker);
  return [`${status} (${code}): ${summary}`, ...details.map(detailLine)].join("\n  ");
}

/** Returns a blocker as one sentence, for Pulumi's `initErrors`. */
export function blockerSentence({ message, nextStep }: Pick<Blocker, "message" | "nextStep">): string {
  return withNextStep(message, nextStep, "; ");
}

/** Returns a next step with its label. */
export function nextStepLine(nextStep: Advice): string {
  return detailLine(detail("next", [nextStep]));
}

/** Appends the next step, if there is one. By default it goes on an indented line of its own. */
export function withNextStep(text: string, nextStep: Advice | undefined, separator = "\n  "): string {
  return nextStep === undefined ? text : `${text}${separator}${nextStepLine(nextStep)}`;
}

type ErrorText = Pick<RecoveryError, "message" | "problems"> & {
  readonly hint?: Advice | undefined;
  readonly quotesFirstProblem?: boolean;
};

/** Returns the message of an error, the problems that the message does not cover, and the next step. */
export function errorText({ message, problems, hint, quotesFirstProblem = false }: ErrorText): string {
  const listed = problems.slice(quotesFirstProblem ? 1 : 0).filter((problem) => problem !== message);
  return withNextStep([message, ...listed].join("\n  * "), hint);
}

/** Checks whether a program's own error message has the path or file name as a whole word. */
export function mentionsFile(message: string, file: string): boolean {
  return message.split(/[\s,:;()"`]+/).includes(file);
}
