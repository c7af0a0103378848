// Keeps the state of one run of the repair loop and chooses its next step. A run changes one node at a time, does not repeat steps, and
// leaves a node alone after giving up on it.

import { type Finding, fault } from "../../core/finding";
import type { StepOutcome } from "../../core/step";
import { isEtcdStep } from "../../etcd/steps";
import type { NodeObservation } from "../../nodes/observation";
import { isWithoutQuorum, type Plan } from "../control-plane-plan";
import { probeTimeoutOf } from "../declaration";
import {
  type ChangeStep,
  isAboutServer,
  isTakeBack,
  isWait,
  isWaitForServer,
  type Step,
  stepKey,
  subjectOf,
  type WaitStep,
} from "../step";
import { ApiWait } from "./api-checks";
import { changesEtcd, disturbsClients, waitForDependents } from "./dependents";
import { databaseBytesIn } from "./freshness";
import { Joiners } from "./joiners";
import type { ConvergeOptions } from "./options";
import { Phases } from "./phases";
import { ProbeRetries } from "./probe-retries";
import { findRunHold } from "./run-holds";
import { type TransientWait, TransientWaits, waitOn } from "./transient-waits";
import { Turns } from "./turns";
import { isBackingOffAfterEtcdRepair, LockWaits, lockWaitSeconds, Waits } from "./waits";

/** No real repair needs more steps per node, apart from those for declared files: a kubeadm node has four pods and two services. */
const stepsPerNodeMax = 40;

/** The run gives up on a node after losing the connection to it this many times. */
const interruptionsMax = 2;

/** The run gives up on a step after its precondition has failed this many times. */
const changesMax = 3;

const defaultPollMs = 2000;

/** The state that a run keeps between rounds, so that it does not repeat itself. */
export class Run {
  readonly applied: ChangeStep[] = [];
  private failed: Finding[] = [];
  /** Why steps were held back in the latest round. A step that was held back earlier and is allowed now is not a failure. */
  private refused: Finding[] = [];
  /** Error message for a member that started but has not joined. */
  private unjoined: string | undefined;
  private readonly givenUp = new Set<string>();
  /** The keys of failed steps that no other step depends on. */
  private readonly skipped = new Set<string>();
  private readonly retried = new Set<string>();
  private readonly turns: Turns;
  private readonly locks: LockWaits;
  private readonly joiners = new Joiners();
  private etcdChangedAtMs = Number.NEGATIVE_INFINITY;
  /** Node -> when its API server, one of that server's clients or its runtime was last restarted. */
  private readonly clientsDisturbedAtMs = new Map<string, number>();
  private readonly waits: Waits;
  private readonly passing: TransientWaits;
  private readonly api: ApiWait;
  readonly retries: ProbeRetries;
  readonly phases = new Phases();
  /** Poll interval during a wait, in milliseconds. */
  readonly pollMs: number;
  /** Step key -> when its precondition first failed. */
  private readonly changedAtMs = new Map<string, number>();
  /** Counts lost connections by node name, and failed preconditions by step key. */
  private readonly counts = new Map<string, number>();

  constructor(private readonly options: ConvergeOptions) {
    this.pollMs = options.pollMs ?? defaultPollMs;
    this.waits = new Waits(options.controlPlane.containerStartTimeoutSeconds);
    this.passing = new TransientWaits(this.pollMs, options.clock);
    this.retries = new ProbeRetries(probeTimeoutOf(options.controlPlane), options.clock);
    this.api = new ApiWait(options.clock);
    this.locks = new LockWaits(options.clock);
    this.turns = new Turns(options.controlPlane, options.clock);
  }

  /** Why the run gave up on nodes and steps, without duplicates. */
  get failures(): readonly Finding[] {
    const all = [...this.failed, ...this.refused];
    return all.filter((failure, index) => all.findIndex(({ cause }) => cause === failure.cause) === index);
  }

  isCancelled(): boolean {
    return this.options.isCancelled?.() ?? false;
  }

  /** Returns the next step or wait. Returns undefined if nothing more can be done or the run was cancelled. */
  choose(plan: Plan, observations: readonly NodeObservation[]): Step | TransientWait | undefined {
    this.waits.end(this.options.clock.nowMs());
    this.passing.end(observations);
    for (const node of this.phases.notePlan(plan)) this.resume(node);
    this.retries.noteDatabase(databaseBytesIn(observations));
    const retry = this.isCancelled() ? undefined : this.retries.escalate(plan);
    if (retry !== undefined) return { kind: "waiting-for-node", ...retry, isRetry: true };
    for (;;) {
      if (this.isCancelled()) return undefined;
      const step = this.chooseStep(plan, observations);
      // Wait for node locks first. A pod or other server may be unable to start until a step has run on the locked node.
      const lock = step === undefined || isWaitForServer(step) ? this.findLock(plan) : undefined;
      if (lock !== undefined) return lock;
      if (step === undefined) return this.findTransientWait(plan);
      if (!isWait(step) || !this.hasWaitedTooLong(step, observations)) return step;
    }
  }

