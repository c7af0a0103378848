// One of the other threads of rehearsal-team.ts.

import { workerData } from "node:worker_threads";
import { rehearseLive } from "../simulator/rehearsal/live-subject";
import { rehearseDrill } from "../simulator/rehearsal/rehearse-drill";
import type { SearchOptions } from "../simulator/rehearsal/search";
import type { ThreadData } from "./rehearsal-team";

const { job, taken, port } = workerData as ThreadData;

const share: SearchOptions["share"] = async (_index, inAll, play) => {
  const index = inAll - 1 - Atomics.add(taken, 0, 1);
  if (index < 0) process.exit();
  const played = await play(index);
  port.postMessage([index, played]);
  return played;
};

if (job.kind === "live") {
  const [input, options] = job.given;
  void rehearseLive(input, { ...options, share });
} else {
  const unshown = () => ({ title: "" });
  void rehearseDrill(job.file, { node: unshown, bosh: unshown }, { ...job.options, share });
}
