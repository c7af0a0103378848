// Runs the user's Pulumi program in the same way as Pulumi's Node.js language host.
// Source: pulumi/pulumi sdk/nodejs/cmd/pulumi-language-nodejs/main.go (execNodejs).

import { stripVTControlCharacters } from "node:util";
import { type ChildOptions, deferredModulesHook, locateInSdk, startNode, typescriptHook } from "./child-process";
import { organization, type RunContext } from "./run-context";

/** Exit code of a program that has already logged its error. */
export const exitAfterLogging = 32;

/** Serializes the config with <namespace>:config:<name> keys. Old SDKs require that form, and new SDKs accept it. */
function renderConfig(values: Readonly<Record<string, string>>): string {
  const entries = Object.entries(values).map(([key, value]) => [key.replace(":", ":config:"), value]);
  return JSON.stringify(Object.fromEntries(entries));
}

/** What a program is told about its run. */
export type ProgramContext = Pick<RunContext, "project" | "stack" | "config" | "preview" | "parallel">;

export function startProgram(
  context: ProgramContext,
  engineAddress: string,
  env: NodeJS.ProcessEnv,
  onLine: ChildOptions["onLine"],
) {
  const { project, config } = context;
  const options = {
    monitor: engineAddress,
    engine: engineAddress,
    organization,
    project: project.name,
    "root-directory": project.root,
    stack: context.stack,
    pwd: project.programDirectory,
    parallel: String(context.parallel),
  };
  return startNode({
    args: [
      ...[typescriptHook, deferredModulesHook].flatMap((hook) => ["--require", hook]),
      locateInSdk("run", project.programDirectory, "the program"),
      ...Object.entries(options).flatMap(([name, value]) => [`--${name}`, value]),
      ...(context.preview ? ["--dry-run"] : []),
      project.entryPoint,
    ],
    cwd: project.programDirectory,
    env: {
      ...env,
      PULUMI_CONFIG: renderConfig(config.values),
      PULUMI_CONFIG_SECRET_KEYS: JSON.stringify(config.secretKeys),
      // Disable the SDK's own TypeScript compiler, which takes a second to load. `typescriptHook` compiles the program instead.
      // It does not check types, because they were checked when the program was written.
      PULUMI_NODEJS_TYPESCRIPT: "false",
    },
    onLine,
  });
}

/** Shortens an error to its message and the first stack frame in the user's own code. */
export function briefProgramError(text: string): string {
  const lines = stripVTControlCharacters(text)
    .replace(/^Running program .* failed with an unhandled exception:\n/, "the program failed: ")
    .split("\n");
  const messageLines = lines.filter((line) => !/^\s+at /.test(line));
  const userFrame = lines.find((line) => /^\s+at /.test(line) && !/node_modules|node:internal|\(node:/.test(line));
  return [...messageLines, ...(userFrame === undefined ? [] : [userFrame])].join("\n").trimEnd();
}
