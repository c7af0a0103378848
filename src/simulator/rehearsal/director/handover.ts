// Handles refusals that need manual action in a BOSH rehearsal (a simulated repair with injected faults). A refusal is accepted only if
// the simulated state justifies it. The simulated operator then takes the suggested next step. So even after a refusal, the rehearsal
// must end with a restored deployment.

import type { BoshBlocker } from "../../../bosh/bosh-plan";
import { instanceName } from "../../../bosh/deployment";
import { hasFeature } from "../../../bosh/simulated/versions";
import type { SimulatedInstance } from "../../../bosh/simulated/world";
import { knownFields } from "../../../core/known-fields";
import type { DirectorStartState } from "./round";

export interface Handover {
  /**
   * `start`: the jobs are stopped, and the director is too old to start them on one instance only.
   * `admin`: the VM must be deleted, which requires `bosh.admin`.
   */
  readonly need: "start" | "admin";
  readonly instance: SimulatedInstance;
}

/** Returns the manual action that this refusal needs, or undefined if the state does not justify the refusal. */
export function handoverFor(beginning: DirectorStartState, { reason, where }: BoshBlocker): Handover | undefined {
  const { director, deployment, scopes } = beginning;
  const instance = deployment.instances.find((candidate) => instanceName(candidate) === where);
  const vm = instance?.vm;
  if (instance === undefined || vm === undefined) return undefined;
  // Quorate starts or recreates a single instance only if the director's task list shows which instance such a task is for.
  const canRecreate = hasFeature(director.version, "update-instance-task");
  const isStartRefused = reason === "needs-whole-deployment" && !canRecreate;
  if (isStartRefused && vm.isStopped && instance.state === "started") return { need: "start", instance };
  const isDetached = vm.isStopped && instance.disks.some(({ isActive, isMounted }) => isActive && !isMounted);
  const needsDeletion =
    isDetached ||
    vm.processes.some(({ hasJobDirectory, isStuck }) => !hasJobDirectory || (isStuck === true && !canRecreate));
  const isAdmin = scopes?.includes("bosh.admin") ?? true;
  return reason === "not-carried-out" && needsDeletion && !isAdmin ? { need: "admin", instance } : undefined;
}

/** Runs `bosh start` for the instance. If `bosh start` would roll back a failed deploy, reruns the failed deploy instead. */
export function startByHand({ director, deployment }: DirectorStartState, instance: SimulatedInstance): void {
  const person = { user: "colleague", contextId: "" };
  if (hasFeature(director.version, "start-and-stop-actions")) {
    const change = { instance, action: "start", isHard: false, isUnresponsiveIgnored: false } as const;
    director.startSingleChange(deployment.name, change, person);
    return;
  }
  const newVersion = deployment.instances.find(({ deployed }) => deployed !== undefined)?.deployed;
  const isTarget = (candidate: SimulatedInstance) => candidate === instance;
  const request = { isTarget, state: "started", isFix: false, isDryRun: false } as const;
  director.startConverge(deployment.name, { ...request, ...knownFields({ newVersion }) }, person);
}
