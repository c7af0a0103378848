// Adds to a plan what was decided about each change: its drift from the declaration, its refusal, and why it stays.

import { advice, inProgram, quorate, setKey } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import type { PropertyChange } from "../../../core/property-diff";
import {
  type Drift,
  differenceKey,
  distinctBlockers,
  driftKey,
  type Plan,
  type PlannedDifference,
} from "../../control-plane-plan";
import { isForecast, isWait } from "../../step";
import { type Decision, undeclaredSettings } from "../change";
import { findOutdatedFiles } from "../changes/file-changes";
import { flagRulesFor } from "../changes/flag-rules";
import type { Comparison } from "../changes/live-changes";
import { describeDifference } from "../differences/difference";
import { declaredAt } from "../files/changes";
import { allRejections } from "../files/manifests";

export function reportDecisions(plan: Plan, decisions: readonly Decision[], comparison: Comparison): Plan {
  const ofPods = decisions.filter(({ part }) => part === "manifest").flatMap(({ objections }) => objections);
  const files = decisions.filter(({ part, objections }) => part === "content" && objections.length > 0);
  // Until its reader has shown that it works, a change may still turn out to be a fault.
  const working = decisions.filter(({ ifDeliberate, awaited = [] }) => ifDeliberate && awaited.length === 0);
  // Nothing is changed on a cluster that is not the recorded one, whatever the operator accepts here.
  const asked = plan.etcd?.foreign ? [] : working.filter(({ answer }) => answer === "hold");
  const outdated = undeclaredSettings(ofPods);
  const outdatedFiles = [
    ...findOutdatedFiles(
      comparison,
      files.map(({ at, subject }) => ({ node: at.node, path: subject })),
    ),
    ...working.map(({ at, part, subject }) =>
      part === "manifest"
        ? { node: at.node.node, pod: subject, setting: "manifest" }
        : { node: at.node.node, pod: "", setting: subject },
    ),
  ];
  const differences = [...decisions.flatMap(plannedDifference), ...rejectedEdits(plan, decisions, comparison)];
  // Only a request shows that a peer works with the declared hosts entries, or that a difference which stays is a fault.
  const needsApiChecks =
    asked.some(({ at, subject }) => declaredAt(at, subject)?.kind === "shared") ||
    (decisions.some(({ answer, objections }) => answer !== "apply" && objections.length === 0) &&
      plan.steps.every(isForecast));
  const left = decisions.filter(({ answer }) => answer === "leave");
  const partial = decisions.filter(
    ({ answer, repair, objections }) => answer === "apply" && repair && objections.length === 0,
  );
  return {
    ...plan,
    drifts: driftsFromDeclaration(plan, decisions, comparison),
    blockers: [
      ...distinctBlockers(ofPods.map(({ blocker }) => blocker)),
      ...plan.blockers.filter((own) => !ofPods.some(({ blocker }) => blocker === own)),
      ...files.flatMap(({ objections }) => objections.map(({ blocker }) => blocker)),
      ...distinctBlockers(asked.flatMap(({ ifDeliberate }) => ifDeliberate?.blocker ?? [])),
    ],
    notes: [...plan.notes, ...left.map(noteLeft), ...partial.map(notePartial), ...offerRepairsOnly(plan, decisions)],
    ...(differences.length > 0 && { differences }),
    ...(outdated.length > 0 && { outdated }),
    ...(outdatedFiles.length > 0 && { outdatedFiles }),
    ...(needsApiChecks && { needsApiChecks }),
  };
}

function differenceKeyOf({ at, part, subject }: Decision): string {
  return differenceKey({ node: at.node.node, part, subject });
}

/**
 * The steps lead to the decided Pods, so their drifts are from those. The operator must see the drift from the declaration, except where
 * an upgrade has dropped settings: the rest of that difference is the upgrade itself.
 */
