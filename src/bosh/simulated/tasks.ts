// The simulated director's task engine: queue, workers, states and event output. A task's work is a generator that yields the
// milliseconds to wait. The work between two yields is atomic, and a restart or cancellation can happen at any yield.
// Source: cloudfoundry/bosh director lib/bosh/director/job_runner.rb, api/task_helper.rb, event_log.rb.
import type { VirtualClock } from "../../core/virtual-clock";

/** A generator that runs in virtual time and yields the milliseconds to wait. */
export type Work<Result = void> = Generator<number, Result, void>;

/** A task's work. Its return value is the short result text. */
export type TaskWork = Work<string>;

export interface SimulatedTask {
  readonly id: number;
  readonly type: string;
  readonly description: string;
  readonly deployment: string | undefined;
  readonly user: string;
  readonly contextId: string;
  /** The teams of its deployment. */
  readonly teams: readonly string[];
  /** When the task was queued, started or finished, whichever happened last. Task lists are sorted by this time. */
  changedAtMs: number;
  state: "queued" | "processing" | "cancelling" | "done" | "error" | "cancelled" | "timeout";
  startedAtSecs: number | undefined;
  finishedAtSecs: number | undefined;
  /** Undefined until the task finishes, and after a timeout. A long result is truncated. */
  result: string | undefined;
  /** NDJSON. */
  eventOutput: string;
  resultOutput: string;
  /** The time of its worker's last checkpoint (heartbeat). */
  checkpointAtMs: number;
}

export interface TaskRequest
  extends Pick<SimulatedTask, "type" | "description" | "deployment" | "user" | "contextId" | "teams"> {
  readonly work: (task: SimulatedTask) => TaskWork;
}

/** An error that fails a task, with the director's error code. */
export class TaskError extends Error {
  constructor(
    readonly code: number,
    message: string,
  ) {
    super(message);
  }
}

/** An error raised by a cloud check's problem handler. It closes the problem, whereas a CPI or agent error leaves the problem open. */
export class HandlerError extends TaskError {
  constructor(message: string) {
    super(100, message);
  }
}

// A task that has missed six 30 s checkpoints is marked as timed out the next time it is read.
const checkpointSilenceMs = 180_000;
const resultCharactersMax = 128;

/** Truncates a long result at a word boundary. */
function truncate(result: string): string {
  const text = result.trim().slice(0, resultCharactersMax + 1);
  return text.length > resultCharactersMax ? `${text.replace(/\s+?(\S+)?$/, "")}...` : text;
}

/** Queues tasks and runs them in virtual time. */
export class TaskEngine {
  private readonly all = new Map<number, SimulatedTask>();
  private readonly waiting: { readonly task: SimulatedTask; readonly work: TaskRequest["work"] }[] = [];
  private busyWorkers = 0;
  /** The task whose work is currently executing. */
  atWork: SimulatedTask | undefined;
  /** Counts turns. A turn is one run of a task's work, from one yield to the next. The director changes VMs only during a turn. */
  turns = 0;
  /** Counts director restarts. Work from an earlier generation is dropped instead of resumed. */
  private generation = 0;

  constructor(
    private readonly clock: VirtualClock,
    private nextId: number,
    private readonly workers: number,
    private readonly queueMs: number,
  ) {}

  start(request: TaskRequest): SimulatedTask {
    const { work, ...fields } = request;
    const task: SimulatedTask = {
      ...fields,
      id: this.nextId,
      state: "queued",
      startedAtSecs: undefined,
      finishedAtSecs: undefined,
      changedAtMs: this.clock.nowMs(),
      result: undefined,
      eventOutput: "",
      resultOutput: "",
      checkpointAtMs: this.clock.nowMs(),
    };
    this.nextId += 1;
    this.all.set(task.id, task);
    this.waiting.push({ task, work });
    this.clock.after(this.queueMs, () => this.dispatch());
    return task;
  }

