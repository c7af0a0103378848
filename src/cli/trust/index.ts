// `quorate trust HOST`: accepts the host key of a recreated node, after showing it next to the known key.

import type { Command } from "commander";
import {
  canReadOfferedKey,
  describeKey,
  type HostKey,
  hostKeySource,
  type KnownKey,
  knownKeys,
  offeredKey,
} from "../../adapters/open-ssh-node/host-key";
import { replaceKnownKey } from "../../adapters/open-ssh-node/known-hosts-file";
import type { SshAccess } from "../../adapters/open-ssh-node/ssh-options";
import { hostUnreachableError, inputError } from "../../core/errors";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { withVerboseSetting } from "../../core/verbose";
import { ask, type CommandContext } from "../context";
import { OldSpelling } from "../options/old-spelling";

/** The options of `quorate trust`. */
export interface TrustOptions {
  readonly port?: number;
  readonly sshConfig?: string;
  readonly jumpHost?: string;
  /** The expected fingerprint. If set, the user is not prompted. */
  readonly fingerprint?: string;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export function register(program: Command, context: CommandContext): void {
  program
    .command("trust")
    .argument("<host>", "host name, address or ssh config alias")
    .description("review and accept the ssh host key of a new or rebuilt node")
    .option("-p, --port <port>", "TCP port", parsePort)
    .option("--ssh-config <file>", "ssh config file to use instead of your own")
    .addOption(new OldSpelling("-F, --config-file <file>", "--ssh-config"))
    .option("-J, --jump-host <host>", "connect through this jump host")
    .option("--fingerprint <SHA256:...>", "accept the key without a prompt, only if it has this fingerprint")
    .option("-y, --yes", "do not prompt; requires --fingerprint, because unverified keys are never accepted")
    .option("-j, --json", "print the result as JSON")
    .addHelpText(
      "after",
      "\nExample:\n  quorate trust cp-1 --yes --fingerprint SHA256:Nh0Me49Zh9fDw/VYUfq43IJmI1T+XrjiYONPND8GzaM",
    )
    .action((host: string, options: TrustOptions) =>
      withVerboseSetting(context.env, () => trustHost(host, options, context)),
    );
}

/**
 * Shows the known and the offered host key, asks for confirmation, and saves the offered key.
 * @throws RecoveryError "host-unreachable" if the host offers no key, or "input" if the key is not accepted.
 */
export async function trustHost(host: string, options: TrustOptions, context: CommandContext): Promise<void> {
  if (options.fingerprint !== undefined && !/^SHA256:[A-Za-z0-9+/]{43}$/.test(options.fingerprint)) {
    throw inputError(`invalid fingerprint "${options.fingerprint}": must be SHA256: followed by 43 characters`);
  }
  if (options.yes === true && options.fingerprint === undefined) {
    throw inputError("--yes requires --fingerprint SHA256:..., because unverified host keys are never accepted");
  }
  const access = accessFrom(host, options);
  const source = await hostKeySource(access);
  if (source === undefined)
    throw inputError(`ssh could not read its configuration for ${host}; run \`ssh -G ${quoteWord(host)}\` to see why`);
  const known = await knownKeys(source);
  if (!(await canReadOfferedKey(access)))
    throw inputError(`cannot read the host key of ${host} through a jump host: that needs OpenSSH 7.6 or later`, {
      hint: "declare the key in the node's /etc/ssh/ssh_host_ed25519_key.pub as hostKey, or log in once with `ssh` and verify the fingerprint that it shows",
    });
  const offered = await offeredKey(access);
  if (offered === undefined) {
    throw hostUnreachableError("connect", `could not get the host key of ${host}: the host is unreachable`, {
      nodeName: host,
    });
  }
  if (known.some((key) => key.marker === "@revoked" && key.base64 === offered.base64)) {
    throw inputError(`${host} offers the revoked key ${describeKey(offered)}; the key was not accepted`);
  }
  const old = known.filter((key) => key.marker === "");
  const isKnown = old.length > 0 && old.every((key) => key.base64 === offered.base64);
  let file: string | undefined;
  if (!isKnown) {
    if (options.json !== true) context.stdout.write(comparison(host, offered, old));
    await checkAccepted(host, offered, options, context);
    file = await replaceKnownKey(source, offered);
  }
  const result = {
    host,
    name: source.name,
    offered: { type: offered.type, fingerprint: offered.fingerprint },
    known: old.map((key) => ({ type: key.type, fingerprint: key.fingerprint, file: key.file })),
    changed: !isKnown,
    file,
  };
  const message = isKnown
    ? `${host} offers the known key ${describeKey(offered)}; nothing to do`
    : `saved ${describeKey(offered)} as the host key of ${source.name} in ${file}`;
  context.stdout.write(`${options.json === true ? JSON.stringify(result) : message}\n`);
}

function accessFrom(host: string, { port, sshConfig, jumpHost }: TrustOptions): SshAccess {
  // Same rule as for a declared host: reject anything that ssh could parse as an option.
  if (!/^[A-Za-z0-9_:][A-Za-z0-9_.:%-]*$/.test(host)) throw inputError(`"${host}" is not a host name or address`);
  return { kind: "ssh", host, ...knownFields({ port, configFile: sshConfig, jumpHost }) };
}

async function checkAccepted(
  host: string,
  offered: HostKey,
  options: TrustOptions,
  context: CommandContext,
): Promise<void> {
  if (options.fingerprint !== undefined) {
    if (options.fingerprint === offered.fingerprint) return;
    throw inputError(`${host} offers ${offered.fingerprint}, expected ${options.fingerprint}; nothing was changed`);
  }
  if (context.stdin.isTTY !== true) {
    throw inputError(`cannot confirm the host key of ${host} without a terminal; nothing was changed`, {
      hint: "check the fingerprint on the node and pass it with --fingerprint, or run this command in a terminal",
    });
  }
  const answer = await ask(context, "Does the offered fingerprint match the one on the node's console? (yes/no)");
  if (answer === "yes" || answer === offered.fingerprint) return;
  throw inputError(`the host key of ${host} was not accepted; nothing was changed`);
}

function comparison(host: string, offered: HostKey, old: readonly KnownKey[]): string {
  const known = old.map((key) => `  known:   ${describeKey(key)} (${key.file})`);
  const lines = known.length > 0 ? known : ["  known:   none"];
  return [
    `Host key of ${host}:`,
    ...lines,
    `  offered: ${describeKey(offered)}`,
    "To verify it, run this on the node: ssh-keygen -l -f /etc/ssh/ssh_host_ed25519_key.pub",
    "",
  ].join("\n");
}

function parsePort(text: string): number {
  const port = Number(text);
  if (Number.isInteger(port) && port >= 1 && port <= 65535) return port;
  throw inputError(`invalid --port ${text}: must be a number from 1 to 65535`);
}
