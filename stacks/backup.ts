// A separate stack for routine backups of a control plane. Run it on a schedule, from a machine outside that control plane.

import { z } from "zod";
import { ControlPlaneBackup } from "../src/resources";
import { secretSettings } from "./secret-settings";
import { accessBy, etcdConfig, parseStackConfig, withoutUndefined } from "./stack-config";

/** Schema of the stack configuration. */
export const backupConfig = z.strictObject({
  topology: z.literal("backup"),
  nodes: z
    .record(z.string(), z.strictObject({ access: accessBy("ssh", "local", "bosh", "simulated") }))
    .refine((nodes) => Object.keys(nodes).length > 0, "must contain at least one node")
    .describe("The nodes whose certificates and keys are archived."),
  etcd: etcdConfig,
  ...secretSettings,
  directory: z
    .string()
    .min(1, "must be an absolute path to a local directory")
    .describe("Absolute path of a local directory used only for this control plane. Created if it does not exist."),
  keep: z.number().optional().describe("Number of verified backups to keep, newest first. Default: 7."),
  maxAgeHours: z
    .number()
    .optional()
    .describe(
      "Maximum age of the newest verified backup, in hours. A new backup is due 30 minutes before this limit. Default: 24.",
    ),
  pkiPaths: z
    .array(z.string())
    .optional()
    .describe("Paths to archive from each node, if they exist. Default: depends on how etcd is run."),
  extraPaths: z
    .array(z.string())
    .optional()
    .describe(
      "More paths to archive from each node, such as declared files that no manifest or unit names. Default: none.",
    ),
  passphrase: z
    .string()
    .optional()
    .describe("Encrypts the backups. Set it with `quorate config set --secret`. Default: not encrypted."),
});

/** Declares backups from the stack configuration. */
export function declareBackup(): void {
  const { topology: _topology, ...args } = parseStackConfig(backupConfig);
  new ControlPlaneBackup("backup", withoutUndefined(args));
}
