// Recovers a kubespray site: writes a verified inventory and, on request, runs Ansible with it.

import * as path from "node:path";
import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { quoteWord } from "../core/quote";
import {
  type AnsibleEnvironmentArgs,
  ansibleEnvironment,
  programOf,
  type ResolvedEnvironment,
  rebuildIfCopied,
} from "./ansible-environment";
import { scriptInputNames, scriptInputs } from "./command-script";
import { isPlain, mapInput, mayBe } from "./inputs";
import { RecoveryInventory, type RecoveryInventoryArgs } from "./recovery-inventory";

/** A recovery inventory, and whether Ansible runs with it. */
export interface KubesprayRecoveryArgs extends RecoveryInventoryArgs {
  /** Run recover.sh after the inventory is verified. A preview treats an unknown value as true. Default: false (only write the files). */
  readonly run?: pulumi.Input<boolean>;
  /** The path of the ansible-playbook to run. Its directory is prepended to PATH. Default: the ansible-playbook in PATH. */
  readonly ansible?: pulumi.Input<string>;
  /** Create a virtual environment and run Ansible from it. Default: none. Cannot be combined with `ansible`. */
  readonly virtualenv?: pulumi.Input<AnsibleEnvironmentArgs>;
}

/**
 * Writes and verifies a recovery inventory. With `run`, it then runs prepare.yml, kubespray's playbook and verify.yml. These playbooks
 * run again only if the generated recovery files change.
 */
export class KubesprayRecovery extends pulumi.ComponentResource {
  /** The recovery inventory, with the report of the safety rules that were checked. */
  readonly inventory: RecoveryInventory;
  /** The recap of each Ansible run: hosts and counts. If Ansible is not run, it is undefined, or empty if `run` is not a plain value. */
  readonly recap: pulumi.Output<string> | undefined;

  constructor(name: string, args: KubesprayRecoveryArgs, options?: pulumi.ComponentResourceOptions) {
    super("quorate:index:KubesprayRecovery", name, {}, options);
    const { run, virtualenv, ...inventoryArgs } = args;
    // Checked through an input of the inventory, so that nothing is written after a conflict.
    const ansible = mapInput(args.ansible, (program) => {
      if (program === undefined) return undefined;
      return mapInput(virtualenv, (environment) => {
        if (environment === undefined) return program;
        throw new pulumi.RunError("ansible and virtualenv cannot be combined: choose one Ansible to run");
      });
    }) as pulumi.Input<string>;
    const brokenGroups = mapInput(args.brokenGroups, (isStock) => {
      if (isStock !== true) return isStock;
      return mapInput(run, (runs) => {
        if (runs !== true) return isStock;
        throw new pulumi.RunError("brokenGroups and run cannot be combined: run the printed command yourself");
      });
    }) as pulumi.Input<boolean>;
    this.inventory = new RecoveryInventory(name, { ...inventoryArgs, ansible, brokenGroups }, { parent: this });
    this.recap = isPlain(run) && run !== true ? undefined : pulumi.output(this.play(name, args)).apply(recapOf);
    const { folder, command } = this.inventory;
    this.registerOutputs({ folder, command, ...(this.recap === undefined ? {} : { recap: this.recap }) });
  }

  /** Declares the commands. They are also declared while `run` or `virtualenv` is unknown, or a preview would show them as deleted. */
  private async play(name: string, { run, ansible, virtualenv }: KubesprayRecoveryArgs): Promise<pulumi.Input<string>> {
    if (!(await mayBe(run, (value) => value === true))) return "";
    const { script, digest, ansibleRequirement } = this.inventory;
    const settings = pulumi.output(virtualenv) as pulumi.Output<ResolvedEnvironment>;
    const environment = (await mayBe(virtualenv, (value) => value !== undefined))
      ? ansibleEnvironment(name, settings, this.inventory, { parent: this })
      : undefined;
    // The script depends on `run`, so that Ansible never starts while `run` is unknown, as it can be in an up with --target.
    const resolved = pulumi.output({ run, ansible, virtualenv: settings, script, ansibleRequirement });
    const command = new local.Command(
      `${name}-run`,
      {
        // QUORATE_TIED makes recover.sh print only output that is safe to store, and exit when its parent process exits.
        ...scriptInputs(resolved.apply(runScript), { QUORATE_TIED: "1" }),
        // A moved directory or another Ansible does not rerun the recovery. Only a new `digest` (the hash of the recovery files) does.
        update: "true",
        triggers: [digest],
      },
      {
        parent: this,
        dependsOn: [this.inventory, ...(environment === undefined ? [] : [environment])],
        ignoreChanges: scriptInputNames,
        // Task and host names are not secret in themselves, but a site may put secrets into them.
        additionalSecretOutputs: ["stdout", "stderr"],
      },
    );
    return pulumi.unsecret(command.stdout);
  }
}

interface ResolvedRun {
  readonly ansible: string | undefined;
  readonly virtualenv: ResolvedEnvironment | undefined;
  readonly script: string;
  readonly ansibleRequirement: string;
}

function runScript({ ansible, virtualenv, script, ansibleRequirement }: ResolvedRun): string {
  if (script === "") return "true";
  const start = `exec sh ${quoteWord(script)}`;
  if (virtualenv !== undefined)
    return `${rebuildIfCopied(virtualenv, ansibleRequirement)}\n${pathSetting(programOf(virtualenv.folder))}${start}`;
  return ansible === undefined ? start : pathSetting(ansible) + start;
}

/** Extracts the recap lines: each host and its counts. */
function recapOf(output: string): string {
  const lines = output.split("\n").filter((line) => /^PLAY RECAP |^\S+\s+: ok=\d/.test(line));
  return lines.join("\n");
}

// Returns shell code that checks that `ansible` is executable and puts its directory first in PATH. recover.sh calls ansible-playbook by
// name, so without the check it would silently run a different ansible-playbook from PATH.
function pathSetting(ansible: string): string {
  const program = path.resolve(ansible);
  const missing = quoteWord(`${program} is not there or cannot be run`);
  return `[ -x ${quoteWord(program)} ] || { echo ${missing} >&2; exit 1; }; PATH=${quoteWord(path.dirname(program))}:"$PATH" `;
}
