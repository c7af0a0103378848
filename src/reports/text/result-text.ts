// Renders a result for the terminal: one row per node, then the findings, the blockers, the plan and the verdict (a one-sentence summary).

import { adviceText } from "../../core/advice";
import { acceptedText } from "../../core/consent/ids";
import { countText } from "../../core/count";
import type { StoredFinding } from "../../core/finding";
import { blockerParts, findingParts } from "../../core/finding-text";
import { type PlannedStep, stepText } from "../../core/planned-step";
import type { ReportHealth } from "../report";
import { wholeDirector } from "../run-record";
import { isShellDeniedBlocker, isUnreachableBlocker, type ResultPart, type RunResult } from "../run-result";
import { clusterDetail } from "./cluster-detail";
import { type Colour, layOut, type Screen, sections, shortened, titled, wrapped } from "./layout";
import { exitCodes } from "./verdict";

const colours: Readonly<Record<ReportHealth, Colour>> = {
  up: "green",
  partial: "yellow",
  down: "red",
  unknown: "magenta",
};
const marks: Readonly<Record<ReportHealth, string>> = { up: "ok", partial: "!", down: "!!", unknown: "?" };

const unconfirmed = "no fault found, but the run failed";

/** With up to this many nodes, every node gets a row. With more nodes, only the unhealthy nodes get a row. */
const rowsShown = 12;

/** Renders everything except the verdict, in the order that an on-call engineer needs it. */
export function renderResultBody(result: RunResult, screen: Screen = {}): readonly string[] {
  const { clusters, nodes, findings, blockers, plan } = result;
  const hasFailed = isUnexplainedFailure(result);
  // A failed `up` ends with its causes.
  const causes = findings.filter(
    ({ severity, code }) => result.command === "up" && severity === "fault" && code !== undefined,
  );
  // A refusal should not be lost among symptoms that their cause already lists.
  const isListed = ({ where, cause }: StoredFinding): boolean =>
    blockers.length > 0 && findings.some((root) => root.where === where && root.explains?.includes(cause) === true);
  const others = findings.filter((finding) => !causes.includes(finding) && !isListed(finding));
  const states = clusters.map((cluster) => ({ ...cluster, detail: clusterDetail(cluster, blockers) }));
  return sections(
    [
      ...renderParts(nodes, hasFailed, screen),
      ...renderSkipped(result, screen),
      ...renderParts(states, hasFailed, screen),
      ...renderCertificates(nodes, screen),
      ...renderBackup(result, screen),
    ],
    renderFindings(others, screen, result.command === "doctor" ? "problem" : "difference"),
    renderBlockers("Unreachable", blockers.filter(isUnreachableBlocker), screen),
    renderBlockers("Not observed", blockers.filter(isShellDeniedBlocker), screen),
    renderBlockers(
      "Refused",
      blockers.filter((blocker) => !isUnreachableBlocker(blocker) && !isShellDeniedBlocker(blocker)),
      screen,
    ),
    renderFailures(result.steps, screen),
    renderDirectorChanges(result.steps, screen),
    renderResources(result, screen),
    renderMessages(result, screen),
    renderAccepted(result.accepted, screen),
    renderPlanned(plan, screen),
    renderFindings(causes, screen, "cause"),
  );
}

/** Checks whether a run failed for a reason that the node rows do not show: there is an error message, or every node is healthy. */
function isUnexplainedFailure({ exitCode, messages, nodes }: RunResult): boolean {
  if (exitCode !== exitCodes.error) return false;
  return messages.some(({ severity }) => severity === "error") || nodes.every(({ health }) => health === "up");
}

/** Renders the step to take first, unless the body leaves no doubt: it has only this step, or only a plan. */
export function renderNextStep(
  { command, next, findings, blockers }: RunResult,
  screen: Screen = {},
): readonly string[] {
  if (next === undefined) return [];
  const isPlan = command !== "doctor" && next.where === undefined && next.nextActions?.[0]?.kind === "up";
  if (isPlan && blockers.length === 0) return [];
  const text = adviceText(next.nextStep);
  const advised = [...findings.filter(({ severity }) => severity === "fault"), ...blockers];
  const shown = advised.flatMap(({ nextStep }) => (nextStep === undefined ? [] : adviceText(nextStep)));
  const isMissing = command === "doctor" && advised.length > 0 && shown.length === 0;
  if (!isMissing && shown.every((other) => other === text)) return [];
  const [instruction = "", ...lines] = text.split("\n");
  const brief = lines.length > 0 && shown.includes(text) ? `${instruction} (see above)` : text;
  const subject = [next.where, next.code].filter(Boolean).join(", ");
  return [`Do this first${subject && ` (${subject})`}:`, ...wrapped("  ", brief, screen), ""];
}

