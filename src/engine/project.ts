// Reads the project file, Pulumi.yaml, and tracks which stack is selected for the project.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { basename, delimiter, dirname, join, resolve } from "node:path";
import { inputError } from "../core/errors";
import { isJsonList, type JsonObject, type JsonValue, objectAt, textAt, valueAt } from "../core/json";
import { readUserText } from "../core/user-file";
import { parseUserYaml } from "../core/user-yaml";

/** A local plugin listed in `plugins.providers`. */
export interface ProjectPlugin {
  readonly name: string;
  /** Absolute path of the plugin's directory. */
  readonly directory: string;
}

/** The settings from the project file. */
export type Project = Readonly<ReturnType<typeof readProject>>;

const fileNames = ["Pulumi.yaml", "Pulumi.yml"];

/** @throws RecoveryError "input" if the directory is not in a project. */
export function findProjectFile(
  start: string,
  hint = "run the command in the project directory, or specify that directory with --cwd",
): string {
  for (let directory = resolve(start); ; directory = dirname(directory)) {
    for (const name of fileNames) if (existsSync(join(directory, name))) return join(directory, name);
    if (dirname(directory) === directory) break;
  }
  throw inputError(`Pulumi.yaml not found in ${resolve(start)} or any parent directory`, { hint });
}

/** Returns the runtime name from Pulumi.yaml or PulumiPlugin.yaml, where `runtime` is a string or a map with a `name`. */
export function readRuntimeName(runtime: JsonValue | undefined): string {
  return String(typeof runtime === "string" ? runtime : valueAt(runtime, "name"));
}

function parsePlugins(fields: JsonObject, root: string, file: string): readonly ProjectPlugin[] {
  const providers = valueAt(fields, "plugins", "providers");
  if (providers === undefined) return [];
  if (!isJsonList(providers)) throw inputError(`${file}: plugins.providers must be a list`);
  return providers.map((item, index) => {
    const { name, path } = objectAt(item);
    if (typeof name !== "string" || typeof path !== "string") {
      throw inputError(`${file}: plugins.providers[${index}] needs a name and a path`);
    }
    return { name, directory: resolve(root, path) };
  });
}

/** Returns the program's absolute working directory and its entry point: a file name, or "." for the directory itself. */
function parseMain(main: unknown, root: string) {
  if (typeof main !== "string" || main === "") return { programDirectory: root, entryPoint: "." };
  const path = resolve(root, main);
  const isFile = statSync(path, { throwIfNoEntry: false })?.isFile() ?? /\.[cm]?[jt]s$/.test(path);
  return isFile
    ? { programDirectory: dirname(path), entryPoint: basename(path) }
    : { programDirectory: path, entryPoint: "." };
}

/** Reads a YAML map. Returns an empty object for any other YAML value. @throws RecoveryError "input" for invalid YAML. */
export function readYamlFields(file: string): JsonObject {
  return objectAt(
    parseUserYaml(file, readUserText(file), { proseKeys: /^(description|config|template)$/ }) as JsonValue,
  );
}

/**
 * Reads the project that contains a directory.
 *
 * @throws RecoveryError "input" if the project file is missing or invalid.
 */
export function readProject(start: string) {
  const file = findProjectFile(start);
  const root = dirname(file);
  const fields = readYamlFields(file);
  const { name } = fields;
  if (typeof name !== "string" || !/^[\w.-]{1,100}$/.test(name)) {
    throw inputError(`${file}: name must be 1 to 100 letters, digits, "_", "-" or "."`);
  }
  const configDirectory = fields.stackConfigDir;
  const backend = valueAt(fields, "backend", "url");
  return {
    name,
    runtime: readRuntimeName(fields.runtime),
    /** The configuration that all stacks share. */
    config: objectAt(fields, "config"),
    /** Absolute path of the directory that contains Pulumi.yaml. */
    root,
    /** Absolute path of Pulumi.yaml. */
    file,
    ...parseMain(fields.main, root),
    /** Absolute path of the directory that contains Pulumi.<stack>.yaml. */
    stackConfigDirectory: typeof configDirectory === "string" ? resolve(root, configDirectory) : root,
    /** True if every operation refreshes all resources first. */
    refreshAlways: valueAt(fields, "options", "refresh") === "always",
    plugins: parsePlugins(fields, root, file),
    /** URL of the state backend, or undefined if the file does not set one. */
    backendUrl: typeof backend === "string" ? backend : undefined,
  };
}

