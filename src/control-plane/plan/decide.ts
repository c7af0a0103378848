// Decides each change: apply it now, apply it after the repairs, leave it, or hold it. Only this file looks up the consent to a change.

import { type Advice, acceptRisks, actionsOf, advice } from "../../core/advice";
import type { Consents } from "../../core/consent";
import type { NamedRisk } from "../../core/consent/risk";
import { isJsonObject, type JsonObject } from "../../core/json";
import { memoized } from "../../core/memoized";
import { answered } from "../../etcd/observation";
import { retiredNodeOf } from "../../etcd/retired";
import type { ChangeBlocker } from "../../nodes/change-reasons";
import { imageSetting, type LastApplied } from "../../nodes/live-change";
import { containersOf, type NodeObservation, valueIn } from "../../nodes/observation";
import { podChanges } from "../../nodes/plan/drift";
import { podEvidence } from "../../nodes/plan/pod-health";
import { controlPlaneComponents } from "../../nodes/pod";
import type { Change, Decision, Objection } from "./change";
import { adoptChange, hasLiveValue } from "./changes/adopt";
import { keptPod } from "./changes/live-pod";
import { isUpgraded, mergeUpgrade } from "./changes/upgrade-merge";
import { isVersionChange } from "./differences/difference";
import { type KeptPods, withLostManifests } from "./differences/lost-manifests";
import { type FileNode, openRecords } from "./files/components";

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

/** A decision keeps only the objections that the operator has not accepted. */
export function decide(changes: readonly Change[], run: RunFacts): readonly Decision[] {
  // All tighter modes of a node share one objection.
  const lift = memoized((objection: Objection) => unlessAccepted([objection], run.consents));
  const judged = changes.map((found): Decision => {
    const change = { ...found, objections: unlessAccepted(found.objections, run.consents) };
    const certain = { ...change, ifDeliberate: undefined, awaited: [] };
    const repair = mergedUpgrade(change);
    if (repair !== undefined) return { ...certain, kind: "fault", isOfUpgrade: true, repair, answer: "apply" };
    if (change.objections.length > 0 && !isRepairable(change, run)) return { ...certain, answer: "hold" };
    const asked = change.at.controlPlane.revertWorkingChanges === true ? undefined : change.ifDeliberate;
    const [ifDeliberate] = asked === undefined ? [] : lift(asked);
    const answer = isLeft({ ...change, ifDeliberate }, run) ? "leave" : ifDeliberate ? "hold" : "apply";
    return { ...change, ifDeliberate, wasRisky: change.ifDeliberate !== undefined, answer };
  });
  const repaired = withLostManifests(judged, run).map((own) =>
    own.answer !== "hold" && own.objections.length > 0 && !own.isOfUpgrade
      ? { ...own, repair: withLiveFlags(own, run) }
      : own,
  );
  return inOrder(repaired, run);
}

function isLeft({ kind, ifDeliberate }: Change, { leaves }: RunFacts): boolean {
  return leaves === "all"
    ? kind === "edit" || kind === "working-change"
    : leaves === "held" && ifDeliberate !== undefined;
}

/** Returns the objections that stand. Each then ends with the way to accept its risk. */
export function unlessAccepted<Own extends Objection>(objections: readonly Own[], consents: Consents): readonly Own[] {
  return objections.flatMap((objection) => {
    const { risk, guess } = objection;
    if (guess !== undefined && consents.accepts(guess)) return [{ ...objection, isNeeded: true }];
    const blocker = risk === undefined ? objection.blocker : consents.ask(objection.blocker, risk);
    if (blocker === undefined) return [];
    return [{ ...objection, blocker: guess === undefined ? blocker : withChoices(blocker, consents.name(guess)) }];
  });
}

/** Offers the guess in place of a capture, and the declared manifest if a consent allows that. */
function withChoices({ risks: others = [], ...blocker }: ChangeBlocker, guess: NamedRisk): ChangeBlocker {
  const risks = [guess, ...others];
  const nextStep = risks
    .map(({ id, summary }): Advice => advice`to ${summary}, ${acceptRisks([id])}`)
    .reduce((first, second) => advice`${first}; or else, ${second}`);
  return { ...blocker, risks, nextStep, nextActions: actionsOf({ nextStep }) };
}

function isOnNode({ change }: Objection): boolean {
  return change !== undefined && change.seenOn === change.node;
}

function isOfImage({ change }: Objection): boolean {
  return change?.setting === imageSetting;
}

function isOfUpgrade(objection: Objection): boolean {
  return isOfImage(objection) && objection.blocker.reason !== "rollback-needs-consent";
}

/**
 * Repairs an upgraded Pod: restores the declared settings that the upgrade dropped, and reverts the settings that the component rejects.
 * Returns undefined if nothing needs repair. A declared rollback is not an upgrade, and kubeadm may still undo an upgrade that has not started.
 */
function mergedUpgrade({ at, subject, objections, repairOnNewVersion }: Change): JsonObject | undefined {
  const isNewer = objections.some((own) => isOnNode(own) && isOfUpgrade(own));
  const [live, declared = {}] = [isNewer ? keptPod(at.node, subject) : undefined, at.declared.staticPods[subject]];
  const merged =
    live && isUpgraded(live, declared, subject) ? mergeUpgrade(repairOnNewVersion ?? live, declared) : live;
  return merged === live ? undefined : merged;
}

/** A pod that is down is repaired with the live version and flags that it needs. Holding it would keep nothing but the outage. */
function isRepairable(change: Change, run: RunFacts): boolean {
  const { at, subject, objections } = change;
  const live = keptPod(at.node, subject);
  // A pod that still runs may have its manifest under another name.
  const isDown = containersOf(at.node, subject)?.every(({ state }) => state !== "running") === true;
  const lacksImage = objections.some(
    ({ change: own }) => own?.setting === imageSetting && !hasLiveValue(live ?? {}, own),
  );
  if (live === undefined || lacksImage)
    return objections.every(({ isNeeded, guess }) => isNeeded && (isDown || guess !== undefined));
  if (!controlPlaneComponents.includes(subject)) return false;
  if (!objections.every((own) => isOnNode(own) && !isOfImage(own))) return false;
  if (podEvidence(at.node, subject) === undefined) return false;
  return podChanges(live, withLiveFlags({ ...change, repair: undefined }, run)).length > 0;
}

function withLiveFlags({ at, subject, repair, objections }: Change, { observations }: RunFacts): JsonObject {
  const declared = at.declared.staticPods[subject] ?? {};
  const upgraded = objections.some(isOfImage) ? keptPod(at.node, subject) : undefined;
  const wanted = upgraded ?? (isJsonObject(repair) ? repair : declared);
  const kept = objections.reduce((pod, { change }) => (change ? adoptChange(pod, change, observations) : pod), wanted);
  return objections.some(isOfImage) ? mergeUpgrade(kept, declared) : kept;
}

/** Puts the edits and reverts after the repairs. A suspected fault waits too, because its request may yet pass. */
function inOrder(decisions: readonly Decision[], run: RunFacts): readonly Decision[] {
  if (run.hasEndedRepairs) return decisions;
  const changesVersion = ({ changes }: Decision): boolean => changes.some(isVersionChange);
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

/** A repair may restart a reader, which must not load an untried file. A restore may need the edits. What a run has begun is finished first. */
function mustGoFirst({ at, kind, isUntried }: Change): boolean {
  return (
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