  private chooseStep(plan: Plan, observations: readonly NodeObservation[]): Step | undefined {
    const { controlPlane } = this.options;
    const nodes = Object.values(controlPlane.nodes);
    const stepsMax = stepsPerNodeMax * nodes.length + 2 * nodes.flatMap(({ files = {} }) => Object.keys(files)).length;
    if (this.applied.length >= stepsMax) {
      const cause = `gave up after ${stepsMax} steps: the control plane still differs from the declaration`;
      this.failed.push(fault("too-many-steps", "control plane", cause));
      return undefined;
    }
    const isEtcdUnderRepair = (plan.etcd?.chain.length ?? 0) > 0 || isWithoutQuorum(plan);
    for (const { node, message } of this.turns.checkProgress(observations, isEtcdUnderRepair, (node) =>
      this.givenUp.has(node),
    ))
      this.giveUp(fault("pod-not-started", node, message));
    this.joiners.update(plan);
    // An etcd repair takes effect only after its last step, so keep updating `etcdChangedAtMs` until the repair is complete.
    if (this.applied.some(isEtcdStep) && isEtcdUnderRepair) this.etcdChangedAtMs = this.options.clock.nowMs();
    // An earlier run may have repaired etcd and been killed before the API servers recovered.
    if (!Number.isFinite(this.etcdChangedAtMs) && isBackingOffAfterEtcdRepair(plan, observations))
      this.etcdChangedAtMs = this.options.clock.nowMs();
    const step = this.firstAllowed(plan, observations);
    const waits = (plan.defeatedWaits ?? []).filter(({ node }) => !this.givenUp.has(node));
    // etcd's steps come after the kubelet's start, also if the plan no longer shows that wait.
    if (step !== undefined) return waits.find(({ kind }) => kind === "waitForService" && isEtcdStep(step)) ?? step;
    const [defeated] = waits;
    // Without quorum no API server can start, even with a correct manifest.
    if (isWithoutQuorum(plan)) return defeated;
    const starting = this.turns.next();
    const { etcdChangedAtMs, clientsDisturbedAtMs, givenUp } = this;
    const repairs = { etcdChangedAtMs, clientsDisturbedAtMs, givenUp };
    return starting === undefined
      ? (defeated ?? waitForDependents(plan, this.options, repairs))
      : this.turns.waitFor(starting);
  }

  /** Returns the first step that no rule holds back, and records why the earlier ones were held. */
  private firstAllowed(plan: Plan, observations: readonly NodeObservation[]): Step | undefined {
    const { applied, givenUp, skipped, retried, turns, joiners } = this;
    const facts = { applied, givenUp, skipped, retried, turns, joiners, plan, observations };
    this.refused = [];
    this.unjoined = undefined;
    for (const step of this.locks.defer(plan.steps)) {
      const hold = findRunHold(step, facts);
      if (hold === undefined) return step;
      if (hold.kind === "skipped") continue;
      const failure = fault(hold.kind, hold.node, hold.message);
      if (hold.kind === "step-repeated") {
        this.giveUpStep(step, failure);
        continue;
      }
      this.refused.push(failure);
      this.unjoined = hold.kind === "member-not-joined" ? hold.message : undefined;
    }
    return undefined;
  }

  /** Returns the wait for a locked node, unless that wait has timed out. */
  private findLock(plan: Plan): TransientWait | undefined {
    const wait = plan.blockers
      .filter(({ reason, where }) => reason === "node-locked" && !this.givenUp.has(where))
      .map((blocker) => ({ ...waitOn(blocker), waitedSeconds: this.locks.waitedSeconds(blocker.where) }))
      .find(({ waitedSeconds }) => waitedSeconds <= lockWaitSeconds);
    return wait && { kind: "waiting-for-node", ...wait };
  }

  /** Returns a wait for a busy node or a starting member, so that one missed response does not leave a repair half done. */
  private findTransientWait(plan: Plan): TransientWait | undefined {
    const starting = this.retries.awaitStart(plan);
    if (starting !== undefined) return { kind: "waiting-for-node", ...starting };
    const blockers = plan.blockers.filter(({ where }) => !this.givenUp.has(where));
    const hasChanged = this.applied.length > 0;
    return (
      this.passing.next(blockers, this.unjoined, hasChanged) ??
      this.turns.awaitRecord(plan) ??
      this.api.next({ ...plan, blockers }, hasChanged)
    );
  }

