// Starts a local plugin in the same way as Pulumi's Node.js language host, and reads the address that the plugin listens on.
// Source: pulumi/pulumi sdk/nodejs/cmd/pulumi-language-nodejs/main.go (RunPlugin).

import { randomBytes } from "node:crypto";
import { EventEmitter, once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { inputError } from "../../core/errors";
import { quoteWord } from "../../core/quote";
import { forwardVerboseLine } from "../../core/verbose";
import { socketScheme } from "../../wire/private-listener";
import { runTokenVariable } from "../../wire/run-token";
import { type ChildOptions, locateInSdk, startNode, typescriptHook } from "../child-process";
import { cliOnlyError } from "../errors";
import { gzipDetailsVariable } from "../grpc-call";
import { type ProjectPlugin, readRuntimeName, readYamlFields } from "../project";

/** How long a plugin may take to start listening. Allows for a cold disk cache and for type-checking a large plugin. */
const startTimeoutMs = 120_000;

/** Options for starting a plugin. `onLine` receives every output line except the one with the address. */
interface PluginStart extends Omit<ChildOptions, "args"> {
  readonly plugin: ProjectPlugin;
  readonly engineAddress: string;
}

export interface PluginProcess {
  /** The gRPC address. */
  readonly address: string;
  /** The token that calls to the plugin must carry. */
  readonly runToken: string;
  stop(): Promise<void>;
}

/**
 * Returns the node arguments that run the plugin: its `pulumi-resource-<name>` script if it has one, or else the SDK's plugin runner.
 * Source: pulumi/pulumi sdk/go/common/resource/plugin/plugin.go (ExecPlugin).
 */
export function pluginArgs(plugin: ProjectPlugin): readonly string[] {
  const program = join(plugin.directory, `pulumi-resource-${plugin.name}`);
  if (existsSync(program)) {
    const [first = ""] = readFileSync(program, "utf8").split("\n", 1);
    if (/^#!.*\bnode$/.test(first)) return [program];
    throw cliOnlyError(`plugin ${plugin.name}: ${program} is not a Node.js script`);
  }
  checkPluginDirectory(plugin);
  return [
    "--require",
    typescriptHook,
    locateInSdk("run-plugin", plugin.directory, `plugin ${plugin.name}`),
    plugin.directory,
  ];
}

function checkPluginDirectory(plugin: ProjectPlugin): void {
  const file = join(plugin.directory, "PulumiPlugin.yaml");
  if (!existsSync(file)) {
    throw inputError(`plugin ${plugin.name}: ${file} does not exist`, {
      hint: "fix plugins.providers in Pulumi.yaml",
    });
  }
  const name = readRuntimeName(readYamlFields(file).runtime);
  if (name !== "nodejs") {
    throw cliOnlyError(`plugin ${plugin.name}: runtime ${name} is not nodejs`);
  }
}

/** Parses the address in a plugin's output line. It is a loopback port, except that quorate's own plugin prints a Unix socket. */
function parseAddress(line: string): string | undefined {
  const text = line.trim();
  if (/^\d{1,5}$/.test(text)) return `127.0.0.1:${text}`;
  return text.startsWith(socketScheme) ? text : undefined;
}

/**
 * Starts a plugin and waits for it to print its address.
 *
 * @throws RecoveryError "input" with the plugin's output if it fails to start.
 */
export async function startPlugin(start: PluginStart): Promise<PluginProcess> {
  const args = pluginArgs(start.plugin);
  const printed: string[] = [];
  const listener = new EventEmitter();
  const served = once(listener, "address") as Promise<[string]>;
  const runToken = randomBytes(32).toString("base64url");
  let address: string | undefined;
  const child = startNode({
    ...start,
    args: [...args, start.engineAddress],
    // The SDK's runner would spend seconds type-checking a plugin directory. TS_NODE_IGNORE makes its compiler skip all files.
    env: { ...start.env, TS_NODE_IGNORE: ".*", [gzipDetailsVariable]: "1", [runTokenVariable]: runToken },
    onLine: (stream, line) => {
      // Do not turn verbose log lines into engine messages, because those messages go to stdout and into the JSON result.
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
  const first = await Promise.race([served, child.ended.then((code) => `exited with ${code}`), late]);
  if (typeof first === "object") return { address: first[0], runToken, stop: child.stop };
  await child.stop();
  const why = first === "late" ? `did not start listening within ${startTimeoutMs / 1000} s` : first;
  throw inputError(`plugin ${start.plugin.name} ${why}: ${printed.slice(0, 3).join(" ").trim()}`, {
    hint: `run it manually for details: node ${args.map(quoteWord).join(" ")} 127.0.0.1:1`,
  });
}
