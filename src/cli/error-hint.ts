// Words an error's hint for what the command has worked on: a stack, a hand-written program, or nodes without a project.

import type { Audience } from "../core/advice";
import { isRecoveryError, withWordedHint } from "../core/errors";
import type { EngineLocation } from "../stack/choose-engine";

/** A command is known by its error stream, which the copies of its context share. */
interface RunningCommand {
  readonly stderr: object;
}

const locations = new WeakMap<
  object,
  { readonly resolved: EngineLocation; readonly typed: () => Audience["location"] }
>();
const nodeSelections = new WeakMap<object, string>();

export function markLocation(
  { stderr }: RunningCommand,
  resolved: EngineLocation,
  typed: () => Audience["location"],
): void {
  locations.set(stderr, { resolved, typed });
}

export function markProjectless({ stderr }: RunningCommand, nodeOptions: string): void {
  nodeSelections.set(stderr, nodeOptions);
}

export function withFittingHint(command: RunningCommand, error: unknown): unknown {
  if (!isRecoveryError(error) || typeof error.hint !== "object") return error;
  return withWordedHint(error, audienceOf(command));
}

function audienceOf({ stderr }: RunningCommand): Audience {
  const nodeOptions = nodeSelections.get(stderr);
  const location = locations.get(stderr);
  if (nodeOptions !== undefined || location === undefined) return { nodeOptions };
  // Loaded lazily: only an error needs it.
  const { hasHandWrittenProgram } = require("../project/hand-written") as typeof import("../project/hand-written");
  return { isHandWritten: hasHandWrittenProgram(location.resolved), location: location.typed() };
}

/** Returns the stack that a command without --stack would act on. */
export function currentStack(cwd: string, env: NodeJS.ProcessEnv): string | undefined {
  const { findStack } = require("../engine/stack") as typeof import("../engine/stack");
  try {
    const { reference, name } = findStack({ cwd, env, stack: undefined });
    return reference ?? name;
  } catch {
    return undefined;
  }
}
