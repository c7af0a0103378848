// Turns the decisions into steps. They say what each node must have after this plan; the steps lead there in a safe order.

import { isJsonObject, type JsonObject } from "../../core/json";
import type { EtcdPlanInput } from "../../etcd/planning";
import type { ChangeBlocker } from "../../nodes/change-reasons";
import { isEtcdPod } from "../../nodes/etcd/pod";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { isAboutPod } from "../step";
import { type Decision, keyOf } from "./change";
import { hasLiveValue, mapPods } from "./changes/adopt";
import { awaitKeptPods } from "./changes/kept-pods";
import type { Comparison } from "./changes/live-changes";
import { keptPod, manifestPod, type PodContainer } from "./changes/live-pod";
import { refuseOldBinaries } from "./changes/refusals";
import { holdLaterStages } from "./changes/rollout";
import { findVersionChanges, refuseVersionChanges, type VersionChange } from "./changes/version-changes";
import { pendingWrite } from "./differences/difference";
import type { FileChoice } from "./files/changes";
import { manifestPathOf } from "./files/manifests";
import type { FileLimits } from "./files/rollout";
import { type Hold, withHold } from "./hold";
import { reportDecisions } from "./report/decisions";

/** The limits that the plans for etcd and the files must respect. */
export type ChangeLimits = Pick<EtcdPlanInput, "heldStarts" | "upgrade"> & Pick<FileLimits, "fileChoices">;

/** Returns the steps that give the nodes these Pods. */
type Propose = (target: ControlPlaneDeclaration, limits: ChangeLimits) => Plan;

export function schedule(decided: readonly Decision[], comparison: Comparison, propose: Propose): Plan {
  const { decisions, versions } = withVersionRules(decided, comparison);
  const manifests = decisions.filter(({ part }) => part === "manifest");
  const pods = new Map(manifests.map((own) => [keyOf(own), targetOf(own)]));
  const target = [...pods.values()].some((pod) => pod !== undefined)
    ? mapPods(comparison.controlPlane, (declared, node, pod) => pods.get(`${node} ${pod}`) ?? declared)
    : comparison.controlPlane;
  const upgrades = versions.filter(({ isUpgrade }) => isUpgrade).map(({ place }) => place);
  const members = upgrades.filter(({ family }) => family === "etcd").map(({ node }) => node.node);
  const proposed = propose(target, {
    fileChoices: decisions.flatMap(fileChoiceOf),
    heldStarts: { ...refuseOldBinaries(comparison), ...heldMembers(manifests, comparison) },
    ...(upgrades.length > 0 && { upgrade: { members } }),
  });
  const awaited = awaitKeptPods(proposed, decisions);
  const writable = withHold(awaited, holdUnwritable(awaited, manifests));
  const staged = withHold(writable, holdLaterStages(writable, versions, comparison));
  return reportDecisions(staged, decisions, comparison);
}

/** Returns the Pod that the node must have, unless that is the declared one. */
function targetOf({ at, subject, answer, repair, objections }: Decision): JsonObject | undefined {
  if (answer === "apply") return isJsonObject(repair) ? repair : undefined;
  return objections.length > 0 ? keptPod(at.node, subject) : manifestPod(at.node, subject);
}

function isAbout({ at, part, subject }: Decision, { node, pod }: PodContainer): boolean {
  return part === "manifest" && at.node === node && subject === pod;
}

/** Holds the changes that break a skew policy. To avoid a partial upgrade, one refusal holds every change of a version. */
function withVersionRules(
  decisions: readonly Decision[],
  comparison: Comparison,
): { readonly decisions: readonly Decision[]; readonly versions: readonly VersionChange[] } {
  const departing = decisions.filter((own) => own.part === "manifest" && (own.answer !== "apply" || own.repair));
  const kept = comparison.places.filter((place) => departing.some((own) => isAbout(own, place)));
  const versions = findVersionChanges(comparison).filter(({ place }) => !kept.includes(place));
  const refusals = refuseVersionChanges(versions, kept, comparison);
  const [first] = refusals;
  if (first === undefined) return { decisions, versions };
  const held = decisions.map((own): Decision => {
    if (!versions.some(({ place }) => isAbout(own, place))) return own;
    const { blocker } = refusals.find(({ place }) => isAbout(own, place)) ?? first;
    return { ...own, objections: [{ blocker }], answer: "hold" };
  });
  return { decisions: held, versions: [] };
}

function fileChoiceOf(decision: Decision): readonly FileChoice[] {
  const { at, part, subject, kind, answer, repair, wasRisky, objections } = decision;
  const place = { node: at.node.node, path: subject };
  const isKept = answer !== "apply";
  const isTried = kind === "edit" || kind === "working-change" || decision.isOfUpgrade === true;
  if (part === "manifest") return isTried && !isKept ? [{ ...place, path: manifestPathOf(at, subject), isTried }] : [];
  if (part === "attributes") return isKept ? [{ ...place, keepsAttributes: true }] : [];
  // After a partial repair, the readers must load the rest again. They had it before.
  const isUntried = decision.isUntried === true && !pendingWrite(decision)?.restart.length;
  const staysUnloaded = isUntried && kind === "working-change" && objections.length === 0;
  if (isKept) return [{ ...place, isHeld: true, ...(staysUnloaded && { isUntried }) }];
  if (typeof repair === "string") return [{ ...place, text: repair, ...(isUntried && { isUntried }) }];
  return kind === "working-change" ? [{ ...place, revert: wasRisky ? "risky" : "ordinary" }] : [];
}

/** Returns node -> why its member must not be started. */
function heldMembers(manifests: readonly Decision[], { places }: Comparison): Readonly<Record<string, ChangeBlocker>> {
  const ofEtcd = places.filter(({ family, declaredPod }) => family === "etcd" || isEtcdPod(declaredPod));
  return Object.fromEntries(
    manifests
      .filter((own) => ofEtcd.some((place) => isAbout(own, place)))
      .flatMap((own) => {
        const target = targetOf(own) ?? {};
        const unmet = own.objections.find(
          ({ change, isNeeded }) => !(isNeeded && change && hasLiveValue(target, change)),
        );
        return unmet === undefined ? [] : [[own.at.node.node, unmet.blocker]];
      }),
  );
}

/** Holds the steps for a pod whose declared manifest is held, if the node has no other to keep. */
// guard: hold-refused-pods
function holdUnwritable({ steps }: Plan, manifests: readonly Decision[]): Hold {
  const lost = manifests.filter((own) => own.answer === "hold" && targetOf(own) === undefined);
  return { steps: steps.filter((step) => lost.some(({ at, subject }) => isAboutPod(step, at.node.node, subject))) };
}
