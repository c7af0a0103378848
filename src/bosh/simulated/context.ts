// What every part of the simulated director is given: time, the world, tasks, locks and names for new things.
import type { Prng } from "../../core/prng";
import type { SimulatedDirector } from "./simulated-director";
import type { SimulatedTask, TaskWork, Work } from "./tasks";
import { nameOf, type SimulatedDeployment, type SimulatedInstance, whereOf } from "./world";

export type DirectorContext = Pick<
  SimulatedDirector,
  | ("clock" | "world" | "timings" | "tasks" | "locks" | "events" | "problems")
  | ("prng" | "vmNames" | "vmHooks" | "shellHooks" | "gateway" | "version" | "phaseListeners")
>;

export interface TaskContext extends DirectorContext {
  readonly task: SimulatedTask;
}

export interface DeploymentContext extends TaskContext {
  readonly deployment: SimulatedDeployment;
}

/** Told of VMs that come and go, so that a real host in place of a simulated one can follow. */
export interface VmHooks {
  readonly deleted: (instance: SimulatedInstance) => void;
  readonly created: (instance: SimulatedInstance) => void;
}

/** Told of each user that is made or removed, so that a real sshd in front of the simulated one can follow. */
export interface ShellHooks {
  readonly created: (instance: SimulatedInstance, user: string, publicKey: string) => void;
  readonly removed: (instance: SimulatedInstance, user: string) => void;
}

export interface ProposedGateway {
  readonly host: string;
  readonly user: string;
}

export function drawUuid(prng: Prng): string {
  return drawHex(prng, 32).replace(/^(.{8})(.{4}).(.{3}).(.{3})/, "$1-$2-4$3-a$4-");
}

export function drawHex(prng: Prng, digits: number): string {
  return Array.from({ length: digits }, () => prng.integer(0, 15).toString(16)).join("");
}

/** One of the pieces of a stage. */
export interface Piece {
  readonly stage: string;
  readonly name: string;
  /** Default: the only one. */
  readonly index?: number;
  readonly total?: number | null;
  readonly tags?: readonly string[];
}

/** What every event of a piece has. */
export function eventOf({ stage, name, index = 1, total = 1, tags = [] }: Piece): object {
  return { stage, tags, total, task: name, index };
}

/** Source: cloudfoundry/bosh director lib/bosh/director/event_log.rb. One piece of a stage: `started`, then the work, then `finished` or `failed`. */
export function* tracked({ tasks, task }: TaskContext, piece: Piece, work: () => Work): Work {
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

/** Work under the deployment's lock, which is waited for up to `waitMs`. */
export function underLock(context: DeploymentContext, waitMs: number, work: () => TaskWork): TaskWork {
  return context.locks.whileHolding(context.task, "deployment", context.deployment.name, waitMs, work);
}

/** Work on an instance that stands in `bosh events`. */
export function written(context: DirectorContext, instance: SimulatedInstance, action: string, work: () => Work): Work {
  const subject = { action, objectType: "instance", objectName: nameOf(instance), ...whereOf(context.world, instance) };
  return context.events.around(() => subject, work);
}

export function* pause(ms: number): Work {
  if (ms > 0) yield ms;
}
