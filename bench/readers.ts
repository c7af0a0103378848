// `npm run bench:readers [inputs] [seed]`: tests the parsers of external input, which the code calls readers. First it truncates recorded
// outputs of the probe (the script that inspects a node) at every byte. Then it fuzzes every parser and prints one table row for each.
// Exits with 1 on a failure. For each kind of fuzzing failure, it saves one example to a file for `npm run explore -- --replay FILE`.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createPrng } from "../src/core/prng";
import { renderFound, slugOf } from "../test/explore/found-file";
import { CutJudge, cutsOf, lateSections } from "../test/readers/cuts";
import type { Reader } from "../test/readers/reader";
import { cpuMsMax, type Reading, readers, readSeeds, readsAnything } from "../test/readers/reading";
import { kubeadmProbes, podProbes, unitProbes } from "../test/readers/recorded-probes";

const [wantedText = "2000000", seed = "readers"] = process.argv.slice(2);
const wanted = Number(wantedText);
/** Readers take turns. A turn ends after `count` inputs or `turnMs`, so fast readers get more inputs than slow readers. */
const turn = { count: 500, turnMs: 25 };
const reportEveryMs = 60_000;
const foundDirectory = join(__dirname, "../test/scenarios/found");

/** The totals for one reader. */
interface Totals {
  readonly reader: Reader;
  next: number;
  inputs: number;
  refused: number;
  ms: number;
  slowest: Reading | undefined;
  /** One example per kind of failure, keyed by the error text with its numbers masked. */
  readonly broken: Map<string, Reading>;
}

const allTotals = readers.map((reader): Totals => {
  const next = createPrng(`${seed} ${reader.name}`).integer(0, 2 ** 30);
  return { reader, next, inputs: 0, refused: 0, ms: 0, slowest: undefined, broken: new Map() };
});

function addReading(totals: Totals, reading: Reading): void {
  totals.next = reading.seed + 1;
  totals.inputs += 1;
  totals.ms += reading.ms;
  if (reading.outcome === "refused") totals.refused += 1;
  if (totals.slowest === undefined || reading.ms > totals.slowest.ms) totals.slowest = reading;
  if (reading.outcome !== "broken") return;
  const kind = (reading.why ?? "").split("\n").slice(0, 6).join("\n").replace(/\d+/g, "#");
  if (totals.broken.has(kind)) return;
  totals.broken.set(kind, reading);
  process.stderr.write(
    `BROKEN: ${totals.reader.name}, seed ${reading.seed}: ${reading.why}\n  replay: ${saveFailure(totals.reader, reading)}\n`,
  );
}

function saveFailure({ name }: Reader, reading: Reading): string {
  mkdirSync(foundDirectory, { recursive: true });
  const file = join(foundDirectory, `parsers-${slugOf(name)}-${reading.seed}.yaml`);
  const input = { reader: name, seed: reading.seed };
  const found = { exploration: "parsers", property: readsAnything.name, seed: reading.seed, input };
  writeFileSync(file, renderFound({ ...found, error: reading.why ?? "" }));
  return `npm run explore -- --replay ${file}`;
}

function table(): string {
  const rows = allTotals.map(({ reader, inputs, refused, ms, slowest, broken }) => {
    const each = inputs === 0 ? 0 : (ms / inputs) * 1000;
    const numbers = [inputs, refused, each.toFixed(0), (slowest?.ms ?? 0).toFixed(0), broken.size];
    return [reader.name.padEnd(36), ...numbers.map((number) => String(number).padStart(9))].join(" ");
  });
  const head = [
    "reader".padEnd(36),
    ...["inputs", "refused", "µs each", "ms worst", "broken"].map((word) => word.padStart(9)),
  ];
  return `${[head.join(" "), ...rows].join("\n")}\n`;
}

// The YAML parser warns about many inputs that it still accepts.
process.removeAllListeners("warning");

/**
 * Damages every recorded probe output in two ways: it marks each section as timed out, and it truncates the output at every byte.
 * Returns how often a damaged output looks healthier than the complete output.
 */
function judgeCuts(): number {
  let [all, healthier] = [0, 0];
  for (const probe of [...unitProbes, ...podProbes, ...kubeadmProbes]) {
    const judge = new CutJudge(probe);
    let cuts = 0;
    for (const make of [lateSections(probe), cutsOf(probe)])
      for (const cut of make) {
        cuts += 1;
        for (const why of judge.findHealthier(cut)) {
          healthier += 1;
          if (healthier <= 100) process.stdout.write(`HEALTHIER: ${probe.name}, ${cut.node}, ${cut.place}: ${why}\n`);
        }
      }
    process.stdout.write(`${probe.name}: ${cuts} cuts\n`);
    all += cuts;
  }
  process.stdout.write(`${healthier} of ${all} cuts looked healthier than the complete output\n`);
  return healthier;
}

async function sendInputs(): Promise<number> {
  let reportedMs = Date.now();
  let isStopped = false;
  // On SIGTERM, stop and print the results so far.
  process.once("SIGTERM", () => {
    isStopped = true;
  });
  for (let inputs = 0; ;) {
    for (const totals of allTotals) {
      const count = Math.min(turn.count, wanted - inputs);
      if (count <= 0 || isStopped) return inputs;
      const readings = readSeeds(totals.reader, totals.next, { ...turn, count });
      for (const reading of readings) addReading(totals, reading);
      inputs += readings.length;
    }
    if (Date.now() - reportedMs >= reportEveryMs) {
      reportedMs = Date.now();
      process.stderr.write(`${inputs} of ${wanted} inputs after ${minutes()}\n`);
    }
    // Yield to the event loop so that the signal handler can run.
    await new Promise((resolve) => setImmediate(resolve));
  }
}

const startedMs = Date.now();
const minutes = () => `${((Date.now() - startedMs) / 60_000).toFixed(1)} min`;
const healthier = judgeCuts();
void sendInputs().then((inputs) => {
  const broken = allTotals.reduce((all, totals) => all + totals.broken.size, 0);
  process.stdout.write(
    `${table()}${inputs} inputs and all cuts in ${minutes()}, ${cpuMsMax} ms of CPU allowed per input: ${broken} kinds of failure
`,
  );
  process.exitCode = broken + healthier === 0 ? 0 : 1;
});
