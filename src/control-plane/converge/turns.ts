// Gives one node at a time its turn, for manifests, files, keys and renewals alike. A change that can be taken back has a record on its
// node, which the plan verifies. After any other, the run waits until the pods stay up, and stops if they do not.

import type { Clock } from "../../core/clock";
import { isEtcdStep } from "../../etcd/steps";
import { liveManifest } from "../../nodes/files/mounts";
import { readerStart } from "../../nodes/files/readers";
import { type NodeObservation, type ObservedNode, observedNode } from "../../nodes/observation";
import { isPodStable, mayPodRun, podStableAfterSeconds } from "../../nodes/plan/pod-stability";
import { podWait } from "../../nodes/steps/wait-for-pod";
import type { WriteManifestStep } from "../../nodes/steps/write-manifest";
import type { Plan } from "../control-plane-plan";
import type { ControlPlaneDeclaration } from "../declaration";
import { describeHeldPod } from "../plan/gate/unproven";
import { cannotCauseOutage, revivesKubelet } from "../plan/propose/harmless-steps";
import { type ChangeStep, disturbancesOf, isTakeBack, isWait, podOfStep, type Step } from "../step";
import type { TransientWait } from "./transient-waits";

/** A pending pod: a pod that this run rewrote or restarted, and that has not yet run long enough to count as stable. */
type Unproven = Pick<WriteManifestStep, "node" | "pod"> & {
  /** Absent for a restarted pod, whose manifest may have any name. */
  readonly fileName?: string;
  /** When the stopped container had started. The kubelet reports it as running for a moment longer. */
  readonly oldStart?: number | undefined;
};

/** The wait for a record normally ends by the node's clock. This covers a clock that has stopped, and a reader that keeps restarting. */
const extraSeconds = 300;

/** A space keeps this apart from the names of pods. */
const renewal = "a renewal";

export class Turns {
  private readonly written: WriteManifestStep[] = [];
  /** Pending pod -> when its timeout started, in milliseconds. */
  private readonly unproven = new Map<Unproven, number>();
  /** Pod, or `renewal` -> the node on which that change has failed. */
  private readonly failedOn = new Map<string, string>();
  /** Node and path -> when the wait for its record started. */
  private readonly awaitedSinceMs = new Map<string, number>();
  private latest: readonly NodeObservation[] = [];

  constructor(
    private readonly controlPlane: ControlPlaneDeclaration,
    private readonly clock: Clock,
  ) {}

  /** Records a completed step. Any step resets the timeouts of the pending pods on its node. */
  note(step: ChangeStep): void {
    if (step.kind === "writeManifest" && step.record === undefined) {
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
      this.failedOn.set(pod, node);
      const message = `node ${node}: timed out after ${timeoutSeconds} s waiting for ${pod} to stay up for ${podStableAfterSeconds} s`;
      return [{ node, message }];
    });
  }

  /** Records that a wait cannot end, or that a renewal has failed. The other pending pods of a wait's node are then unproven too. */
  fail(step: Step): void {
    const pending = [...this.unproven.keys()].filter(({ node }) => node === step.node).map(({ pod }) => pod);
    for (const change of isWait(step) ? [...pending, podOfStep(step)] : [renewal].filter(() => isRenewal(step)))
      if (change !== undefined) this.failedOn.set(change, step.node);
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

  /** Returns the wait for the verdict on a record, even on a node that the run has given up on: the change may have to be taken back. */
  awaitRecord(plan: Plan): TransientWait | undefined {
    const drift = awaitedRecord(plan);
    if (drift === undefined) return undefined;
    const { node, path, reason } = drift;
    const key = `${node}: ${path}`;
    const sinceMs = this.awaitedSinceMs.get(key) ?? this.clock.nowMs();
    this.awaitedSinceMs.set(key, sinceMs);
    const waitedSeconds = Math.floor((this.clock.nowMs() - sinceMs) / 1000);
    if (waitedSeconds > 2 * this.controlPlane.containerStartTimeoutSeconds + extraSeconds) return undefined;
    return { kind: "waiting-for-node", key, message: `${key} was changed; ${reason}`, waitedSeconds };
  }

  /** Returns why the step must not run now. Without a message, its turn has not come, or the failure has been reported. */
  hold(step: Step, plan: Plan): { readonly message?: string } | undefined {
    const { node } = step;
    // guard: hold-restart-after-failed-renewal
    if (
      this.failedOn.has(renewal) &&
      isRenewal(step) &&
      !step.isOfEtcd &&
      !revivesKubelet(this.controlPlane, step, this.latest)
    )
      return {};
    // guard: hold-while-another-node-starts
    if (this.isOutOfTurn(step, plan)) return {};
    const pod = step.kind === "restartPod" && step.isWatched ? step.pod : podOfStep(step);
    if (pod === undefined || isTakeBack(step)) return undefined;
    const failedOn = this.failedNode(pod, plan);
    if (failedOn === undefined || failedOn === node || !mayPodRun(this.latest, node, pod)) return undefined;
    // guard: hold-failed-manifest
    if (!this.written.some((earlier) => earlier.node === node && earlier.pod === pod))
      return { message: describeHeldPod(node, pod, failedOn) };
    return undefined;
  }

  /** The changed pod may need etcd, or a repair of another node. */
  private isOutOfTurn(step: Step, plan: Plan): boolean {
    if (isEtcdStep(step) || isTakeBack(step) || cannotCauseOutage(this.controlPlane, step, plan, this.latest))
      return false;
    const stopsPod = disturbancesOf(step).some(
      ({ kind, subject }) => kind === "process" && mayPodRun(this.latest, step.node, subject),
    );
    const turn = this.next() ?? (stopsPod && this.awaitRecord(plan) ? awaitedRecord(plan) : undefined);
    return turn !== undefined && turn.node !== step.node;
  }

  /** Returns the node on which the pod failed to start after its manifest was written. */
  private failedNode(pod: string, plan: Plan): string | undefined {
    const failed = this.written.findLast(
      (step) => step.pod === pod && plan.problems.some(({ where, about }) => where === step.node && about === pod),
    );
    return failed?.node ?? this.failedOn.get(pod);
  }
}

function hasStayedUp(node: ObservedNode, { pod, fileName, oldStart }: Unproven): boolean {
  if (oldStart !== undefined && readerStart(node, pod) === oldStart) return false;
  return isPodStable(node, pod, fileName ?? liveManifest(node, pod)?.fileName ?? "");
}

function awaitedRecord({ drifts }: Plan) {
  return drifts.filter((drift) => drift.kind === "file-pending").find(({ isAwaited }) => isAwaited);
}

function isRenewal(step: Step): step is Extract<Step, { readonly kind: "renewCertificates" }> {
  return step.kind === "renewCertificates" && step.restarted !== undefined;
}

/** Returns the pods that a step restarts without writing their manifest. */
function restartedBy(step: ChangeStep): readonly string[] {
  if (step.kind === "renewCertificates") return step.isOfEtcd ? [] : (step.restarted?.programs ?? []);
  if (step.kind === "restartPod") return step.endsOldPod || step.isWatched ? [step.pod] : [];
  return step.kind === "archiveStrayManifest" && step.duplicateOf !== undefined ? [step.duplicateOf] : [];
}
