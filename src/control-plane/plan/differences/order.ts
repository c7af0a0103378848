// Puts the repairs before the edits and reverts. The plan for the repairs keeps every other difference as it is on the nodes.

import { advice, inProgram, quorate, setKey } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import { changeReasons } from "../../../nodes/change-reasons";
import { podWait } from "../../../nodes/steps/wait-for-pod";
import { type Blocker, type Drift, differenceOf, type Plan, type PlannedDifference } from "../../control-plane-plan";
import { isForecast, isWait, type Step, stepKey } from "../../step";
import type { Cluster } from "../changes/flag-rules";
import { declaredAt } from "../files/changes";
import { openRecords } from "../files/components";
import { allRejections } from "../files/manifests";
import type { Verdict } from ".";
import { describeDifference, isVersionChange } from "./difference";

/** How far a run has come. */
export interface Progress {
  /** True once the run has begun an edit or a revert. From then on, a difference may be its own unfinished work. */
  readonly hasBegunChanges: boolean;
  /** True once the run has found nothing more to repair or to wait for. */
  readonly hasEndedRepairs: boolean;
}

export const atStart: Progress = { hasBegunChanges: false, hasEndedRepairs: false };

export interface Order extends Progress {
  /** What the run is not asked to change: everything but the faults, or the working changes that need consent. */
  readonly leaves?: "all" | "held" | undefined;
}

/** `planKeeping` returns the plan that leaves the given differences as they are. */
export function planInOrder(
  verdicts: readonly Verdict[],
  order: Order,
  planKeeping: (kept: readonly Verdict[]) => Plan,
): Plan {
  if (verdicts.length === 0) return planKeeping([]);
  const isLeft = ({ kind, refusal }: Verdict): boolean =>
    order.leaves === "all" ? kind !== "fault" : order.leaves === "held" && refusal !== undefined;
  const left = verdicts.filter(isLeft);
  const lasting = verdicts.filter((verdict) => isLeft(verdict) || verdict.refusal !== undefined);
  const isDue = order.hasEndedRepairs || order.hasBegunChanges;
  const suspected = order.hasEndedRepairs ? [] : verdicts.filter(({ isSuspected }) => isSuspected);
  const kept = order.hasBegunChanges ? [...lasting, ...suspected] : lasting;
  const whole = planKeeping(kept);
  const later = [...suspected, ...(isDue ? [] : deferrable(verdicts, whole).filter((own) => !lasting.includes(own)))];
  const repairs = later.length === 0 || order.hasBegunChanges ? undefined : planKeeping([...lasting, ...later]);
  // guard: repair-before-changes
  if (repairs !== undefined && (suspected.length > 0 || !repairs.steps.every(isForecast)))
    return report(withOutlook(repairs, whole), verdicts, [...lasting, ...later], left);
  return report(whole, verdicts, kept, left);
}

/** The rollout has taken these back, so they have no verdict. They are no faults. */
export function withRejectedEdits(plan: Plan, { controlPlane, observations }: Cluster): Plan {
  const rejected = plan.drifts.flatMap((drift): readonly PlannedDifference[] => {
    if (drift.kind !== "manifest-differs" && drift.kind !== "file-differs") return [];
    const { node } = drift;
    const [part, subject] =
      drift.kind === "file-differs" ? (["content", drift.path] as const) : (["manifest", drift.pod] as const);
    const isRejected = allRejections({
      controlPlane,
      observations: observations.filter((own) => own.node === node),
    }).some(({ path, manifests }) => path === subject || manifests?.[subject] !== undefined);
    const isOpen = isRejected && differenceOf(drift, plan.differences) === undefined;
    return isOpen ? [{ node, part, subject, kind: "edit", isKept: true, ageSeconds: undefined }] : [];
  });
  return rejected.length === 0 ? plan : { ...plan, differences: [...(plan.differences ?? []), ...rejected] };
}

