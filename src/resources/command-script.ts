// Builds the inputs of a local.Command from a shell script that may contain a secret.

import * as pulumi from "@pulumi/pulumi";
import { applyWithSecrecy } from "./inputs";

/** For `ignoreChanges`. A command that is created or replaced still gets the current script. */
export const scriptInputNames = ["create", "environment"];

/** Passes a secret script in the environment: other users can read a command line, and the command provider prints it after a failure. */
export function scriptInputs(script: pulumi.Output<string>, variables?: Readonly<Record<string, string>>) {
  const create = applyWithSecrecy(script, (text, isSecret) => (isSecret ? 'eval "$QUORATE_SCRIPT"' : text));
  const environment = applyWithSecrecy(script, (text, isSecret) =>
    isSecret ? { ...variables, QUORATE_SCRIPT: text } : variables,
  );
  return { create: pulumi.unsecret(create), environment: environment as pulumi.Output<Record<string, string>> };
}
