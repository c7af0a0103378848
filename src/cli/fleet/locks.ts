// Locks that prevent two operators or scheduled jobs from repairing a fleet at the same time, even if they repair different clusters.

import { lockedError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { localStateDirectory } from "../../core/state-directory";
import { type FileBackend, findBackend } from "../../engine/file-backend";
import { lockDirectory, lockHolders, takeLock } from "../../engine/lock";
import type { Project } from "../../engine/project";
import type { CommandContext } from "../context";

/** Returns the file backend, or undefined if the state is not stored in a local directory. */
function findFileBackend({ cwd, env }: CommandContext, project: Project): FileBackend | undefined {
  const backend = findBackend(project, cwd, env);
  return backend.isRemote === true ? undefined : backend;
}

/** Prevents concurrent `fleet up` runs. The lock is stored next to the state for a file backend, otherwise on this machine. */
export function lockFleet(context: CommandContext, project: Project) {
  const { root } = findFileBackend(context, project) ?? { root: localStateDirectory(context.env) };
  // "(fleet)" is not a valid stack name, so it cannot collide with a stack's lock.
  const place = [{ url: root, root }, project.name, "(fleet)"] as const;
  return takeLock(...place, {
    name: "the fleet",
    hint: `wait for the other \`fleet up\` to finish; if you are sure it is no longer running, delete the files in ${quoteWord(lockDirectory(...place))}`,
  });
}

/** @throws RecoveryError "locked" if any of these stacks is locked. Only locks in a file backend can be detected. */
export function requireStacksUnlocked(context: CommandContext, project: Project, stacks: readonly string[]): void {
  const backend = findFileBackend(context, project);
  for (const stack of stacks) {
    const holders = backend === undefined ? [] : lockHolders(backend, project.name, stack);
    if (holders.length > 0)
      throw lockedError(`stack ${stack} is locked by ${holders.join(" and ")}`, {
        hint: "wait for that run to finish, or list the clusters that are safe to repair at the same time",
      });
  }
}
