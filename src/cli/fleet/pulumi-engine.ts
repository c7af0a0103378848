// Runs a fleet's stacks through the Pulumi Automation API, using the Pulumi CLI's backends, secrets providers, locks and history.

import { once } from "node:events";
import { createRequire } from "node:module";
import { join } from "node:path";
import { text as textOf } from "node:stream/consumers";
import { stripVTControlCharacters } from "node:util";
import type * as Automation from "@pulumi/pulumi/automation";
import { inputError, stateError } from "../../core/errors";
import { type JsonObject, textAt } from "../../core/json";
import { forwardVerboseLine } from "../../core/verbose";
import { emptyCheckpoint } from "../../engine/checkpoint";
import { parseResource, unsealed } from "../../engine/checkpoint-resource";
import { spawnGroup } from "../../engine/child-process";
import { message } from "../../engine/events";
import { findPassphrase, openCrypter } from "../../engine/passphrase";
import type { Project } from "../../engine/project";
import { isDefaultProvider, parseUrn, stackType } from "../../engine/urn";
import type { Cluster } from "../../fleet/declaration";
import { isChange } from "../../fleet/outcome";
import type { RunResult } from "../../reports/run-result";
import { resultOfRun } from "../../reports/text/result-of-run";
import type { UpResource } from "../../reports/up-run";
import type { CommandContext, Output } from "../context";
import { orderOf } from "../engine/deploy";
import { shortType } from "../engine/display/progress";
import { RunLog } from "../engine/run-log";
import { type EngineOptions, environmentOf, type FleetEngine } from "./engine";

/** @throws RecoveryError "input" if the Pulumi CLI is not available. */
export async function pulumiEngine(
  { env }: CommandContext,
  project: Project,
  options: EngineOptions,
): Promise<FleetEngine> {
  const { sdk, pulumiCommand } = await loadAutomation(project, options.signal);
  const open = async (more: NodeJS.ProcessEnv = {}) => {
    const envVars = { ...env, ...more } as Record<string, string>;
    const workspace = await sdk.LocalWorkspace.create({ workDir: project.root, pulumiCommand, envVars });
    // Disable stack selection. Otherwise this run would change the selected stack, and the operator's next `up` without --stack would go
    // to another cluster. Every call here names its stack, so no selection is needed.
    return Object.assign(workspace, { selectStack: async () => undefined });
  };
  const run = async (cluster: Cluster, repair?: { readonly shown: RunResult; readonly output: Output }) => {
    const log = new RunLog(`${cluster.name} of ${project.name}`, repair === undefined, orderOf(options, repair?.shown));
    const resources: UpResource[] = [];
    const onEvent = (event: Automation.EngineEvent) => {
      resources.push(...resourcesOf(event));
      handleDiagnostic(log, event, repair?.output);
    };
    try {
      const stack = await sdk.Stack.select(cluster.name, await open({ ...environmentOf(cluster), ...log.environment }));
      const runOptions = { onEvent, color: "never" } as const;
      const failure = await (repair
        ? stack.up({ ...runOptions, continueOnError: true })
        : stack.preview(runOptions)
      ).then(() => undefined, cliErrorMessage);
      const recorded = log.read({
        succeeded: failure === undefined,
        isCancelled: failure !== undefined && options.signal.aborted,
      });
      const isFailureReported =
        resources.some(({ isDone }) => !isDone) || recorded.messages.some(({ severity }) => severity === "error");
      const unreported =
        failure === undefined || isFailureReported
          ? []
          : [{ atSeconds: 0, severity: "error", resource: "", text: failure }];
      const hasChanges = resources.some(({ operation }) => isChange(operation));
      const command = repair ? "up" : "preview";
      const result = resultOfRun({
        command,
        run: { ...recorded, resources, messages: [...recorded.messages, ...unreported] },
        hasChanges,
        expectsNoChanges: options.expectNoChanges,
      });
      return { result, needsUp: hasChanges && failure === undefined };
    } finally {
      log.close();
    }
  };
  const workspace = await open();
  return {
    listStacks: async () => (await workspace.listStacks().catch(throwStateError)).map(({ name }) => name),
    createStack: async (name, sibling) => {
      // The CLI only verifies the passphrase when it decrypts a secret, so verify it here.
      const other = sibling === undefined ? undefined : await workspace.exportStack(sibling).catch(throwStateError);
      const salt = textAt(other?.deployment, "secrets_providers", "state", "salt");
      if (salt !== undefined) await openCrypter(findPassphrase(env), salt);
      // The Automation API's createStack would also select the stack.
      await pulumiCommand.run(["stack", "init", name, "--no-select"], project.root, env).catch(throwStateError);
    },
    readStack: async (name) => {
      const { deployment } = await workspace.exportStack(name).catch(throwStateError);
      // Secrets in this export are already decrypted.
      const resources = ((deployment.resources ?? []) as JsonObject[]).map((resource) =>
        parseResource(resource, unsealed),
      );
      return { name, project, checkpoint: { ...emptyCheckpoint(name), resources } };
    },
    preview: async (cluster) => {
      const { result: shown, needsUp } = await run(cluster);
      return {
        result: shown,
        up: needsUp ? async (output) => (await run(cluster, { shown, output })).result : undefined,
      };
    },
  };
}

