// Decides each change: apply it now, apply it after the repairs, leave it, or hold it. Only this file looks up the consent to a change.

import type { Consents } from "../../core/consent";
import { isEqualJson, isJsonObject, type JsonObject } from "../../core/json";
import { memoized } from "../../core/memoized";
import { answered } from "../../etcd/observation";
import { retiredNodeOf } from "../../etcd/retired";
import { imageSetting, type LastApplied } from "../../nodes/live-change";
import { type NodeObservation, valueIn } from "../../nodes/observation";
import { podEvidence } from "../../nodes/plan/pod-health";
import { controlPlaneComponents } from "../../nodes/pod";
import type { Change, Decision, Objection } from "./change";
import { adoptChange } from "./changes/adopt";
import { keptPod } from "./changes/live-pod";
import { isUpgraded, mergeUpgrade } from "./changes/upgrade-merge";
import { isVersionChange } from "./differences/difference";
import { type KeptPods, withLostManifests } from "./differences/lost-manifests";
import { type FileNode, openRecords } from "./files/components";
import { manifestPathOf } from "./files/manifests";

/** How far a run has come. */
export interface Progress {
  /** True once the run has begun an edit or a revert. From then on, a difference may be its own unfinished work. */
  readonly hasBegunChanges: boolean;
  /** True once the run has found nothing more to repair or to wait for. */
  readonly hasEndedRepairs: boolean;
}

export const atStart: Progress = { hasBegunChanges: false, hasEndedRepairs: false };

export interface RunFacts extends Progress {
  readonly consents: Consents;
  readonly observations: readonly NodeObservation[];
  readonly nodes: readonly FileNode[];
  readonly applied: LastApplied | undefined;
  readonly keptPods: KeptPods;
  /** What the run is not asked to change: everything but the faults, or the working changes that need consent. */
  readonly leaves?: "all" | "held" | undefined;
}

/** In a decision, `objections` and `ifDeliberate` are those that no consent has lifted. */
export function decide(changes: readonly Change[], run: RunFacts): readonly Decision[] {
  // All tighter modes of a node share one objection.
  const lift = memoized((objection: Objection) => unlessAccepted([objection], run.consents));
  const judged = changes.map((change): Decision => {
    const objections = unlessAccepted(change.objections, run.consents);
    const partial = objections.length === 0 ? undefined : partOf({ ...change, objections }, run);
    if (objections.length > 0 && partial === undefined)
      return { ...change, objections, ifDeliberate: undefined, awaited: [], answer: "hold" };
    const own = partial ?? { ...change, objections };
    const isAsked = own.ifDeliberate !== undefined && own.at.controlPlane.revertWorkingChanges !== true;
    const [ifDeliberate] = isAsked ? lift(own.ifDeliberate) : [];
    const isLeft =
      run.leaves === "all" ? own.kind === "edit" || own.kind === "working-change" : run.leaves && ifDeliberate;
    const answer = ifDeliberate === undefined ? "apply" : "hold";
    return { ...own, ifDeliberate, wasRisky: own.ifDeliberate !== undefined, answer: isLeft ? "leave" : answer };
  });
  return inOrder(withLostManifests(judged, run).map(keepingFlags(run)), run);
}

/** Returns the objections that stand. Each then ends with the way to accept its risk. */
export function unlessAccepted<Own extends Objection>(objections: readonly Own[], consents: Consents): readonly Own[] {
  return objections.flatMap((objection) => {
    const blocker = objection.risk === undefined ? objection.blocker : consents.ask(objection.blocker, objection.risk);
    return blocker === undefined ? [] : [{ ...objection, blocker }];
  });
}

