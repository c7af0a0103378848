// Declares the Ansible recovery of a kubespray cluster's broken hosts. If the stack sets `nodes` and no `inventory`, it declares the
// control plane instead, as for kubeadm.

import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import { type BackupPolicyArgs, KubesprayRecovery } from "../src/resources";
import { declareKubeadm } from "./kubeadm";
import { configError, parseStackConfig, withoutUndefined } from "./stack-config";

const filePath = z.string().min(1, "must be a path, relative to the stacks directory");
const hostNames = z.array(z.string().min(1, "must be a host name"));

/** Schema of the stack configuration. */
export const recoveryConfig = z.strictObject({
  topology: z.literal("kubespray"),
  inventory: filePath.describe(
    "The site's inventory: an INI or YAML file with group_vars and host_vars next to it, or a directory.",
  ),
  additionalInventories: z
    .array(filePath)
    .optional()
    .describe("More files or directories, merged after `inventory` in this order, like Ansible's repeated `-i`."),
  output: filePath.describe("Output directory for the recovery files."),
  brokenEtcd: hostNames
    .optional()
    .describe(
      "Hosts whose etcd is broken. Default: detected from `observe` or `facts`. If you set it, it is compared with the detected hosts.",
    ),
  brokenControlPlane: hostNames
    .optional()
    .describe("Hosts whose control plane is broken. Default: detected from `observe` or `facts`."),
  replacements: z
    .array(
      z.strictObject({
        oldHost: z.string().describe("Name of the lost host."),
        newHost: z.string().describe("Name of the replacement host."),
        address: z.string().describe("Address of the replacement host."),
      }),
    )
    .optional()
    .describe("Hosts that are replaced, with another name, another address or both."),
  snapshot: filePath.optional().describe("If quorum is lost: restore this snapshot."),
  sourceSurvivor: z.string().optional().describe("If quorum is lost: restore from the data of this surviving host."),
  backup: z
    .string()
    .optional()
    .describe(
      "If quorum is lost: restore this Quorate backup and its certificates. An ID, or `latest` for the newest state when the directory is written.",
    ),
  at: z.string().optional().describe("Like `backup`, for the state at this time, such as `2026-03-01T14:02:00Z`."),
  filesFrom: z.string().optional().describe("Take only the certificates from this Quorate backup: an ID, or `latest`."),
  backupPolicy: z
    .custom<BackupPolicyArgs>((value) => typeof value === "object" && value !== null, "must be an object")
    .optional()
    .describe("The control plane's backup policy, which names the store. Required with `backup`, `at` or `filesFrom`."),
  identity: filePath
    .optional()
    .describe("The file with the age private key of encrypted backups. Default: QUORATE_AGE_IDENTITY_FILE."),
  accept: z
    .array(z.string())
    .optional()
    .describe("The IDs of the risks that `up` may take, as its refusals print them. Default: none."),
  extraVars: z.array(filePath).optional().describe("Variables files that you pass to Ansible with `-e @FILE`."),
  kubesprayDirectory: filePath.optional().describe("The kubespray (or tacoplay) checkout that will run the recovery."),
  kubesprayVersion: z
    .string()
    .optional()
    .describe(
      "The kubespray release tag, such as `v2.28.1`. Set it if the checkout is not on this machine or has no version.",
    ),
  flavor: z.enum(["kubespray", "taco"]).optional().describe("Which project's playbook to use. Default: kubespray."),
  pkiBackup: filePath
    .optional()
    .describe("tar.gz of /etc/kubernetes and /etc/ssl/etcd, if the first host has lost them."),
  facts: filePath.optional().describe("JSON file with previously observed facts. Cannot be combined with `observe`."),
  observe: z
    .boolean()
    .optional()
    .describe("Detect the broken hosts from the etcd votes and static pods of the live hosts. Default: false."),
  sshConfig: filePath.optional().describe("With `observe`: ssh config file to use instead of your own."),
  followUp: z
    .boolean()
    .optional()
    .describe("Run cluster.yml on all hosts (no `--limit`) after the recovery. Default: false."),
  brokenGroups: z
    .boolean()
    .optional()
    .describe(
      "Write only an inventory with `[broken_etcd]` filled in, for kubespray's own procedure. Cannot be combined with `run`. Default: false.",
    ),
  run: z
    .boolean()
    .optional()
    .describe("Run Ansible after the inventory is verified. Default: false, which only writes the files."),
  ansible: filePath
    .optional()
    .describe("The ansible-playbook executable to run. Default: from PATH. Cannot be combined with `virtualenv`."),
  virtualenv: z
    .strictObject({
      folder: filePath.describe("Directory of the virtual environment. Created if it does not exist."),
      wheels: filePath
        .optional()
        .describe("Directory of wheels, for an offline install. Cannot be combined with `index`."),
      index: z
        .url("must be the URL of a package index")
        .optional()
        .describe("URL of a package index. Default: pip's configured index."),
      requirements: filePath
        .optional()
        .describe(
          "requirements.txt of the kubespray checkout. Default: netaddr and an ansible-core version that matches the tag.",
        ),
    })
    .optional()
    .describe("Create a virtual environment and run Ansible from it. Default: no virtual environment."),
});

/** Declares a recovery or a control plane from the stack configuration. `stacks` is the base directory for relative paths. */
export function declareKubespray(stacks?: string): void {
  const config = new pulumi.Config("quorate");
  if (config.get("inventory") === undefined && config.get("nodes") !== undefined) {
    declareKubeadm(stacks);
    return;
  }
  if (config.get("inventory") !== undefined && config.get("nodes") !== undefined)
    throw configError(["quorate:inventory: cannot be combined with quorate:nodes; use two separate stacks"]);
  const { topology: _topology, ...recovery } = parseStackConfig(recoveryConfig);
  const { virtualenv, ...rest } = withoutUndefined(recovery);
  new KubesprayRecovery("recovery", {
    ...rest,
    ...(virtualenv === undefined ? {} : { virtualenv: withoutUndefined(virtualenv) }),
  });
}