/** Loads the Automation API from the SDK that the project's program uses. */
async function loadAutomation({ programDirectory }: Project, signal: AbortSignal) {
  try {
    const sdk = createRequire(join(programDirectory, "package.json"))("@pulumi/pulumi/automation") as typeof Automation;
    return { sdk, pulumiCommand: Object.assign(await sdk.PulumiCommand.get(), { run: runnerOf(signal) }) };
  } catch (cause) {
    throw inputError("could not start the Pulumi CLI, which is needed to run this fleet", {
      cause,
      hint: "add `pulumi` to PATH and run `npm ci` in the project; with a file:// backend, use --engine embedded instead",
    });
  }
}

/**
 * Returns a function that runs the Pulumi CLI. It replaces the SDK's function, which starts the CLI in quorate's process group.
 * In that group, a terminal hangup would kill the CLI in the middle of a step, and the CLI would keep running if quorate were killed.
 * With this function, the CLI gets one SIGINT when the run is cancelled, and it exits when quorate exits.
 * Source: pulumi/pulumi sdk/nodejs/automation/cmd.ts.
 */
function runnerOf(signal: AbortSignal) {
  return async (args: readonly string[], cwd: string, env: NodeJS.ProcessEnv) => {
    if (args[0] === "up") signal.throwIfAborted();
    const child = spawnGroup("pulumi", [...args, "--non-interactive"], {
      cwd,
      env: { ...env, PULUMI_AUTOMATION_API: "true" },
    });
    child.stdin.end();
    const cancel = () => child.kill("SIGINT");
    signal.addEventListener("abort", cancel);
    try {
      const [stdout, stderr, [code]] = await Promise.all([
        textOf(child.stdout),
        textOf(child.stderr),
        once(child, "close"),
      ]);
      if (code !== 0) throw new Error(stderr || `exited with ${code ?? child.signalCode}`);
      return { stdout, stderr, code };
    } finally {
      signal.removeEventListener("abort", cancel);
    }
  };
}

function resourcesOf({
  resOutputsEvent: done,
  resOpFailedEvent: failed,
}: Automation.EngineEvent): readonly UpResource[] {
  const step = (done ?? failed)?.metadata;
  if (step === undefined || step.type === stackType || isDefaultProvider(step.urn)) return [];
  const { name } = parseUrn(step.urn);
  return [
    {
      type: shortType(step.type),
      name,
      operation: step.op,
      isDone: done !== undefined,
      atSeconds: 0,
      seconds: 0,
      changes: step.diffs ?? [],
    },
  ];
}

function handleDiagnostic(log: RunLog, { diagnosticEvent }: Automation.EngineEvent, output: Output | undefined): void {
  if (diagnosticEvent === undefined) return;
  const { severity, urn = "" } = diagnosticEvent;
  const text = stripVTControlCharacters(diagnosticEvent.message).trim();
  if (forwardVerboseLine(text)) return;
  if (severity === "info") output?.write(`  ${text}\n`);
  if (severity === "info#err" || /^(update|preview) failed$/.test(text)) return;
  // The Pulumi CLI's message for an unhealthy resource repeats the reasons that the plugin has already recorded for that resource.
  const isRepeated = /^(Refreshed resource is in an unhealthy state|\d+ errors? occurred)/.test(text);
  log.handleEvent(message(severity, urn, text, isRepeated ? { reasons: [text] } : {}));
}

function cliErrorMessage(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  return `pulumi: ${/\berror: (.+)/.exec(text)?.[1] ?? text.split("\n")[0]}`;
}

function throwStateError(error: unknown): never {
  throw stateError(cliErrorMessage(error));
}