/** Checks whether every repair is out of scope or refused, and none is still to be confirmed. */
export function hasOnlyLaterSteps({ steps, laterSteps, differences = [] }: Plan): boolean {
  const awaitsEvidence = differences.some(({ kind, isKept }) => kind === "fault" && isKept);
  return laterSteps !== undefined && steps.every(isForecast) && !awaitsEvidence;
}

/**
 * A change that an earlier run has begun is finished first. A restore may need the edits, and a cluster that shrinks may be unable to
 * restart a member afterwards. A repair may restart a reader, which must not load an untried file. Versions change together or not at all.
 */
function deferrable(verdicts: readonly Verdict[], { drifts }: Plan): readonly Verdict[] {
  const isShrinking = drifts.some(({ kind }) => kind === "etcd-retired-member");
  const changesVersion = ({ difference }: Verdict): boolean => difference.changes.some(isVersionChange);
  const isUpgradeDue = verdicts.some((own) => own.kind === "fault" && own.repair === undefined && changesVersion(own));
  const cannotWait = ({ difference, kind }: Verdict): boolean =>
    isShrinking ||
    (kind === "working-change" && difference.isUntried === true) ||
    (kind === "edit" && difference.at.controlPlane.etcd?.restore !== undefined) ||
    openRecords(difference.at).some(
      ({ restart, worked, manifests }) => manifests !== undefined || restart.some((reader) => worked.includes(reader)),
    );
  return verdicts.filter((own) => own.kind !== "fault" && !cannotWait(own) && !(isUpgradeDue && changesVersion(own)));
}

/** Adds what follows the repairs, and the refusals that no repair lifts. A member that only waits for its declared Pod is not refused. */
function withOutlook(repairs: Plan, whole: Plan): Plan {
  const known = new Set(repairs.steps.map(stepKey));
  const refusals = whole.blockers.filter(
    ({ reason, message }) =>
      Object.hasOwn(changeReasons, reason) &&
      reason !== "upgrade-not-ready" &&
      !repairs.blockers.some((own) => own.message === message),
  );
  const isLifted = ({ reason, where }: Blocker): boolean =>
    reason === "etcd-node-unready" && !whole.blockers.some((own) => own.where === where);
  return {
    ...repairs,
    laterSteps: whole.steps.filter((step) => !known.has(stepKey(step))),
    blockers: [...repairs.blockers.filter((own) => !isLifted(own)), ...refusals],
    notes: [...repairs.notes, ...whole.notes.filter(({ cause }) => !repairs.notes.some((own) => own.cause === cause))],
  };
}

/** The plan has compared each kept manifest with itself, or with its partial repair. It must show the difference from the declaration. */
function report(plan: Plan, verdicts: readonly Verdict[], kept: readonly Verdict[], left: readonly Verdict[]): Plan {
  const partial = verdicts.filter((own) => own.repair !== undefined && !kept.includes(own));
  const replaced = [...kept, ...partial].filter((own) => own.difference.part === "manifest");
  const isAmong = (some: readonly Verdict[], drift: Drift): boolean => some.some((own) => isDriftOf(own, drift));
  const real = replaced.flatMap((own) => own.difference.at.drifts.filter((drift) => isDriftOf(own, drift)));
  const drifts = [...plan.drifts.filter((drift) => !isAmong(replaced, drift)), ...real];
  // Until its reader has shown that it works, a change may still turn out to be a fault.
  const refused = kept.filter(({ refusal, awaited = [] }) => refusal !== undefined && awaited.length === 0);
  // Nothing is changed on a cluster that is not the recorded one, whatever the operator accepts here.
  const held = plan.etcd?.foreign ? [] : refused.filter((own) => !left.includes(own));
  const outdated = refused.map(({ difference: { at, part, subject } }) =>
    part === "manifest"
      ? { node: at.node.node, pod: subject, setting: "manifest" }
      : { node: at.node.node, pod: "", setting: subject },
  );
  // Only a request shows that a peer works with the declared hosts entries, or that a difference which stays is a fault.
  const needsApiChecks =
    held.some(({ difference: { at, subject } }) => declaredAt(at, subject)?.kind === "shared") ||
    (kept.length > 0 && plan.steps.every(isForecast));
  return {
    ...plan,
    steps: withWaits(
      plan.steps,
      kept.filter((own) => own.refusal !== undefined || left.includes(own)),
    ),
    drifts: drifts.filter((drift) => !isAmong(left, drift)),
    blockers: [...plan.blockers, ...new Set(held.flatMap(({ refusal }) => refusal ?? []))],
    notes: [
      ...plan.notes,
      ...left.map(noteLeft),
      ...partial.map(notePartial),
      ...offerRepairsOnly(plan, verdicts, kept, left),
    ],
    differences: verdicts.map((own) => plannedDifference(own, kept.includes(own))),
    ...(outdated.length > 0 && { outdatedFiles: [...(plan.outdatedFiles ?? []), ...outdated] }),
    ...(needsApiChecks && { needsApiChecks }),
  };
}

