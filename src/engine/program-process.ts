// Runs the user's Pulumi program in the same way as Pulumi's Node.js language host.
// Source: pulumi/pulumi sdk/nodejs/cmd/pulumi-language-nodejs/main.go (execNodejs).

import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { inputError } from "../core/errors";
import { type ChildOptions, deferredModulesHook, locateInSdk, startNode, typescriptHook } from "./child-process";
import { cliOnlyError } from "./errors";
import { organization, type RunContext } from "./run-context";

/** Exit code of a program that has already logged its error. */
export const exitAfterLogging = 32;

/** Returns the module type of the package that contains a directory. Source: nodejs.org/api/packages.html#type. */
function moduleTypeOf(directory: string): unknown {
  for (let current = directory; ; current = dirname(current)) {
    const file = join(current, "package.json");
    if (existsSync(file)) return typeIn(file);
    if (dirname(current) === current) return undefined;
  }
}

function typeIn(file: string): unknown {
  try {
    return (Object(JSON.parse(readFileSync(file, "utf8"))) as { readonly type?: unknown }).type;
  } catch (cause) {
    throw inputError(`${file} is not valid JSON`, { cause, hint: "fix the syntax of that file" });
  }
}

/**
 * Rejects a TypeScript program that uses ES modules, because they bypass the `require` hook that compiles TypeScript. Node.js 22.18 and
 * later run TypeScript natively, so the program is accepted there.
 */
function refuseTypeScriptModules(directory: string, entryPoint: string): void {
  const main = join(directory, entryPoint);
  const isTypeScript = main.endsWith(".ts") || existsSync(join(main, "index.ts"));
  const runsTypeScript = Boolean(Reflect.get(process.features, "typescript"));
  if (!isTypeScript || runsTypeScript || moduleTypeOf(directory) !== "module") return;
  throw cliOnlyError(
    `the program in ${directory} uses TypeScript with ES modules ("type": "module" in package.json), which needs Node.js 22.18 or later, or a package.json without "type"`,
    { hint: 'remove "type" from package.json, or upgrade Node.js' },
  );
}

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
  refuseTypeScriptModules(project.programDirectory, project.entryPoint);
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
