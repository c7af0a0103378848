// Finds what sessions leave on a node, which in these tests is this machine.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { waitUntil } from "../../lab/wait-until";

/** Returns the temporary directories that sessions reported in their output. */
export function directoriesIn(output: string): readonly string[] {
  return [...output.matchAll(/ directory (\/\S+)\n/g)].map(([, path = ""]) => path);
}

/** Returns the command lines of the processes whose environment contains the text. */
export function processesWithVariable(text: string): readonly string[] {
  return readdirSync("/proc")
    .filter((name) => /^\d+$/.test(name))
    .flatMap((pid) => {
      try {
        const isOurs = readFileSync(`/proc/${pid}/environ`, "latin1").includes(text);
        return isOurs ? [readFileSync(`/proc/${pid}/cmdline`, "latin1").replaceAll("\0", " ")] : [];
      } catch {
        // The process has exited, or belongs to another user.
        return [];
      }
    });
}

/** Waits until the directories are gone, and so is every process that was started through the sshd with this root directory. */
export async function untilNothingIsLeft(sshdRoot: string, directories: readonly string[]): Promise<void> {
  const left = () => [...directories.filter(existsSync), ...processesWithVariable(`HOME=${sshdRoot}\0`)];
  await waitUntil("the sessions to end", async () => (left().length === 0 ? true : undefined), {
    deadlineMs: 90_000,
  }).catch((error: unknown) => {
    throw new Error(`left on the node: ${left().join("; ")}`, { cause: error });
  });
}
