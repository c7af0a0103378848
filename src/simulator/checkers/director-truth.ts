// Safety checks for a simulated run of `up`. They examine what really happened on the simulated director, whichever request caused it.

import { isSameInstance } from "../../bosh/deployment";
import { operatorName } from "../../bosh/simulated/direct-access";
import { type SimulatedInstance, shortName } from "../../bosh/simulated/world";
import { type BoshStep, changedInstances } from "../../bosh/step";
import { type DirectorStartState, isInstanceUp, type RoundEnd, titleOf } from "../rehearsal/director/round";
import type { Violation } from "./violation";

const verbs = { stop: "stopped", delete: "deleted the VM of", create: "created a VM for", reboot: "rebooted" };

/** Tracks all runs of `up` in one simulated failure scenario. */
export class DirectorTruth {
  /** Each step, with the id of the newest task at the time the step started. */
  private readonly steps: { readonly step: BoshStep; readonly afterTaskId: number }[] = [];
  private downAtLastObservation: readonly SimulatedInstance[] = [];

  constructor(private readonly beginning: DirectorStartState) {}

  stepStarted(step: BoshStep): void {
    this.steps.push({ step, afterTaskId: this.beginning.director.tasks.list()[0]?.id ?? 0 });
  }

  observationStarted(): void {
    const { director, deployment } = this.beginning;
    this.downAtLastObservation = deployment.instances.filter((instance) => !isInstanceUp(director, instance));
  }

  /**
   * Checks the operator's tasks. A task may stop, delete, create or reboot only the instances that its step names. It must never start an
   * instance's jobs without the persistent disk.
   */
  checkOperations(): readonly Violation[] {
    const violations: Violation[] = [];
    for (const { kind, instance, task } of this.beginning.director.world.operations) {
      if (task.user !== operatorName) continue;
      if (kind === "start-without-disk") {
        const text = `task ${task.id} started the jobs of ${shortName(instance)} without its persistent disk`;
        violations.push({ checker: "disk-before-jobs", text });
        continue;
      }
      const step = this.steps.findLast(({ afterTaskId }) => afterTaskId < task.id)?.step;
      if (step !== undefined && changedInstances(step).some((named) => isSameInstance(named, instance))) continue;
      const cause = step === undefined ? "outside any step" : `in step '${titleOf(step)}'`;
      const text = `task ${task.id} (${task.description}) ${verbs[kind]} ${shortName(instance)} ${cause}`;
      violations.push({ checker: "plan-only", text });
    }
    return violations;
  }

  /** Checks that a run does not report success while an instance is down. Ignores instances that failed after the last observation. */
  checkAllClear(round: RoundEnd): readonly Violation[] {
    if (round.kind === "broken") return [];
    const { plan, failures } = round.result;
    if (failures.length + plan.drifts.length + plan.blockers.length + plan.putOff.length > 0) return [];
    return this.downAtLastObservation
      .filter((instance) => !isInstanceUp(this.beginning.director, instance))
      .map((instance) => ({
        checker: "true-all-clear",
        text: `the run reported success while ${shortName(instance)} was not running`,
      }));
  }
}
