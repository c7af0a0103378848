// Runs the tests (`npm test`, `npm run test:lab`, ...), and prints the totals on the last line.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { core } from "./core-list";
import { filesFor } from "./runner/changes";
import { saveDurations, secondsOf } from "./runner/durations";
import { changedFiles, currentCommit, recentChanges, recentCommits, workTreeName } from "./runner/git";
import { print, runMain, UsageError } from "./runner/main";
import { type FileResult, ResultStore } from "./runner/result-store";
import { hasFailure } from "./runner/results";
import { runCoreEntry, runFiles, stoppedAtLimit } from "./runner/run-files";
import { cacheHome } from "./runner/run-mocha";
import { inBatches, withinLimit } from "./runner/schedule";
import { summarize } from "./runner/summary";
import { minutesLeft, parseLimitMs, setTimeLimit, withTimeout } from "./runner/time-limit";
import { allFiles, filesOf, isAlwaysRun, specOf, tierOf, tiers } from "./tiers";

const root = resolve(__dirname, "..");

const usage = `usage: test/run.ts (all | core | ${tiers.map(({ name }) => name).join(" | ")})... [test/PATH...] [OPTION...]
       test/run.ts --changed [BASE]

  test/PATH          run only the files whose path starts like this
  --changed [BASE]   run the fast, integration and long tiers, and the real tests that the changes since BASE affect
  --whole            run every case of every matrix, instead of one of each kind
  --within MINUTES   run what fits: the tests of the last ${recentCommits} commits' changes, then a sample
  --resume           keep the results, and skip the files that have one for this commit
  --retry            with kept results: run the files with a failed or skipped test again
  --summary          with kept results: print them, and run nothing
  --save-durations   record how long the files took, in test/durations.json`;

