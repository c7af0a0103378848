// Stores a stack's history as one file per run that may have made changes. Runs are never deleted. The files are next to the state,
// or on this machine if the backend is remote.

import * as fs from "node:fs";
import { hostname } from "node:os";
import * as path from "node:path";
import { z } from "zod";
import { userName } from "../core/account";
import { advice, quorate } from "../core/advice";
import { replaceFile } from "../core/durable-file";
import { inputError } from "../core/errors";
import { parsedJson } from "../core/json";
import { packageVersion } from "../core/package-root";
import type { FoundStack } from "../engine/stack";
import { type UpRun, upRunSchema } from "../reports/up-run";

const keptRunSchema = z.object({
  version: z.literal(1),
  id: z.string().describe("The start time in UTC, such as 20261223T175501Z."),
  command: z.enum(["up", "refresh", "destroy", "restore", "restore-files", "undo", "undelete"]),
  tool: z.literal("pulumi").optional().describe("Absent if a quorate command started the run."),
  user: z.string(),
  host: z.string().describe("The machine that started the run."),
  quorate: z.string().describe("The quorate version."),
  isOver: z.boolean().describe("False if the run is still in progress or was killed."),
  run: upRunSchema,
});

export type SavedRun = Readonly<z.infer<typeof keptRunSchema>>;

/** Saves a run and returns its ID. To update the saved run later, pass that ID as `given`. */
export function saveRun(
  stack: FoundStack,
  command: SavedRun["command"],
  run: UpRun,
  isOver: boolean,
  given?: string,
  tool?: SavedRun["tool"],
) {
  const folder = folderOf(stack);
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const id = given ?? newId(folder, run.startedAtMs);
  const kept: SavedRun = { version: 1, id, command, tool, ...currentRunAuthor(), isOver, run };
  const file = path.join(folder, `${id}.json`);
  if (given === undefined) fs.writeFileSync(file, "", { mode: 0o600, flag: "wx" });
  replaceFile(file, `${JSON.stringify(kept)}\n`, { backup: false });
  return id;
}

/** How often a run is saved, so that the steps of a killed run are recorded too. */
export const saveIntervalMs = 1000;

/** Returns a function that saves one run repeatedly and returns its ID. A failure is reported once, and never stops the repair. */
export function runSaver(
  stack: FoundStack,
  command: SavedRun["command"],
  warn: (text: string) => void,
  tool?: SavedRun["tool"],
) {
  let id: string | undefined;
  let hasWarned = false;
  return (read: () => UpRun, isOver: boolean): string | undefined => {
    try {
      id = saveRun(stack, command, read(), isOver, id, tool);
    } catch (error) {
      if (!hasWarned) warn(`could not save this run in the history: ${(error as Error).message}`);
      hasWarned = true;
    }
    return id;
  };
}

/** Returns a stack's runs, newest first. Skips files that are not valid run records. */
export function listRuns(stack: FoundStack): readonly SavedRun[] {
  return runIds(stack).flatMap((id) => readRun(stack, id) ?? []);
}

/** Returns the run with this ID. @throws RecoveryError "input" if it is not found. */
export function findRun(stack: FoundStack, id: string): SavedRun {
  const ids = runIds(stack);
  const found = ids.includes(id) ? readRun(stack, id) : undefined;
  if (found !== undefined) return found;
  const [newest] = ids;
  throw inputError(`run ${id} not found in stack ${stack.name}`, {
    hint:
      newest === undefined
        ? "this stack has no runs yet"
        : advice`run ${quorate("history")} to list the runs; the latest is ${newest}`,
  });
}

/** Returns a stack's run IDs, newest first. Skips the temporary files of writes in progress. */
export function runIds(stack: FoundStack): readonly string[] {
  const folder = folderOf(stack);
  const entries = fs.existsSync(folder) ? fs.readdirSync(folder, { withFileTypes: true }) : [];
  return entries
    .flatMap((entry) => (entry.isFile() ? (/^(\w[\w-]*)\.json$/.exec(entry.name)?.[1] ?? []) : []))
    .sort()
    .reverse();
}

function readRun(stack: FoundStack, id: string): SavedRun | undefined {
  return keptRunSchema.safeParse(parsedJson(fs.readFileSync(path.join(folderOf(stack), `${id}.json`), "utf8"))).data;
}

function folderOf({ backend, project, name }: FoundStack): string {
  return path.join(backend.root, ".quorate", "runs", project.name, name);
}

/** Returns an unused ID. Runs that start in the same second get a numeric suffix. */
function newId(folder: string, startedAtMs: number): string {
  const time = new Date(startedAtMs).toISOString().replace(/[-:]|\.\d+/g, "");
  for (let number = 1; ; number += 1) {
    const id = number === 1 ? time : `${time}-${number}`;
    if (!fs.existsSync(path.join(folder, `${id}.json`))) return id;
  }
}

/** Returns the current user, host and quorate version. */
export function currentRunAuthor(): Pick<SavedRun, "user" | "host" | "quorate"> {
  return { user: process.env.SUDO_USER ?? userName(), host: hostname(), quorate: packageVersion() };
}
