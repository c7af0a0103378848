// Implements `quorate backup schedule`: prints or writes the systemd units for this project and stack.

import { mkdirSync } from "node:fs";
import { userInfo } from "node:os";
import { join, resolve } from "node:path";
import { type Schedule, scheduleUnits } from "../../backup/text/schedule-units";
import type { StoreDeclaration } from "../../control-plane/backup-policy";
import { countText } from "../../core/count";
import { replaceFile } from "../../core/durable-file";
import { inputError } from "../../core/errors";
import { packageRoot } from "../../core/package-root";
import { findStack } from "../../engine/stack";
import { runResult } from "../../reports/run-result";
import { exitCodes } from "../../reports/text/verdict";
import { type CommandContext, locate, renderResult } from "../context";
import { parseEvery } from "../watch/schedule";
import { findSite, policyOf, type SiteOptions } from "./site";

export interface ScheduleOptions extends SiteOptions {
  readonly every: string;
  readonly stream: boolean;
  readonly user?: string;
  readonly metrics?: string;
  readonly out?: string;
  readonly json?: boolean;
}

const unitDirectory = "/etc/systemd/system";
const usualPassphraseFile = "/etc/quorate/passphrase";

function scheduleOf(context: CommandContext, options: ScheduleOptions): Schedule {
  const { controlPlane, metrics, user = userInfo().username } = options;
  if (!/^\w[\w.@-]*$/.test(user))
    throw inputError(`invalid --user ${JSON.stringify(user)}`, { hint: "pass the name of a user of this machine" });
  if (metrics !== undefined && !options.stream)
    throw inputError("--metrics requires the stream", { hint: "remove --no-stream or --metrics" });
  if (metrics !== undefined && !metrics.endsWith(".prom"))
    throw inputError(`invalid --metrics file ${metrics}`, { hint: "use a name that ends in .prom" });
  const location = locate(context, options);
  const { name: stack, backend } = findStack(location);
  const name = (controlPlane === undefined ? stack : `${stack}-${controlPlane}`).replace(/[^\w.-]/g, "_");
  const selected = controlPlane === undefined ? [] : ["--control-plane", controlPlane];
  return {
    name,
    everySeconds: parseEvery(options.every),
    user,
    program: [process.execPath, join(packageRoot, "bin", "quorate.js")],
    siteOptions: ["--cwd", location.cwd, "--stack", stack, ...selected],
    environment: {
      PULUMI_BACKEND_URL: `file://${backend.root}`,
      PULUMI_CONFIG_PASSPHRASE_FILE: resolve(
        context.cwd,
        context.env.PULUMI_CONFIG_PASSPHRASE_FILE || usualPassphraseFile,
      ),
    },
    environmentFile: `/etc/quorate/${name}.env`,
    stream: options.stream ? { metricsFile: metrics && resolve(context.cwd, metrics) } : undefined,
  };
}

/** Returns what the services need besides their units. */
function preparations({ environment, environmentFile, user }: Schedule, store: StoreDeclaration): readonly string[] {
  const steps = [
    `Put the stack's passphrase in ${environment.PULUMI_CONFIG_PASSPHRASE_FILE}, readable only by ${user}.`,
  ];
  if (store.kind === "s3" && (store.accessKeyId === undefined || store.secretAccessKey === undefined))
    steps.push(`Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY in ${environmentFile}, with mode 0600.`);
  return [...steps, `Check that ${user} can reach the nodes without an ssh agent or a prompt.`];
}

export async function schedule(context: CommandContext, options: ScheduleOptions): Promise<void> {
  const wanted = scheduleOf(context, options);
  const units = scheduleUnits(wanted);
  const site = await findSite(context, options);
  const steps = [...preparations(wanted, policyOf(site).store)];
  const directory = options.out === undefined ? undefined : resolve(context.cwd, options.out);
  if (directory !== undefined) {
    mkdirSync(directory, { recursive: true });
    for (const { name, text } of units) replaceFile(join(directory, name), text, { backup: false, mode: 0o644 });
  }
  if (directory !== unitDirectory) steps.unshift(`Put the units in ${unitDirectory}, or pass --out ${unitDirectory}.`);
  const enabled = units.filter(({ isEnabled }) => isEnabled).map(({ name }) => name);
  steps.push(`Run: systemctl daemon-reload && systemctl enable --now ${enabled.join(" ")}`);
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