function parse(args: readonly string[]) {
  const flag = { type: "boolean" } as const;
  const flags = {
    changed: flag,
    whole: flag,
    resume: flag,
    retry: flag,
    summary: flag,
    "save-durations": flag,
    help: flag,
  };
  const { values, positionals } = parseArgs({
    args,
    allowPositionals: true,
    options: { ...flags, within: { type: "string" } },
  });
  return {
    ...values,
    limitMs: parseLimitMs(values.within),
    words: positionals.map((word) => word.replace(/^\.\//, "")),
  };
}

type Options = ReturnType<typeof parse>;

function select({ changed, words }: Options) {
  if (changed) {
    if (words.length > 1) throw new UsageError("--changed takes one commit, and no tier or path");
    const affected = filesFor(changedFiles(root, words[0]));
    return { entries: [], files: [...new Set([...allFiles().filter(isAlwaysRun), ...filesOf("long"), ...affected])] };
  }
  const paths = words.filter((word) => !["all", "core", ...tiers.map(({ name }) => name)].includes(word));
  const isWanted = (file: string) => paths.length === 0 || paths.some((path) => specOf(file).startsWith(path));
  const entries = words.includes("core") ? core.filter(({ file }) => isWanted(file)) : [];
  const files = allFiles().filter((file) => (words.includes("all") || words.includes(tierOf(file))) && isWanted(file));
  const specs = [...entries.map(({ file }) => file), ...files].map(specOf);
  const unknown = paths.find((path) => !specs.some((spec) => spec.startsWith(path)));
  if (unknown !== undefined || words.length === 0)
    throw new UsageError(`no test of the selected tiers matches '${unknown ?? ""}'\n${usage}`);
  return { entries, files };
}

/** Results are reused only for the same sources and the same settings. */
function keptResultsDirectory({ whole }: Options): string {
  const variables = Object.entries(process.env).filter(([name]) => /^(CI$|QUORATE_TEST_(?!LABS|UNTIL))/.test(name));
  const settings = createHash("sha256").update(JSON.stringify([whole, process.version, variables.sort()]));
  return join(cacheHome, "quorate/test-results", `${workTreeName(root)}-${settings.digest("hex").slice(0, 6)}`);
}

/** Returns what has no result yet. A file that the core ran whole has one. */
function remaining({ entries, files }: ReturnType<typeof select>, results: readonly FileResult[]) {
  const whole = results.filter((result) => core.find(({ name }) => name === result.core)?.only === undefined);
  return {
    entries: entries.filter(({ name }) => !results.some((result) => result.core === name)),
    files: files.filter((file) => !whole.some((result) => result.file === file)),
  };
}

/** The fast and integration tiers have fixed seeds. The other tiers vary with the commit. */
const varyingSeed = process.env.QUORATE_TEST_SEED ?? currentCommit(root) ?? "no commit";

function schedule(files: readonly string[], { limitMs }: Options, stopped: AbortSignal) {
  if (limitMs === undefined) return { batches: inBatches(files), signal: stopped };
  setTimeLimit(Date.now() + limitMs);
  const affected = recentChanges(root).map(filesFor);
  return {
    batches: withinLimit({ files, affected, seed: varyingSeed, secondsLeft: () => minutesLeft() * 60, secondsOf }),
    signal: withTimeout(stopped, limitMs),
  };
}

async function* runSelected({ entries, files }: ReturnType<typeof select>, options: Options, stopped: AbortSignal) {
  // Build once here, because many tests start the compiled CLI in parallel.
  const built = spawnSync(process.execPath, [join(root, "bin/build.js"), "--if-changed"], { stdio: "inherit" });
  if (built.status !== 0) throw new UsageError("could not build dist/");
  const running: Promise<readonly FileResult[]>[] = [];
  for (const entry of entries) {
    if (stopped.aborted) break;
    const run = runCoreEntry(entry, Boolean(process.env.CI), { signal: stopped });
    if (entry.runsBeside) running.push(run);
    else yield run;
  }
  yield* running;
  const { batches, signal } = schedule(files, options, stopped);
  for (const batch of batches) {
    if (signal.aborted) return;
    const seed = isAlwaysRun(batch[0] ?? "") ? undefined : varyingSeed;
    const variables = {
      ...(seed !== undefined && { QUORATE_TEST_SEED: seed }),
      ...(options.whole && { QUORATE_TEST_ALL: "1" }),
    };
    const startMs = Date.now();
    const results = await runFiles(batch, { variables, signal });
    const seconds = Math.round((Date.now() - startMs) / 1000);
    yield results.length === 0 && !stopped.aborted ? batch.map((file) => stoppedAtLimit(file, seconds)) : results;
    const note = seed === undefined ? "" : `; QUORATE_TEST_SEED=${seed}`;
    print(`== ${signal.aborted ? "stopped after" : "took"} ${seconds} s${note}`);
  }
}

async function main(args: readonly string[], stopped: AbortSignal): Promise<number> {
  const options = parse(args);
  if (options.help) {
    print(usage);
    return 0;
  }
  const selected = select(options);
  const ownDirectory = options.resume ? keptResultsDirectory(options) : undefined;
  const kept = process.env.QUORATE_TEST_RESULTS ?? ownDirectory;
  const folder = mkdtempSync(join(tmpdir(), "qr-"));
  process.env.QUORATE_TEST_LABS ??= join(folder, "labs");
  try {
    const store = new ResultStore(kept ?? folder);
    const settled = store
      .read()
      .filter(({ tests }) => !options.retry || tests.every(({ state }) => state === "passed"));
    if (!options.summary) {
      for await (const batch of runSelected(remaining(selected, settled), options, stopped)) {
        if (options.resume && keptResultsDirectory(options) !== ownDirectory)
          throw new UsageError(
            "the work tree has changed during the run: revert the change to resume, or test a separate clone",
          );
        for (const result of batch) store.save(result);
      }
    }
    const results = store.read();
    if (options["save-durations"]) saveDurations(results);
    if (options.resume)
      print(
        "",
        `The results are kept in ${kept}. The same command continues; --retry also repeats failures and skips.`,
      );
    const { entries, files } = remaining(selected, results);
    print(...summarize(results, [...entries.map(({ file }) => file), ...files]));
    const isUnfinished = options.within === undefined && entries.length + files.length > 0;
    return isUnfinished || results.some(({ tests }) => hasFailure(tests)) ? 1 : 0;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

runMain(main);
