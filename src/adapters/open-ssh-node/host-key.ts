// Reads the known and the offered ssh keys of a host, and explains a mismatch to the operator. Only `quorate trust` changes the
// known keys.

import { createHash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { sshHome } from "../../core/account";
import { quoteWord } from "../../core/quote";
import { privateDirectory } from "../private-directory";
import { runProcess, textOf } from "../run-process";
import { addressArguments, parseJumpHosts, type SshAccess, sshEnvironment } from "./ssh-options";
import { sshSupports, turnOff } from "./ssh-version";

export interface HostKey {
  /** ssh-ed25519, ssh-rsa, ... */
  readonly type: string;
  readonly base64: string;
  /** SHA256:..., as ssh shows it. */
  readonly fingerprint: string;
}

/** A known key and the file that contains it. */
export interface KnownKey extends HostKey {
  readonly file: string;
  /** "@revoked" or "@cert-authority"; empty for an ordinary line. */
  readonly marker: string;
}

/** Where ssh looks up the keys of a host, according to the operator's configuration. */
export interface HostKeySource {
  /** The name that the key is stored under: the alias, the host name, or [host]:port. */
  readonly name: string;
  /** The operator's known_hosts files. New keys are added to the first file. */
  readonly files: readonly string[];
}

/** Builds a host key from its type and base64 data. */
function hostKey(type: string, base64: string): HostKey {
  const digest = createHash("sha256").update(Buffer.from(base64, "base64")).digest("base64").replace(/=+$/, "");
  return { type, base64, fingerprint: `SHA256:${digest}` };
}

/** Returns where the key of a host is stored, or undefined if ssh cannot read its configuration. */
export async function hostKeySource(access: SshAccess): Promise<HostKeySource | undefined> {
  const settings = await sshSettings(access);
  if (settings === undefined) return undefined;
  const hostName = settings.get("hostname") ?? access.host;
  const port = settings.get("port") ?? "22";
  const alias = settings.get("hostkeyalias");
  const files = (settings.get("userknownhostsfile") ?? "~/.ssh/known_hosts")
    .split(" ")
    .filter((file) => file !== "none");
  const address = port === "22" ? hostName : `[${hostName}]:${port}`;
  return {
    name: alias !== undefined && alias !== "none" ? alias : address,
    files: files.map((file) => file.replace(/^~(?=\/)/, sshHome())),
  };
}

/** Checks whether ssh connects to the host without a jump host or a proxy command. */
export async function isDirect(access: SshAccess): Promise<boolean> {
  const settings = await sshSettings(access);
  return (
    settings !== undefined && ["proxyjump", "proxycommand"].every((key) => (settings.get(key) ?? "none") === "none")
  );
}

/** Returns the known keys of a host, including hashed entries. */
export async function knownKeys(source: HostKeySource): Promise<readonly KnownKey[]> {
  const found = await Promise.all(
    source.files
      .filter((file) => existsSync(file))
      .map(async (file) => {
        const result = await runProcess("ssh-keygen", ["-F", source.name, "-f", file], { timeoutMs: 10_000 });
        return textOf(result)
          .split("\n")
          .flatMap((line): readonly KnownKey[] => {
            const fields = line.trim().split(/\s+/);
            if (line.startsWith("#") || fields.length < 3) return [];
            const marker = fields[0]?.startsWith("@") === true ? (fields.shift() ?? "") : "";
            const [, type = "", base64 = ""] = fields;
            return [{ ...hostKey(type, base64), file, marker }];
          });
      }),
  );
  return found.flat();
}

/**
 * Returns the key that a host offers now, or undefined if the host is unreachable. Uses ssh itself, so that jump hosts and
 * aliases work as usual. ssh writes the key to a temporary file, does not log in and runs no command.
 */
export async function offeredKey(access: SshAccess): Promise<HostKey | undefined> {
  if (!sshSupports("accept-new")) return scannedKey(access);
  const directory = privateDirectory();
  const file = join(directory.path, "offered");
  const options = [
    `UserKnownHostsFile=${file}`,
    "GlobalKnownHostsFile=/dev/null",
    ...turnOff("KnownHostsCommand"),
    "HostKeyAlias=offered",
    "HashKnownHosts=no",
    "UpdateHostKeys=no",
    "StrictHostKeyChecking=accept-new",
    "BatchMode=yes",
    "PreferredAuthentications=none",
    "ControlMaster=no",
    "ControlPath=none",
    "ConnectTimeout=10",
    "LogLevel=ERROR",
  ];
  try {
    const args = [...addressArguments(access), ...options.flatMap((option) => ["-o", option]), "-T"];
    await runProcess("ssh", [...args, "--", access.host, "true"], { timeoutMs: 20_000, environment: sshEnvironment });
    if (!existsSync(file)) return undefined;
    const [, type, base64] = readFileSync(file, "utf8").trim().split(/\s+/);
    return type === undefined || base64 === undefined ? undefined : hostKey(type, base64);
  } finally {
    directory.remove();
  }
}

/** Checks whether `offeredKey` works for this host. Before OpenSSH 7.6 it needs ssh-keyscan, which cannot use a jump host. */
export async function canReadOfferedKey(access: SshAccess): Promise<boolean> {
  return sshSupports("accept-new") || isDirect(access);
}

async function scannedKey(access: SshAccess): Promise<HostKey | undefined> {
  if (!(await canReadOfferedKey(access))) return undefined;
  const settings = await sshSettings(access);
  const address = ["-p", settings?.get("port") ?? "22", "--", settings?.get("hostname") ?? access.host];
  const scan = await runProcess("ssh-keyscan", ["-T", "10", "-t", "ed25519,ecdsa,rsa", ...address], {
    timeoutMs: 40_000,
  });
  const keys = [...textOf(scan).matchAll(/^[^#\s]+ (\S+) (\S+)$/gm)].map(([, type = "", base64 = ""]) =>
    hostKey(type, base64),
  );
  const preferred = ["ssh-ed25519", "ecdsa-", "ssh-rsa"];
  return preferred.flatMap((prefix) => keys.filter(({ type }) => type.startsWith(prefix)))[0];
}

/** Explains why ssh rejected a host key: the offered fingerprint, the known fingerprint and the next step. */
export async function explainHostKey(node: string, access: SshAccess): Promise<string> {
  const offered = await offeredKey(access);
  // If the host offered no key, ssh may have rejected the key of a jump host.
  const hop = offered === undefined ? await refusedHop(access) : undefined;
  if (hop !== undefined)
    return `${node} (${access.host}): jump host ${describeOffer(hop.access, hop.offered, hop.known)}`;
  if (access.hostKey === undefined) {
    return `${node}: ${describeOffer(access, offered, await ordinaryKeys(access))}`;
  }
  const [type = "", base64 = ""] = access.hostKey.split(" ");
  const declared = describeKey(hostKey(type, base64));
  return `${node}: ${access.host} offers ${describeOffered(offered)}, but the declared hostKey is ${declared}; if the node was recreated, verify the new key and update hostKey`;
}

/** Formats the type and fingerprint of a key as ssh does. */
export function describeKey(key: HostKey): string {
  return `${key.type.replace(/^ssh-|^ecdsa-sha2-/, "").toUpperCase()} ${key.fingerprint}`;
}

function describeOffered(key: HostKey | undefined): string {
  return key === undefined ? "a host key that could not be read" : `the host key ${describeKey(key)}`;
}

function describeOffer(access: SshAccess, offered: HostKey | undefined, known: readonly KnownKey[]): string {
  const { host } = access;
  const offer = describeOffered(offered);
  const next = `verify the key on the console of ${host}, then run \`${trustCommand(access)}\``;
  if (known.length === 0) return `${host} is not a known host and offers ${offer}; ${next}`;
  const old = known.map((key) => `${describeKey(key)} in ${key.file}`).join(", ");
  return `${host} offers ${offer}, but its known key is ${old}; if the machine was recreated, ${next}`;
}

/** Returns the command that accepts the host key, with the same connection options as the rejected connection. */
function trustCommand({ host, port, jumpHost, configFile }: SshAccess): string {
  const options = Object.entries({ "--ssh-config": configFile, "-J": jumpHost, "-p": port?.toString() });
  const args = options.flatMap(([option, value]) => (value === undefined ? [] : [option, quoteWord(value)]));
  return ["quorate trust", ...args, quoteWord(host)].join(" ");
}

async function ordinaryKeys(access: SshAccess): Promise<readonly KnownKey[]> {
  const source = await hostKeySource(access);
  return source === undefined ? [] : (await knownKeys(source)).filter((key) => key.marker === "");
}

/** Returns the first jump host that offers an unknown key, or undefined if there is none. */
async function refusedHop(access: SshAccess) {
  for (const hop of await jumpHosts(access)) {
    const offered = await offeredKey(hop);
    const known = await ordinaryKeys(hop);
    if (offered === undefined || known.some((key) => key.base64 === offered.base64)) continue;
    return { access: hop, offered, known };
  }
  return undefined;
}

async function jumpHosts(access: SshAccess): Promise<readonly SshAccess[]> {
  return parseJumpHosts(access.jumpHost ?? (await sshSettings(access))?.get("proxyjump") ?? "none", access);
}

async function sshSettings(access: SshAccess): Promise<ReadonlyMap<string, string> | undefined> {
  const result = await runProcess("ssh", ["-G", ...addressArguments(access), "--", access.host], {
    timeoutMs: 10_000,
    environment: sshEnvironment,
  });
  if (result.exitCode !== 0) return undefined;
  return new Map(
    textOf(result)
      .split("\n")
      .map((line) => {
        const at = line.indexOf(" ");
        return [line.slice(0, at), line.slice(at + 1)] as const;
      }),
  );
}
