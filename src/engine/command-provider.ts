// Built-in implementation of command:local:Command from @pulumi/command. Runs a shell command when the resource is created, updated or
// deleted. Source: pulumi/pulumi-command provider/pkg/provider/local.

import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { childEnvironment } from "../core/child-environment";
import { mapValues } from "../core/json";
import { signalGroup, spawnGroup } from "./child-process";
import { cliOnlyError } from "./errors";
import { type EventSink, message } from "./events";
import {
  changedNames,
  containsUnknowns,
  isPropertyList,
  isPropertyMap,
  type PropertyMap,
  type PropertyValue,
  withoutSecrets,
} from "./property-value";
import {
  type CheckFailure,
  type DiffCall,
  noDiff,
  type PropertyDiff,
  type Provider,
  type ProviderDiffResult,
} from "./provider";
import { parseUrn } from "./urn";

const commandType = "command:local:Command";
const loggings = ["none", "stdout", "stderr", "stdoutAndStderr"];
const isText = (value: PropertyValue) => typeof value === "string";

type Rule = readonly [isMet: (value: PropertyValue) => boolean, expected: string];

/** Validation rules by input name. Other inputs accept any value. */
const rules: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  ...["create", "update", "delete", "dir", "stdin"].map((name): [string, Rule] => [name, [isText, "a string"]]),
  ["interpreter", [(value) => isPropertyList(value) && value.every(isText), "a list of strings"]],
  ["environment", [(value) => isPropertyMap(value) && Object.values(value).every(isText), "a map of strings"]],
  ["logging", [(value) => loggings.includes(String(value)), `one of ${loggings.join(", ")}`]],
]);

function asText(value: PropertyValue | undefined): string | undefined {
  const plain = value === undefined ? null : withoutSecrets(value);
  return typeof plain === "string" ? plain : undefined;
}

/** @throws `cliOnlyError` for the other resources of the command package. */
export function requireLocalCommand(type: string): void {
  if (type !== commandType) throw cliOnlyError(`the embedded engine does not support ${type}`);
}

/** Creates the provider. Cancelling it stops running commands and any command started later. */
export function commandProvider(emit: EventSink): Provider {
  const cancelled = new AbortController();
  const cancel = async () => cancelled.abort();
  return {
    checkConfig: async ({ newInputs }) => ({ inputs: newInputs, failures: [] }),
    diffConfig: async () => noDiff,
    // This provider has no configuration.
    configure: async () => undefined,
    check: async ({ urn, newInputs }) => {
      requireLocalCommand(parseUrn(urn).type);
      return { inputs: newInputs, failures: Object.entries(newInputs).flatMap(failuresOf) };
    },
    diff: async (call) => diffInputs(call),
    create: async ({ urn, inputs, timeoutSeconds, preview }) => {
      if (preview) return { id: "", outputs: inputs };
      const id = `${parseUrn(urn).name}${randomUUID().replaceAll("-", "").slice(0, 16)}`;
      const printed = await run(urn, inputs, asText(inputs.create), {}, timeoutSeconds);
      return { id, outputs: { ...inputs, ...printed } };
    },
    // There is no way to read what a command changed, so return the recorded outputs.
    read: async ({ id, outputs }) => ({ id, outputs }),
    update: async ({ urn, id, newInputs, oldOutputs, timeoutSeconds, preview }) => {
      if (preview) return { id, outputs: newInputs };
      const command = asText(newInputs.update) ?? asText(newInputs.create);
      const printed = await run(urn, newInputs, command, oldOutputs, timeoutSeconds);
      return { id, outputs: { ...newInputs, ...printed } };
    },
    delete: async ({ urn, inputs, outputs, timeoutSeconds }) => {
      await run(urn, inputs, asText(inputs.delete), outputs, timeoutSeconds);
    },
    cancel,
    close: cancel,
  };

  /**
   * Runs one command to completion and returns its output. `previous` has the output of the last run, which the command receives in
   * environment variables.
   */
  async function run(
    urn: string,
    inputs: PropertyMap,
    command: string | undefined,
    previous: PropertyMap,
    timeoutSeconds: number,
  ) {
    const output = { stdout: "", stderr: "" };
    if (command === undefined || command === "") return output;
    const interpreter = withoutSecrets(inputs.interpreter ?? null);
    const [program = "/bin/sh", ...args] = isPropertyList(interpreter) ? interpreter.map(String) : ["/bin/sh", "-c"];
    const cwd = asText(inputs.dir);
    const child = spawnGroup(program, [...args, command], {
      ...(cwd === undefined ? {} : { cwd }),
      env: environment(inputs, previous),
    });
    const logging = asText(inputs.logging) ?? "stdoutAndStderr";
    for (const [index, stream] of (["stdout", "stderr"] as const).entries()) {
      child[stream].setEncoding("utf8").on("data", (chunk: string) => {
        output[stream] += chunk;
        if (logging !== stream && logging !== "stdoutAndStderr") return;
        emit(message("info", urn, chunk, { streamId: index + 1 }));
      });
    }
    child.stdin.on("error", () => undefined);
    child.stdin.end(asText(inputs.stdin) ?? "");
    const timeouts = timeoutSeconds > 0 ? [AbortSignal.timeout(Math.ceil(timeoutSeconds * 1000))] : [];
    const signal = AbortSignal.any([cancelled.signal, ...timeouts]);
    const stop = () => void stopGroup(child.pid);
    if (signal.aborted) stop();
    else signal.addEventListener("abort", stop);
    const [code, killed] = await once(child, "close")
      .catch((error: Error) => {
        throw new Error(`${program}: ${error.message}`);
      })
      .finally(() => signal.removeEventListener("abort", stop));
    if (signal.aborted)
      throw new Error("the command was cancelled or timed out; it was stopped along with its child processes");
    const [stdout = "", stderr = ""] = [output.stdout, output.stderr].map((text) => text.replace(/\r?\n$/, ""));
    if (code === 0) return { stdout, stderr };
    throw new Error(`${code === null ? `killed by ${killed}` : `exit status ${code}`}: ${stderr || stdout}`);
  }
}

