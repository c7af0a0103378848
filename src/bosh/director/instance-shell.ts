// Opens a shell on an instance as `bosh ssh` does: it creates a temporary user and key, pins the host key that the agent reports,
// and uses the gateway as a jump host. The regular OpenSSH adapter runs the commands.

import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { privateDirectory } from "../../adapters/private-directory";
import { thisProcess } from "../../adapters/process-identity";
import { openSshRelay, type SshRelay } from "../../adapters/proxy/ssh-relay";
import { quorate } from "../../core/advice";
import { hostUnreachableError, isRecoveryError, type RecoveryError } from "../../core/errors";
import { plainMessages } from "../../core/mistake";
import { accessSchema } from "../../nodes/declaration";
import { isScopeRefusal } from "../client/director-failures";
import { type InstanceRef, instanceName } from "../deployment";
import type { DirectorAccess } from "../director-access";
import type { ConnectedDirector } from "./connect-director";
import { generateShellKeyPair, generateShellUserName } from "./shell-keys";
import type { ShellRecord, ShellRecords } from "./shell-records";

export interface ShellTarget {
  readonly host: string;
  readonly user: string;
  /** File with the private key, mode 0600. */
  readonly identityFile: string;
  /** The only accepted host key: type and base64, without a comment. */
  readonly hostKey: string;
  /** Jump host; undefined for none. */
  readonly gateway: ShellGateway | undefined;
  /** The ProxyCommand for ssh, if the instance is reached through a proxy. If this is set, `gateway` is undefined. */
  readonly proxyCommand?: string;
}

export interface ShellGateway {
  readonly host: string;
  readonly user: string;
  /** If undefined, the operator's ssh agent and default keys are used. */
  readonly identityFile: string | undefined;
}

/** The operator's jump host settings. Each field overrides the jump host that the director suggests. */
export interface GatewayChoice {
  readonly host?: string | undefined;
  readonly user?: string | undefined;
  readonly identityFile?: string | undefined;
  /** Connect without a jump host. */
  readonly isDisabled?: boolean | undefined;
}

/** Reads the gateway from the BOSH_GW_* variables, as the bosh CLI does. */
export function gatewayFromVariables(variables: Readonly<Record<string, string | undefined>>): GatewayChoice {
  return {
    host: variables.BOSH_GW_HOST || undefined,
    user: variables.BOSH_GW_USER || undefined,
    identityFile: variables.BOSH_GW_PRIVATE_KEY || undefined,
    isDisabled: ["1", "true", "yes"].includes((variables.BOSH_GW_DISABLE ?? "").toLowerCase()),
  };
}

export interface ShellOptions {
  readonly director: ConnectedDirector;
  readonly directorUuid: string;
  readonly records: ShellRecords;
  readonly gateway: GatewayChoice;
}

/**
 * Opens a shell on an instance. The caller must close it on every exit path. The temporary user is recorded on the local disk, so
 * the next run can remove the user if this process is killed.
 * @throws RecoveryError `host-unreachable` if the user could not be created or the agent reported no host key. The user is removed
 * in that case too, because the agent may have created it before the setup failed.
 */
export async function openInstanceShell(options: ShellOptions, deployment: string, instance: InstanceRef) {
  const { director, records } = options;
  const user = generateShellUserName();
  const keys = generateShellKeyPair();
  const { group, id } = instance;
  const record = { user, directorUuid: options.directorUuid, deployment, group, id, ...thisProcess() };
  records.add(record);
  const directory = privateDirectory();
  let relay: SshRelay | undefined;
  let closing: Promise<void> | undefined;
  // Safe to call twice. If the user cannot be removed now, its record is kept.
  const close = (): Promise<void> => {
    closing ??= (async () => {
      relay?.close();
      directory.remove();
      await removeUser(director, records, record);
    })();
    return closing;
  };
  try {
    const outcome = await director.createShellUser(deployment, instance, user, keys.publicKey);
    if (outcome.kind === "not-ready") {
      // An agent that is merely slow gets the removal too, and the key was never stored. Each later retry would wait for the timeout.
      if (outcome.message.includes("Timed out sending")) records.remove(user);
      throw noShellError(instance, outcome.message);
    }
    const { ip, hostPublicKey, gateway } = outcome.user;
    if (hostPublicKey === undefined)
      throw noShellError(instance, "its agent did not report the VM's host key", "host-key");
    const identityFile = join(directory.path, "key");
    writeFileSync(identityFile, keys.privateKey, { mode: 0o600 });
    const hostKey = hostPublicKey.split(/\s+/).slice(0, 2).join(" ");
    const target: ShellTarget = {
      host: ip,
      user,
      identityFile,
      hostKey,
      gateway: chooseGateway(options.gateway, gateway),
    };
    checkTarget(instance, target);
    const routes = director.shellRoutes?.({ host: ip, port: 22 }, target.gateway !== undefined) ?? [];
    if (routes.length === 0) return { target, close };
    relay = await openSshRelay(directory.path, routes, ip);
    return { target: { ...target, gateway: undefined, proxyCommand: relay.proxyCommand }, close };
  } catch (error) {
    if (isScopeRefusal(error)) {
      // No user was created, and the cleanup would be refused too.
      directory.remove();
      records.remove(user);
    } else await close();
    throw error;
  }
}