/** Returns the part of a change that its objections do not cover, if there is one. */
function partOf(change: Change, run: RunFacts): Omit<Decision, "answer"> | undefined {
  const { at, part, subject, objections } = change;
  const [live, declared = {}] = [
    part === "manifest" ? keptPod(at.node, subject) : undefined,
    at.declared.staticPods[subject],
  ];
  if (live === undefined) return undefined;
  const isOwn = ({ change: setting }: Objection): boolean => setting !== undefined && setting.seenOn === setting.node;
  const isOfImage = ({ change: setting }: Objection): boolean => setting?.setting === imageSetting;
  // A failing component is repaired with the flags that it has.
  const isFailing = controlPlaneComponents.includes(subject) && podEvidence(at.node, subject) !== undefined;
  if (isFailing && objections.every((own) => isOwn(own) && !isOfImage(own)))
    return isEqualJson(withLiveFlags(declared, change, run), live) ? undefined : { ...change, isPartial: true };
  // An upgrade that has yet to start may still be taken back by kubeadm. A declared rollback is no upgrade.
  const isUpgrade = objections.some(
    (own) => isOwn(own) && isOfImage(own) && own.blocker.reason !== "rollback-needs-consent",
  );
  const repair = isUpgrade && isUpgraded(live, declared, subject) ? mergeUpgrade(live, declared) : live;
  if (repair === live) return undefined;
  const kind = change.kind === "working-change" ? "edit" : change.kind;
  return { ...change, ...(kind && { kind }), repair, ifDeliberate: undefined, awaited: [], isPartial: true };
}

function keepingFlags(run: RunFacts): (decision: Decision) => Decision {
  return (decision) => {
    const { at, subject, repair, isPartial, objections } = decision;
    if (isPartial !== true || objections.some(({ change }) => change?.setting === imageSetting)) return decision;
    const wanted = isJsonObject(repair) ? repair : (at.declared.staticPods[subject] ?? {});
    return { ...decision, repair: withLiveFlags(wanted, decision, run) };
  };
}

function withLiveFlags(pod: JsonObject, { objections }: Change, { observations }: RunFacts): JsonObject {
  return objections.reduce((own, { change }) => (change ? adoptChange(own, change, observations) : own), pod);
}

/** Puts the edits and reverts after the repairs. A suspected fault waits too, because its request may yet pass. */
function inOrder(decisions: readonly Decision[], run: RunFacts): readonly Decision[] {
  if (run.hasEndedRepairs) return decisions;
  const changesVersion = ({ changes, isPartial }: Decision): boolean =>
    isPartial !== true && changes.some(isVersionChange);
  const isUpgradeDue = decisions.some(
    (own) => own.kind === "fault" && own.answer === "apply" && own.repair === undefined && changesVersion(own),
  );
  // Versions change together or not at all.
  const canWait = (own: Decision): boolean => !mustGoFirst(own) && !(isUpgradeDue && changesVersion(own));
  const isOpen = run.hasBegunChanges || run.nodes.some(isShrinking);
  return decisions.map((own) => {
    if (own.answer !== "apply" || own.kind === undefined) return own;
    // guard: repair-before-changes
    if (own.kind === "fault" ? own.isSuspected : !isOpen && canWait(own)) return { ...own, answer: "later" };
    return own;
  });
}

/**
 * A repair may restart a reader, which must not load an untried file. A restore may need the edits. What a run has begun is finished first,
 * and a rejected manifest stays rejected only while it is wanted.
 */
function mustGoFirst({ at, subject, kind, isUntried, isPartial }: Decision): boolean {
  return (
    (isPartial === true &&
      valueIn(at.node.files)?.records?.some(({ path }) => path === manifestPathOf(at, subject)) === true) ||
    (kind === "working-change" && isUntried === true) ||
    (kind === "edit" && at.controlPlane.etcd?.restore !== undefined) ||
    openRecords(at).some(
      ({ restart, worked, manifests }) => manifests !== undefined || restart.some((reader) => worked.includes(reader)),
    )
  );
}

/** A cluster that has lost a member may be unable to restart another. */
function isShrinking({ controlPlane: { etcd }, node }: FileNode): boolean {
  const members = answered(valueIn(node.etcd)?.members) ?? [];
  return etcd !== undefined && members.some((member) => retiredNodeOf(etcd, member) !== undefined);
}
