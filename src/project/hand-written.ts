// Tells a command whether its stack is declared by a hand-written program, so that its advice refers to the right file.

import { isRecoveryError } from "../core/errors";
import { findStack, type StackLocation } from "../engine/stack";
import { StackConfig } from "../engine/stack-config";
import { isHandWritten } from "../runs/hand-written";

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
