// Orders the version changes of the Kubernetes components. The upgrade order is: snapshot, etcd, API servers, then controller managers
// and schedulers. A rollback changes the API servers last. Within each stage, the repair loop changes one node at a time.
// Source: Kubernetes, "Version Skew Policy", Supported component upgrade order.

import { type Advice, advice, quorate } from "../../../core/advice";
import { type Finding, note } from "../../../core/finding";
import type { NextAction } from "../../../core/next-action";
import { minorsAhead } from "../../../core/version";
import { observedNode, valueIn } from "../../../nodes/observation";
import { podWait } from "../../../nodes/steps/wait-for-pod";
import type { Plan } from "../../control-plane-plan";
import { isAboutPod, type Step } from "../../step";
import { type Hold, noHold } from "../hold";
import { type Comparison, isWorking } from "./live-changes";
import type { PodContainer } from "./live-pod";
import { apiServer, declareRunning, type VersionChange, versionBlocker } from "./version-changes";

/** A problem that blocks an upgrade. No step of the plan fixes it. */
interface UnmetPrecondition {
  readonly why: string;
  readonly action: NextAction;
  readonly advice: Advice;
}

/** Holds back the later stages of a version change. Their steps are shown but not run yet, or are refused if a precondition fails. */
// guard: hold-later-stages
export function holdLaterStages(plan: Plan, changes: readonly VersionChange[], comparison: Comparison): Hold {
  const ordered = changes.filter(({ place }) => place.family === "kubernetes").sort((a, b) => stageOf(a) - stageOf(b));
  const [first] = ordered;
  if (first === undefined) return noHold;
  const isEtcdBusy = (plan.etcd?.chain.length ?? 0) > 0;
  const unproven = comparison.places.filter(
    (place) => place.pod === apiServer && place.family === "kubernetes" && !isWorking(place),
  );
  const unmet = unreachableNode(comparison) ?? (isEtcdBusy ? undefined : unmetByEtcd(plan, changes));
  const isLastStage = stageOf(first) === lastStage;
  const failed = isLastStage ? unproven.find((place) => hasFailed(place, plan)) : undefined;
  const unmetFor = ({ isUpgrade }: VersionChange): UnmetPrecondition | undefined =>
    isUpgrade ? (unmet ?? (failed && failedServer(failed))) : undefined;
  const isLater = (change: VersionChange): boolean =>
    stageOf(change) > stageOf(first) || (change.isUpgrade && isEtcdBusy) || (isLastStage && unproven.length > 0);
  const blocked = ordered.filter((change) => unmetFor(change) !== undefined);
  const later = ordered.filter((change) => !blocked.includes(change) && isLater(change));
  const held = plan.steps.filter((step) =>
    [...blocked, ...later].some(({ place }) => isAboutPod(step, place.node.node, place.pod)),
  );
  const awaited = isLastStage && later.length > 0 ? unproven : [];
  const waits = awaited
    .filter((place) => !plan.steps.some((step) => !held.includes(step) && isAboutPod(step, place.node.node, place.pod)))
    .map((place) => waitFor(place, comparison));
  const forecast = later.flatMap(({ place }) =>
    plan.steps.filter((step) => isAboutPod(step, place.node.node, place.pod)),
  );
  const blockers = blocked.flatMap((change) => {
    const found = unmetFor(change);
    if (found === undefined) return [];
    const nextActions = [found.action, declareRunning(changes)];
    return [versionBlocker(change, { reason: "upgrade-not-ready", ...found, nextActions })];
  });
  return {
    steps: held,
    deferred: [...waits, ...forecast.map((step) => ({ ...step, isForecast: true as const }))],
    blockers,
    notes: rolloutNotes(ordered, later, comparison),
  };
}

const lastStage = 2;

function stageOf({ place, isUpgrade }: VersionChange): number {
  if (place.pod === apiServer) return 1;
  return isUpgrade ? lastStage : 0;
}

/** The version skew cannot be checked on a node that was not observed. */
function unreachableNode({ controlPlane, observations }: Comparison): UnmetPrecondition | undefined {
  const node = Object.keys(controlPlane.nodes).find(
    (name) => observedNode(observations, name)?.manifests.kind !== "seen",
  );
  if (node === undefined) return undefined;
  const why = `the versions on ${node} could not be observed`;
  if (observedNode(observations, node) !== undefined)
    return { why, action: { kind: "retry" }, advice: advice`run ${quorate("up")} again` };
  return { why, action: { kind: "bring-back", node }, advice: `make ${node} reachable` };
}

/**
 * Returns why etcd blocks the upgrade, if it does. Called when the etcd plan has no step left, which means either that the snapshot is
 * saved and etcd is upgraded, or that those steps were refused.
 */
function unmetByEtcd({ etcd, blockers }: Plan, changes: readonly VersionChange[]): UnmetPrecondition | undefined {
  const because = (why: string): UnmetPrecondition => ({
    why,
    action: { kind: "retry" },
    advice: advice`fix the error above and run ${quorate("up")} again`,
  });
  const stopper = blockers.find(({ reason }) => reason === "etcd-no-snapshot" || reason === "node-locked");
  if (stopper !== undefined) return because(stopper.message);
  const state = etcd?.assessment.clusterState;
  if (state !== undefined && state.kind !== "healthy") return because(`etcd is not healthy: ${state.summary}`);
  const pending = changes.find(({ place, isUpgrade }) => place.family === "etcd" && isUpgrade);
  if (pending === undefined) return undefined;
  return because(`etcd on ${pending.place.node.node} is not upgraded yet`);
}

function hasFailed(place: PodContainer, { problems, steps }: Plan): boolean {
  const isProblem = problems.some(({ where, about }) => where === place.node.node && about === place.pod);
  return (
    (isProblem || place.drift !== undefined) && !steps.some((step) => isAboutPod(step, place.node.node, place.pod))
  );
}

function failedServer({ node: { node } }: PodContainer): UnmetPrecondition {
  const action = { kind: "fix-node", node, problem: "settings" } as const;
  return { why: `${apiServer} on ${node} is not running`, action, advice: `fix ${apiServer} on ${node}` };
}

function waitFor({ node, pod }: PodContainer, { controlPlane }: Comparison): Step {
  const reason = `${pod} must stay up before the other components are upgraded`;
  return podWait(controlPlane, node.node, pod, controlPlane.containerStartTimeoutSeconds, reason);
}

function rolloutNotes(
  changes: readonly VersionChange[],
  later: readonly VersionChange[],
  { controlPlane }: Comparison,
): readonly Finding[] {
  const notes: Finding[] = [];
  const upgrade = changes.find(({ isUpgrade }) => isUpgrade);
  if (upgrade !== undefined && controlPlane.etcd === undefined)
    notes.push(
      note(
        "upgrade-without-snapshot",
        upgrade.place.node.node,
        "etcd is not declared, so no snapshot is saved before the upgrade",
      ),
    );
  const [waiting] = later;
  if (waiting !== undefined) {
    const order = waiting.isUpgrade ? "etcd, API servers, other components" : "other components, API servers";
    notes.push(note("rollout-order", waiting.place.node.node, `versions change on all nodes in this order: ${order}`));
  }
  for (const { place, from, to } of changes) {
    const isMinor = place.pod === apiServer && minorsAhead(to.version, from.version) !== 0;
    if (isMinor && valueIn(place.node.host)?.kubeletVersion === undefined)
      notes.push(
        note("kubelet-skew-unknown", place.node.node, "could not check the kubelet's version skew", {
          nextStep: "kubelet --version",
        }),
      );
  }
  return notes;
}
