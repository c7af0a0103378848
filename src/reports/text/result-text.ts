// Renders a result for the terminal, in this order: whether the cluster serves, the causes, the steps, the verdict and the next step.

import { adviceText } from "../../core/advice";
import { acceptedText } from "../../core/consent/ids";
import { countText } from "../../core/count";
import { blockerParts, nextStepLine } from "../../core/finding-text";
import { type PlannedStep, stepText } from "../../core/planned-step";
import { wrappedLines } from "../../core/wrapped-text";
import { wholeDirector } from "../run-record";
import { isShellDeniedBlocker, isUnreachableBlocker, type RunResult } from "../run-result";
import { briefFindings, briefMessages, foldAlike, isExplained, isOutage } from "./brief";
import { layOutItem, renderFindings, renderOthers, showsAdvice, type View } from "./finding-list";
import { type Colour, type Screen, sections, shortened, titled, wrapped } from "./layout";
import { renderStatus } from "./status-text";
import { exitCodes } from "./verdict";

interface AnswerOptions {
  /** The part of the result that has not been printed yet. Default: all. */
  readonly body?: RunResult;
  /** Lines to print above the verdict. */
  readonly addition?: readonly string[] | undefined;
  /** "later" leaves the next step to the output that follows. Default: true. */
  readonly hasNextStep?: boolean | "later";
}

/** Fewer hidden lines are not worth a line of their own. */
const hiddenLinesMin = 3;

/** A small terminal, less the heading. An outage that does not fit gets no blank lines, and then one finding of each kind. */
const [screenWidth, screenHeight] = [120, 22];

/** A longer plan is folded. */
const briefStepsMax = 8;

/** Renders a whole result. */
export function renderAnswer(
  result: RunResult,
  screen: Screen = {},
  { body = result, addition = [], hasNextStep = true }: AnswerOptions = {},
): readonly string[] {
  const next = hasNextStep ? result.next : undefined;
  const answerOn = (view: View): readonly string[] => {
    const lines = renderResultBody(body, view);
    const hidden = view.isBrief ? renderResultBody(body, { ...view, isBrief: false }).length - lines.length : 0;
    return [
      ...lines,
      ...addition,
      ...(hidden < hiddenLinesMin ? [] : wrapped("", `(--details shows ${hidden} more lines)`, screen, "dim")),
      ...renderVerdict(result, screen),
      ...(next === undefined || hasNextStep === "later" ? [] : renderNextStep(next, result, screen)),
    ];
  };
  const fits = (lines: readonly string[]): boolean =>
    lines.flatMap((line) => wrappedLines(line, screen.width ?? screenWidth, 6)).length <= screenHeight;
  const answer = answerOn({ ...screen, next });
  if (screen.isBrief !== true || !isOutage(body) || fits(answer)) return answer;
  const dense = answer.filter(Boolean);
  return fits(dense) ? dense : answerOn({ ...screen, next, alikeMax: 1 }).filter(Boolean);
}

/** Renders everything above the verdict. */
export function renderResultBody(result: RunResult, view: View = {}): readonly string[] {
  const { findings, blockers, plan } = result;
  const isBrief = view.isBrief === true && isOutage(result);
  const screen = { ...view, isBrief };
  // A refusal should not be lost among symptoms that their cause already lists.
  const listed = findings.filter((finding) => blockers.length === 0 || !isExplained(finding, findings));
  return sections(
    renderStatus(result, screen),
    renderFindings(
      isBrief ? briefFindings(findings) : listed,
      screen,
      result.command === "doctor" ? "problem" : "difference",
    ),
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
    renderMessages(isBrief ? briefMessages(result) : result.messages, screen),
    renderAccepted(result.accepted, screen),
    renderPlanned(plan, screen),
  );
}

