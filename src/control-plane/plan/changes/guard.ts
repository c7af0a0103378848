// Keeps a plan from making unsafe manifest changes, by comparing the declared, the live and the last applied manifests. If a pod's
// declared manifest must not be written, the pod keeps its live manifest and everything else is still repaired. Version changes are
// put in a safe order.

import type { Consents } from "../../../core/consent";
import type { JsonObject } from "../../../core/json";
import type { EtcdPlanInput } from "../../../etcd/planning";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { imageSetting, type LastApplied, type LiveChange } from "../../../nodes/live-change";
import type { NodeObservation } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { podEvidence } from "../../../nodes/plan/pod-health";
import type { Drift, Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { consentsOf } from "../consents";
import { type ClassifyFacts, classify } from "../differences";
import { type Choices, choicesFor } from "../differences/choices";
import { atStart, type Order, planInOrder, withRejectedEdits } from "../differences/order";
import { refuseUncheckedEdits } from "../differences/unproven-edits";
import type { FileLimits } from "../files/rollout";
import { applyChangeRules } from "../holds/apply";
import { adoptLiveChanges, mapPods } from "./adopt";
import { refuseApiReferences } from "./api-references";
import { findOutdatedFiles, type HeldFile, refuseFileReversals } from "./file-changes";
import { awaitKeptPods } from "./kept-pods";
import { type Comparison, findReversals } from "./live-changes";
import { listPodContainers, type PodContainer, pausedPod } from "./live-pod";
import { type HeldManifest, refuseDataSwitches, refuseOldBinaries, refuseReversals } from "./refusals";
import { isCapturedUpgrade, isUpgraded, mergeUpgrade } from "./upgrade-merge";
import { findVersionChanges, refuseVersionChanges } from "./version-changes";

/** The limits that the plans for etcd and the files must respect. */
export type ChangeLimits = Pick<EtcdPlanInput, "heldStarts" | "upgrade"> &
  Pick<FileLimits, "heldFiles" | "fileChoices">;

type MakePlan = (controlPlane: ControlPlaneDeclaration, limits: ChangeLimits) => Plan;

/** The refusals that do not depend on the order of the changes. */
interface Refusals {
  readonly pods: readonly HeldManifest[];
  readonly files: readonly HeldFile[];
}

/**
 * Calls `makePlan` with the part of the declaration that is safe to apply now, and adds the refusals to its plan. Without a `run`, the
 * differences are not classified: an undo restores what the operator has named.
 */
export function guardChanges(
  comparison: Comparison,
  run: (Order & Pick<ClassifyFacts, "keptPods">) | undefined,
  makePlan: MakePlan,
): Plan {
  const { observations, applied, consents } = comparison;
  const reversals = findReversals(comparison);
  const pods = [
    ...refuseReversals(reversals, comparison),
    ...refuseApiReferences(comparison),
    ...refuseDataSwitches(comparison),
    ...refuseUncheckedEdits(comparison),
  ];
  const files = refuseFileReversals(comparison);
  const isRefused = (node: string, subject: string): boolean =>
    files.some((held) => held.node === node && held.path === subject) ||
    pods.some(({ place }) => place.node.node === node && place.pod === subject && livePod(place) === undefined);
  const allowed =
    pods.length === 0 ? comparison : compare(allowedDeclaration(pods, comparison), observations, applied, consents);
  const isMerged = (node: string, pod: string): boolean =>
    pods.some(
      (held) => held.place.node.node === node && held.place.pod === pod && isAfterUpgrade(held.place, [held]),
    ) ||
    comparison.places.some(
      (place) => place.node.node === node && place.pod === pod && isCapturedUpgrade(place, applied),
    );
  const released = reversals.map(({ change }) => change);
  const verdicts =
    run === undefined ? [] : classify(allowed, { isRefused, isMerged, released, keptPods: run.keptPods });
  const plan = planInOrder(verdicts, run ?? atStart, (kept) =>
    planAllowed(comparison, { pods, files }, choicesFor(verdicts, kept), makePlan),
  );
  return { ...withRejectedEdits(plan, comparison), notes: [...plan.notes] };
}

function planAllowed(comparison: Comparison, { pods, files }: Refusals, choices: Choices, makePlan: MakePlan): Plan {
  const chosen = ({ node, pod }: PodContainer) => choices.pods.get(`${node.node} ${pod}`);
  const kept = [...pods.map(({ place }) => place), ...comparison.places.filter(chosen)];
  const wanted = findVersionChanges(comparison).filter(({ place }) => !kept.some((other) => isSamePod(place, other)));
  const versionRefusals = refuseVersionChanges(wanted, kept, comparison);
  // Avoid a partial upgrade: if one version change is refused, all version changes are held back.
  const [firstRefusal] = versionRefusals;
  const changes = firstRefusal === undefined ? wanted : [];
  const heldAlong = firstRefusal === undefined ? [] : wanted.map(({ place }) => ({ ...firstRefusal, place }));
  const refusals = [...pods, ...versionRefusals, ...heldAlong];
  const upgrades = changes.filter(({ isUpgrade }) => isUpgrade);
  const members = upgrades.filter(({ place }) => place.family === "etcd").map(({ place }) => place.node.node);
  const allowed = allowedDeclaration(refusals, comparison);
  const declaration =
    choices.pods.size === 0
      ? allowed
      : mapPods(allowed, (declared, node, pod) => choices.pods.get(`${node} ${pod}`) ?? declared);
  const made = makePlan(declaration, {
    heldFiles: [...files, ...choices.keptFiles],
    fileChoices: choices.files,
    heldStarts: { ...refuseOldBinaries(comparison), ...heldMembers(refusals) },
    ...(upgrades.length === 0 ? {} : { upgrade: { members } }),
  });
  const unwritable = refusals.map(({ place }) => place).filter((place) => livePod(place) === undefined);
  const plan = applyChangeRules(awaitKeptPods(withRefusals(made, refusals), refusals, comparison.controlPlane), {
    comparison,
    unwritable,
    changes,
  });
  const outdatedFiles = findOutdatedFiles(comparison, files);
  return {
    ...plan,
    ...(outdatedFiles.length > 0 && { outdatedFiles }),
    blockers: [...plan.blockers, ...files.map(({ blocker }) => blocker)],
  };
}

export function compare(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  applied: LastApplied | undefined,
  consents: Consents = consentsOf({ controlPlane, observations }),
): Comparison {
  return { controlPlane, observations, applied, consents, places: listPodContainers({ controlPlane, observations }) };
}

function allowedDeclaration(refusals: readonly HeldManifest[], comparison: Comparison): ControlPlaneDeclaration {
  if (refusals.length === 0) return comparison.controlPlane;
  const adopted = adoptLiveChanges(comparison.controlPlane, changesOf(refusals), comparison.observations);
  return mapPods(adopted, (declared, node, pod) => {
    const own = refusals.filter(({ place }) => place.node.node === node && place.pod === pod);
    const [first] = own;
    if (first === undefined || canRepairKeepingFlags(own)) return declared;
    const { declaredPod } = first.place;
    const live = livePod(first.place);
    if (live === undefined || !isAfterUpgrade(first.place, own)) return live ?? declaredPod;
    return mergeUpgrade(live, declaredPod);
  });
}

/** An upgrade that has yet to start may still be taken back by kubeadm. A declared rollback is no upgrade. */
function isAfterUpgrade(place: PodContainer, refusals: readonly HeldManifest[]): boolean {
  const isOwnVersion = ({ blocker, change }: HeldManifest): boolean =>
    blocker.reason !== "rollback-needs-consent" && change?.setting === imageSetting && change.seenOn === change.node;
  return refusals.some(isOwnVersion) && isUpgraded(livePod(place) ?? {}, place.declaredPod, place.pod);
}

/**
 * Checks whether Quorate can repair a failing Kubernetes component and keep its current flags. This is possible only if the refused
 * changes affect flags and not the image. Each of these flags must have been observed in the component's manifest on this node.
 */
function canRepairKeepingFlags(refusals: readonly HeldManifest[]): boolean {
  return refusals.every(
    ({ place, change }) =>
      place.family === "kubernetes" &&
      change !== undefined &&
      change.setting !== imageSetting &&
      change.seenOn === change.node &&
      livePod(place) !== undefined &&
      podEvidence(place.node, place.pod) !== undefined,
  );
}

function livePod({ node, pod, family }: PodContainer): JsonObject | undefined {
  const content = manifestOf(node, pod)?.content;
  if (content === undefined && family === "kubernetes") return pausedPod(node, pod);
  return content?.kind === "pod" ? content.pod : undefined;
}

function heldMembers(refusals: readonly HeldManifest[]): Readonly<Record<string, ChangeBlocker>> {
  const ofEtcd = refusals.filter(({ place }) => place.family === "etcd" || isEtcdPod(place.declaredPod));
  return Object.fromEntries(ofEtcd.reverse().map(({ place, blocker }) => [place.node.node, blocker]));
}

function withRefusals(plan: Plan, refusals: readonly HeldManifest[]): Plan {
  if (refusals.length === 0) return plan;
  const held = refusals.map(({ place }) => place);
  // The plan compared these pods with the manifests that are safe to write. Show the operator how the pods differ from the original
  // declaration instead.
  const drifts = [...new Set(held.flatMap(({ drift }) => drift ?? []))];
  const isReplaced = (drift: Drift): boolean =>
    "pod" in drift &&
    drift.kind !== "manifest-owner" &&
    drifts.some(({ node, pod }) => node === drift.node && pod === drift.pod);
  const outdated = changesOf(refusals);
  return {
    ...plan,
    drifts: [...plan.drifts.filter((drift) => !isReplaced(drift)), ...drifts],
    blockers: [...new Set([...refusals.map(({ blocker }) => blocker), ...plan.blockers])],
    ...(outdated.length === 0 ? {} : { outdated }),
  };
}

export function changesOf(refusals: readonly HeldManifest[]): readonly LiveChange[] {
  return refusals.flatMap(({ change }) => change ?? []);
}

function isSamePod(left: PodContainer, right: PodContainer): boolean {
  return left.node === right.node && left.pod === right.pod;
}
