// Renders the findings of a result for the terminal, and folds the ones that are alike.

import { adviceText } from "../../core/advice";
import { countText } from "../../core/count";
import type { StoredFinding } from "../../core/finding";
import { findingParts, type TextParts } from "../../core/finding-text";
import { isFault } from "../../core/inconclusive-codes";
import type { RunResult } from "../run-result";
import { briefNames, foldAlike, isAdviceDeferred } from "./brief";
import { type Colour, layOut, type Screen, titled, wrapped } from "./layout";
import { ageText } from "./status-text";

export interface View extends Screen {
  /** The step that ends the output. */
  readonly next?: RunResult["next"];
}

export function showsAdvice(item: StoredFinding | RunResult["blockers"][number], { next, isBrief }: View): boolean {
  if (item.nextStep === undefined) return false;
  if (next === undefined || isBrief !== true) return true;
  return adviceText(item.nextStep) !== adviceText(next.nextStep) && !isAdviceDeferred(item, next);
}

/** Renders each finding once, with all the nodes that have it. `noun` is the word used in the heading, as in "3 differences found". */
export function renderFindings(
  findings: readonly StoredFinding[],
  screen: View = {},
  noun: "difference" | "problem" = "difference",
): readonly string[] {
  const isBrief = screen.isBrief === true;
  const merged = new Map<string, StoredFinding & { readonly places: readonly string[] }>();
  for (const finding of findings) {
    const { severity, cause, evidence, nextStep, difference } = finding;
    // One node's log line is enough evidence for all.
    const key = JSON.stringify([severity, cause, isBrief ? "" : evidence, nextStep, difference]);
    const earlier = merged.get(key);
    const effects = [...new Set([...(earlier?.explains ?? []), ...(finding.explains ?? [])])];
    merged.set(key, { ...finding, ...earlier, explains: effects, places: [...(earlier?.places ?? []), finding.where] });
  }
  const all = [...merged.values()];
  const faults = all.filter(({ severity }) => severity === "fault");
  const notes = all.filter(({ severity }) => severity === "note");
  const partsOf = ({ places, ageSeconds, ...finding }: (typeof all)[number]) => {
    const age =
      ageSeconds === undefined
        ? ""
        : ` (${ageSeconds < 3600 ? countText(Math.ceil(ageSeconds / 60), "minute") : ageText(ageSeconds)} old)`;
    return findingParts({
      ...finding,
      where: `${isBrief ? briefNames(places) : [...new Set(places)].join(", ")}${age}`,
    });
  };
  const edits = faults.filter(({ difference }) => difference === "edit");
  const working = faults.filter(({ difference }) => difference === "working-change");
  const rest = faults.filter((finding) => !edits.includes(finding) && !working.includes(finding));
  const found = `${countText(rest.length, rest.length < faults.length ? "fault" : noun)} found`;
  // Each difference is a write that the operator confirms, so none is folded.
  const keyOf = ({ kind, code = kind, difference }: StoredFinding) =>
    isBrief && difference === undefined ? code : undefined;
  const group = (title: string, some: typeof all) => {
    const hasSides = some.some(({ difference, cause }) => difference !== undefined && cause.includes(" => "));
    const lines = foldAlike(some, keyOf, screen.alikeMax).flatMap(({ first, others }) => [
      ...layOutItem(partsOf(first), showsAdvice(first, screen), screen),
      ...renderOthers(
        others.length,
        others.flatMap(({ places }) => places),
        screen,
      ),
    ]);
    return titled(hasSides ? `${title} (live => declared)` : title, lines);
  };
  return [
    group(noun === "problem" ? problemsTitle(findings) : found, rest),
    group(`${countText(edits.length, "edit")} of the declaration`, edits),
    group(`${countText(working.length, "working change")} on the nodes`, working),
    group(countText(notes.length, "note"), notes),
  ]
    .filter((part) => part.length > 0)
    .flatMap((part, index) => (index === 0 ? part : ["", ...part]));
}

/** Counts like the rows and the verdict of `doctor`: a problem once for each node, and no check that is still open. */
function problemsTitle(findings: readonly StoredFinding[]): string {
  const problems = findings.filter(isFault).length;
  const open = findings.filter(({ severity }) => severity === "fault").length - problems;
  return [
    ...(problems === 0 ? [] : [`${countText(problems, "problem")} found`]),
    ...(open === 0 ? [] : [`${countText(open, "check")} without a result`]),
  ].join(", ");
}

export function layOutItem(parts: TextParts, hasAdvice: boolean, screen: Screen, colour?: Colour): readonly string[] {
  return layOut(
    { ...parts, details: parts.details.filter(({ role }) => hasAdvice || role !== "next") },
    screen,
    colour,
  );
}

/** Renders the line that stands for folded items. */
export function renderOthers(count: number, places: readonly string[], screen: Screen): readonly string[] {
  return count === 0 ? [] : wrapped("      ", `and ${count} more of this kind, on ${briefNames(places)}`, screen);
}
