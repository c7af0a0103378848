// Plans the repairs of the kubelet's own state: a file that keeps it from starting, and the back-off of a crashed pod.

import { type FailedStart, hasDependencies } from "../../../causes/failed-starts";
import { isKubelet, type NodeDeclaration } from "../../../nodes/declaration";
import { versionFaultPattern } from "../../../nodes/etcd/log";
import { isFileDrift } from "../../../nodes/files/drift";
import { kubeletCheckpoints, kubeletDirectories } from "../../../nodes/kubelet-state";
import { containersOf, type ObservedNode, valueIn } from "../../../nodes/observation";
import type { Obstacle } from "../../../nodes/obstacle";
import { restartClient } from "../../../nodes/plan/api-health";
import type { NodeStep } from "../../../nodes/steps";
import { podWait } from "../../../nodes/steps/wait-for-pod";
import { isRetried, isWithoutQuorum, type Plan } from "../../control-plane-plan";
import type { ControlPlaneDeclaration } from "../../declaration";
import { isAboutPod, isFileChange, isWait } from "../../step";

interface RepairFacts {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly declared: NodeDeclaration;
  readonly node: ObservedNode;
  readonly plan: Plan;
  readonly failures: readonly FailedStart[];
  readonly obstacles: readonly Obstacle[];
}

/** Returns the file that the kubelet fails on, if the kubelet creates that path again by itself. */
export function findDisposableFile({ clues }: ObservedNode, { code, about, path = "" }: Obstacle["cause"]) {
  if (about !== "kubelet") return undefined;
  const isCheckpoint = (own: string) =>
    code === "cpu-manager-state" && own === path && kubeletCheckpoints.includes(own);
  const isInTheWay = (own: string) =>
    code === "path-unusable" && kubeletDirectories.includes(own) && `${path}/`.startsWith(`${own}/`);
  return valueIn(clues?.files)?.find(
    (file) => file.kind === "file" && (isCheckpoint(file.path) || isInTheWay(file.path)),
  );
}

/** Plans to archive that file and to restart the kubelet. */
export function planKubeletReset({ controlPlane, declared, node, plan, obstacles }: RepairFacts): readonly NodeStep[] {
  const [obstacle] = obstacles;
  const file = obstacle && findDisposableFile(node, obstacle.cause);
  if (obstacle === undefined || file === undefined) return [];
  const records = valueIn(node.files)?.records ?? [];
  const hasFailedWith = (path: string) =>
    !plan.steps.some((step) => step.node === node.node && isFileChange(step)) &&
    records.some((record) => record.path === path && record.writtenAtSeconds < (obstacle.startedAtSeconds ?? 0));
  const hasOtherSettings = plan.drifts
    .filter(isFileDrift)
    .filter((drift) => drift.kind !== "file-pending" || !hasFailedWith(drift.path))
    .some((drift) => drift.node === node.node && drift.readers.some(isKubelet));
  const mayHaveOtherSettings = declared.files === undefined && !obstacle.cause.evidence?.includes("is corrupted");
  // A checkpoint may be valid again once the right settings are back. Without declared files, those are unknown.
  // guard: checkpoint-of-declared-settings
  if ((hasOtherSettings || mayHaveOtherSettings) && kubeletCheckpoints.includes(file.path)) return [];
  const lines = valueIn(node.clues?.units)?.find(({ name }) => name === "kubelet")?.lines ?? [];
  const failedAtSeconds = obstacle.startedAtSeconds ?? lines.findLast(({ isFromSystemd }) => isFromSystemd)?.atSeconds;
  // guard: checkpoint-newer-than-error
  if ((file.changedAtSeconds ?? Number.POSITIVE_INFINITY) > (failedAtSeconds ?? 0)) return [];
  const reason = `the kubelet cannot start with the file ${file.path}, and creates that path again`;
  const [restart] = restartClient(declared, node.node, "kubelet", reason);
  if (restart?.kind !== "restartService") return [];
  const place = { node: node.node, path: file.path, archiveDirectory: controlPlane.archiveDirectory };
  const isStarted = plan.steps.some(
    (step) => step.kind === "startService" && step.node === node.node && isKubelet(step.service),
  );
  return [
    { kind: "archiveFile", ...place, expected: { state: "present" }, wakes: restart.service, reason },
    ...(isStarted ? [] : [restart]),
  ];
}

/**
 * Plans a restart of the kubelet if a crashed pod may be able to run now. A kubelet waits up to five minutes before it tries again, but
 * it forgets that back-off when it restarts. Running containers are not affected. Every other change comes first.
 */
export function planRetry({
  controlPlane,
  declared,
  node,
  plan,
  failures,
  obstacles,
}: RepairFacts): readonly NodeStep[] {
  if (!plan.steps.every(isWait) || plan.etcd?.boot.pauses[node.node] !== undefined) return [];
  // The plan for a changed file restarts its readers itself.
  if (plan.drifts.some(({ kind }) => kind === "file-pending")) return [];
  const isGivenUp = (pod: string) =>
    plan.problems.some((problem) => problem.where === node.node && problem.about === pod && isRetried(problem));
  const mayRun = (pod: string) => {
    if (obstacles.some(({ component, isCurrent }) => component === pod && isCurrent)) return false;
    if (pod !== "etcd") return !isWithoutQuorum(plan) && hasDependencies(node, pod);
    // A retry would run the same image on the same data.
    if (versionFaultPattern.test(containersOf(node, pod)?.[0]?.message ?? "")) return false;
    const member = plan.etcd?.assessment.members.find((candidate) => candidate.node === node.node);
    return member === undefined || member.state === "start-failed";
  };
  const retriedPods = failures
    .filter(({ component, crash }) => crash !== undefined && (crash.isLongBackOff || isGivenUp(component)))
    .map(({ component }) => component)
    .filter(mayRun);
  const reason = `${retriedPods.join(" and ")} may be able to run now, and a restart ends the kubelet's back-off`;
  const [restart] = restartClient(declared, node.node, "kubelet", reason);
  if (retriedPods.length === 0 || restart?.kind !== "restartService") return [];
  const waits = retriedPods
    .filter((pod) => pod !== "etcd" && !plan.steps.some((step) => isAboutPod(step, node.node, pod)))
    .map((pod) =>
      podWait(controlPlane, node.node, pod, controlPlane.containerStartTimeoutSeconds, `${pod} must start`),
    );
  return [{ ...restart, retriedPods }, ...waits.map((wait) => ({ ...wait, isForecast: true as const }))];
}