function failuresOf([name, value]: readonly [string, PropertyValue]): readonly CheckFailure[] {
  if (name === "assetPaths" || name === "archivePaths") {
    throw cliOnlyError(`the embedded engine does not support ${name}`);
  }
  const rule = rules.get(name);
  const plain = withoutSecrets(value);
  if (rule === undefined || plain === null || containsUnknowns(plain) || rule[0](plain)) return [];
  return [{ property: "", reason: `${name} must be ${rule[1]}` }];
}

function diffInputs({ oldInputs, newInputs, ignoreChanges }: DiffCall): ProviderDiffResult {
  const changedKeys = changedNames(oldInputs, newInputs).filter((name) => !ignoreChanges.includes(name));
  const details = changedKeys.map((name): [string, PropertyDiff] => {
    let verb: "add" | "delete" | "update" = "update";
    if (oldInputs[name] === undefined) verb = "add";
    else if (newInputs[name] === undefined) verb = "delete";
    return [name, { kind: name === "triggers" ? `${verb}-replace` : verb, inputDiff: true }];
  });
  return {
    ...noDiff,
    changes: changedKeys.length > 0 ? "some" : "none",
    changedKeys,
    replaceKeys: changedKeys.filter((name) => name === "triggers"),
    detailedDiff: new Map(details),
  };
}

/** How long to wait for a process group to exit after each signal. Ansible needs time to stop its workers. */
const stopGraceMs = 8_000;

/** Stops a command and its descendants. Sends SIGINT first, which Ansible and most tools handle cleanly, then SIGTERM, then SIGKILL. */
async function stopGroup(pid: number | undefined): Promise<void> {
  if (pid === undefined) return;
  for (const signal of ["SIGINT", "SIGTERM", "SIGKILL"] as const) {
    if (!signalGroup(pid, signal)) return;
    for (let waitedMs = 0; waitedMs < stopGraceMs; waitedMs += 100) {
      await new Promise((resolve) => setTimeout(resolve, 100));
      if (!signalGroup(pid, 0)) return;
    }
  }
}

function environment(inputs: PropertyMap, previous: PropertyMap): NodeJS.ProcessEnv {
  const wanted = withoutSecrets(inputs.environment ?? null);
  const isWanted = withoutSecrets(inputs.addPreviousOutputInEnv ?? null) !== false;
  const earlier = {
    PULUMI_COMMAND_STDOUT: asText(previous.stdout) ?? "",
    PULUMI_COMMAND_STDERR: asText(previous.stderr) ?? "",
  };
  return {
    ...childEnvironment(),
    ...(isWanted ? earlier : {}),
    ...(isPropertyMap(wanted) ? mapValues(wanted, String) : {}),
  };
}
