// Rehearses the plans for random etcd clusters and faults. A failing run is minimized and saved as a scenario.

import { setImmediate } from "node:timers/promises";
import type { EtcdPlanner } from "../../src/control-plane/plan/propose/etcd";
import { createPrng } from "../../src/core/prng";
import { explore } from "../../src/simulator/rehearsal/explore";
import { rehearse } from "../../src/simulator/rehearsal/node-rehearsal";
import { setUpScenario } from "../../src/simulator/rehearsal/scenario-subject";
import { describeRehearsal } from "../../src/simulator/rehearsal/summary";
import type { Scenario } from "../../src/simulator/scenario";
import type { Exploration, Failure, Tried } from "./exploration";
import { renderFound, renderScenario } from "./found-file";

const name = "etcd-rehearsals";
const runsOfTurn = 10;
const casesMax = 100;
const seedMax = 2 ** 31 - 1;

/** Explores with the real planner, or with another one. */
export function etcdRehearsals(planner?: EtcdPlanner): Exploration {
  return {
    name,
    run: async (seed) => {
      const all: Tried[] = [];
      for (let run = 0; run < runsOfTurn; run += 1) {
        const own = createPrng(String(seed)).fork(`run ${run}`).integer(1, seedMax);
        all.push(await runSeed(own, planner));
        // A search blocks the event loop, so yield to let ^C through.
        await setImmediate();
      }
      return {
        seeds: all.length,
        cases: all.reduce((sum, { cases }) => sum + cases, 0),
        failures: all.flatMap(({ failures }) => failures),
      };
    },
    replay: async (file) => {
      if (file.kind === "scenario") return searchWhole(file.scenario, planner);
      if (file.kind === "episode") return "the file does not contain a scenario";
      return (await runSeed(file.found.seed, planner)).failures[0]?.words;
    },
  };
}

async function runSeed(seed: number, planner: EtcdPlanner | undefined): Promise<Tried> {
  try {
    const { cases, failures } = await explore({
      seed: String(seed),
      runs: 1,
      casesMax,
      ...(planner === undefined ? {} : { parts: { planEtcd: planner } }),
    });
    return {
      seeds: 1,
      cases,
      failures: await Promise.all(failures.map(({ scenario }) => failureOf(scenario, seed, planner))),
    };
  } catch (error) {
    // The planner and the simulator must never throw, for any cluster.
    const words = error instanceof Error ? (error.stack ?? error.message) : String(error);
    return { seeds: 1, cases: 1, failures: [failureOfSeed(seed, words)] };
  }
}

async function failureOf(scenario: Scenario, seed: number, planner: EtcdPlanner | undefined): Promise<Failure> {
  const words = await searchWhole(scenario, planner);
  if (words === undefined) return failureOfSeed(seed, "the run violates a rule, but its minimized scenario does not");
  return { name: `${name}-${seed}`, text: renderScenario(scenario, words), words };
}

function failureOfSeed(seed: number, words: string): Failure {
  return { name: `${name}-${seed}`, text: renderFound({ exploration: name, seed, error: words }), words };
}

/** Tries every case of the scenario until one fails. The original run tried only a sample. */
async function searchWhole(scenario: Scenario, planner: EtcdPlanner | undefined): Promise<string | undefined> {
  const { subject, world } = setUpScenario(scenario);
  const parts = planner === undefined ? {} : { planEtcd: planner };
  const rehearsal = await rehearse({ ...subject, ...parts }, world, { failuresMax: 1 });
  return rehearsal.failures.length === 0 ? undefined : describeRehearsal(rehearsal).join("\n");
}
