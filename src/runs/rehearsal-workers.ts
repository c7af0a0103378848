// Runs a rehearsal (a simulation of a plan with injected faults) on several cores. The main thread works forward from the first case, and
// the workers work backward from the last. The main thread uses a worker's result if it is ready, and otherwise runs the case itself.
// So the main thread never waits, and a failed worker only costs time.

import { availableParallelism } from "node:os";
import { join } from "node:path";
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from "node:worker_threads";
import { packageRoot } from "../core/package-root";
import type { DrillFile } from "../simulator/drill/kinds";
import type { rehearseLive } from "../simulator/rehearsal/live-subject";
import type { PlayedCase, SearchOptions } from "../simulator/rehearsal/search";

/** Everything that a thread needs to generate the same cases in the same order. */
export type RehearsalJob =
  | { readonly kind: "drill"; readonly file: DrillFile; readonly options: Pick<SearchOptions, "sample"> }
  | { readonly kind: "live"; readonly given: Readonly<Parameters<typeof rehearseLive>> };

export interface ThreadData {
  readonly job: RehearsalJob;
  /** A shared counter: the number of cases that workers have claimed from the end. */
  readonly taken: Int32Array;
  /** Carries the index and result of each case to the main thread. */
  readonly port: MessagePort;
}

/** More threads would add little speed, because threads do not share their plan caches. */
const threadsMax = 4;
/** The delay before workers start. A rehearsal that is shorter than this would finish before a worker could return its first case. */
const workerDelayMs = 200;

export async function withWorkers<T>(
  job: RehearsalJob,
  rehearse: (options: Pick<SearchOptions, "share">) => Promise<T>,
): Promise<T> {
  const taken = new Int32Array(new SharedArrayBuffer(Int32Array.BYTES_PER_ELEMENT));
  const played = new Map<number, PlayedCase>();
  const workers: { readonly worker: Worker; readonly port: MessagePort }[] = [];
  const count = Math.min(availableParallelism(), threadsMax) - 1;
  const startedAt = Date.now();
  const start = () => {
    const { port1, port2 } = new MessageChannel();
    const workerData: ThreadData = { job, taken, port: port2 };
    const worker = new Worker(join(packageRoot, "dist/rehearsal-thread.js"), {
      workerData,
      transferList: [port2],
      execArgv: [],
    });
    // Ignore worker errors: the main thread runs the same case, hits the same error and reports it.
    return { worker: worker.on("error", () => undefined), port: port1 };
  };
  try {
    return await rehearse({
      share: async (index, _total, play) => {
        while (workers.length < count && Date.now() - startedAt > workerDelayMs) workers.push(start());
        for (const { port } of workers)
          for (let next = receiveMessageOnPort(port); next !== undefined; next = receiveMessageOnPort(port))
            played.set(...(next.message as [number, PlayedCase]));
        return played.get(index) ?? play(index);
      },
    });
  } finally {
    await Promise.all(workers.map(({ worker }) => worker.terminate()));
  }
}
