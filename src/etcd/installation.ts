// Schema for the etcd that a probe finds on a node without the help of a declaration. Discovery and the diagnostics start from it.

import { z } from "zod";
import { observedSettingsSchema } from "./effective-settings";

/** The probe section that finds etcd and reads its settings. */
export const installationSection = "etcd-installation";

/** The probe section that inspects the files which those settings lead to. */
export const installedFilesSection = "etcd-installed-files";

const clientSchema = z.object({ certificate: z.string(), key: z.string(), ca: z.string().optional() });

const filesSchema = z.object({
  etcdctl: z.string().optional(),
  etcdutl: z.string().optional(),
  account: z.string().optional().describe("The user:group that etcd runs as."),
  serverCa: z.string().optional().describe("The CA file that verifies the server certificate. Absent: none was found."),
  serverNames: z.array(z.string()).optional().describe("The subject alternative names of the server certificate."),
  clients: z
    .array(clientSchema)
    .describe(
      "The client certificates that etcd trusts, best first. `ca` is set if `serverCa` signed the certificate.",
    ),
});

export const etcdInstallationSchema = z.object({
  runner: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("static-pod"), pod: z.string() }),
    z.object({ kind: z.literal("monit") }),
    z.object({ kind: z.literal("systemd"), unit: z.string(), environmentFile: z.string().optional() }),
  ]),
  rivals: z
    .array(z.string())
    .optional()
    .describe("Other units that are equally likely to run the control plane's etcd."),
  settings: observedSettingsSchema,
  flags: z.array(z.string()).describe("The settings for names, URLs, paths and limits, written as flags."),
  settingsFile: z.string().optional().describe("The file in which an operator would change a setting."),
  pid: z.string().regex(/^\d+$/).optional(),
  program: z.string().optional().describe("The etcd binary, or the script that starts its container."),
  user: z.string().optional(),
  etcdctlClient: clientSchema.optional().describe("From the ETCDCTL_* variables in etcd's environment."),
  apiServerClient: clientSchema.optional(),
  apiServerUnit: z.string().optional().describe("Set if the node's API server is a systemd unit."),
  files: filesSchema.optional(),
});

export type EtcdInstallation = Readonly<z.infer<typeof etcdInstallationSchema>>;
export type InstalledFiles = Readonly<z.infer<typeof filesSchema>>;
export type ClientFiles = Readonly<z.infer<typeof clientSchema>>;
