// The stacks of a fleet, run by the Pulumi CLI through its Automation API: with its backends, secrets providers, locks and history.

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

/** @throws RecoveryError "input" where there is no Pulumi CLI. */
export async function pulumiEngine(
  { env }: CommandContext,
  project: Project,
  options: EngineOptions,
): Promise<FleetEngine> {
  const { sdk, pulumiCommand } = await loadAutomation(project, options.signal);
  const open = async (more: NodeJS.ProcessEnv = {}) => {
    const envVars = { ...env, ...more } as Record<string, string>;
    const workspace = await sdk.LocalWorkspace.create({ workDir: project.root, pulumiCommand, envVars });
    // Each call names its stack. To select it too would turn the operator's next bare `up` to another cluster.
    return Object.assign(workspace, { selectStack: async () => undefined });
  };
  const run = async (cluster: Cluster, repair?: { readonly shown: RunResult; readonly output: Output }) => {
    const log = new RunLog(`${cluster.name} of ${project.name}`, repair === undefined, orderOf(options, repair?.shown));
    const resources: UpResource[] = [];
    const onEvent = (event: Automation.EngineEvent) => {
      resources.push(...resourcesOf(event));
      takeDiagnostic(log, event, repair?.output);
    };
    try {
      const stack = await sdk.Stack.select(cluster.name, await open({ ...environmentOf(cluster), ...log.environment }));
      const how = { onEvent, color: "never" } as const;
      const failure = await (repair ? stack.up({ ...how, continueOnError: true }) : stack.preview(how)).then(
        () => undefined,
        lastWords,
      );
      const told = log.read({
        succeeded: failure === undefined,
        isCancelled: failure !== undefined && options.signal.aborted,
      });
      const hasSaidWhy =
        resources.some(({ isDone }) => !isDone) || told.messages.some(({ severity }) => severity === "error");
      const unsaid =
        failure === undefined || hasSaidWhy ? [] : [{ atSeconds: 0, severity: "error", resource: "", text: failure }];
      const hasChanges = resources.some(({ operation }) => isChange(operation));
      const command = repair ? "up" : "preview";
      const result = resultOfRun({
        command,
        run: { ...told, resources, messages: [...told.messages, ...unsaid] },
        hasChanges,
        expectsNoChanges: options.expectNoChanges,
      });
      return { result, isToChange: hasChanges && failure === undefined };
    } finally {
      log.close();
    }
  };
  const workspace = await open();
  return {
    listStacks: async () => (await workspace.listStacks().catch(refuse)).map(({ name }) => name),
    createStack: async (name, sibling) => {
      // The CLI tries a passphrase only where it has a secret to read.
      const other = sibling === undefined ? undefined : await workspace.exportStack(sibling).catch(refuse);
      const salt = textAt(other?.deployment, "secrets_providers", "state", "salt");
      if (salt !== undefined) await openCrypter(findPassphrase(env), salt);
      // The API's own createStack would select it.
      await pulumiCommand.run(["stack", "init", name, "--no-select"], project.root, env).catch(refuse);
    },
    readStack: async (name) => {
      const { deployment } = await workspace.exportStack(name).catch(refuse);
      // An export has its secrets in the clear.
      const resources = ((deployment.resources ?? []) as JsonObject[]).map((one) => parseResource(one, unsealed));
      return { name, project, checkpoint: { ...emptyCheckpoint(name), resources } };
    },
    preview: async (cluster) => {
      const { result: shown, isToChange } = await run(cluster);
      return {
        result: shown,
        up: isToChange ? async (output) => (await run(cluster, { shown, output })).result : undefined,
      };
    },
  };
}

/** The project's own SDK, which its program runs with. */
async function loadAutomation({ programDirectory }: Project, signal: AbortSignal) {
  try {
    const sdk = createRequire(join(programDirectory, "package.json"))("@pulumi/pulumi/automation") as typeof Automation;
    return { sdk, pulumiCommand: Object.assign(await sdk.PulumiCommand.get(), { run: runnerOf(signal) }) };
  } catch (cause) {
    throw inputError("this fleet is to be run by the Pulumi CLI, and that cannot be started", {
      cause,
      hint: "put `pulumi` on PATH and run `npm ci` in the project; with state in a folder (file://...) --engine embedded needs no CLI",
    });
  }
}

/**
 * In place of the SDK's own way to start the CLI, which leaves it in our process group: a lost terminal would end it in the middle of a step, and
 * it would outlive a kill. Here it gets one gentle signal, and ends with us. Source: pulumi/pulumi sdk/nodejs/automation/cmd.ts.
 */
function runnerOf(signal: AbortSignal) {
  return async (words: readonly string[], cwd: string, env: NodeJS.ProcessEnv) => {
    if (words[0] === "up") signal.throwIfAborted();
    const child = spawnGroup("pulumi", [...words, "--non-interactive"], {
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
      if (code !== 0) throw new Error(stderr || `it ended with ${code ?? child.signalCode}`);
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

function takeDiagnostic(log: RunLog, { diagnosticEvent }: Automation.EngineEvent, output: Output | undefined): void {
  if (diagnosticEvent === undefined) return;
  const { severity, urn = "" } = diagnosticEvent;
  const text = stripVTControlCharacters(diagnosticEvent.message).trim();
  if (forwardVerboseLine(text)) return;
  if (severity === "info") output?.write(`  ${text}\n`);
  if (severity === "info#err" || /^(update|preview) failed$/.test(text)) return;
  // The reasons of a resource that is unwell, as the CLI words them. Its record has them too.
  const isRepeated = /^(Refreshed resource is in an unhealthy state|\d+ errors? occurred)/.test(text);
  log.take(message(severity, urn, text, isRepeated ? { reasons: [text] } : {}));
}

function lastWords(error: unknown): string {
  const text = error instanceof Error ? error.message : String(error);
  return `pulumi: ${/\berror: (.+)/.exec(text)?.[1] ?? text.split("\n")[0]}`;
}

function refuse(error: unknown): never {
  throw stateError(lastWords(error));
}
