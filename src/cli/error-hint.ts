// Words an error's hint for what the command has worked on: a stack, a hand-written program, or nodes without a project.

import type { Audience } from "../core/advice";
import { isRecoveryError, withWordedHint } from "../core/errors";
import type { EngineLocation } from "../stack/choose-engine";

/** A command is known by its error stream, which the copies of its context share. */
interface RunningCommand {
  readonly stderr: object;
}

const locations = new WeakMap<object, EngineLocation>();
const nodeSelections = new WeakMap<object, string>();

export function markLocation({ stderr }: RunningCommand, location: EngineLocation): void {
  locations.set(stderr, location);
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
  return { isHandWritten: hasHandWrittenProgram(location) };
}
