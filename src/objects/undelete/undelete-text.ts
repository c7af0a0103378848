// Renders the preview and the steps of an undelete. Names come from a backup or a node, so every line is made safe for a terminal.

import { countText } from "../../core/count";
import { unreachable } from "../../core/errors";
import type { PlannedStep } from "../../core/planned-step";
import { oneLine, printable } from "../../core/printable";
import { typeName } from "../identify";
import { isCore, objectText } from "../plan/selection";
import type { LeftOut, LinkStep, Note, UndeletePlan, UndeleteStep } from "../plan/undelete-plan";
import type { StepResult } from "./apply";

/** Notes of one kind beyond this number are only counted. */
const notesMax = 20;

export const safeLine = (text: string): string => printable(oneLine(text));

export function stepAction(step: UndeleteStep): string {
  const object = safeLine(objectText(step.object));
  switch (step.kind) {
    case "create":
      return `create ${object}`;
    case "reserveVolume":
      return `reserve ${object} for its claim ${safeLine(`${step.claim.namespace}/${step.claim.name}`)}`;
    case "link":
      return `restore ${linkedParts(step)} of ${object}`;
    default:
      return unreachable(step);
  }
}

function linkedParts({ status, owners }: LinkStep): string {
  if (status === undefined) return "the owner references";
  const part = status.kind === "revision" ? "the current revision" : "the status";
  return owners.length === 0 ? part : `${part} and the owner references`;
}

export function stepReason(step: UndeleteStep): string {
  if (step.kind === "link" && step.status !== undefined) return "a creation ignores the status";
  const reasons = {
    create: "it was deleted",
    reserveVolume: "it still refers to the deleted claim",
    link: "its owner has a new UID",
  };
  return reasons[step.kind];
}

/** Returns a step without its object's content. */
export function plannedStep(step: UndeleteStep, where: string): PlannedStep {
  const subject = objectText(step.object);
  return { kind: step.kind, where, subject, digest: "", title: stepAction(step), reason: stepReason(step) };
}

export function creationCount(steps: readonly UndeleteStep[]): number {
  return steps.filter(({ kind }) => kind === "create").length;
}

export function renderUndeletePlan({ steps, existing, leftOut, notes, unmatched }: UndeletePlan): readonly string[] {
  const hasVolumes = steps.some(({ object }) => isCore(object, "PersistentVolume", "PersistentVolumeClaim"));
  const section = (title: string, lines: readonly string[]) =>
    lines.length === 0 ? [] : ["", title, ...lines.map((line) => `  ${line}`)];
  const numbered = steps.map((step, index) => `${index + 1}. ${stepAction(step)}`);
  const missed = unmatched.map((text) => `${safeLine(text)} matches nothing in this source`);
  return [
    ...section(
      `${countText(creationCount(steps), "object")} to bring back, in ${countText(steps.length, "step")}:`,
      numbered,
    ),
    ...section("Left out (name one as TYPE/NAME to bring it back anyway):", leftOutLines(leftOut)),
    ...section("Notes:", [...missed, ...noteLines(notes)]),
    "",
    ...(existing.length > 0
      ? [`In the cluster already, and not overwritten: ${countText(existing.length, "object")}.`]
      : []),
    ...(steps.length > 0
      ? ["Objects come back with new UIDs and, unless a step restores it, without their status."]
      : []),
    ...(hasVolumes ? ["Undelete does not bring back the data in volumes."] : []),
  ];
}

function leftOutLines(leftOut: readonly LeftOut[]): readonly string[] {
  const groups = new Map<string, { readonly first: LeftOut; count: number }>();
  for (const entry of leftOut) {
    const key = `${typeName(entry.object)} ${entry.reason}`;
    const group = groups.get(key) ?? { first: entry, count: 0 };
    group.count += 1;
    groups.set(key, group);
  }
  return [...groups.values()]
    .map(({ first, count }) =>
      safeLine(`${objectText(first.object)}${count > 1 ? ` and ${count - 1} more` : ""}: ${first.reason}`),
    )
    .sort();
}

function noteLines(notes: readonly Note[]): readonly string[] {
  return [...new Set(notes.map(({ code }) => code))].flatMap((code) => {
    const same = notes.filter((note) => note.code === code);
    // The operator must see every volume before agreeing.
    const shown = code.startsWith("volume-") || code === "rollout-held" ? same : same.slice(0, notesMax);
    const more = same.length > shown.length ? [`and ${same.length - shown.length} more; --json lists them all`] : [];
    return [...shown.map(({ object, text }) => safeLine(`${objectText(object)} ${text}`)), ...more];
  });
}

export function renderStepResult({ step, outcome, message }: StepResult): string {
  const label = { done: "done", exists: "skipped", failed: "failed", "not-run": "not run" }[outcome];
  return `${label}: ${stepAction(step)}${message === "" ? "" : `: ${safeLine(message)}`}`;
}