/** Renders the step to take first, unless it is the only advice in the body. */
function renderNextStep(next: NonNullable<RunResult["next"]>, result: RunResult, screen: Screen): readonly string[] {
  const { nextStep, where, code, nextActions = [] } = next;
  const view = { next, isBrief: screen.isBrief === true && isOutage(result) };
  const shown = [...result.findings.filter(({ severity }) => severity === "fault"), ...result.blockers]
    .filter((item) => showsAdvice(item, view))
    .map((item) => adviceText(item.nextStep ?? ""));
  const whole = adviceText(nextStep);
  if (shown.length > 0 && shown.every((other) => other === whole)) return [];
  const [instruction = "", ...snippet] = whole.split("\n");
  const isOptional = view.isBrief && nextActions.some(({ kind }) => kind === "restore");
  const isCut = snippet.length > 0 && (isOptional || shown.includes(whole));
  const text = isCut ? `${instruction} (${isOptional ? "--details prints them" : "see above"})` : whole;
  if (shown.length === 0) return wrapped(nextStepLine(""), text, screen);
  const subject = [where, code].filter(Boolean).join(", ");
  return [`Do this first${subject && ` (${subject})`}:`, ...wrapped("  ", text, screen)];
}

export function renderVerdict({ verdict, exitCode, findings }: RunResult, screen: Screen = {}): readonly string[] {
  const isClean = exitCode === 0 && findings.every(({ severity }) => severity === "note");
  if (isClean) return wrapped("", verdict, screen, "green");
  const isWarning = exitCode === exitCodes.asWanted || exitCode === exitCodes.unexpectedChanges;
  return wrapped("", verdict, screen, isWarning ? "yellow" : "red");
}

/** Renders the planned steps in order. Reasons are omitted: the findings and the runbook give them. */
export function renderPlanned(plan: readonly PlannedStep[], screen: Screen = {}): readonly string[] {
  const width = String(plan.length).length;
  const isFolded = screen.isBrief === true && plan.length > briefStepsMax;
  const shown = isFolded ? plan.filter(({ kind }) => !/^(etcdW|w)ait/.test(kind)) : plan;
  const lines = foldAlike(shown, (step) => (isFolded ? actionOf(step) : undefined), 2).flatMap(({ first, others }) => [
    ...wrapped(
      `  ${String(plan.indexOf(first) + 1).padStart(width)}. `,
      stepText(screen.isBrief === true ? withoutReason(first) : first),
      screen,
    ),
    ...renderOthers(
      others.length,
      others.map(({ where }) => where),
      screen,
    ),
    // Commands are not wrapped, so that they can be copied and run.
    ...(first.command === undefined || screen.isBrief === true
      ? []
      : wrapped(" ".repeat(width + 6), first.command, { ...screen, width: undefined }, "dim")),
  ]);
  const [heading, ...rest] = titled(`Plan, ${countText(plan.length, "step")}`, lines);
  return heading === undefined
    ? []
    : [shown.length < plan.length ? `${heading} (waits are not shown)` : heading, ...rest];
}

/** Identifies what a step does, whichever node it is for. The words with a digit are names, IDs, addresses and counts. */
function actionOf(step: PlannedStep): string {
  return `${step.kind} ${withoutReason(step)
    .title.replaceAll(step.where, "")
    .replace(/\S*\d\S*/g, "")}`;
}

/** The title of a BOSH step ends with its reason. */
function withoutReason(step: PlannedStep): PlannedStep {
  return { ...step, title: step.title.replace(` (${step.reason})`, "") };
}

export function renderAccepted(accepted: RunResult["accepted"] = [], screen: Screen = {}): readonly string[] {
  return titled(
    "Accepted risks",
    accepted.flatMap((risk) => wrapped("  ", acceptedText(risk), screen, "yellow")),
  );
}

function renderBlockers(title: string, blockers: RunResult["blockers"], screen: View): readonly string[] {
  // Each risk has its own ID.
  const keyOf = ({ reason, risks }: RunResult["blockers"][number]) =>
    screen.isBrief === true && risks === undefined ? reason : undefined;
  const lines = foldAlike(blockers, keyOf).flatMap(({ first, others }) => [
    ...layOutItem(blockerParts(first), showsAdvice(first, screen), screen, "red"),
    ...renderOthers(
      others.length,
      others.map(({ where }) => where),
      screen,
    ),
  ]);
  return titled(title, lines);
}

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

function renderMessages(messages: RunResult["messages"], screen: Screen): readonly string[] {
  const lines = messages.flatMap(({ severity, resource, text }) => {
    const head = `${resource === "" ? "" : `${resource}: `}${severity === "info" ? "" : `${severity}: `}`;
    return wrapped("  ", `${head}${text}`, screen, severityColours[severity]);
  });
  return titled("Messages", lines);
}
