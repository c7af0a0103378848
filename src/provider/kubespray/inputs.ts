// The inputs of a RecoveryInventory, and the code that derives the recovery from them by reading files and observing hosts.

import { resolve } from "node:path";
import { z } from "zod";
import { isBackupId } from "../../backup/policy-record";
import { containsPrivateKey } from "../../backup/private-key";
import { backupPolicySchema } from "../../control-plane/backup-policy";
import { acceptSchema } from "../../core/consent/risk";
import type { JsonObject } from "../../core/json";
import { type EarlierRecoveries, findEarlierRecoveries } from "../../kubespray/derive/earlier-recovery";
import { deriveRecovery } from "../../kubespray/prove/recovery";
import { ansibleRequirement } from "../../kubespray/read/ansible-bound";
import { conflictingSources, usesBackup } from "../../kubespray/read/backup-choice";
import { parseKubesprayVersion } from "../../kubespray/read/kubespray-version";
import { type LoadedRecoveryOptions, loadRecoveryOptions } from "../../kubespray/read/recovery-options";
import type { RecoveryResult, Violation } from "../../kubespray/recovery";
import { findAnsibleFault } from "../../runs/kubespray/ansible-version";
import type { ObserveSite } from "../../runs/kubespray/observe-site";
import { type BackupSource, isRestore, withBackupAdvice } from "../../runs/kubespray/source";

const filePath = z.string().min(1, "must be a path");
const hostNames = z
  .array(z.string().min(1, "must be a host name"))
  .min(1, "must list at least one host, or be omitted");

const backupName = z
  .string()
  .refine((text) => text === "latest" || isBackupId(text), 'must be a backup ID or "latest"');

const replacementSchema = z
  .strictObject({
    oldHost: z.string().min(1).describe("The inventory name of the host to replace."),
    newHost: z.string().min(1).describe("The name of the new host."),
    address: z.string().min(1).describe("The address of the new host."),
  })
  .meta({ id: "HostReplacement", description: "A host that replaces another host." });

