// The inside of BOSH instances: a shell as `bosh ssh` opens it, then the ordinary OpenSSH adapter. No address is declared;
// the director tells it, together with the host key that is the only one accepted.
import { writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { SshConnection } from "../../adapters/open-ssh-node/connection";
import type { SshAccess } from "../../adapters/open-ssh-node/ssh-options";
import { privateDirectory } from "../../adapters/private-directory";
import { applyThrough, type RunScript } from "../../adapters/script-run";
import { isRecoveryError, RecoveryError } from "../../core/errors";
import { renderTemplate } from "../../core/template";
import { type InstanceRef, instanceName } from "../deployment";
import type { InstanceAccess, MonitObservation } from "../director-access";
import { type ShellOptions, type ShellTarget, withInstanceShell } from "./instance-shell";
import { parseMonitReport } from "./monit-report";

/** Where BOSH keeps everything on an instance. */
const vcapRoot = "/var/vcap";
const monitSecondsMax = 30;
const connectTimeoutSeconds = 15;

/** Reaches instances by shells of their own; `connect` is OpenSSH unless a test says otherwise. */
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
    restartProcess: (deployment, instance, process) =>
      withRun(deployment, instance, (run) => restartThrough(run, instanceName(instance), process)),
  };
}

export async function observeMonitThrough(run: RunScript, root = vcapRoot): Promise<MonitObservation> {
  const result = await run(renderTemplate("bosh/monit", { root }), monitSecondsMax);
  if ("kind" in result) return { kind: "unreachable", message: result.message };
  const report = parseMonitReport(Buffer.from(result.stdout).toString("utf8"));
  // What was cut off may be the very lines that name what is missing.
  if (report.kind === "observed" && result.exitCode === 0) return report;
  const why = report.kind === "unreachable" ? report.message : "what monit said did not arrive whole";
  return { kind: "unreachable", message: result.stderr.trim() === "" ? why : result.stderr.trim() };
}

async function restartThrough(run: RunScript, node: string, service: string): Promise<void> {
  const reason = `${service} does not run`;
  const outcome = await applyThrough(run, { kind: "restartService", node, service, manager: "monit", reason });
  if (outcome.kind === "done") return;
  // Why, in its own words: that a command ran, or how it ended, is more than is known here.
  throw new RecoveryError({
    code: "command-failed",
    message: `monit restart ${service} on ${node}: ${outcome.message}`,
    retriable: outcome.kind !== "failed",
    nodeName: node,
  });
}

/** How OpenSSH reaches a shell. The gateway's own key needs a configuration of its own: a jump host takes no -i. */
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
  // -F replaces the operator's configuration, so it is included.
  writeFileSync(file, `${lines.join("\n")}\nHost *\n  Include ~/.ssh/config /etc/ssh/ssh_config\n`, { mode: 0o600 });
  return file;
}

/** A shell's connection by OpenSSH. `node` names it in messages: "group/uuid". */
function connectBySsh(node: string, target: ShellTarget) {
  const directory = privateDirectory();
  // "group/uuid" becomes part of a HostKeyAlias, where a slash means nothing good.
  const connection = new SshConnection(
    node.replace("/", "-"),
    shellAccess(target),
    directory.path,
    0,
    connectTimeoutSeconds,
  );
  const run: RunScript = (script, secondsMax) => connection.run(script, secondsMax, 0);
  return {
    run,
    close: async () => {
      await connection.close();
      directory.remove();
    },
  };
}
