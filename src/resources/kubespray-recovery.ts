// Recovers a kubespray site: writes a verified inventory and, on request, runs Ansible with it.

import * as path from "node:path";
import { local } from "@pulumi/command";
import * as pulumi from "@pulumi/pulumi";
import { quoteWord } from "../core/quote";
import { type AnsibleEnvironmentArgs, ansibleEnvironment, programOf } from "./ansible-environment";
import { RecoveryInventory, type RecoveryInventoryArgs } from "./recovery-inventory";

/** A recovery inventory, and whether Ansible runs with it. */
export interface KubesprayRecoveryArgs extends RecoveryInventoryArgs {
  /** Run recover.sh after the inventory is verified. Default: false (only write the files). */
  readonly run?: boolean;
  /** The path of the ansible-playbook to run. Its directory is prepended to PATH. Default: the ansible-playbook in PATH. */
  readonly ansible?: pulumi.Input<string>;
  /** Create a virtual environment and run Ansible from it. Default: none. Cannot be combined with `ansible`. */
  readonly virtualenv?: AnsibleEnvironmentArgs;
}

/**
 * Writes and verifies a recovery inventory. With `run`, it then runs prepare.yml, kubespray's playbook and verify.yml. These playbooks
 * run again only if the generated recovery files change.
 */
export class KubesprayRecovery extends pulumi.ComponentResource {
  /** The recovery inventory, with the report of the safety rules that were checked. */
  readonly inventory: RecoveryInventory;
  /** The recap of each Ansible run: hosts and counts. Undefined if Ansible is not run. */
  readonly recap: pulumi.Output<string> | undefined;

  constructor(name: string, args: KubesprayRecoveryArgs, options?: pulumi.ComponentResourceOptions) {
    super("quorate:index:KubesprayRecovery", name, {}, options);
    const { run, virtualenv, ...inventoryArgs } = args;
    if (pulumi.Output.isInstance(run) || (run as unknown) instanceof Promise)
      throw new pulumi.RunError("run must be a plain true or false, because it decides which resources exist");
    if (virtualenv !== undefined && args.ansible !== undefined)
      throw new pulumi.RunError("ansible and virtualenv cannot be combined: choose one Ansible to run");
    this.inventory = new RecoveryInventory(name, inventoryArgs, { parent: this });
    this.recap = run === true ? this.play(name, args).apply(recapOf) : undefined;
    const { folder, command } = this.inventory;
    this.registerOutputs({ folder, command, ...(this.recap === undefined ? {} : { recap: this.recap }) });
  }

  private play(name: string, { ansible, virtualenv }: KubesprayRecoveryArgs): pulumi.Output<string> {
    const { script, digest, ansibleRequirement } = this.inventory;
    const environment =
      virtualenv === undefined ? undefined : ansibleEnvironment(name, virtualenv, ansibleRequirement, { parent: this });
    const program = virtualenv === undefined ? ansible : programOf(virtualenv.folder);
    const setting = program === undefined ? "" : pulumi.output(program).apply(pathSetting);
    const command = new local.Command(
      `${name}-run`,
      {
        create: pulumi
          .all([setting, script])
          .apply(([path, file]) => (file === "" ? "true" : `${path}exec sh ${quoteWord(file)}`)),
        // A Pulumi update of this command does nothing, so a moved directory or another Ansible does not rerun the recovery. Only a new
        // `digest` (the hash of the recovery files) does.
        update: "true",
        // Makes recover.sh print only output that is safe to store, and exit when its parent process exits.
        environment: { QUORATE_TIED: "1" },
        triggers: [digest],
      },
      {
        parent: this,
        dependsOn: [this.inventory, ...(environment === undefined ? [] : [environment])],
        // Task and host names are not secret in themselves, but a site may put secrets into them.
        additionalSecretOutputs: ["stdout", "stderr"],
      },
    );
    return pulumi.unsecret(command.stdout);
  }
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
