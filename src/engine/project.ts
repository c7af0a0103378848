// The project file, Pulumi.yaml: what program and plugins there are, and which stack was selected for it.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, dirname, join, resolve } from "node:path";
import { inputError } from "../core/errors";
import { isJsonList, type JsonObject, type JsonValue, objectAt, textAt, valueAt } from "../core/json";
import { readUserText } from "../core/user-file";
import { parseUserYaml } from "../core/user-yaml";
import { cliOnlyError } from "./refusals";

/** A plugin that lies in the project, as `plugins.providers` names it. */
export interface ProjectPlugin {
  readonly name: string;
  /** Absolute path of its folder. */
  readonly directory: string;
}

/** What the project file says. */
export type Project = Readonly<ReturnType<typeof readProject>>;

const fileNames = ["Pulumi.yaml", "Pulumi.yml"];

function findProjectFile(start: string): string {
  for (let directory = resolve(start); ; directory = dirname(directory)) {
    for (const name of fileNames) if (existsSync(join(directory, name))) return join(directory, name);
    if (dirname(directory) === directory) break;
  }
  throw inputError(`no Pulumi.yaml in ${resolve(start)} or any folder above it`, {
    hint: "run the command in the project's folder or name it with --cwd",
  });
}

/** The name in a `runtime` of Pulumi.yaml or PulumiPlugin.yaml, which is written alone or beside its options. */
export function readRuntimeName(runtime: JsonValue | undefined): string {
  return String(typeof runtime === "string" ? runtime : valueAt(runtime, "name"));
}

function parsePlugins(fields: JsonObject, root: string, file: string): readonly ProjectPlugin[] {
  const providers = valueAt(fields, "plugins", "providers");
  if (providers === undefined) return [];
  if (!isJsonList(providers)) throw inputError(`${file}: plugins.providers is not a list`);
  return providers.map((item, index) => {
    const { name, path } = objectAt(item);
    if (typeof name !== "string" || typeof path !== "string") {
      throw inputError(`${file}: plugins.providers[${index}] needs a name and a path`);
    }
    return { name, directory: resolve(root, path) };
  });
}

/** The folder that the program runs in, absolute, and what is run there: "." for the folder itself, else a file name. */
function parseMain(main: unknown, root: string) {
  if (typeof main !== "string" || main === "") return { programDirectory: root, entryPoint: "." };
  const path = resolve(root, main);
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? /\.[cm]?[jt]s$/.test(path);
  return isFile
    ? { programDirectory: dirname(path), entryPoint: basename(path) }
    : { programDirectory: path, entryPoint: "." };
}

/** The fields of a YAML file; none when it holds something else. @throws RecoveryError "input" when it is not YAML. */
export function readYamlFields(file: string): JsonObject {
  return objectAt(
    parseUserYaml(file, readUserText(file), { proseKeys: /^(description|config|template)$/ }) as JsonValue,
  );
}

/**
 * Reads the project that a folder belongs to.
 *
 * @throws RecoveryError "input" when there is none or it is wrong, "unsupported" when its runtime is not nodejs.
 */
export function readProject(start: string) {
  const file = findProjectFile(start);
  const root = dirname(file);
  const fields = readYamlFields(file);
  const { name } = fields;
  if (typeof name !== "string" || !/^[\w.-]{1,100}$/.test(name)) {
    throw inputError(`${file}: name has to be 1 to 100 letters, digits, "_", "-" or "."`);
  }
  const runtime = readRuntimeName(fields.runtime);
  if (runtime !== "nodejs") throw cliOnlyError(`${file}: runtime "${runtime}" is not nodejs`);
  const configDirectory = fields.stackConfigDir;
  const backend = valueAt(fields, "backend", "url");
  return {
    name,
    /** Absolute path of the folder of Pulumi.yaml. */
    root,
    /** Absolute path of Pulumi.yaml. */
    file,
    ...parseMain(fields.main, root),
    /** Absolute path of the folder of Pulumi.<stack>.yaml. */
    stackConfigDirectory: typeof configDirectory === "string" ? resolve(root, configDirectory) : root,
    /** True when every operation reads the live state of everything first. */
    refreshAlways: valueAt(fields, "options", "refresh") === "always",
    plugins: parsePlugins(fields, root, file),
    /** URL of the state backend; undefined when the file names none. */
    backendUrl: typeof backend === "string" ? backend : undefined,
  };
}

/** Where the Pulumi CLI keeps what belongs to the user: PULUMI_HOME, else ~/.pulumi. */
function pulumiHome(env: NodeJS.ProcessEnv): string {
  const home = env.PULUMI_HOME;
  return home !== undefined && home !== "" ? home : join(env.HOME ?? homedir(), ".pulumi");
}

function readLoginUrl(env: NodeJS.ProcessEnv): string | undefined {
  try {
    return textAt(JSON.parse(readFileSync(join(pulumiHome(env), "credentials.json"), "utf8")), "current");
  } catch {
    return undefined;
  }
}

/** Returns PULUMI_BACKEND_URL, else `backend.url` of Pulumi.yaml, else the Pulumi CLI's last login, else file://~. */
export function backendUrlOf(project: Project, env: NodeJS.ProcessEnv): string {
  return env.PULUMI_BACKEND_URL || (project.backendUrl ?? readLoginUrl(env) ?? "file://~");
}

function selectionFile(project: Project, env: NodeJS.ProcessEnv): string {
  const digest = createHash("sha1").update(project.file).digest("hex");
  return join(pulumiHome(env), "workspaces", `${project.name}-${digest}-workspace.json`);
}

/** The stack selected by this tool or by the Pulumi CLI; undefined when none is. */
export function readSelectedStack(project: Project, env: NodeJS.ProcessEnv): string | undefined {
  try {
    const settings = JSON.parse(readFileSync(selectionFile(project, env), "utf8"));
    // Newer CLIs select per backend, and leave an outdated `stack` in place. Source: pulumi/pulumi pkg/backend/state/stacks.go.
    const stack = textAt(settings, "stacks", backendUrlOf(project, env)) ?? textAt(settings, "stack");
    return stack?.slice(stack.lastIndexOf("/") + 1);
  } catch {
    return undefined;
  }
}

/** Records the selected stack where the Pulumi CLI looks for it. */
export function writeSelectedStack(project: Project, env: NodeJS.ProcessEnv, stack: string | undefined): void {
  const path = selectionFile(project, env);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  writeFileSync(path, `${JSON.stringify(stack === undefined ? {} : { stack }, undefined, 4)}\n`, { mode: 0o600 });
}

/** A stack name has to fit into a file name. */
export function checkStackName(name: string): string {
  if (/^[\w.-]{1,100}$/.test(name) && name !== "." && name !== "..") return name;
  throw inputError(`${JSON.stringify(name)} is not a stack name: 1 to 100 letters, digits, "_", "-" or "."`);
}