/** Opens a shell, passes it to `use` and always closes it. @throws the same errors as {@link openInstanceShell}. */
export async function withInstanceShell<Result>(
  options: ShellOptions,
  deployment: string,
  instance: InstanceRef,
  use: (target: ShellTarget) => Promise<Result>,
): Promise<Result> {
  const shell = await openInstanceShell(options, deployment, instance);
  try {
    return await use(shell.target);
  } finally {
    await shell.close();
  }
}

/** Returns one message for each user that a killed run left on this director's instances. Read-only. */
export function leftoverShellUsers(options: Pick<ShellOptions, "directorUuid" | "records">): readonly string[] {
  return options.records
    .leftBehind()
    .filter(({ directorUuid }) => directorUuid === options.directorUuid)
    .map(
      (record) =>
        `an interrupted run left the user ${record.user} on ${instanceName(record)}; the next ${quorate("up")} removes it`,
    );
}

/**
 * Removes the users that a killed run left on this director's instances. Returns one message per user, saying whether it was
 * removed.
 */
export async function removeLeftoverShellUsers(
  options: Pick<ShellOptions, "director" | "directorUuid" | "records">,
): Promise<readonly string[]> {
  const notes: string[] = [];
  for (const record of options.records.leftBehind()) {
    if (record.directorUuid !== options.directorUuid) continue;
    const problem = await removeUser(options.director, options.records, record);
    const where = `${record.user} on ${instanceName(record)}`;
    notes.push(
      problem === undefined
        ? `removed the user ${where}, left behind by an interrupted run`
        : `could not remove the user ${where}, left behind by an interrupted run: ${problem}`,
    );
  }
  return notes;
}

/** Removes a user and its record. On failure, returns the reason and keeps the record so that the next run retries. */
async function removeUser(
  director: DirectorAccess,
  records: ShellRecords,
  record: ShellRecord,
): Promise<string | undefined> {
  try {
    const instance = { group: record.group, id: record.id };
    const outcome = await director.removeShellUsers(record.deployment, instance, `^${record.user}$`);
    if (outcome.kind !== "done" && !isInstanceGone(outcome.message)) return outcome.message;
  } catch (error) {
    if (!isRecoveryError(error)) throw error;
    // An `input` error means that the instance or its deployment was deleted, so the user no longer exists either.
    if (error.code !== "input") return error.message;
  }
  records.remove(record.user);
  return undefined;
}

function isInstanceGone(message: string): boolean {
  return /No instance with a VM in deployment/.test(message);
}

function chooseGateway(
  choice: GatewayChoice,
  proposed: { readonly host: string; readonly user: string } | undefined,
): ShellGateway | undefined {
  if (choice.isDisabled === true) return undefined;
  const host = choice.host ?? proposed?.host;
  if (host === undefined) return undefined;
  return { host, user: choice.user ?? proposed?.user ?? "vcap", identityFile: choice.identityFile };
}

/** Validates the values from the agent and the director before they reach ssh, with the same rules as for a declaration. */
function checkTarget(instance: InstanceRef, { host, user, hostKey, gateway }: ShellTarget): void {
  const jumpHost =
    gateway === undefined ? undefined : [gateway.user, gateway.host].filter((part) => part !== "").join("@");
  const problem = accessSchema.safeParse({ kind: "ssh", host, user, hostKey, jumpHost }, plainMessages).error
    ?.issues[0];
  if (problem !== undefined) throw noShellError(instance, `the reported ${problem.path.join(".")} ${problem.message}`);
}

function noShellError(
  instance: InstanceRef,
  message: string,
  level: "connect" | "host-key" = "connect",
): RecoveryError {
  const name = instanceName(instance);
  const hint =
    level === "connect"
      ? "`bosh ssh` requires a responsive agent: check whether the instance is listed as 'unresponsive agent'"
      : "the stemcell is too old to report its host key; declare the instance's address and host key instead";
  return hostUnreachableError(level, `cannot open a shell on ${name}: ${message}`, { nodeName: name, hint });
}
