// The environment of a control-plane drill: advances simulated nodes second by second and runs the real repair loop of `up` on them.
// Service health and manual actions are in control-plane-view.ts.

import type { Plan } from "../../control-plane/control-plane-plan";
import type { ConvergeEvent } from "../../control-plane/converge/round";
import { driftFinding } from "../../control-plane/plan/report/drift-finding";
import { type ChangeStep, guideStep, isNodeInTitle, type Step } from "../../control-plane/step";
import { unreachable } from "../../core/errors";
import { oneLine } from "../../core/printable";
import type { DrillPlace } from "../../reports/drill";
import { advance } from "../advance";
import { trueCluster } from "../checkers/truth";
import { describeFault, type Fault, injectFault } from "../faults";
import { declareMove } from "../readdress";
import { planOf, runUp, type Subject } from "../rehearsal/subject";
import { aroundSteps } from "../simulated-nodes";
import type { World, WorldHolder } from "../world";
import {
  applyManualAction,
  availableManualActions,
  type ControlPlaneAction,
  controlPlaneServiceHealth,
  etcdLine,
  placesOf,
  takesWrites,
} from "./control-plane-view";
import {
  type DrillChoice,
  type DrillEnvironment,
  isPlanned,
  type PlannedAction,
  planLines,
  plannedChoices,
} from "./environment";
import type { DrillRecord, DrillServiceStatus } from "./record";

export interface ControlPlaneEnvironmentOptions {
  readonly pollSeconds: number;
  /** Returns the extra time that a step takes. Default: 0. */
  readonly stepSeconds?: (step: { readonly kind: string }) => number;
  /** Names of the parameters that determine how long a repair takes. They are shown with the events. */
  readonly parameters: readonly string[];
  /** Names of the parameters that determine how long a service is down. */
  readonly behind: readonly string[];
  /**
   * Counts the lost writes. `writes` is the number of acknowledged writes; the drill counts one for each second in which etcd accepts
   * writes. `revision` is the highest revision that etcd had reached by the time of the last fault.
   */
  readonly lostWrites: (
    world: World,
    acknowledged: { readonly writes: number; readonly revision: number },
  ) => { readonly lost: number; readonly detail: string };
  readonly renderStep: ((step: ChangeStep) => string) | undefined;
}

const nothingPlanned: Plan = { drifts: [], steps: [], blockers: [], problems: [], notes: [] };

export class ControlPlaneEnvironment implements DrillEnvironment<Fault, PlannedAction | ControlPlaneAction> {
  /** Holds the simulated state. After every change, from any caller, it calls the `everySecond` callback once per elapsed second. */
  private readonly holder: WorldHolder = {
    read: () => this.world,
    change: async (make) => {
      const { world, result } = make(this.world);
      this.world = world;
      this.hearSeconds();
      return result;
    },
  };
  private readonly beganMs: number;
  private heardMs: number;
  private hear: () => void = () => {};
  private lastPlan: Plan = nothingPlanned;
  private readonly acknowledged = { writes: 0, revision: 0 };

  constructor(
    private subject: Subject,
    private world: World,
    private readonly how: ControlPlaneEnvironmentOptions,
  ) {
    this.beganMs = world.timeMs;
    this.heardMs = world.timeMs;
  }

  nowSeconds(): number {
    return Math.round((this.world.timeMs - this.beganMs) / 1000);
  }

  async wait(seconds: number): Promise<void> {
    for (let left = seconds; left > 0; left -= 1) {
      await this.holder.change((world) => ({ world: advance(world, Math.min(1, left)), result: undefined }));
    }
  }

  everySecond(run: () => void): void {
    this.hear = run;
  }

  inject(fault: Fault): { readonly id: string; readonly text: string } {
    // When a node's address changes, the simulated operator also updates the address in the declaration.
    if (fault.kind === "address-changed") {
      const { address = "" } = this.world.nodes[fault.node] ?? {};
      const controlPlane = declareMove(this.subject.controlPlane, fault.node, address, fault.address);
      this.subject = { ...this.subject, controlPlane };
    }
    this.world = injectFault(this.world, fault);
    const { revision = 0 } = (this.world.etcd && trueCluster(this.world.etcd)) ?? {};
    this.acknowledged.revision = Math.max(this.acknowledged.revision, revision);
    return { id: fault.kind === "member-fault" ? fault.fault.kind : fault.kind, text: describeFault(fault) };
  }

  async act(action: PlannedAction | ControlPlaneAction, record: DrillRecord): Promise<void> {
    if (isPlanned(action)) return this.up(record, action.kind === "one-step");
    const { title, command, error } = await this.holder.change((world) => {
      const { world: next, ...done } = applyManualAction(world, action);
      return { world: next, result: done };
    });
    const end = record.begin(title, command);
    const addEvent = record.beginEvent();
    await this.wait(1);
    end(error === undefined ? "done" : "failed", error ?? etcdLine(this.world));
    const text = error === undefined ? title : `${title}: ${error}`;
    addEvent({ kind: "operator", id: action.kind, text });
  }

