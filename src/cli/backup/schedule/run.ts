// Implements `quorate backup schedule`: prints or writes the systemd units for this project and stack.

import { mkdirSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type Schedule, scheduleUnits } from "../../../backup/text/schedule-units";
import type { StoreDeclaration } from "../../../control-plane/backup-policy";
import { findAccount } from "../../../core/account";
import { countText } from "../../../core/count";
import { replaceFile } from "../../../core/durable-file";
import { inputError } from "../../../core/errors";
import { nodeLibraries } from "../../../core/node-libraries";
import { packageRoot } from "../../../core/package-root";
import { quoteWord } from "../../../core/quote";
import { absoluteBackendUrl } from "../../../engine/file-backend";
import { type FoundStack, findStack, usesPassphrase } from "../../../engine/stack";
import { runResult } from "../../../reports/run-result";
import { exitCodes } from "../../../reports/text/verdict";
import { findPulumi } from "../../../stack/pulumi/pulumi-cli";
import { parseEvery } from "../../../watch/schedule";
import { type CommandContext, locate, renderResult } from "../../context";
import { findSite, policyOf, type SiteOptions } from "../site";

export interface ScheduleOptions extends SiteOptions {
  readonly every: string;
  readonly stream: boolean;
  readonly user?: string;
  readonly metrics?: string;
  readonly output?: string;
  readonly json?: boolean;
}

const unitDirectory = "/etc/systemd/system";
const usualPassphraseFile = "/etc/quorate/passphrase";

function scheduleOf(context: CommandContext, options: ScheduleOptions): Schedule {
  const { controlPlane, metrics, user = findAccount()?.username } = options;
  if (user === undefined)
    throw inputError("your user ID has no name on this machine", {
      hint: "pass --user with the user that runs the units",
    });
  if (!/^\w[\w.@-]*$/.test(user))
    throw inputError(`invalid --user ${JSON.stringify(user)}`, { hint: "pass the name of a user of this machine" });
  if (metrics !== undefined && !options.stream)
    throw inputError("--metrics requires the stream", { hint: "remove --no-stream or --metrics" });
  if (metrics !== undefined && !metrics.endsWith(".prom"))
    throw inputError(`invalid --metrics file ${metrics}`, { hint: "use a name that ends in .prom" });
  const location = locate(context, options);
  const found = findStack(location);
  const stack = found.name;
  const name = (controlPlane === undefined ? stack : `${stack}-${controlPlane}`).replace(/[^\w.-]/g, "_");
  const selected = controlPlane === undefined ? [] : ["--control-plane", controlPlane];
  return {
    name,
    everySeconds: parseEvery(options.every),
    user,
    program: [process.execPath, join(packageRoot, "bin", "quorate.js")],
    siteOptions: ["--cwd", location.cwd, "--stack", found.reference ?? stack, ...selected],
    environment: environmentOf(context, found),
    environmentFile: `/etc/quorate/${name}.env`,
    stream: options.stream ? { metricsFile: metrics && resolve(context.cwd, metrics) } : undefined,
  };
}

function environmentOf({ cwd, env }: CommandContext, stack: FoundStack): Record<string, string> {
  const environment: Record<string, string> = { ...nodeLibraries() };
  const url = absoluteBackendUrl(stack.project, stack.backend, env);
  // Every user can read a unit.
  const hasCredentials = stack.backend.isRemote === true && /@|[?&]\w*(password|secret|token|sig)\w*=/i.test(url);
  if (!hasCredentials) environment.PULUMI_BACKEND_URL = url;
  if (usesPassphrase(stack))
    environment.PULUMI_CONFIG_PASSPHRASE_FILE = resolve(cwd, env.PULUMI_CONFIG_PASSPHRASE_FILE || usualPassphraseFile);
  // The stack may need the CLI only later. The CLI looks for node on PATH. Source of the rest: systemd.exec(5).
  const pulumi = findPulumi(env);
  if (pulumi !== undefined)
    environment.PATH = `${pulumi}:${dirname(process.execPath)}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`;
  return environment;
}

/** Returns what the services need besides their units. */
function preparations({ environment, environmentFile, user }: Schedule, store: StoreDeclaration): readonly string[] {
  const { PULUMI_CONFIG_PASSPHRASE_FILE: passphraseFile, PULUMI_BACKEND_URL: url } = environment;
  const steps = [
    passphraseFile === undefined
      ? `Set the credentials of the stack's secrets provider in ${environmentFile}, with mode 0600.`
      : `Put the stack's passphrase in ${passphraseFile}, readable only by ${user}.`,
  ];
  if (url?.startsWith("file://") !== true) {
    const what = url === undefined ? "PULUMI_BACKEND_URL" : "the state backend's credentials";
    steps.push(`Set ${what} in ${environmentFile}, with mode 0600.`);
  }
  const hasRole = store.kind === "s3" && (store.profile !== undefined || store.instanceRole === true);
  if (store.kind === "s3" && !hasRole && (store.accessKeyId === undefined || store.secretAccessKey === undefined))
    steps.push(`Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in ${environmentFile}, with mode 0600.`);
  return [...steps, `Check that ${user} can reach the nodes without an ssh agent or a prompt.`];
}

export async function schedule(context: CommandContext, options: ScheduleOptions): Promise<void> {
  const wanted = scheduleOf(context, options);
  const units = scheduleUnits(wanted);
  const site = await findSite(context, options);
  const steps = [...preparations(wanted, policyOf(site).store)];
  const directory = options.output === undefined ? undefined : resolve(context.cwd, options.output);
  if (directory !== undefined) {
    mkdirSync(directory, { recursive: true });
    for (const { name, text } of units) replaceFile(join(directory, name), text, { backup: false, mode: 0o644 });
  }
  if (directory !== unitDirectory)
    steps.unshift(`Put the units in ${unitDirectory}, or pass --output ${unitDirectory}.`);
  const enabled = units.filter(({ isEnabled }) => isEnabled).map(({ name }) => name);
  steps.push(`Run: systemctl daemon-reload && systemctl enable --now ${enabled.map(quoteWord).join(" ")}`);
  const count = countText(units.length, "systemd unit");
  const verdict = directory === undefined ? `Generated ${count}.` : `Wrote ${count} to ${directory}.`;
  if (options.json === true) {
    const result = { command: "backup schedule", about: site.resource, verdict, exitCode: exitCodes.asWanted };
    context.stdout.write(renderResult(runResult({ ...result, details: { units, nextSteps: steps } })));
    return;
  }
  if (directory === undefined)
    for (const { name, text } of units) context.stdout.write(`# ${join(unitDirectory, name)}\n${text}\n`);
  context.stdout.write(`${[`${verdict} Next:`, ...steps.map((step, at) => `  ${at + 1}. ${step}`)].join("\n")}\n`);
}