/** A run must not end by keeping a change whose reader is down. A crash loop shows its cause only after several starts. */
function withWaits(steps: readonly Step[], lasting: readonly Verdict[]): readonly Step[] {
  const waits = lasting.flatMap(({ difference: { at }, awaited = [] }) =>
    awaited.map((pod) => {
      const reason = `${pod} must show whether it works with the settings on the node`;
      return podWait(at.controlPlane, at.node.node, pod, 3 * at.controlPlane.containerStartTimeoutSeconds, reason);
    }),
  );
  const byKey = new Map<string, Step>(waits.map((wait) => [stepKey(wait), wait]));
  const own = steps.map((step) => (isForecast(step) ? step : (byKey.get(stepKey(step)) ?? step)));
  return [...own, ...[...byKey.values()].filter((wait) => !own.includes(wait))];
}

function isDriftOf({ difference: { at, part, subject } }: Verdict, drift: Drift): boolean {
  return differenceOf(drift, [{ node: at.node.node, part, subject }]) !== undefined;
}

function plannedDifference({ difference, kind }: Verdict, isKept: boolean): PlannedDifference {
  const { at, part, subject, changedAtSeconds } = difference;
  const ageSeconds = changedAtSeconds === undefined ? undefined : Math.max(0, at.nowSeconds - changedAtSeconds);
  return { node: at.node.node, part, subject, kind, isKept, ageSeconds };
}

/** The plan has repairs, and more to do or to refuse after them. */
function offerRepairsOnly(
  { steps }: Plan,
  verdicts: readonly Verdict[],
  kept: readonly Verdict[],
  left: readonly Verdict[],
): readonly Finding[] {
  const others = verdicts.filter((own) => own.kind !== "fault" && !left.includes(own));
  const repair = steps.find((step) => !isWait(step) && !isForecast(step));
  if (repair === undefined || others.length === 0 || !others.every((own) => kept.includes(own))) return [];
  const cause = "the repairs come first; the other differences can wait";
  const command = inProgram(setKey("repairsOnly", true), advice`run ${quorate("up", "--repairs-only")}`);
  return [note("repairs-first", repair.node, cause, { nextStep: advice`to leave them, ${command}` })];
}

function noteLeft({ difference, kind }: Verdict): Finding {
  const what = kind === "edit" ? "has an edit that is not applied" : "has a working change, which is kept";
  const variant = `${difference.part} ${difference.subject}`;
  return note("difference-left", difference.at.node.node, `${describeDifference(difference)} ${what}`, { variant });
}

function notePartial({ difference }: Verdict): Finding {
  const cause = `the repair of ${describeDifference(difference)} keeps the working changes whose revert has a risk`;
  return note("repair-keeps-changes", difference.at.node.node, cause, { variant: difference.subject });
}