  /** Finds a task by id, and first marks it as timed out if necessary. */
  find(id: number): SimulatedTask | undefined {
    const task = this.all.get(id);
    if (task !== undefined) this.expire(task);
    return task;
  }

  /** Returns all tasks, newest first. */
  list(): readonly SimulatedTask[] {
    const tasks = [...this.all.values()].reverse();
    for (const task of tasks) this.expire(task);
    return tasks;
  }

  /** Asks a task to stop at its next yield. Returns false if it has already finished. */
  cancel(task: SimulatedTask): boolean {
    if (task.state !== "queued" && task.state !== "processing") return task.state === "cancelling";
    task.state = "cancelling";
    return true;
  }

  /** Simulates a restart of the director's processes. Running work is abandoned without cleanup, and queued tasks stay queued. */
  restart(): void {
    this.generation += 1;
    this.busyWorkers = 0;
    for (const task of this.all.values()) {
      if (this.isAlive(task.id)) task.checkpointAtMs = this.clock.nowMs();
    }
    this.clock.after(this.queueMs, () => this.dispatch());
  }

  /** Checks whether a live worker is processing the task. */
  isAlive(taskId: number): boolean {
    const task = this.all.get(taskId);
    return task !== undefined && task.checkpointAtMs === Number.POSITIVE_INFINITY;
  }

  emit(task: SimulatedTask, event: object): void {
    task.eventOutput += `${JSON.stringify({ time: this.nowSecs(), ...event })}\n`;
  }

  private nowSecs(): number {
    return Math.floor(this.clock.nowMs() / 1000);
  }

  private expire(task: SimulatedTask): void {
    if (task.state !== "processing" && task.state !== "cancelling") return;
    if (this.clock.nowMs() - task.checkpointAtMs <= checkpointSilenceMs) return;
    task.state = "timeout";
    task.finishedAtSecs = Math.floor(task.changedAtMs / 1000);
  }

  private dispatch(): void {
    while (this.busyWorkers < this.workers) {
      const next = this.waiting.shift();
      if (next === undefined) return;
      const { task, work } = next;
      if (task.state === "cancelling") {
        this.finish(task, "cancelled", "task was cancelled", new TaskError(10001, `Task ${task.id} cancelled`));
        continue;
      }
      this.busyWorkers += 1;
      task.state = "processing";
      task.startedAtSecs = this.nowSecs();
      task.changedAtMs = this.clock.nowMs();
      // Infinity stands for a live worker, which checkpoints continuously. A director restart replaces it with the time of the restart.
      task.checkpointAtMs = Number.POSITIVE_INFINITY;
      this.advance(task, work(task), this.generation);
    }
  }

  private advance(task: SimulatedTask, work: TaskWork, generation: number): void {
    if (generation !== this.generation) return;
    let step: IteratorResult<number, string>;
    this.atWork = task;
    this.turns += 1;
    try {
      step = task.state === "cancelling" ? work.throw(new TaskError(10001, `Task ${task.id} cancelled`)) : work.next();
    } catch (error) {
      if (!(error instanceof TaskError)) throw error;
      this.finish(task, error.code === 10001 ? "cancelled" : "error", error.message, error);
      this.release();
      return;
    } finally {
      this.atWork = undefined;
    }
    if (step.done === true) {
      this.finish(task, "done", step.value, undefined);
      this.release();
      return;
    }
    this.clock.after(step.value, () => this.advance(task, work, generation));
  }

  private release(): void {
    this.busyWorkers -= 1;
    this.dispatch();
  }

  private finish(
    task: SimulatedTask,
    state: "done" | "error" | "cancelled",
    result: string,
    error: TaskError | undefined,
  ): void {
    // Write all output before the final state, because a client reads the state first.
    if (error !== undefined) this.emit(task, { error: { code: error.code, message: error.message } });
    task.result = truncate(result);
    task.changedAtMs = this.clock.nowMs();
    task.state = state;
    task.finishedAtSecs = this.nowSecs();
    task.checkpointAtMs = this.clock.nowMs();
  }
}
