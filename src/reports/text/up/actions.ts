// Lists the problems that remain after a run.

import type { Blocker } from "../../../core/blocker";
import { fault, type StoredFinding } from "../../../core/finding";
import { blockerParts, blockerSentence } from "../../../core/finding-text";
import type { ReportAction } from "../../report";
import { connectionItem, type EndEntry } from "../../run-record";
import { isUnreachableBlocker } from "../../run-result";
import type { UpRun } from "../../up-run";
import { actionOf, actionOfParts } from "../html/parts";
import type { IsListed } from "./resources";

/** Returns the remaining problems other than blockers: first the problems that the resources report, then the Pulumi engine's errors. */
export function unresolvedFindings({ messages }: UpRun, ends: readonly EndEntry[]): readonly StoredFinding[] {
  const reasons = new Set(ends.flatMap((end) => end.reasons));
  const errors = messages
    .filter(({ severity, text }) => severity === "error" && !reasons.has(text))
    .map(({ text }) => fault("engine-error", "", text));
  const all = [...ends.flatMap((end) => end.unresolved ?? unresolvedFromText(end)), ...errors];
  return [
    ...new Map(all.map((finding) => [JSON.stringify([finding.where, finding.about, finding.cause]), finding])).values(),
  ];
}

/** Converts the reasons of an older run record, which stores them only as text, to findings. The text is shown unchanged. */
function unresolvedFromText({ reasons, blockers }: EndEntry): readonly StoredFinding[] {
  const duplicates = new Set(blockers.map(blockerSentence));
  return reasons.filter((reason) => !duplicates.has(reason)).map((reason) => fault("recorded-reason", "", reason));
}

/** Returns one action per blocker, including the faults on that blocker's node or instance. Each other fault gets its own action. */
export function upActions(blockers: readonly Blocker[], unresolved: readonly StoredFinding[]): readonly ReportAction[] {
  const refusals = blockers.map((blocker) => {
    const action = actionOfParts(blockerParts(blocker));
    const causes = unresolved.filter(({ where }) => where === blocker.where).map(causeOf);
    return { ...action, title: blocker.where, why: [...causes, action.title].join("; ") };
  });
  const others = unresolved.filter((finding) => !blockers.some(({ where }) => where === finding.where));
  return [...refusals, ...others.map((finding) => actionOf({ title: finding.where, why: causeOf(finding) }))];
}

function causeOf({ about, cause }: StoredFinding): string {
  return about === undefined ? cause : `${about}: ${cause}`;
}

/** Returns a function that tells if {@link upActions} already shows an item's detail. An item is a node's component or an instance. */
export function listedItems(blockers: readonly Blocker[], unresolved: readonly StoredFinding[]): IsListed {
  return (place, { name, detail }) => {
    if (name === connectionItem)
      return blockers.some((blocker) => isUnreachableBlocker(blocker) && blocker.where === place);
    return unresolved.some(
      ({ where, about, cause }) => cause === detail && (where === name || (where === place && about === name)),
    );
  };
}
