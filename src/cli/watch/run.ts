// Implements `quorate watch`.

import { createHash } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { systemClock } from "../../adapters/system-clock";
import { postWebhook, webhookRoute } from "../../adapters/webhook";
import { findStackDamage, listStackBackups } from "../../backup/repository/local-backup-store";
import { replaceFile } from "../../core/durable-file";
import { inputError } from "../../core/errors";
import { type FoundStack, findStack, withPassphrase } from "../../engine/stack";
import { stackEngine } from "../../stack/choose-engine";
import type { CheckResult } from "../../watch/check-result";
import { withHashSchedule } from "../../watch/hash-schedule";
import { type NotifiedState, watch } from "../../watch/loop";
import { renderMetrics } from "../../watch/metrics";
import { parseEvery, parseHashEvery } from "../../watch/schedule";
import { type CommandContext, locate } from "../context";
import { checkWritable } from "../file-errors";
import { writeData } from "../screen";
import { checkStack } from "./check-stack";
import type { WatchCommandOptions } from "./options";

/**
 * Watches a stack until the process exits. With --once, runs a single check and returns its exit code.
 * @throws RecoveryError "input" for invalid input, which is detected before the first check.
 */
export async function watchStack(context: CommandContext, options: WatchCommandOptions): Promise<number> {
  const everySeconds = options.once === true ? undefined : parseEvery(options.every);
  const hashEverySeconds = parseHashEvery(options.hashEvery);
  const webhook = options.webhook === undefined ? undefined : parseWebhook(options.webhook);
  const route = webhook === undefined ? [] : webhookRoute(webhook, context.env);
  const metrics = options.metrics === undefined ? undefined : metricsFile(resolve(context.cwd, options.metrics));
  if (options.backups !== undefined && metrics === undefined)
    throw inputError("--backups requires --metrics", { hint: "add --metrics, or remove --backups" });
  const location = locate(context, options);
  // Prompt for the passphrase once, not before every check.
  const stack = findStack(location);
  const env = await withPassphrase(location, stack);
  // An outage of a remote backend is the result of a check, so that it reaches the webhook and the metrics.
  if (stack.backend.isRemote !== true) await stackEngine({ ...location, env }, stack).state();
  const warn = (text: string) => void context.stderr.write(`warning: ${text}\n`);
  const clock = systemClock();
  // Watch is read-only, so it can exit immediately. Child processes exit with this one.
  const stopListening = context.onInterrupt(() => process.exit(options.once === true ? 1 : 0));
  const publish = async (check: CheckResult, atMs: number) => {
    const at = new Date(atMs).toISOString();
    const hashAge =
      check.areHashesCompared === false ? ` Data hashes were last compared at ${check.hashesComparedAt}.` : "";
    const line =
      options.json === true ? JSON.stringify({ at, stack: stack.name, ...check }) : `${at}  ${check.verdict}${hashAge}`;
    writeData(context.stdout, `${line}\n`);
    if (metrics === undefined) return;
    const backupAtSeconds =
      options.backups === undefined
        ? check.backup?.takenAtSeconds
        : await newestBackup(resolve(context.cwd, options.backups), warn);
    const text = renderMetrics(check, { stack: stack.name, checkedAtSeconds: atMs / 1000, backupAtSeconds });
    attempt(() => replaceFile(metrics, text, { backup: false, mode: 0o644 }), `could not write ${metrics}`, warn);
  };
  const notify = async (url: URL, check: CheckResult, atMs: number) => {
    const text = `quorate: ${stack.name} of ${stack.project.name}: ${check.verdict}`;
    const document = { text, stack: stack.name, at: new Date(atMs).toISOString(), result: check };
    const failure = await postWebhook(url, document, clock, { route });
    if (failure !== undefined) warn(`webhook delivery failed and will be retried after the next check: ${failure}`);
    return failure === undefined;
  };
  try {
    const last = await watch({
      ...{ clock, everySeconds, publish },
      check: withHashSchedule((skips) => checkStack({ ...context, env }, options, skips), hashEverySeconds, clock),
      notify: webhook && ((check, atMs) => notify(webhook, check, atMs)),
      notified: notifiedStateFile(stack, options.webhook ?? "", warn),
    });
    return last.exitCode;
  } finally {
    stopListening();
  }
}

function parseWebhook(text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url !== undefined && /^https?:$/.test(url.protocol)) return url;
  // Do not echo the URL: it may contain a secret.
  throw inputError("invalid --webhook: must be a URL that starts with https:// or http://");
}

export function metricsFile(file: string): string {
  if (!file.endsWith(".prom"))
    throw inputError(`invalid --metrics file ${file}: must end in .prom, because node_exporter ignores other files`);
  checkWritable(file);
  return file;
}

/** Returns when the newest good backup was taken, in Unix seconds, or 0 if there is none. */
async function newestBackup(folder: string, warn: (text: string) => void): Promise<number> {
  try {
    for (const backup of listStackBackups(folder)) {
      if (backup.kind === "recorded" && (await findStackDamage(backup.folder, backup.record)) === undefined)
        return Date.parse(backup.record.takenAt) / 1000;
    }
    return 0;
  } catch (error) {
    warn(reasonOf(error));
    return 0;
  }
}

/** Stores the state that was last sent to a webhook URL, next to the stack's history. */
function notifiedStateFile(
  { backend, project, name }: FoundStack,
  address: string,
  warn: (text: string) => void,
): NotifiedState {
  const digest = createHash("sha256").update(address).digest("hex").slice(0, 12);
  const file = join(backend.root, ".quorate", "watch", project.name, `${name}-${digest}.json`);
  return {
    read: () => {
      try {
        return readFileSync(file, "utf8");
      } catch {
        return undefined;
      }
    },
    write: (state) =>
      attempt(
        () => {
          mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
          replaceFile(file, state, { backup: false });
        },
        "could not save the notification state, so the notification will be repeated",
        warn,
      ),
  };
}

/** Turns a write error into a warning, so that a full disk does not stop the watch. */
function attempt(write: () => void, otherwise: string, warn: (text: string) => void): void {
  try {
    write();
  } catch (error) {
    warn(`${otherwise}: ${reasonOf(error)}`);
  }
}

function reasonOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