export const recoveryInventorySchema = z
  .strictObject({
    programFolder: filePath
      .default(".")
      .describe(
        "The directory that relative paths are resolved against, relative to the program. The TypeScript class sets it.",
      ),
    inventory: filePath.describe(
      "The site's inventory: a directory, or an INI or YAML file with group_vars and host_vars next to it.",
    ),
    additionalInventories: z
      .array(filePath)
      .optional()
      .describe(
        "Additional files or directories, merged after `inventory` in this order, like repeated `-i` options in Ansible.",
      ),
    output: filePath.describe(
      "The directory to write. It must not exist yet, or must contain an earlier recovery that was never started.",
    ),
    flavor: z
      .enum(["kubespray", "taco"])
      .meta({ id: "KubesprayFlavor" })
      .default("kubespray")
      .describe("The project whose recovery playbook is used."),
    brokenEtcd: hostNames
      .optional()
      .describe(
        "Hosts whose etcd is broken. Default: the hosts found by `facts` or `observe`. A list that contradicts those findings is refused.",
      ),
    brokenControlPlane: hostNames
      .optional()
      .describe("Hosts whose control plane is broken. Default: the hosts found by `facts` or `observe`."),
    replacements: z
      .array(replacementSchema)
      .default([])
      .describe("Hosts that replace other hosts, with another name, another address or both."),
    snapshot: filePath.optional().describe("If quorum is lost, opts in to restoring this snapshot."),
    sourceSurvivor: z
      .string()
      .min(1, "must be a host name")
      .optional()
      .describe("If quorum is lost, opts in to rebuilding the cluster from this host's data."),
    backup: backupName
      .optional()
      .describe(
        "If quorum is lost: restore this Quorate backup and its certificates. An ID, or `latest` for the newest state when the directory is written.",
      ),
    at: z.iso
      .datetime({ offset: true, error: "must be a time with a date and a zone, such as 2026-03-01T14:02:00Z" })
      .optional()
      .describe("Like `backup`, for the state at this time, such as `2026-03-01T14:02:00Z`."),
    filesFrom: backupName
      .optional()
      .describe("Take only the certificates from this Quorate backup: an ID, or `latest`."),
    backupPolicy: backupPolicySchema
      .optional()
      .describe(
        "The control plane's backup policy, which names the store. Required with `backup`, `at` or `filesFrom`.",
      ),
    identity: filePath
      .refine((path) => !containsPrivateKey(path), "must be the path of a key file, not the key")
      .optional()
      .describe("The file with the age private key of encrypted backups. Default: QUORATE_AGE_IDENTITY_FILE."),
    accept: acceptSchema,
    extraVars: z
      .array(filePath)
      .default([])
      .describe("The site's own `-e @FILE` files, under the kubespray tree or the program's directory."),
    kubesprayDirectory: filePath.optional().describe("The kubespray (or tacoplay) tree that will be used."),
    kubesprayVersion: z
      .string()
      .refine((tag) => parseKubesprayVersion(tag) !== undefined, "must be a kubespray tag, for example v2.28.1")
      .optional()
      .describe(
        "The kubespray tag, such as `v2.28.1`. Needed if the tree is not on this machine or does not state its version.",
      ),
    pkiBackup: filePath
      .optional()
      .describe(
        "A tar.gz of /etc/kubernetes and /etc/ssl/etcd. Used if the first etcd or control-plane host has lost its certificates.",
      ),
    facts: filePath
      .optional()
      .describe(
        "A JSON file of previously observed facts. Cannot be combined with `observe`. Default: the quorum is derived from the number of hosts listed as broken.",
      ),
    observe: z
      .boolean()
      .default(false)
      .describe(
        "Observe the live hosts in every preview and up, and detect broken hosts from their etcd members and static pods.",
      ),
    sshConfig: filePath
      .optional()
      .describe(
        "With `observe`: the ssh configuration file to use, instead of the operator's own file or one that the inventory specifies.",
      ),
    ansible: filePath
      .optional()
      .describe(
        "The ansible-playbook that will be used. Rejected if the kubespray tag does not support its version. Default: the version is checked at run time.",
      ),
    followUp: z.boolean().default(false).describe("Run cluster.yml on all hosts (without `--limit`) afterwards."),
    brokenGroups: z
      .boolean()
      .optional()
      .describe(
        "Write only an inventory with `[broken_etcd]` filled in, for kubespray's own procedure. Nothing checks the hosts, and it cannot be run from here. Default: false.",
      ),
    // Users never set this field. A Pulumi read (refresh) fills it, so that anything that fails verification shows as a difference.
    unproven: z.strictObject({}).default({}).meta({ previewOnly: true }),
  })
  .superRefine((order, context) => {
    const refuse = (path: string, message: string) => context.addIssue({ code: "custom", path: [path], message });
    if (order.snapshot !== undefined && order.sourceSurvivor !== undefined)
      refuse("sourceSurvivor", "cannot be combined with snapshot: choose one data source");
    const conflict = conflictingSources(order);
    if (conflict !== undefined)
      refuse(
        conflict[0],
        `cannot be combined with ${conflict[1]}: choose one source of the data and one of the certificates; filesFrom supplies only the certificates`,
      );
    if (usesBackup(order) && order.backupPolicy === undefined)
      refuse("backupPolicy", "is required with backup, at or filesFrom: copy it from the control plane's stack");
    if (order.kubesprayDirectory === undefined && order.kubesprayVersion === undefined && order.flavor === "kubespray")
      refuse(
        "kubesprayVersion",
        "is required unless kubesprayDirectory is set, because the playbook differs between versions",
      );
    if (order.brokenGroups === true && order.followUp)
      refuse("followUp", "cannot be combined with brokenGroups, which writes no script");
    if (order.observe && order.facts !== undefined)
      refuse("facts", "cannot be combined with observe: either observe the hosts or provide the facts");
    if (order.sshConfig !== undefined && !order.observe)
      refuse("sshConfig", "requires observe: Ansible itself uses the connection settings of its inventory");
    const isNamed = order.brokenEtcd !== undefined || order.brokenControlPlane !== undefined;
    if (!isNamed && order.facts === undefined && !order.observe && order.replacements.length === 0)
      refuse(
        "brokenEtcd",
        "must list the broken hosts, unless brokenControlPlane, replacements, facts or observe is set",
      );
  });

