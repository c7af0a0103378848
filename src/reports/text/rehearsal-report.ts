// Builds the report of a rehearsal (a simulation of a plan with injected faults).

import { countText } from "../../core/count";
import type { RehearsalSummary } from "../rehearsal";
import type { Report, ReportAction, ReportHealth } from "../report";
import { actionOf, notesOf } from "./html/parts";

/** Builds the report of one rehearsal: the violated rules, the outcomes of the failure scenarios, and the plan. */
export function reportOfRehearsal(summary: RehearsalSummary): Report {
  const { name, title, kind, cases, failures, members, steps, ends } = summary;
  return {
    origin: "rehearsal",
    title,
    summary: verdictOf(summary),
    isGood: kind === "proved" || kind === "nothing-planned",
    facts: [{ name: "Rehearsed", value: name }],
    author: undefined,
    startsAt: undefined,
    seconds: 0,
    actions: brokenRules(failures),
    figures: [],
    tallies:
      cases === 0
        ? []
        : [
            {
              title: `Outcomes of ${countText(cases, "failure scenario")}`,
              rows: Object.entries(ends).map(([end, count]) => ({
                name: end === "stuck" ? "left for the next `up`, which observes the nodes again" : humanizeCode(end),
                count,
                health: endHealth(end),
              })),
            },
          ],
    lanes: [],
    events: [],
    topologies: members.length === 0 ? [] : [{ caption: "Before the plan", places: [{ name, items: members }] }],
    steps: steps.map(({ title: what, node, reason, command, refusal, isNodeInTitle = false }) => ({
      // A BOSH step has its kind as its title, such as "deleteVm".
      title: humanizeStepKinds(what),
      reason,
      where: node,
      isPlaceInTitle: isNodeInTitle,
      command,
      outcome: refusal === undefined ? "planned" : "refused",
      atSeconds: undefined,
      seconds: undefined,
      message: refusal ?? "",
    })),
    tables: [],
    notes: notesOf("What was rehearsed", summary.paragraphs ?? summary.words),
  };
}

/** Returns, for each violated rule, the shortest sequence of events that violates it. */
function brokenRules(failures: RehearsalSummary["failures"]): readonly ReportAction[] {
  const shortest = new Map(failures.toReversed().map((failure) => [failure.rules.join(), failure]));
  return [...shortest.values()].map(({ rules, sequence, events = sequence, violations = [] }) => {
    return actionOf({
      title: `Rule "${rules.map(humanizeCode).join(", ")}"`,
      what: humanizeStepKinds(violations.map(({ text }) => text).join("; ")),
      story: events.map(humanizeStepKinds),
    });
  });
}

function verdictOf({ kind, cases }: RehearsalSummary): string {
  switch (kind) {
    case "proved":
      return `The plan is safe: simulated ${countText(cases, "failure scenario")}, and all passed.`;
    case "nothing-planned":
      return `No changes are planned. Simulated ${countText(cases, "failure scenario")}, and all passed.`;
    case "failed":
      return "The plan is not safe: do not apply it.";
    case "impossible":
      return "The rehearsal could not be run, so the plan is not verified.";
  }
}

/** Turns a code such as "quorum-would-be-lost" into words. */
function humanizeCode(code: string): string {
  return code.replace(/(?<=[a-z])-(?=[a-z])/g, " ");
}

/** Turns step kinds in a string, such as "deleteVm", into words. */
function humanizeStepKinds(text: string): string {
  return text.replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`);
}

// Any outcome other than "restored" counts as partial: a refusal or a deferred repair is correct, but leaves work for the operator.
function endHealth(end: string): ReportHealth {
  return end === "restored" ? "up" : "partial";
}
