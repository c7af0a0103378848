// A worker thread of a parallel rehearsal (a simulation of a plan with injected faults). Workers run the cases from last to first, while
// the main thread runs them from first to last.

import { workerData } from "node:worker_threads";
import { rehearseLive } from "../simulator/rehearsal/live-subject";
import { rehearseDrill } from "../simulator/rehearsal/rehearse-drill";
import type { SearchOptions } from "../simulator/rehearsal/search";
import type { ThreadData } from "./rehearsal-workers";

const { job, taken, port } = workerData as ThreadData;

const share: SearchOptions["share"] = async (_index, total, play) => {
  const index = total - 1 - Atomics.add(taken, 0, 1);
  if (index < 0) process.exit();
  const played = await play(index);
  port.postMessage([index, played]);
  return played;
};

if (job.kind === "live") {
  const [input, options] = job.given;
  void rehearseLive(input, { ...options, share });
} else {
  const noTitle = () => ({ title: "" });
  void rehearseDrill(job.file, { node: noTitle, bosh: noTitle }, { ...job.options, share });
}
