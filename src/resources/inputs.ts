// Helpers for inputs that may be plain values, promises or Outputs.

import * as pulumi from "@pulumi/pulumi";

/** An input of a union that is tagged with `kind`. The tag may be a promise or an Output too. */
export type UnionInput<T> = pulumi.Input<T | WithInputKind<T>>;
export type WithInputKind<T> = { [Name in keyof T]: Name extends "kind" ? pulumi.Input<T[Name]> : T[Name] };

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

/** Like `apply`, but `change` also learns whether the value is a secret. */
export function applyWithSecrecy<T, U>(
  output: pulumi.Output<T>,
  change: (value: T, isSecret: boolean) => U,
): pulumi.Output<U> {
  return output.apply(async (value) => change(value, await pulumi.isSecret(output)));
}

/** Returns the result of `test` for an input's value, or true if the value is unknown in this preview. */
export async function mayBe<T>(input: pulumi.Input<T>, test: (value: T) => boolean): Promise<boolean> {
  let result = true;
  const tested = mapInput(input, (value) => {
    result = test(value);
  });
  // This promise settles after the callback has run, and also if the callback is skipped.
  await pulumi.isSecret(pulumi.output(tested));
  return result;
}
