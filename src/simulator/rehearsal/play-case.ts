// Runs one case of a rehearsal: starts from a partly applied plan, injects a fault, runs `up`, clears the fault and runs `up` again.
// The checkers verify every effect (one action within a step).

import type { ConvergeResult } from "../../control-plane/converge/round";
import { type ChangeStep, effectsOf, subjectOf } from "../../control-plane/step";
import { etcdStepKind, isEtcdStep } from "../../etcd/steps";
import { advance } from "../advance";
import { checkEffect } from "../checkers/effects";
import { checkEnd, checkGoesOn, type UpEnd, upEndOf } from "../checkers/end";
import { checkFaultAlone, isDiskLost } from "../checkers/fault-alone";
import { checkHarm, checkRun } from "../checkers/repair";
import type { Violation } from "../checkers/violation";
import { memberOn } from "../etcd-on-nodes";
import { type Fault, injectFault } from "../faults";
import { type AppliedEffect, complete, runStep, type Scripts, withOrphan } from "../script";
import { simulatedClock } from "../simulated-nodes";
import { isFullyModelled, memoryWorld, nodeOf, type World } from "../world";
import type { InjectedFault, StepInProgress } from "./injected-faults";
import { clusterOf, runUp, type Subject } from "./subject";
import { WorldCache } from "./world-cache";

/** An interruption point in the plan, after a number of effects. */
export interface InterruptionPoint {
  /** Descriptions of the effects applied so far. */
  readonly effects: readonly string[];
  readonly world: World;
  /** The step in progress; undefined between steps. */
  readonly under: StepInProgress | undefined;
}

/** Called when each step finishes, with its error if it failed. */
export type StepEndListener = (step: ChangeStep, refusal: string | undefined) => void;

/** When the fault was injected: before planning ("seen"), before the script's precondition check ("asked"), or later ("blind"). */
type FaultTiming = "seen" | "asked" | "blind";

/** A step's script that keeps running on its node after the operator has disconnected. `ends` says whether it completes the step. */
type Orphan = StepInProgress & { readonly ends: "completes" | "dies" };

// Longer than any wait in `up`, and longer than the kubelet's maximum back-off.
const quietSeconds = 900;
const roundsMax = 3;
const operator = { holder: "first", host: "laptop" };

/** Runs the cases of one rehearsal, and caches the result of `up` for each starting world (the state of the simulated cluster). */
export class Cases {
  plans = 0;
  private readonly known = new Map<string, UpEnd & { readonly violations: readonly Violation[] }>();
  private readonly memory = new WorldCache();
  private firstSeen: World;
  private struckNode: string | undefined;

  constructor(
    readonly subject: Subject,
    readonly start: World,
  ) {
    this.firstSeen = start;
  }

  /**
   * Runs one case. The result is deterministic, so a failing case can be replayed to record its steps. `healed` is the outcome after
   * the fault was cleared, or undefined if it cannot be cleared.
   */
  async play({ world, under, effects }: InterruptionPoint, extra: InjectedFault, onStep?: StepEndListener) {
    const violations: Violation[] = [];
    this.firstSeen = this.start;
    this.struckNode = extra.kind === "fault" ? extra.fault.node : undefined;
    const up = async (from: World, orphan?: Orphan["ends"]): Promise<UpEnd> => {
      const end = await this.up(from, onStep, orphan && under && { ...under, ends: orphan });
      violations.push(...end.violations);
      return end;
    };
    const finish = async (end: UpEnd, heal?: Fault) => {
      const healed = await this.heal(end, heal, up);
      if (healed !== undefined) violations.push(...checkGoesOn(this.subject, healed, roundsMax));
      return { end, healed, violations };
    };
    switch (extra.kind) {
      case "nothing":
        return finish(await up(continueScript(world, under, this.watch("seen", violations, onStep))));
      case "operator-killed":
        return finish(await up(world));
      case "script-orphaned":
        return finish(await up(world, "completes"));
      case "step-hangs":
        return finish(await up(world, "dies"));
      case "fault": {
        if (extra.isLate) return finish(await this.injectDuringWait(world, extra, violations, up));
        // The fault counts as injected before the precondition check ("asked") only if the member on the step's node is running. If that
        // member starts only after the observation, the planner did not know that the step would take a running member down.
        const isAsked = under?.done === 0 && (memberOn(world, under.step.node)?.isRunning ?? true);
        const faulted = injectFault(world, extra.fault);
        // Losing a disk kills the script on that node. Any other script keeps running.
        const isDead = isDiskLost(extra.fault) && under?.step.node === extra.fault.node;
        // If a script could not know about the fault, the checkers blame the fault for the result, and not the script.
        const struck = isDead
          ? faulted
          : continueScript(faulted, under, this.watch(isAsked ? "asked" : "blind", violations, onStep));
        if (effects.length === 0 && !isAsked) this.firstSeen = struck;
        const end = await up(struck);
        const isBlind = under !== undefined && !isAsked;
        violations.push(
          ...checkFaultAlone(clusterOf(this.subject), this.start, {
            struck,
            end: end.world,
            fault: extra.fault,
            isBlind,
          }),
        );
        return finish(end, extra.heal);
      }
    }
  }