export function renderVerdict({ verdict, exitCode, findings }: RunResult, screen: Screen = {}): readonly string[] {
  const isClean = exitCode === 0 && findings.every(({ severity }) => severity === "note");
  if (isClean) return wrapped("", verdict, screen, "green");
  const isWarning = exitCode === exitCodes.asWanted || exitCode === exitCodes.unexpectedChanges;
  return wrapped("", verdict, screen, isWarning ? "yellow" : "red");
}

/** Renders each finding once, with all the nodes that have it. `noun` is the word used in the heading, as in "3 differences found". */
export function renderFindings(
  findings: readonly StoredFinding[],
  screen: Screen = {},
  noun: "difference" | "problem" | "cause" = "difference",
): readonly string[] {
  const merged = new Map<string, StoredFinding & { readonly places: readonly string[] }>();
  for (const finding of findings) {
    const key = JSON.stringify([
      finding.severity,
      finding.cause,
      finding.evidence,
      finding.nextStep,
      finding.difference,
    ]);
    const { places = [], explains = [] } = merged.get(key) ?? {};
    const effects = [...new Set([...explains, ...(finding.explains ?? [])])];
    merged.set(key, { ...finding, explains: effects, places: [...places, finding.where] });
  }
  const all = [...merged.values()];
  const faults = all.filter(({ severity }) => severity === "fault");
  const notes = all.filter(({ severity }) => severity === "note");
  const lines = ({ places, ageSeconds, ...finding }: (typeof all)[number]) => {
    const age =
      ageSeconds === undefined
        ? ""
        : ` (${ageSeconds < 3600 ? countText(Math.ceil(ageSeconds / 60), "minute") : ageText(ageSeconds)} old)`;
    return layOut(findingParts({ ...finding, where: `${[...new Set(places)].join(", ")}${age}` }), screen);
  };
  const edits = faults.filter(({ difference }) => difference === "edit");
  const working = faults.filter(({ difference }) => difference === "working-change");
  const rest = faults.filter((finding) => !edits.includes(finding) && !working.includes(finding));
  // The rows and the verdict of `doctor` count a problem once for each node.
  const count = noun === "problem" ? rest.flatMap(({ places }) => places).length : rest.length;
  const group = (title: string, some: typeof all) => {
    const hasSides = some.some(({ difference, cause }) => difference !== undefined && cause.includes(" => "));
    return titled(hasSides ? `${title} (live => declared)` : title, some.flatMap(lines));
  };
  return [
    group(`${countText(count, rest.length < faults.length ? "fault" : noun)} found`, rest),
    group(`${countText(edits.length, "edit")} of the declaration`, edits),
    group(`${countText(working.length, "working change")} on the nodes`, working),
    group(countText(notes.length, "note"), notes),
  ]
    .filter((part) => part.length > 0)
    .flatMap((part, index) => (index === 0 ? part : ["", ...part]));
}

/** Renders the planned steps in order. Reasons are omitted: the findings and the runbook give them. */
export function renderPlanned(plan: readonly PlannedStep[], screen: Screen = {}): readonly string[] {
  const width = String(plan.length).length;
  const lines = plan.flatMap((step, index) => [
    ...wrapped(`  ${String(index + 1).padStart(width)}. `, stepText(step), screen),
    // Commands are not wrapped, so that they can be copied and run.
    ...(step.command === undefined
      ? []
      : wrapped(" ".repeat(width + 6), step.command, { ...screen, width: undefined }, "dim")),
  ]);
  return titled(`Plan, ${countText(plan.length, "step")}`, lines);
}

export function renderAccepted(accepted: RunResult["accepted"] = [], screen: Screen = {}): readonly string[] {
  return titled(
    "Accepted risks",
    accepted.flatMap((risk) => wrapped("  ", acceptedText(risk), screen, "yellow")),
  );
}

function renderBlockers(title: string, blockers: RunResult["blockers"], screen: Screen): readonly string[] {
  const lines = blockers.flatMap((blocker) => layOut(blockerParts(blocker), screen, "red"));
  return titled(title, lines);
}

