// Creates a Python virtual environment with an Ansible version that a kubespray tag supports. It is created only on request, from a
// package index or, without network access, from a directory of wheels.

import * as path from "node:path";
import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { quoteWord } from "../core/quote";
import { findUnresolvedText } from "../core/unresolved-text";
import { scriptInputNames, scriptInputs } from "./command-script";
import type { RecoveryInventory } from "./recovery-inventory";

/** The location and package source of the environment. Relative paths are resolved against the program's directory. */
export interface AnsibleEnvironmentArgs {
  /** The directory of the environment. It must not exist yet, or must be an environment that quorate created. */
  readonly folder: pulumi.Input<string>;
  /** A directory of wheels to use instead of an index. Cannot be combined with `index`. */
  readonly wheels?: pulumi.Input<string>;
  /** The URL of a package index. Default: the index that pip is configured to use. */
  readonly index?: pulumi.Input<string>;
  /** The requirements.txt of the kubespray tree. Default: installs netaddr and an ansible-core version that the kubespray tag supports. */
  readonly requirements?: pulumi.Input<string>;
}

/** Returns the path of ansible-playbook in an environment. */
export function programOf(directory: string): string {
  return path.join(path.resolve(directory), "bin", "ansible-playbook");
}

export type ResolvedEnvironment = { readonly [Name in keyof AnsibleEnvironmentArgs]: string };

export function ansibleEnvironment(
  name: string,
  args: pulumi.Output<ResolvedEnvironment>,
  { ansibleRequirement, firstProgramFolder }: RecoveryInventory,
  options: pulumi.CustomResourceOptions,
): local.Command {
  const scriptIn = (directory: pulumi.Input<string>) =>
    pulumi.all([args, ansibleRequirement, directory]).apply((resolved) => environmentScript(...resolved));
  // Other settings change the trigger and rebuild the environment. Copying the project does not.
  return new local.Command(
    `${name}-virtualenv`,
    { ...scriptInputs(scriptIn(process.cwd())), triggers: [scriptIn(firstProgramFolder)] },
    { ...options, ignoreChanges: scriptInputNames },
  );
}

/** Returns shell code that rebuilds a missing or copied environment. The programs of a copy would still run the original's Python. */
export function rebuildIfCopied(args: ResolvedEnvironment, needed: string): string {
  const python = path.resolve(args.folder, "bin", "python");
  // pip writes the interpreter after `#!`, or in an `exec` line if its path is long or has a space.
  const patterns = ["#!", " ", '"'].map((before) => `-e ${quoteWord(before + python)}`);
  return [
    `if ! grep -qsF ${patterns.join(" ")} ${quoteWord(programOf(args.folder))}; then`,
    environmentScript(args, needed, process.cwd()),
    "fi",
  ].join("\n");
}

function pipSourceArguments({ wheels, index }: ResolvedEnvironment, base: string): readonly string[] {
  if (wheels !== undefined && index !== undefined)
    throw new pulumi.RunError("virtualenv.wheels and virtualenv.index cannot be combined: choose one package source");
  if (wheels !== undefined) return ["--no-index", "--find-links", quoteWord(path.resolve(base, wheels))];
  return index === undefined ? [] : ["--index-url", quoteWord(index)];
}

function environmentScript(args: ResolvedEnvironment, needed: string, base: string): string {
  const problems = findUnresolvedText(args, "virtualenv");
  if (problems.length > 0) throw new pulumi.RunError(problems.join("\n"));
  const folder = path.resolve(base, args.folder);
  const source = pipSourceArguments(args, base);
  const packages =
    args.requirements === undefined
      ? [quoteWord(needed), "netaddr"]
      : ["-r", quoteWord(path.resolve(base, args.requirements))];
  const pip = [quoteWord(path.join(folder, "bin", "pip")), "install", "--quiet", "--disable-pip-version-check"];
  return [
    "set -eu",
    `folder=${quoteWord(folder)}`,
    // Never delete a directory that quorate did not create.
    `if [ -e "$folder" ] && [ ! -e "$folder/made-by-quorate" ]; then echo "$folder exists and is not an environment of quorate: name another folder" >&2; exit 1; fi`,
    // An incomplete environment cannot be repaired, so always recreate it.
    `rm -rf "$folder"`,
    `mkdir -p "$folder"`,
    `: > "$folder/made-by-quorate"`,
    `python3 -m venv "$folder"`,
    [...pip, ...source, ...packages].join(" "),
  ].join("\n");
}
