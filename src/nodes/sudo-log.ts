// A node on which sudo copies the input or output of Quorate's scripts to its I/O log, and the risk of moving secrets through it.

import { z } from "zod";
import { CommandConsents } from "../core/consent";
import type { NamedRisk, Risk } from "../core/consent/risk";
import type { Scope } from "../core/consent/scope";

const loginSchema = z.object({
  user: z.string().describe("The user who calls sudo."),
  machine: z.string().describe("A digest of the host name and the machine ID."),
  hasPassword: z.boolean().describe("Whether Quorate has a sudo password for this user."),
});

export const sudoLogSchema = loginSchema.extend({
  isAccepted: z.boolean().describe("Whether secrets may pass through the log."),
  secrets: z.array(z.string()).describe("The declared pods and files of the node that contain a secret."),
  withheld: z.array(z.string()).describe("What the probe left out, such as `probe section manifests`."),
});

export type LoggedLogin = Readonly<z.infer<typeof loginSchema>>;
export type SudoLog = Readonly<z.infer<typeof sudoLogSchema>>;

export const sudoLogCode = "sudo-log";

export function sudoLogRisk(node: string): Risk {
  const summary = "let sudo record private keys, etcd's data and passwords in its I/O log";
  return { kind: "sudo-log", where: node, facts: {}, summary };
}

/** The scope of the ID is the machine, because a connection must know the ID before the cluster is observed. */
export function sudoLogScope({ machine }: LoggedLogin): Scope {
  return { cluster: machine };
}

export function nameSudoLogRisk(node: string, login: LoggedLogin): NamedRisk {
  return new CommandConsents().about(sudoLogScope(login)).name(sudoLogRisk(node));
}

/** Returns the next step that keeps Quorate's streams out of the log. */
export function excludeFromSudoLog({ user, hasPassword }: LoggedLogin): string {
  const rule = `${user} ALL=(root) ${hasPassword ? "" : "NOPASSWD: "}NOLOG_INPUT: NOLOG_OUTPUT: /usr/bin/timeout`;
  return `make \`${rule}\` the last sudoers rule for ${user}`;
}
