// Runs commands on BOSH instances. As with `bosh ssh`, a temporary user is created first, and the regular OpenSSH adapter logs in as
// that user. The director reports the instance's address and host key, and no other host key is accepted.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { SshConnection } from "../../adapters/open-ssh-node/connection";
import type { SshAccess } from "../../adapters/open-ssh-node/ssh-options";
import { sshSupports } from "../../adapters/open-ssh-node/ssh-version";
import { privateDirectory } from "../../adapters/private-directory";
import { applyThrough, type RunScript } from "../../adapters/script-run";
import { SessionLink } from "../../adapters/session/session-link";
import { sshHome } from "../../core/account";
import { isRecoveryError, RecoveryError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { renderTemplate } from "../../core/template";
import { type InstanceRef, instanceName } from "../deployment";
import type { InstanceAccess, MonitObservation } from "../director-access";
import { type ShellOptions, type ShellTarget, withInstanceShell } from "./instance-shell";
import { parseMonitReport } from "./monit-report";
import { probeThrough } from "./vm-probe";

/** Where BOSH keeps everything on an instance. */
const vcapRoot = "/var/vcap";
const monitSecondsMax = 30;
const connectTimeoutSeconds = 15;

/** Returns access to instances that opens a new shell for each call. Tests can replace `connect`, which defaults to OpenSSH. */
export function openInstances(options: ShellOptions, connect = connectBySsh): InstanceAccess {
  const withRun = <Result>(deployment: string, instance: InstanceRef, use: (run: RunScript) => Promise<Result>) =>
    withInstanceShell(options, deployment, instance, async (target) => {
      const connection = connect(instanceName(instance), target);
      try {
        return await use(connection.run);
      } finally {
        await connection.close();
      }
    });
  return {
    observeMonit: async (deployment, instance): Promise<MonitObservation> => {
      try {
        return await withRun(deployment, instance, observeMonitThrough);
      } catch (error) {
        if (!isRecoveryError(error) || error.code === "invariant") throw error;
        return { kind: "unreachable", message: error.message };
      }
    },
    probeVms: (deployment, from, addresses) =>
      withRun(deployment, from, (run) => probeThrough(run, addresses)).catch((error: unknown) => {
        if (!isRecoveryError(error) || error.code === "invariant") throw error;
        return new Map<string, boolean>();
      }),
    restartProcess: (deployment, instance, process) =>
      withRun(deployment, instance, (run) => restartThrough(run, instanceName(instance), process)),
  };
}

export async function observeMonitThrough(run: RunScript, root = vcapRoot): Promise<MonitObservation> {
  const result = await run(renderTemplate("bosh/monit", { root }), monitSecondsMax);
  if ("kind" in result) return { kind: "unreachable", message: result.message };
  const report = parseMonitReport(Buffer.from(result.stdout).toString("utf8"));
  // Reject truncated output: the lost lines may be the ones that report missing files.
  if (report.kind === "observed" && result.exitCode === 0) return report;
  const why = report.kind === "unreachable" ? report.message : "monit's output is incomplete";
  return { kind: "unreachable", message: result.stderr.trim() === "" ? why : result.stderr.trim() };
}

async function restartThrough(run: RunScript, node: string, service: string): Promise<void> {
  const reason = `${service} is not running`;
  const outcome = await applyThrough(run, { kind: "restartService", node, service, manager: "monit", reason });
  if (outcome.kind === "done") return;
  // Pass on the outcome's message unchanged: it is not known here whether the command ran or how it exited.
  throw new RecoveryError({
    code: "command-failed",
    message: `monit restart ${quoteWord(service)} on ${node}: ${outcome.message}`,
    retriable: outcome.kind !== "failed",
    nodeName: node,
  });
}

/** Returns the ssh settings for a shell. The gateway's key must be set in a config file, because `ssh -i` does not apply to a jump host. */
export function shellAccess(target: ShellTarget): SshAccess {
  const { gateway, proxyCommand, ...own } = target;
  const base = { kind: "ssh" as const, ...own };
  if (proxyCommand !== undefined) return { ...base, configFile: writeConfig(target, [`ProxyCommand ${proxyCommand}`]) };
  if (gateway === undefined) return base;
  const jumped = { ...base, jumpHost: gateway.user === "" ? gateway.host : `${gateway.user}@${gateway.host}` };
  if (gateway.identityFile === undefined) return jumped;
  const lines = [`Host ${gateway.host}`, `  IdentityFile "${gateway.identityFile}"`, "  IdentitiesOnly yes"];
  return { ...jumped, configFile: writeConfig(target, lines) };
}

/** Writes an ssh configuration next to the shell's key and returns its path. */
function writeConfig(target: ShellTarget, lines: readonly string[]): string {
  const file = join(dirname(target.identityFile), "ssh_config");
  // ssh is given this file with -F and then skips its usual config files, so include them here.
  writeFileSync(file, `${lines.join("\n")}\n${usualConfig()}`, { mode: 0o600 });
  return file;
}

function usualConfig(): string {
  if (sshSupports("Include")) return "Host *\n  Include ~/.ssh/config /etc/ssh/ssh_config\n";
  return [join(sshHome(), ".ssh/config"), "/etc/ssh/ssh_config"]
    .filter((file) => existsSync(file))
    .map((file) => `Host *\n${readFileSync(file, "utf8")}\n`)
    .join("");
}

/** Opens an OpenSSH connection for a shell. `node` ("group/uuid") identifies it in messages. */
function connectBySsh(node: string, target: ShellTarget) {
  const directory = privateDirectory();
  // The name becomes part of a HostKeyAlias, which should not contain a slash.
  const alias = node.replace("/", "-");
  const connection = new SshConnection(alias, shellAccess(target), directory.path, 0);
  const link = new SessionLink(alias, connection, { timeoutSeconds: connectTimeoutSeconds });
  return {
    run: link.run,
    close: async () => {
      await link.close();
      directory.remove();
    },
  };
}