  async refreshPlan(): Promise<void> {
    this.lastPlan = planOf(this.subject, this.world);
  }

  plan(): readonly string[] {
    const { steps, blockers, problems } = this.lastPlan;
    return planLines(
      steps.map((step) => `${titleOf(step)}: ${step.reason}`),
      blockers,
      problems.map(({ cause }) => `cannot be fixed automatically: ${cause}`),
    );
  }

  options(): readonly (DrillChoice & { readonly action: PlannedAction | ControlPlaneAction })[] {
    const [step] = this.lastPlan.steps;
    const quorum = `unchanged (${etcdLine(this.world)})`;
    const next = step && { title: `${titleOf(step)}: ${step.reason}`, quorum };
    return [...plannedChoices(next, quorum), ...availableManualActions(this.world)];
  }

  services(): readonly DrillServiceStatus[] {
    return controlPlaneServiceHealth(this.world).map((judged) => ({ ...judged, parameters: this.how.behind }));
  }

  quorum(): string {
    return etcdLine(this.world);
  }

  places(): readonly DrillPlace[] {
    return placesOf(this.world);
  }

  lostWrites(): { readonly lost: number; readonly detail: string } {
    return this.how.lostWrites(this.world, this.acknowledged);
  }

  private async up(record: DrillRecord, isOneStep: boolean): Promise<void> {
    const seen = { looked: false, stepped: false };
    let ending: ReturnType<DrillRecord["begin"]> | undefined;
    let addStepEvent: ReturnType<DrillRecord["beginEvent"]> | undefined;
    const onEvent = (event: ConvergeEvent): void => {
      switch (event.kind) {
        case "planned":
          this.lastPlan = event.plan;
          if (!seen.looked)
            record.addEvent({
              kind: "alert",
              id: "looked",
              text: describeFindings(event.plan),
              parameters: ["reaction"],
            });
          seen.looked = true;
          return;
        case "step-started":
          ending = record.begin(titleOf(event.step), this.how.renderStep?.(event.step), event.step.reason);
          addStepEvent = record.beginEvent();
          return;
        case "step-ended": {
          const { outcome, step } = event;
          const message = outcome.kind === "done" ? etcdLine(this.world) : outcome.message;
          ending?.(outcome.kind === "done" ? "done" : "failed", message);
          const end = outcome.kind === "done" ? "" : `: ${message}`;
          addStepEvent?.({ kind: "operator", id: step.kind, text: `${titleOf(step)}: ${step.reason}${end}` });
          seen.stepped = true;
          return;
        }
        case "waiting":
        case "waiting-for-node":
          seen.stepped = seen.stepped || event.waitedSeconds > 0;
          return;
        default:
          unreachable(event);
      }
    };
    const { stepSeconds = () => 0, pollSeconds, parameters } = this.how;
    const { result } = await runUp(this.subject, this.holder, {
      // A step takes effect after its duration has elapsed.
      watchNodes: (nodes) => aroundSteps(nodes, (step) => this.wait(stepSeconds(step))),
      watchClock: (clock) => ({ nowMs: clock.nowMs, sleep: (ms) => this.wait(ms / 1000) }),
      pollMs: pollSeconds * 1000,
      onEvent,
      isCancelled: () => isOneStep && seen.stepped,
    });
    if (result === undefined) return;
    this.lastPlan = result.plan;
    if (!isOneStep) record.conclude(result.failures, result.plan.blockers, parameters);
  }

  private hearSeconds(): void {
    for (; this.world.timeMs - this.heardMs >= 1000; this.heardMs += 1000) {
      if (takesWrites(this.world)) this.acknowledged.writes += 1;
      this.hear();
    }
  }
}

function describeFindings({ drifts, blockers, problems }: Plan): string {
  const evidence = drifts.flatMap((drift) =>
    "evidence" in drift && drift.evidence !== undefined ? [drift.evidence] : [],
  );
  const differences = [
    ...drifts.map((drift) => driftFinding(drift)).map(({ where, cause }) => `${where}: ${oneLine(cause, ", ")}`),
    ...evidence,
  ];
  const obstacles = [...blockers.map(({ reason }) => `refused: ${reason}`), ...problems.map(({ cause }) => cause)];
  const findings = [...new Set([...differences, ...obstacles])];
  return `quorate checks the nodes: ${findings.length === 0 ? "everything is in sync" : findings.join("; ")}`;
}

function titleOf(step: Step): string {
  const { title } = guideStep(step);
  return isNodeInTitle(step) ? title : `${title} on ${step.node}`;
}
