// Helpers for inputs that may be plain values, promises or Outputs.

import * as pulumi from "@pulumi/pulumi";

export function isPlain<T>(input: pulumi.Input<T>): input is T {
  return !pulumi.Output.isInstance(input) && !(input instanceof Promise);
}

/**
 * Calls `change` with the value of an input, and returns the result as an input. Only the outermost level is resolved. `pulumi.output`
 * resolves every level, so one nested secret or unknown would make the whole result secret or unknown.
 */
export function mapInput<T>(input: pulumi.Input<T>, change: (value: T) => unknown): unknown {
  if (isPlain(input)) return change(input);
  const next = (value: T) => mapInput(value, change);
  return input instanceof Promise ? input.then(next) : input.apply(next);
}
