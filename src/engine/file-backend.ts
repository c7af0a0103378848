// The file:// state backend, laid out as the Pulumi CLI lays it out, so that either tool can continue from the other's
// state. Source: pulumi/pulumi pkg/backend/diy.

import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { replaceFile } from "../core/durable-file";
import { inputError, stateError } from "../core/errors";
import { syncPath } from "../core/sync-path";
import { backendUrlOf, type Project, readYamlFields } from "./project";
import { cliOnlyError } from "./refusals";

const filePrefix = "file://";

/** Where the state of a project's stacks lies. */
export interface FileBackend {
  /** As the user wrote it; shown in messages. */
  readonly url: string;
  /** Absolute path of the folder that holds `.pulumi`. */
  readonly root: string;
}

/**
 * Finds the backend. A relative path is relative to the working folder, as it is for the Pulumi CLI.
 *
 * @throws RecoveryError "unsupported" when it is not a file:// URL.
 */
export function findBackend(project: Project, cwd: string, env: NodeJS.ProcessEnv): FileBackend {
  const url = backendUrlOf(project, env);
  if (!url.startsWith(filePrefix)) {
    throw cliOnlyError(`the state backend ${url} is not a folder (file://...)`, {
      hint: "`quorate fleet` drives that CLI for the stacks of a fleet.yaml; to keep the state in a folder, set PULUMI_BACKEND_URL to a file:// URL",
    });
  }
  const path = url.slice(filePrefix.length).split("?")[0] ?? "";
  const expanded = path.startsWith("~") ? join(env.HOME ?? homedir(), path.slice(1)) : path;
  return { url, root: resolve(cwd, expanded) };
}

/** The state file of a stack. */
export function stateFile(backend: FileBackend, project: string, stack: string): string {
  return join(backend.root, ".pulumi", "stacks", project, `${stack}.json`);
}

/**
 * Makes the backend's folders and its layout file if it is new.
 *
 * @throws RecoveryError "unsupported" when it uses another layout.
 */
export function openBackend(backend: FileBackend): void {
  const meta = join(backend.root, ".pulumi", "meta.yaml");
  if (existsSync(meta)) {
    const { version } = readYamlFields(meta);
    if (version === 1) return;
    throw cliOnlyError(`${meta}: layout version ${String(version)} is not 1`);
  }
  const stacks = join(backend.root, ".pulumi", "stacks");
  const legacy = existsSync(stacks) && readdirSync(stacks).some((name) => name.endsWith(".json"));
  if (legacy) {
    throw cliOnlyError(`${stacks} has the old layout without projects`, {
      hint: "`pulumi state upgrade` converts it",
    });
  }
  if (!existsSync(backend.root)) {
    throw inputError(`the state folder ${backend.root} does not exist`, {
      hint: `make it (mkdir -p ${backend.root}) or set PULUMI_BACKEND_URL to another one`,
    });
  }
  mkdirSync(dirname(meta), { recursive: true, mode: 0o700 });
  writeFileSync(meta, "version: 1\n");
}

/** Names of a project's stacks, sorted. */
export function listStacks(backend: FileBackend, project: string): readonly string[] {
  const directory = dirname(stateFile(backend, project, "any"));
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith(".json") && !name.startsWith("."))
    .map((name) => name.slice(0, -".json".length))
    .sort();
}

/** Text of a stack's state file; undefined when there is no such stack. */
export function readState(backend: FileBackend, project: string, stack: string): string | undefined {
  const path = stateFile(backend, project, stack);
  for (const extension of [".gz", ".zst"]) {
    if (existsSync(`${path}${extension}`)) {
      throw cliOnlyError(`${path}${extension} is compressed`);
    }
  }
  if (!existsSync(path)) return undefined;
  try {
    return readFileSync(path, "utf8");
  } catch (cause) {
    throw stateError(`the state file ${path} cannot be read`, { cause, hint: "check the file's owner and mode" });
  }
}

/** Replaces a stack's state file; the one before stays as `.bak`. */
export function writeState(backend: FileBackend, project: string, stack: string, text: string): void {
  const path = stateFile(backend, project, stack);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFile(path, text, { backup: true });
}

/** Removes a stack; its last state stays as `.bak`. */
export function removeState(backend: FileBackend, project: string, stack: string): void {
  const path = stateFile(backend, project, stack);
  replaceFile(`${path}.bak`, readFileSync(path, "utf8"), { backup: false });
  rmSync(path);
  syncPath(dirname(path));
}
