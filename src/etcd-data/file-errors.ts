// Builds the errors for an etcd database that cannot be read or written.

import { advice, quorate } from "../core/advice";
import { inputError, type RecoveryError } from "../core/errors";

export function damagedError(path: string, problem: string): RecoveryError {
  return inputError(`${path} is damaged: ${problem}`, {
    hint: advice`use another copy or an older backup; for the files of a member that has no other copy, run ${quorate("salvage")}`,
  });
}

/** Runs file operations, and converts an error of the operating system to a RecoveryError that names the file. */
export function withFileErrors<T>(verb: "read" | "write", path: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (!(error instanceof Error && "syscall" in error)) throw error;
    const hint =
      verb === "read"
        ? "check the path and the file's permissions"
        : "check that the directory exists, is writable and has enough free space";
    throw inputError(`could not ${verb} ${path}: ${error.message.split(",")[0]}`, { hint, cause: error });
  }
}