export interface DerivedRecovery {
  readonly order: LoadedRecoveryOptions;
  readonly result: RecoveryResult;
  /** Undefined if the recovery uses no Quorate backup. */
  readonly source: BackupSource | undefined;
  readonly earlier: EarlierRecoveries;
  /** Messages that describe the observation. Empty if the hosts were not observed. */
  readonly seen: readonly string[];
  /** True if the hosts were observed and nothing is broken. */
  readonly isWhole: boolean;
  /** The pip requirement for a supported Ansible version. */
  readonly ansibleRequirement: string;
}

/**
 * Reads the files that the inputs refer to, observes the hosts if requested, and derives the recovery.
 * @throws RecoveryError "input" with the file and line.
 */
export async function deriveFromInputs(inputs: JsonObject, observe: ObserveSite): Promise<DerivedRecovery> {
  // An earlier read may have set `unproven`, which is not a real input.
  const {
    programFolder,
    unproven: _found,
    ansible,
    sshConfig,
    ...rest
  } = recoveryInventorySchema.parse({ ...inputs, unproven: {} });
  const inventory = [rest.inventory, ...(rest.additionalInventories ?? [])];
  const options = { ...rest, inventory, baseFolder: programFolder, isInProgram: true };
  const first = loadRecoveryOptions(options);
  const earlier = findEarlierRecoveries(first.folder);
  // Take earlier recovery attempts into account only if the hosts are observed. Otherwise, assume that they did not change the site.
  const order = rest.observe ? loadRecoveryOptions({ ...options, attempt: earlier.attempt }) : first;
  const { site, request } = order;
  const { tree } = request;
  const access = {
    sshConfig: sshConfig && resolve(programFolder, sshConfig),
    baseFolder: programFolder,
    restoreTokens: earlier.restoreTokens,
  };
  const observed = rest.observe && tree !== undefined ? await observe(site, tree, access) : undefined;
  const facts = observed?.facts ?? order.facts;
  const derived = withBackupAdvice(deriveRecovery(site, request, facts), rest);
  const isNothingBroken =
    observed !== undefined &&
    derived.kind === "refused" &&
    derived.violations.every((violation) => violation.code === "nothing-broken");
  const ansibleFault = findAnsibleFault(tree, ansible && resolve(programFolder, ansible));
  const usedBy = rest.observe && derived.kind === "proven" && isRestore(derived) ? earlier.finished : undefined;
  const violations = [
    ...(derived.kind === "refused" && !isNothingBroken ? derived.violations : []),
    ...(ansibleFault === undefined ? [] : [ansibleFault]),
    ...(usedBy === undefined ? [] : [usedSource(usedBy)]),
  ];
  const store = usesBackup(rest) ? rest.backupPolicy?.store : undefined;
  return {
    source: store && { ...rest, store, cwd: programFolder, env: process.env, nowMs: Date.now() },
    order: { ...order, facts },
    result: violations.length > 0 ? { kind: "refused", violations } : derived,
    earlier,
    seen:
      observed === undefined
        ? []
        : [
            `observed: ${observed.summary}`,
            ...observed.evidence.map((text) => `  ${text}`),
            ...observed.notes.map(({ cause }) => cause),
          ],
    isWhole: isNothingBroken && violations.length === 0,
    ansibleRequirement: tree === undefined ? "ansible-core" : ansibleRequirement(tree),
  };
}

/** Refuses to reuse a restore source. By naming a source, the operator accepts the loss of newer writes. That consent covers one outage. */
function usedSource(finished: string): Violation {
  return {
    code: "data-source-used",
    message: `quorum is lost again, and the specified data source was already used by the recovery that finished at ${finished}`,
    smallestChange: "specify a new output directory and the data source to use now",
  };
}
