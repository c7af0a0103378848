// Tracks the rollout of the pods that a run rewrote or restarted. Each pod must stay up before another node is changed, and a manifest
// that failed on one node is not written to a node where the pod is still running.

import type { Clock } from "../../core/clock";
import { liveManifest } from "../../nodes/files/mounts";
import { readerStart } from "../../nodes/files/readers";
import { type NodeObservation, type ObservedNode, observedNode } from "../../nodes/observation";
import { isPodStable, mayPodRun, podStableAfterSeconds } from "../../nodes/plan/pod-stability";
import { podWait } from "../../nodes/steps/wait-for-pod";
import type { WriteManifestStep } from "../../nodes/steps/write-manifest";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { describeHeldPod } from "../plan/gate/unproven";
import { type ChangeStep, podOfStep, type Step } from "../step";

/** A pending pod: a pod that this run rewrote or restarted, and that has not yet run long enough to count as stable. */
type Unproven = Pick<WriteManifestStep, "node" | "pod"> & {
  /** Absent for a restarted pod, whose manifest may have any name. */
  readonly fileName?: string;
  /** When the stopped container had started. The kubelet reports it as running for a moment longer. */
  readonly oldStart?: number | undefined;
};

export class RolloutTracker {
  private readonly written: WriteManifestStep[] = [];
  /** Pending pod -> when its timeout started, in milliseconds. */
  private readonly unproven = new Map<Unproven, number>();
  /** Pod -> the node on which it timed out with its new manifest. */
  private readonly untaken = new Map<string, string>();
  private latest: readonly NodeObservation[] = [];

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly clock: Clock,
  ) {}

  /** Records a completed step. Any step resets the timeouts of the pending pods on its node. */
  note(step: ChangeStep): void {
    if (step.kind === "writeManifest") {
      this.written.push(step);
      this.unproven.set(step, this.clock.nowMs());
    }
    const before = step.kind === "restartPod" && step.isWatched ? observedNode(this.latest, step.node) : undefined;
    for (const pod of restartedBy(step))
      this.unproven.set({ node: step.node, pod, oldStart: before && readerStart(before, pod) }, this.clock.nowMs());
    for (const earlier of this.unproven.keys())
      if (earlier.node === step.node) this.unproven.set(earlier, this.clock.nowMs());
  }

  /**
   * Stops tracking a pod once it has stayed up, or once the run has given up on its node. Returns the nodes on which a pod timed out.
   * A pod's timeout clock is reset while etcd is under repair, because API servers need etcd. The clock is also reset while Quorate
   * waits for an earlier pod on another node (see `next`).
   */
  checkProgress(
    observations: readonly NodeObservation[],
    isEtcdUnderRepair: boolean,
    isOut: (node: string) => boolean,
  ) {
    const timeoutSeconds = this.controlPlane.containerStartTimeoutSeconds + podStableAfterSeconds;
    const nowMs = this.clock.nowMs();
    const turn = this.next()?.node;
    this.latest = observations;
    return [...this.unproven].flatMap(([step, sinceMs]) => {
      const { node, pod } = step;
      const observed = observedNode(observations, node);
      const isTimerStopped = isEtcdUnderRepair || node !== turn;
      if (isTimerStopped) this.unproven.set(step, nowMs);
      if (isOut(node) || (observed !== undefined && hasStayedUp(observed, step))) {
        this.unproven.delete(step);
        return [];
      }
      if (isTimerStopped || nowMs - sinceMs <= timeoutSeconds * 1000) return [];
      this.unproven.delete(step);
      this.untaken.set(pod, node);
      const message = `node ${node}: timed out after ${timeoutSeconds} s waiting for ${pod} to stay up for ${podStableAfterSeconds} s`;
      return [{ node, message }];
    });
  }

  /** Records that a wait cannot end. Neither its pod nor the other pending pods on its node have then proven their manifest. */
  fail(wait: Step): void {
    const pending = [...this.unproven.keys()].filter(({ node }) => node === wait.node).map(({ pod }) => pod);
    for (const pod of [...pending, podOfStep(wait)]) if (pod !== undefined) this.untaken.set(pod, wait.node);
  }

  /** Returns the pod that must stay up before another node is changed. */
  next(): Unproven | undefined {
    return [...this.unproven.keys()][0];
  }

  /** Returns the wait step for a pending pod. */
  waitFor({ node, pod }: Unproven) {
    const timeoutSeconds = this.controlPlane.containerStartTimeoutSeconds + podStableAfterSeconds;
    const reason = `${pod} must start and stay up before anything else is changed`;
    return podWait(this.controlPlane, node, pod, timeoutSeconds, reason);
  }

  /** Returns the reason to leave a running pod unchanged, if its declared manifest failed on another node. */
  holdBackReason(step: Step, plan: Plan, observations: readonly NodeObservation[]): string | undefined {
    const { node } = step;
    const pod = step.kind === "restartPod" && step.isWatched ? step.pod : podOfStep(step);
    if (pod === undefined) return undefined;
    const failedOn = this.failedNode(pod, plan);
    if (failedOn === undefined || failedOn === node || !mayPodRun(observations, node, pod)) return undefined;
    if (this.written.some((earlier) => earlier.node === node && earlier.pod === pod)) return undefined;
    return describeHeldPod(node, pod, failedOn);
  }

  /** Returns the node on which the pod failed to start after its manifest was written. */
  private failedNode(pod: string, plan: Plan): string | undefined {
    const failed = this.written.findLast(
      (step) => step.pod === pod && plan.problems.some(({ where, about }) => where === step.node && about === pod),
    );
    return failed?.node ?? this.untaken.get(pod);
  }
}

function hasStayedUp(node: ObservedNode, { pod, fileName, oldStart }: Unproven): boolean {
  if (oldStart !== undefined && readerStart(node, pod) === oldStart) return false;
  return isPodStable(node, pod, fileName ?? liveManifest(node, pod)?.fileName ?? "");
}

/** Returns the pods that a step restarts without writing their manifest. */
function restartedBy(step: ChangeStep): readonly string[] {
  if (step.kind === "renewCertificates") return step.isOfEtcd ? [] : (step.restarted?.programs ?? []);
  if (step.kind === "restartPod") return step.endsOldPod || step.isWatched ? [step.pod] : [];
  return step.kind === "archiveStrayManifest" && step.duplicateOf !== undefined ? [step.duplicateOf] : [];
}
