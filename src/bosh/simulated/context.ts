// The context shared by all parts of the simulated director: the clock, the world (deployments, VMs, disks and zones), tasks, locks
// and id generators.

import type { Prng } from "../../core/prng";
import type { VirtualClock } from "../../core/virtual-clock";
import type { DirectorEventLog } from "./events";
import type { LockTable } from "./locks";
import type { ProblemStore } from "./problems";
import type { SimulatedTask, TaskEngine, TaskWork, Work } from "./tasks";
import type { DirectorTimings } from "./timings";
import type { SimulatedWorld } from "./world";
import { eventLocationOf, nameOf, type SimulatedDeployment, type SimulatedInstance } from "./world";

export interface DirectorContext {
  readonly clock: VirtualClock;
  readonly world: SimulatedWorld;
  readonly timings: DirectorTimings;
  readonly tasks: TaskEngine;
  readonly locks: LockTable;
  readonly events: DirectorEventLog;
  readonly problems: ProblemStore;
  readonly prng: Prng;
  readonly vmNames: Prng;
  readonly vmHooks: VmHooks;
  readonly shellHooks: ShellHooks;
  readonly gateway: ProposedGateway | undefined;
  readonly version: string;
  readonly phaseListeners: Set<(phase: string, instance: SimulatedInstance) => void>;
}

export interface TaskContext extends DirectorContext {
  readonly task: SimulatedTask;
}

export interface DeploymentContext extends TaskContext {
  readonly deployment: SimulatedDeployment;
}

/** Called when a simulated VM is deleted or created. If a real host stands in for that VM, the hooks can apply the same change to it. */
export interface VmHooks {
  readonly deleted: (instance: SimulatedInstance) => void;
  readonly created: (instance: SimulatedInstance) => void;
  readonly rebooted?: (instance: SimulatedInstance) => void;
}

/** Called when an ssh user is created or removed. If a real sshd stands in for the VM, the hooks can apply the same change there. */
export interface ShellHooks {
  readonly created: (instance: SimulatedInstance, user: string, publicKey: string) => void;
  readonly removed: (instance: SimulatedInstance, user: string) => void;
}

export interface ProposedGateway {
  readonly host: string;
  readonly user: string;
}

/** One step of a stage in a task's event log. */
export interface StageStep {
  readonly stage: string;
  readonly name: string;
  /** Default: step 1 of 1. */
  readonly index?: number;
  readonly total?: number | null;
  readonly tags?: readonly string[];
}

/** Returns the fields common to all events of a step. */
export function eventOf({ stage, name, index = 1, total = 1, tags = [] }: StageStep): object {
  return { stage, tags, total, task: name, index };
}

/**
 * Runs one step of a stage, and emits `started` before it and `finished` or `failed` after it.
 * Source: cloudfoundry/bosh director lib/bosh/director/event_log.rb.
 */
export function* tracked({ tasks, task }: TaskContext, piece: StageStep, work: () => Work): Work {
  const event = eventOf(piece);
  tasks.emit(task, { ...event, state: "started", progress: 0 });
  try {
    yield* work();
  } catch (error) {
    const message = error instanceof Error ? error.message : String(error);
    tasks.emit(task, { ...event, state: "failed", progress: 100, data: { error: message } });
    throw error;
  }
  tasks.emit(task, { ...event, state: "finished", progress: 100 });
}

/** Runs `work` under the deployment lock. Waits up to `waitMs` for the lock. */
export function underLock(context: DeploymentContext, waitMs: number, work: () => TaskWork): TaskWork {
  return context.locks.whileHolding(context.task, "deployment", context.deployment.name, waitMs, work);
}

/** Runs `work` on an instance and records it in `bosh events`. */
export function withInstanceEvents(
  context: DirectorContext,
  instance: SimulatedInstance,
  action: string,
  work: () => Work,
): Work {
  const subject = {
    action,
    objectType: "instance",
    objectName: nameOf(instance),
    ...eventLocationOf(context.world, instance),
  };
  return context.events.around(() => subject, work);
}

export function* pause(ms: number): Work {
  if (ms > 0) yield ms;
}

/** The user who sent a request, and the context id to store on its task. */
export interface Requester {
  readonly user: string;
  readonly contextId: string;
}