  /** Runs `up` to completion. If an orphaned script is still running, waits for it and runs `up` again. */
  async up(
    from: World,
    onStep?: StepEndListener,
    orphan?: Orphan,
  ): Promise<UpEnd & { readonly violations: readonly Violation[] }> {
    const key = onStep === undefined && orphan === undefined ? this.memory.keyOf(from) : undefined;
    const known = key === undefined ? undefined : this.known.get(key);
    if (known !== undefined) return known;
    const violations: Violation[] = [];
    const scripts = this.watch("seen", violations, onStep);
    const holder = memoryWorld(orphan ? withOrphan(from, orphan.step, operator, orphan.done, orphan.ends) : from);
    const run = async () => {
      const { result, violations: seen } = await runUp(
        this.subject,
        holder,
        {
          onEvent: ({ kind }) => {
            if (kind === "planned") this.plans += 1;
          },
          onEffect: scripts.onEffect,
        },
        this.memory,
      );
      violations.push(...seen);
      return result;
    };
    let before = from;
    let result = await run();
    if (orphan !== undefined) {
      const { script } = nodeOf(holder.read(), orphan.step.node);
      const clock = simulatedClock(holder, scripts);
      await clock.sleep((script?.endsAtMs ?? 0) - clock.nowMs());
      before = holder.read();
      result = await run();
    }
    const end = upEndOf(result, holder.read());
    violations.push(...checkEnd(this.subject, this.start, end));
    if (result !== undefined && isFullyModelled(from))
      violations.push(...(await this.checkNodes(before, result, holder.read())));
    const found = { ...end, violations };
    if (key !== undefined) this.known.set(key, found);
    return found;
  }

  /** Checks the result of `up` on fully modeled nodes (nodes with a simulated kubelet), after its changes have had time to take effect. */
  private async checkNodes(before: World, result: ConvergeResult, ended: World): Promise<readonly Violation[]> {
    const holder = memoryWorld(ended);
    const { result: second } = await runUp(this.subject, holder);
    if (second === undefined) return [];
    const after = advance(holder.read(), quietSeconds);
    const control = advance(before, (after.timeMs - before.timeMs) / 1000);
    return checkRun({ controlPlane: this.subject.controlPlane, before, after, control, result, second });
  }

  /** Injects a fault during a wait, then runs `up` again. */
  private async injectDuringWait(
    world: World,
    { fault }: Extract<InjectedFault, { kind: "fault" }>,
    violations: Violation[],
    up: (from: World) => Promise<UpEnd>,
  ): Promise<UpEnd> {
    const holder = memoryWorld(world);
    let injectedAtMs: number | undefined;
    const inject = async () => {
      if (injectedAtMs !== undefined) return;
      injectedAtMs = holder.read().timeMs;
      await holder.change((now) => ({ world: injectFault(now, fault), result: undefined }));
    };
    const { violations: seen } = await runUp(this.subject, holder, {
      onEffect: this.watch("seen", violations, undefined).onEffect,
      watchClock: (clock) => ({
        nowMs: clock.nowMs,
        sleep: async (ms) => {
          await clock.sleep(ms / 2);
          await inject();
          await clock.sleep(ms / 2);
        },
      }),
    });
    await inject();
    const struck = holder.read();
    const { timeMs } = world;
    const untilMs = injectedAtMs ?? timeMs;
    const alone = injectFault(advance(world, (untilMs - timeMs) / 1000), fault);
    const control = advance(alone, (struck.timeMs - untilMs) / 1000);
    violations.push(...seen, ...checkHarm({ after: struck, control }));
    return up(struck);
  }

  /** Clears the fault and runs `up`. On fully modeled nodes, retries until the run succeeds or refuses. */
  private async heal(
    { world }: UpEnd,
    heal: Fault | undefined,
    up: (from: World) => Promise<UpEnd>,
  ): Promise<UpEnd | undefined> {
    const healed = heal === undefined ? world : injectFault(world, heal);
    if (!isFullyModelled(world)) return heal === undefined ? undefined : up(healed);
    let end = await up(advance(healed, quietSeconds));
    for (let round = 1; round < roundsMax && end.kind === "stuck"; round += 1)
      end = await up(advance(end.world, quietSeconds));
    return end;
  }

  private watch(timing: FaultTiming, violations: Violation[], onStep: StepEndListener | undefined): Scripts {
    const { applyEtcd } = this.subject;
    return {
      ...(applyEtcd === undefined ? {} : { applyEtcd }),
      onEffect: (effect) => {
        const { step, index, error } = effect;
        if (error !== undefined || index === effectsOf(step).length - 1) onStep?.(step, error);
        if (error === undefined) violations.push(...this.judge(effect, timing));
      },
    };
  }

  private judge({ step, index, before, after }: AppliedEffect, timing: FaultTiming): readonly Violation[] {
    const subject = clusterOf(this.subject);
    const firstSeen = this.firstSeen.etcd;
    if (!isEtcdStep(step) || subject === undefined || firstSeen === undefined) return [];
    const effect = etcdStepKind(step).effects[index];
    if (effect === undefined || before.etcd === undefined || after.etcd === undefined) return [];
    // On a node without a member, a step can only stop the API server.
    if (!Object.hasOwn(before.etcd.nodes, step.node)) return [];
    const act = {
      subject,
      firstSeen,
      before: before.etcd,
      after: after.etcd,
      step,
      effect,
      index,
      isBlind: timing !== "seen",
      isAsked: timing === "asked",
      struckNode: this.struckNode,
    };
    return checkEffect(act);
  }
}

/** Runs the rest of the script in progress, if there is one. */
function continueScript(world: World, under: StepInProgress | undefined, scripts: Scripts): World {
  if (under === undefined) return world;
  const { step, done } = under;
  return (done === 0 ? runStep(world, step, operator, scripts) : complete(world, step, done, undefined, scripts)).world;
}

export function describeStep(step: ChangeStep): string {
  return `${step.kind} ${subjectOf(step)} on ${step.node}`;
}
