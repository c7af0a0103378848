// Starts a plugin that lies in the project, as the Node language host does, and learns where it serves.
// Source: pulumi/pulumi sdk/nodejs/cmd/pulumi-language-nodejs/main.go (RunPlugin).

import { EventEmitter, once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { inputError } from "../core/errors";
import { forwardVerboseLine } from "../core/verbose";
import { socketScheme } from "../wire/own-listener";
import { type ChildOptions, locateInSdk, startNode, typescriptHook } from "./child-process";
import { gzipDetailsVariable } from "./grpc-call";
import { type ProjectPlugin, readRuntimeName, readYamlFields } from "./project";
import { cliOnlyError } from "./refusals";

/** How long a plugin may take to serve. Generous: a cold disk and a type check of a big plugin. */
const startTimeoutMs = 120_000;

/** What a plugin is started with; each line is handed on that it prints, except where it serves. */
interface PluginStart extends Omit<ChildOptions, "args"> {
  readonly plugin: ProjectPlugin;
  readonly engineAddress: string;
}

export interface PluginProcess {
  /** For gRPC. */
  readonly address: string;
  stop(): Promise<void>;
}

/**
 * What node is given to run the plugin: the folder's own program `pulumi-resource-<name>`, or the SDK's runner with the folder.
 * Source: pulumi/pulumi sdk/go/common/resource/plugin/plugin.go (ExecPlugin).
 */
function pluginWords(plugin: ProjectPlugin): readonly string[] {
  const program = join(plugin.directory, `pulumi-resource-${plugin.name}`);
  if (existsSync(program)) {
    const [first = ""] = readFileSync(program, "utf8").split("\n", 1);
    if (/^#!.*\bnode$/.test(first)) return [program];
    throw cliOnlyError(`plugin ${plugin.name}: ${program} is not a node program`);
  }
  checkPluginFolder(plugin);
  return [
    "--require",
    typescriptHook,
    locateInSdk("run-plugin", plugin.directory, `plugin ${plugin.name}`),
    plugin.directory,
  ];
}

function checkPluginFolder(plugin: ProjectPlugin): void {
  const file = join(plugin.directory, "PulumiPlugin.yaml");
  if (!existsSync(file)) {
    throw inputError(`plugin ${plugin.name}: ${file} does not exist`, {
      hint: "correct plugins.providers in Pulumi.yaml",
    });
  }
  const name = readRuntimeName(readYamlFields(file).runtime);
  if (name !== "nodejs") {
    throw cliOnlyError(`plugin ${plugin.name}: runtime ${name} is not nodejs`);
  }
}

/** What a plugin says first: a port of loopback, or, as ours does to this engine, a socket. */
function parseAddress(line: string): string | undefined {
  const word = line.trim();
  if (/^\d{1,5}$/.test(word)) return `127.0.0.1:${word}`;
  return word.startsWith(socketScheme) ? word : undefined;
}

/**
 * Starts a plugin and waits until it says where it serves, in the first line it prints.
 *
 * @throws RecoveryError "input" with what the plugin printed when it does not come up.
 */
export async function startPlugin(start: PluginStart): Promise<PluginProcess> {
  const words = pluginWords(start.plugin);
  const printed: string[] = [];
  const listener = new EventEmitter();
  const served = once(listener, "address") as Promise<[string]>;
  let address: string | undefined;
  const child = startNode({
    ...start,
    args: [...words, start.engineAddress],
    // The SDK's runner would check the types of a plugin folder for seconds; this keeps its compiler off all files.
    env: { ...start.env, TS_NODE_IGNORE: ".*", [gzipDetailsVariable]: "1" },
    onLine: (stream, line) => {
      // As a message of the engine it would reach standard output and the JSON result.
      if (stream === "stderr" && forwardVerboseLine(line)) return;
      if (address === undefined) {
        address = stream === "stdout" ? parseAddress(line) : undefined;
        if (address !== undefined) return void listener.emit("address", address);
        printed.push(line);
      }
      start.onLine(stream, line);
    },
  });
  const late = delay(startTimeoutMs, "late", { ref: false });
  const first = await Promise.race([served, child.ended.then((code) => `ended with ${code}`), late]);
  if (typeof first === "object") return { address: first[0], stop: child.stop };
  await child.stop();
  const why = first === "late" ? `did not serve within ${startTimeoutMs / 1000} s` : first;
  throw inputError(`plugin ${start.plugin.name} ${why}: ${printed.slice(0, 3).join(" ").trim()}`, {
    hint: `start it by hand to see more: node ${words.join(" ")} 127.0.0.1:1`,
  });
}
