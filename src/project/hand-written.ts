// Tells a command whether its stack is declared by a hand-written program, so that its advice refers to the right file.

import { isRecoveryError } from "../core/errors";
import { adviceForProgram } from "../core/program-advice";
import { findStack, type StackLocation } from "../engine/stack";
import { StackConfig } from "../engine/stack-config";
import { isHandWritten } from "../runs/hand-written";

/** Adapts the next steps of findings or blockers. */
export function adviceFor<Advised extends Parameters<typeof adviceForProgram>[0]>(
  location: StackLocation,
  all: readonly Advised[],
): readonly Advised[] {
  return all.length > 0 && hasHandWrittenProgram(location) ? all.map(adviceForProgram) : all;
}

/** Returns false if there is no project or stack, or its configuration cannot be read. */
export function hasHandWrittenProgram(location: StackLocation): boolean {
  try {
    const { project, name } = findStack(location);
    const config = StackConfig.read(project, name);
    return isHandWritten((key) => config.find(`quorate:${key}`, undefined) !== undefined, project.programDirectory);
  } catch (error) {
    if (isRecoveryError(error)) return false;
    throw error;
  }
}