/** Lays out a finding or blocker: the headline in `colour`, then one indented paragraph for each detail. */
function renderFailures(steps: RunResult["steps"], screen: Screen): readonly string[] {
  const lines = steps
    .filter(({ outcome }) => outcome !== "done")
    .flatMap((step) => [
      ...wrapped("  ", stepText(step), screen, "red"),
      ...wrapped("      ", `${step.outcome}: ${shortened(step.message)}`, screen),
    ]);
  return titled("Failed or unfinished steps", lines);
}

function renderDirectorChanges(steps: RunResult["steps"], screen: Screen): readonly string[] {
  const lines = steps
    .filter(({ where, outcome }) => where === wholeDirector && outcome === "done")
    .flatMap(({ title, command = "" }) => [
      ...wrapped("  ", title, screen),
      ...wrapped("      ", command, { ...screen, width: undefined }, "dim"),
    ]);
  return titled("Director-wide changes", lines);
}

/** Renders the status rows. After an error, no row says "ok" or "in sync", because the declaration may be only partly read or applied. */
function renderParts(parts: readonly ResultPart[], hasFailed: boolean, screen: Screen): readonly string[] {
  const unobserved = parts.filter(({ isUnobserved }) => isUnobserved === true);
  const listed = unobserved.length > rowsShown ? parts.filter(({ isUnobserved }) => isUnobserved !== true) : parts;
  const shown = listed.filter(({ health }) => parts.length <= rowsShown || health !== "up");
  const width = Math.max(0, ...shown.map(({ name }) => name.length));
  const rest = listed.length - shown.length;
  const others = countText(rest, "other");
  return [
    ...shown.flatMap(({ name, health, detail }) => {
      if (hasFailed && health === "up")
        return wrapped(`   -  ${name.padEnd(width)}  `, detail === "" ? unconfirmed : detail, screen, "dim");
      const head = `${marks[health].padStart(4)}  ${name.padEnd(width)}  `;
      return wrapped(head, detail === "" ? "in sync" : detail, screen, colours[health]);
    }),
    ...(rest === 0 ? [] : [hasFailed ? `   -  ${others}: ${unconfirmed}` : `  ok  ${others}`]),
    ...(listed === parts ? [] : wrapped("   ?  ", `${unobserved.length} not observed`, screen, colours.unknown)),
  ];
}

function renderSkipped({ skipped = [] }: RunResult, screen: Screen): readonly string[] {
  const width = Math.max(0, ...skipped.map(({ name }) => name.length));
  return skipped.flatMap(({ name, detail }) => wrapped(`   -  ${name.padEnd(width)}  `, detail, screen, "dim"));
}

/** Renders the next certificate expiry. Expired certificates are reported as findings instead. */
function renderCertificates(nodes: readonly ResultPart[], screen: Screen): readonly string[] {
  const ends = nodes.flatMap(({ name, certificatesDaysLeft: days }) => (days === undefined ? [] : [{ name, days }]));
  const [first] = ends.sort((a, b) => a.days - b.days);
  if (first === undefined || first.days < 1) return [];
  return wrapped(
    "      ",
    `the next certificate expires in ${countText(first.days, "day")}, on ${first.name}`,
    screen,
    "dim",
  );
}

function renderBackup({ backup }: RunResult, screen: Screen): readonly string[] {
  if (backup === undefined) return [];
  return wrapped("      ", `the newest backup is ${ageText(backup.ageSeconds)} old`, screen, "dim");
}

function ageText(seconds: number): string {
  const hours = Math.floor(seconds / 3600);
  if (hours < 1) return "less than an hour";
  return hours < 48 ? countText(hours, "hour") : `${Math.floor(hours / 24)} days`;
}

const signs: Readonly<Record<string, string>> = { create: "+", update: "~", replace: "+-", delete: "-" };

/** Renders the changed resources that no other section covers. */
function renderResources({ resources }: RunResult, screen: Screen): readonly string[] {
  const changed = resources
    .filter(({ operation, isTold }) => operation in signs && !isTold)
    .flatMap(({ type, name, operation, changes }) => [
      ...wrapped("  ", `${signs[operation]} ${type} ${name}`, screen),
      ...changes.flatMap((change) => wrapped("      ", change, screen)),
    ]);
  return titled("Resources", changed);
}

const severityColours: Readonly<Record<string, Colour>> = { error: "red", warning: "yellow" };

function renderMessages({ messages }: RunResult, screen: Screen): readonly string[] {
  const lines = messages.flatMap(({ severity, resource, text }) => {
    const head = `${resource === "" ? "" : `${resource}: `}${severity === "info" ? "" : `${severity}: `}`;
    return wrapped("  ", `${head}${text}`, screen, severityColours[severity]);
  });
  return titled("Messages", lines);
}