/** Returns the Pulumi CLI's per-user directory: PULUMI_HOME, or ~/.pulumi by default. */
function pulumiHome(env: NodeJS.ProcessEnv): string {
  const home = env.PULUMI_HOME;
  return home !== undefined && home !== "" ? home : join(env.HOME ?? homedir(), ".pulumi");
}

function readLogin(env: NodeJS.ProcessEnv): JsonObject {
  try {
    return objectAt(JSON.parse(readFileSync(join(pulumiHome(env), "credentials.json"), "utf8")));
  } catch {
    return {};
  }
}

function selectedBackendUrl(project: Project, env: NodeJS.ProcessEnv): string | undefined {
  return env.PULUMI_BACKEND_URL || (project.backendUrl ?? textAt(readLogin(env), "current"));
}

/** Returns the first of these that is set: PULUMI_BACKEND_URL, `backend.url` in Pulumi.yaml, the Pulumi CLI's last login, file://~. */
export function backendUrlOf(project: Project, env: NodeJS.ProcessEnv): string {
  return selectedBackendUrl(project, env) ?? "file://~";
}

/**
 * Checks that the default backend would not take the place of one that only the Pulumi CLI can name. A project that already has state in
 * the default backend keeps it. Source: pulumi/pulumi pkg/auth/credentialhelper, sdk/go/common/util/securestore.
 *
 * @throws RecoveryError "input" if Pulumi's login is encrypted, or a credentials helper may select the backend.
 */
export function requireKnownBackend(project: Project, env: NodeJS.ProcessEnv): void {
  if (selectedBackendUrl(project, env) !== undefined) return;
  if (existsSync(join(env.HOME ?? homedir(), ".pulumi", "stacks", project.name))) return;
  const login = readLogin(env);
  const isEncrypted = login.$pulumiSecureStore !== undefined;
  const onPath = (env.PATH ?? "").split(delimiter).map((directory) => join(directory, "pulumi-credential-helper"));
  const helper = env.PULUMI_CREDENTIAL_HELPER || (textAt(login, "credentialHelper", "path") ?? onPath.find(existsSync));
  if (!isEncrypted && (helper === undefined || helper === "none")) return;
  const why = isEncrypted ? "Pulumi's login is encrypted" : `Pulumi may get it from the credentials helper ${helper}`;
  throw inputError(`the state backend is unknown: ${why}`, {
    hint: "set PULUMI_BACKEND_URL, or backend.url in Pulumi.yaml; `pulumi whoami --verbose` shows Pulumi's backend",
  });
}

function selectionFile(project: Project, env: NodeJS.ProcessEnv): string {
  const digest = createHash("sha1").update(project.file).digest("hex");
  return join(pulumiHome(env), "workspaces", `${project.name}-${digest}-workspace.json`);
}

/** Returns the stack selected with quorate or the Pulumi CLI, if any. */
export function readSelectedStack(project: Project, env: NodeJS.ProcessEnv): string | undefined {
  return readSelection(project, env)?.split("/").at(-1);
}

/** Returns the selected stack as it is stored, which may include its organization and project. */
export function readSelection(project: Project, env: NodeJS.ProcessEnv): string | undefined {
  try {
    const settings = JSON.parse(readFileSync(selectionFile(project, env), "utf8"));
    // Newer Pulumi CLIs store one selection per backend in `stacks`, and do not update the older `stack` field.
    // Source: pulumi/pulumi pkg/backend/state/stacks.go.
    return textAt(settings, "stacks", backendUrlOf(project, env)) ?? textAt(settings, "stack");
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

/** Validates a stack name, which must be usable in a file name. */
export function checkStackName(name: string): string {
  if (/^[\w.-]{1,100}$/.test(name) && name !== "." && name !== "..") return name;
  throw inputError(`invalid stack name ${JSON.stringify(name)}: must be 1 to 100 letters, digits, "_", "-" or "."`);
}
