// The options for every ssh process that quorate starts. All other options come from the operator's ssh configuration.

import { homedir } from "node:os";
import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import type { AccessDeclaration } from "../../nodes/declaration";
import { sshSupports, turnOff } from "./ssh-version";

export type SshAccess = Extract<AccessDeclaration, { kind: "ssh" }>;

/** Options for every connection: never prompt, never accept an unknown host key, and forward nothing. */
const fixedOptions: readonly string[] = [
  "BatchMode=yes",
  "StrictHostKeyChecking=yes",
  "ClearAllForwardings=yes",
  "ForwardAgent=no",
  "ForwardX11=no",
  "PermitLocalCommand=no",
  "RequestTTY=no",
  // Log errors only; they are used to classify the failure.
  "LogLevel=ERROR",
  // Disconnect from a peer that has not responded for 15 s.
  "ServerAliveInterval=5",
  "ServerAliveCountMax=3",
];

/** The ssh settings for one node. */
export interface SshTarget {
  readonly access: SshAccess;
  readonly connectTimeoutSeconds: number;
  /** The file that pins the declared `hostKey`, and the alias it is pinned under. Undefined if no key is declared. */
  readonly pin: { readonly file: string; readonly alias: string } | undefined;
}

/** Returns the ssh arguments that precede the host name. */
export function sshArguments(target: SshTarget): readonly string[] {
  const { access } = target;
  const options = [
    ...fixedOptions,
    ...turnOff("RemoteCommand"),
    `ConnectTimeout=${target.connectTimeoutSeconds}`,
    ...pinOptions(target),
  ];
  // ssh would also record the key under the host's address, and that entry would reject a new key that `quorate trust` has accepted.
  if (!sshSupports("CheckHostIP off by default")) options.push("CheckHostIP=no");
  if (access.identityFile !== undefined) options.push("IdentitiesOnly=yes");
  // The operator's agent would keep a declared key after the run.
  if (access.privateKey !== undefined) options.push("AddKeysToAgent=no");
  return [...addressArguments(access), "-T", ...options.flatMap((option) => ["-o", option])];
}

/** Returns the arguments that select the configuration file, port, user, key and jump host. */
export function addressArguments(access: SshAccess): readonly string[] {
  const { configFile, port: p, user: l, identityFile: i, jumpHost } = access;
  // ssh expands `~` in the path of a key, but not in the path of its configuration.
  const F = configFile?.startsWith("~/") ? `${homedir()}${configFile.slice(1)}` : configFile;
  // ProxyJump passes no key on.
  const isPlain = jumpHost === undefined || (access.jumpIdentityFile === undefined && sshSupports("ProxyJump"));
  const jump = isPlain ? { J: jumpHost } : { o: proxyOption(jumpHost, access) };
  return Object.entries({ F, p, l, i, ...jump }).flatMap(([letter, value]) =>
    value === undefined ? [] : [`-${letter}`, String(value)],
  );
}

/** Parses ProxyJump, a comma-separated list of `[user@]host[:port]`. Each jump host is reached through the earlier ones. */
export function parseJumpHosts(route: string, { configFile, jumpIdentityFile }: SshAccess): readonly SshAccess[] {
  if (route === "none") return [];
  return route.split(",").map((hop, index, hops) => {
    const [, user, host = hop, digits] = /^(?:ssh:\/\/)?(?:(.*)@)?(.*?)(?::(\d+))?$/.exec(hop) ?? [];
    const port = digits === undefined ? undefined : Number(digits);
    const jumpHost = hops.slice(0, index).join(",") || undefined;
    return {
      kind: "ssh",
      host: host.replace(/^\[(.*)\]$/, "$1"),
      ...knownFields({ user, port, configFile, jumpHost, jumpIdentityFile, identityFile: jumpIdentityFile }),
    };
  });
}

/** Returns the ProxyCommand that does what ProxyJump does. */
function proxyOption(route: string, access: SshAccess): string {
  const last = parseJumpHosts(route, access).at(-1);
  if (last === undefined) return "ProxyCommand=none";
  // ssh expands "%" in the command.
  const quote = (word: string) => quoteWord(word).replaceAll("%", "%%");
  return ["ProxyCommand=ssh", ...addressArguments(last).map(quote), "-W '[%h]:%p' --", quote(last.host)].join(" ");
}

/** The environment of every ssh process: no password dialog, and errors in English so that they can be classified. */
export const sshEnvironment: Readonly<Record<string, string>> = {
  LC_ALL: "C",
  SSH_ASKPASS_REQUIRE: "never",
  // Before OpenSSH 8.4, the dialog can only be replaced.
  SSH_ASKPASS: "false",
};

// Accept only the declared key: ignore other known_hosts files, DNS records and the host's other key types.
function pinOptions({ access, pin }: SshTarget): readonly string[] {
  if (pin === undefined || access.hostKey === undefined) return [];
  const type = access.hostKey.split(" ")[0] ?? "";
  return [
    `UserKnownHostsFile=${pin.file}`,
    "GlobalKnownHostsFile=/dev/null",
    `HostKeyAlias=${pin.alias}`,
    `HostKeyAlgorithms=${type === "ssh-rsa" ? "rsa-sha2-512,rsa-sha2-256" : type}`,
    ...turnOff("KnownHostsCommand"),
    "VerifyHostKeyDNS=no",
    "UpdateHostKeys=no",
  ];
}