function driftsFromDeclaration(
  { drifts }: Plan,
  decisions: readonly Decision[],
  { places }: Comparison,
): readonly Drift[] {
  const departing = decisions.filter(
    ({ part, answer, repair, isOfUpgrade }) => part === "manifest" && (answer !== "apply" || (repair && !isOfUpgrade)),
  );
  const isOf = ({ at, subject }: Decision, drift: Drift): boolean =>
    drift.kind === "manifest-differs" && drift.node === at.node.node && drift.pod === subject;
  const declared = [...new Set(places.flatMap(({ drift }) => drift ?? []))];
  const real = departing.flatMap((own) => declared.filter((drift) => isOf(own, drift)));
  const left = new Set(decisions.filter(({ answer }) => answer === "leave").map(differenceKeyOf));
  const merged = decisions.filter(({ isOfUpgrade }) => isOfUpgrade);
  const shown = drifts.map((drift) => {
    const own = merged.find((other) => isOf(other, drift));
    if (own === undefined || drift.kind !== "manifest-differs") return drift;
    // A screen shows only the first settings, so the flags that stored data depends on come first.
    const lasting = flagRulesFor(own.at.declared.staticPods[own.subject] ?? {});
    const rank = ({ flag }: PropertyChange): number => (lasting.some((rule) => rule.flag === flag) ? 0 : 1);
    return { ...drift, changes: drift.changes.toSorted((a, b) => rank(a) - rank(b)) };
  });
  return [...shown.filter((drift) => !departing.some((own) => isOf(own, drift))), ...real].filter(
    (drift) => !left.has(driftKey(drift) ?? ""),
  );
}

function plannedDifference(decision: Decision): readonly PlannedDifference[] {
  const { at, part, subject, changedAtSeconds, kind, answer } = decision;
  const ageSeconds = changedAtSeconds === undefined ? undefined : Math.max(0, at.nowSeconds - changedAtSeconds);
  return kind === undefined ? [] : [{ node: at.node.node, part, subject, kind, answer, ageSeconds }];
}

/** The rollout has taken these back. They are no faults. */
function rejectedEdits(
  { drifts }: Plan,
  decisions: readonly Decision[],
  { controlPlane, observations }: Comparison,
): readonly PlannedDifference[] {
  const classified = new Set(decisions.filter(({ kind }) => kind !== undefined).map(differenceKeyOf));
  return observations.flatMap((observation) => {
    const rejections = allRejections({ controlPlane, observations: [observation] });
    return drifts.flatMap((drift): readonly PlannedDifference[] => {
      if ((drift.kind !== "manifest-differs" && drift.kind !== "file-differs") || drift.node !== observation.node)
        return [];
      const [part, subject] =
        drift.kind === "file-differs" ? (["content", drift.path] as const) : (["manifest", drift.pod] as const);
      const edit = { node: drift.node, part, subject, kind: "edit", answer: "hold", ageSeconds: undefined } as const;
      const isRejected = rejections.some(
        ({ path, manifests }) => path === subject || manifests?.[subject] !== undefined,
      );
      return isRejected && !classified.has(differenceKey(edit)) ? [edit] : [];
    });
  });
}

/** The plan has repairs, and more to do or to refuse after them. */
function offerRepairsOnly({ steps }: Plan, decisions: readonly Decision[]): readonly Finding[] {
  const others = decisions.filter(({ kind, answer }) => kind !== undefined && kind !== "fault" && answer !== "leave");
  const repair = steps.find((step) => !isWait(step) && !isForecast(step));
  if (repair === undefined || others.length === 0 || others.some(({ answer }) => answer === "apply")) return [];
  const cause = "the repairs come first; the other differences can wait";
  const command = inProgram(setKey("repairsOnly", true), advice`run ${quorate("up", "--repairs-only")}`);
  return [note("repairs-first", repair.node, cause, { nextStep: advice`to leave them, ${command}` })];
}

function noteLeft(decision: Decision): Finding {
  const { at, part, subject, kind } = decision;
  const what = kind === "edit" ? "has an edit that is not applied" : "has a working change, which is kept";
  return note("difference-left", at.node.node, `${describeDifference(decision)} ${what}`, {
    variant: `${part} ${subject}`,
  });
}

function notePartial(decision: Decision): Finding {
  const cause = `the repair of ${describeDifference(decision)} keeps the working changes whose revert has a risk`;
  return note("repair-keeps-changes", decision.at.node.node, cause, { variant: decision.subject });
}
