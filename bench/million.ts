// `npm run bench:million [cases] [seed]`: so many simulated prefixes of plans with one more fault, of random clusters. Prints
// what it went through and how long that took; ends with 1 if a rule was broken.

import { Coverage } from "../src/simulator/rehearsal/coverage";
import { describeExploration, type Exploration, explore } from "../src/simulator/rehearsal/explore";

const [wantedText = "1000000", seed = "million"] = process.argv.slice(2);
const wanted = Number(wantedText);
// Runs of one batch: often enough to tell how far it is.
const batchRuns = 200;
// A plan of a large cluster has thousands of cases; so many of it leave room for other plans.
const casesMax = 400;

async function main(): Promise<void> {
  const begunMs = Date.now();
  let all: Exploration = {
    seed,
    runs: 0,
    cases: 0,
    plans: 0,
    failures: [],
    coverage: new Coverage(),
  };
  for (let batch = 0; all.cases < wanted; batch += 1) {
    const more = await explore({ seed: `${seed}-${batch}`, runs: batchRuns, casesMax });
    all = {
      seed,
      runs: all.runs + more.runs,
      cases: all.cases + more.cases,
      plans: all.plans + more.plans,
      failures: [...all.failures, ...more.failures],
      coverage: all.coverage.plus(more.coverage),
    };
    const minutes = (Date.now() - begunMs) / 60_000;
    process.stderr.write(
      `${all.cases} of ${wanted} cases after ${minutes.toFixed(1)} min, ${all.failures.length} broken\n`,
    );
  }
  const seconds = (Date.now() - begunMs) / 1000;
  process.stdout.write(
    `${[...describeExploration(all), ...all.coverage.describe()].join("\n")}\n${all.cases} prefixes of plans with one more fault in ${seconds.toFixed(0)} s, ${((seconds * 1e6) / all.cases / 1000).toFixed(2)} ms each: ${all.failures.length} broke a rule\n`,
  );
  process.exitCode = all.failures.length === 0 ? 0 : 1;
}

void main();
