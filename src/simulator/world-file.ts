// Stores a world (the state of a simulated cluster) in a file shared by several processes: the CLI, the Pulumi plugin and a second
// operator. Each change takes a lock and replaces the file atomically, so readers never see a partly written file.

import * as fs from "node:fs";
import * as path from "node:path";
import { lock } from "proper-lockfile";
import { advice, quorate } from "../core/advice";
import { replaceFile } from "../core/durable-file";
import { inputError, isRecoveryError, lockedError } from "../core/errors";
import { parsedJson } from "../core/json";
import { limits } from "../core/limits";
import { plainMessages } from "../core/mistake";
import { readUserText } from "../core/user-file";
import { type World, type WorldHolder, worldSchema } from "./world";
import { migrateWorld } from "./world-version-1";

// A change takes milliseconds, so a lock this old belongs to a killed process and is taken over.
const staleMs = 5000;
// Wait about 20 seconds in total for other processes to release the lock.
const retries = { retries: 400, minTimeout: 5, maxTimeout: 50, factor: 1.2 };

/** Writes a new world file, replacing any existing one. */
export function createWorldFile(file: string, world: World): WorldHolder {
  fs.mkdirSync(path.dirname(file), { recursive: true });
  replaceFile(file, JSON.stringify(world), { backup: false });
  return openWorldFile(file);
}

/** Opens a world file. @throws RecoveryError "input" if the file is missing or invalid. */
export function openWorldFile(file: string): WorldHolder {
  // The clock and every observation read the file, so validate it only when its content changes.
  let text = readText(file);
  let known = parseWorld(file, text);
  const read = () => {
    const now = readText(file);
    if (now !== text) [text, known] = [now, parseWorld(file, now)];
    return known;
  };
  return {
    read,
    change: async (make) => {
      const release = await lockFile(file);
      try {
        const { world, result } = make(read());
        replaceFile(file, JSON.stringify(world), { backup: false });
        return result;
      } finally {
        await release();
      }
    },
  };
}

async function lockFile(file: string): Promise<() => Promise<void>> {
  try {
    return await lock(file, { stale: staleMs, retries });
  } catch (cause) {
    throw lockedError(`the simulated world ${file} is in use by another process`, {
      hint: "retry after that process has finished",
      cause,
    });
  }
}

function readText(file: string): string {
  try {
    return readUserText(file, limits.worldBytes);
  } catch (cause) {
    if (isRecoveryError(cause)) throw cause;
    throw inputError(`could not read the simulated world ${file}`, {
      hint: advice`run ${quorate("demo", "--keep")} to create one`,
      cause,
    });
  }
}

function parseWorld(file: string, text: string): World {
  const parsed = worldSchema.safeParse(migrateWorld(parsedJson(text)), plainMessages);
  if (parsed.success) return parsed.data;
  const problems = parsed.error.issues
    .slice(0, 5)
    .map(({ path: field, message }) =>
      field.length === 0 ? "the file must contain a JSON object" : `${field.join(".")}: ${message}`,
    );
  throw inputError(`invalid simulated world ${file}: the format does not match this version`, {
    problems,
    hint: advice`run ${quorate("demo", "--keep")} to create a new one`,
  });
}
