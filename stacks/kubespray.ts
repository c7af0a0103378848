// A kubespray site: the recovery by Ansible of hosts that are named, or, without an inventory, the control plane itself.

import * as pulumi from "@pulumi/pulumi";
import { z } from "zod";
import { KubesprayRecovery } from "../src/resources";
import { declareKubeadm } from "./kubeadm";
import { configError, parseStackConfig, withoutUndefined } from "./stack-config";

const filePath = z.string().min(1, "must be a path, relative to the stacks folder");
const hostNames = z.array(z.string().min(1, "must be a host's name"));

/** All that the configuration may say. */
export const recoveryConfig = z.strictObject({
  topology: z.literal("kubespray"),
  inventory: filePath.describe(
    "The site's inventory: an INI or YAML file with group_vars and host_vars beside it, or a directory.",
  ),
  additionalInventories: z
    .array(filePath)
    .optional()
    .describe("More files or directories, merged after `inventory` in this order, like a repeated `-i` of Ansible."),
  output: filePath.describe("Folder to write the recovery to."),
  brokenEtcd: hostNames
    .optional()
    .describe(
      "Hosts whose etcd is broken. Default: those of `observe` or `facts`; compared with them when both are given.",
    ),
  brokenControlPlane: hostNames
    .optional()
    .describe("Hosts whose control plane is broken. Default: those of `observe` or `facts`."),
  replacements: z
    .array(
      z.strictObject({
        oldHost: z.string().describe("The host that is gone."),
        newHost: z.string().describe("The name of the one that takes its place."),
        address: z.string().describe("The new one's address."),
      }),
    )
    .optional()
    .describe("Hosts that take the place of others under new names."),
  snapshot: filePath.optional().describe("Without quorum: restore this snapshot."),
  sourceSurvivor: z.string().optional().describe("Without quorum: start from this host's data."),
  extraVars: z.array(filePath).optional().describe("Files that the site gives to Ansible by `-e @FILE`."),
  kubesprayDirectory: filePath.optional().describe("The kubespray (or tacoplay) tree that will be used."),
  kubesprayVersion: z
    .string()
    .optional()
    .describe("Its tag, `v2.28.1`, when the tree is not on this machine or does not tell its version."),
  flavor: z.enum(["kubespray", "taco"]).optional().describe("Whose playbook. Default: kubespray."),
  pkiBackup: filePath
    .optional()
    .describe("tar.gz of /etc/kubernetes and /etc/ssl/etcd, for a first host that lost them."),
  facts: filePath.optional().describe("File of facts that were observed before, JSON. Not together with `observe`."),
  observe: z
    .boolean()
    .optional()
    .describe("Look at the live hosts: their votes and static pods say what is broken. Default: false."),
  sshConfig: filePath.optional().describe("With `observe`: ssh configuration in place of your own."),
  followUp: z.boolean().optional().describe("Run the unlimited cluster.yml afterwards. Default: false."),
  run: z.boolean().optional().describe("Run Ansible once the inventory is proven. Default: false, it is only written."),
  ansible: filePath
    .optional()
    .describe("The ansible-playbook to run. Default: the one in PATH. Not together with `virtualenv`."),
  virtualenv: z
    .strictObject({
      folder: filePath.describe("Folder of the environment. It may be absent."),
      wheels: filePath.optional().describe("Folder of wheels: no index is asked. Not together with `index`."),
      index: z
        .url("must be the URL of a package index")
        .optional()
        .describe("URL of a package index. Default: the one that pip is configured for."),
      requirements: filePath
        .optional()
        .describe("requirements.txt of the kubespray tree. Default: an ansible-core that fits the tag, and netaddr."),
    })
    .optional()
    .describe("Make a virtual environment for Ansible and run that one. Default: none is made."),
});

/** Declares the recovery or the control plane of the stack's configuration. `stacks`: the folder that its paths start at. */
export function declareKubespray(stacks?: string): void {
  const config = new pulumi.Config("quorate");
  if (config.get("inventory") === undefined && config.get("nodes") !== undefined) {
    declareKubeadm(stacks);
    return;
  }
  if (config.get("inventory") !== undefined && config.get("nodes") !== undefined)
    throw configError(["quorate:inventory: must not be set together with quorate:nodes: make it two stacks"]);
  const { topology: _topology, ...recovery } = parseStackConfig(recoveryConfig);
  const { virtualenv, ...rest } = withoutUndefined(recovery);
  new KubesprayRecovery("recovery", {
    ...rest,
    ...(virtualenv === undefined ? {} : { virtualenv: withoutUndefined(virtualenv) }),
  });
}