  private hasWaitedTooLong(step: WaitStep, observations: readonly NodeObservation[]): boolean {
    const { waitedSeconds, endedBecause } = this.waits.check(stepKey(step), step, observations);
    this.options.onEvent?.({ kind: "waiting", step, waitedSeconds });
    if (endedBecause === undefined) return false;
    const unjoined = isEtcdStep(step) ? this.joiners.giveUp(step.node, observations) : undefined;
    const timedOut = fault("wait-failed", step.node, `node ${step.node}: ${endedBecause}: ${step.reason}`);
    this.giveUpStep(step, unjoined === undefined ? timedOut : fault("member-not-joined", step.node, unjoined));
    return true;
  }

  /** Starts timing a wait. The time runs until the next `choose`, so it includes the next observation. */
  beginWait(step: WaitStep): void {
    this.waits.begin(stepKey(step), this.options.clock.nowMs());
  }

  /** Ends a wait that cannot succeed. */
  giveUpWait(step: WaitStep, failure: Finding): void {
    this.turns.fail(step);
    this.giveUpStep(step, failure);
  }

  record(step: ChangeStep, outcome: StepOutcome): void {
    // The step may have restarted the kubelet or another service, so reset all timeouts.
    if (outcome.kind === "done" || outcome.kind === "interrupted") this.waits.reset();
    if (outcome.kind !== "locked") this.locks.end(step.node);
    // A member that fails to start gets one retry in each run.
    if (outcome.kind === "done" && isEtcdStep(step) && step.isRetry === true) this.retried.add(step.node);
    switch (outcome.kind) {
      case "done":
        this.applied.push(step);
        // The old file must be loaded too. The plan reports why it was needed.
        if (isTakeBack(step)) this.resume(step.node);
        this.passing.reset();
        this.api.reset();
        if (step.kind === "etcdStartMember") this.retries.noteMemberStart(step.node);
        if (disturbsClients(step)) this.clientsDisturbedAtMs.set(step.node, this.options.clock.nowMs());
        if (isEtcdStep(step)) this.joiners.note(step);
        if (changesEtcd(step)) this.etcdChangedAtMs = this.options.clock.nowMs();
        this.turns.note(step);
        return;
      case "interrupted":
        if (this.count(step.node) >= interruptionsMax) this.giveUp(stepFailure(step, outcome.message), step);
        return;
      case "failed":
        this.turns.fail(step);
        this.giveUpStep(step, stepFailure(step, outcome.message));
        return;
      case "changed":
        // The step changed nothing, so plan again.
        if (this.keepsChanging(stepKey(step))) this.giveUpStep(step, stepFailure(step, outcome.message));
        return;
      case "locked":
        if (this.locks.waitedSeconds(step.node) > lockWaitSeconds)
          this.giveUp(stepFailure(step, outcome.message), step);
        return;
    }
  }

  /** Checks whether a precondition has failed too often, and for too long, to be transient. */
  private keepsChanging(key: string): boolean {
    const nowMs = this.options.clock.nowMs();
    const sinceMs = this.changedAtMs.get(key) ?? nowMs;
    this.changedAtMs.set(key, sinceMs);
    return this.count(key) >= changesMax && nowMs - sinceMs >= (changesMax - 1) * this.pollMs;
  }

  private count(key: string): number {
    const count = (this.counts.get(key) ?? 0) + 1;
    this.counts.set(key, count);
    return count;
  }

  // Normally the run gives up on the whole node, because the rest of the node's plan is no longer valid. For two kinds of step, only
  // the failed step is skipped, because no other step depends on it. These are a step that archives a stray manifest, and a step for a
  // server that runs under a service manager (such as monit).
  private giveUpStep(step: Step, failure: Finding): void {
    const isServer = isAboutServer(step);
    if (step.kind !== "archiveStrayManifest" && !isServer) {
      this.giveUp(failure, step);
      return;
    }
    this.skipped.add(stepKey(step));
    // Do not wait for a service that failed to start.
    if (isServer) this.skipped.add(`waitForService ${step.node} ${subjectOf(step)}`);
    this.failed.push(failure);
  }

  private resume(node: string): void {
    if (this.givenUp.delete(node)) this.failed = this.failed.filter(({ where }) => where !== node);
  }

  private giveUp(failure: Finding, step?: Step): void {
    if (step !== undefined && isTakeBack(step)) this.skipped.add(stepKey(step));
    this.givenUp.add(failure.where);
    this.failed.push(failure);
  }
}

function stepFailure({ node }: Step, message: string): Finding {
  return fault("step-failed", node, `node ${node}: ${message}`, { evidence: message });
}
