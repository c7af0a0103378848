// The file:// state backend. It uses the same layout as the Pulumi CLI, so that either tool can continue from the other's
// state. Source: pulumi/pulumi pkg/backend/diy.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { replaceFile } from "../core/durable-file";
import { inputError, stateError } from "../core/errors";
import { localStateDirectory } from "../core/state-directory";
import { syncPath } from "../core/sync-path";
import { cliOnlyError } from "./errors";
import { backendUrlOf, type Project, readYamlFields, requireKnownBackend } from "./project";

const filePrefix = "file://";

/** The location of a project's stack state. */
export interface FileBackend {
  /** Shown in messages. A remote URL has no credentials or options here. */
  readonly url: string;
  /** Absolute path of the directory that contains `.pulumi`. For a remote backend: Quorate's files for it on this machine. */
  readonly root: string;
  /** True if only the Pulumi CLI can reach the state. Default: false. */
  readonly isRemote?: boolean;
}

/** Finds the backend. Like the Pulumi CLI, it resolves a relative path against the working directory. */
export function findBackend(project: Project, cwd: string, env: NodeJS.ProcessEnv): FileBackend {
  requireKnownBackend(project, env);
  const url = backendUrlOf(project, env);
  if (!url.startsWith(filePrefix)) return remoteBackend(url, env);
  const path = url.slice(filePrefix.length).split("?")[0] ?? "";
  const expanded = path.startsWith("~") ? join(env.HOME ?? homedir(), path.slice(1)) : path;
  return { url, root: resolve(cwd, expanded) };
}

function remoteBackend(given: string, env: NodeJS.ProcessEnv): FileBackend {
  const [address = "", query] = given.split("?");
  const url = address.replace(/:\/\/[^/]*@/, "://").replace(/\/+$/, "");
  // Of the options, only these select another store. A change of credentials must not hide the history.
  const options = ["endpoint", "storage_account", "table"].map((name) => new URLSearchParams(query).get(name));
  const digest = createHash("sha256")
    .update(JSON.stringify([url, ...options]))
    .digest("hex")
    .slice(0, 12);
  const name = `${url.replace(/\W+/g, "-").slice(0, 60)}-${digest}`;
  return { url, root: join(localStateDirectory(env), "backends", name), isRemote: true };
}

/** Returns the URL that selects this backend from any directory. It may contain credentials. */
export function absoluteBackendUrl(project: Project, backend: FileBackend, env: NodeJS.ProcessEnv): string {
  const url = backendUrlOf(project, env);
  return backend.isRemote === true ? url : `${filePrefix}${backend.root}${/\?.*/.exec(url)?.[0] ?? ""}`;
}

/** Checks whether a backend is Pulumi Cloud, which has organizations and its own secrets provider. */
export function isCloud({ url }: FileBackend): boolean {
  return /^https?:/.test(url);
}

/** Returns the path of a stack's state file. */
export function stateFile(backend: FileBackend, project: string, stack: string): string {
  return join(backend.root, ".pulumi", "stacks", project, `${stack}.json`);
}

/**
 * Checks the backend's layout. Creates the directories and meta.yaml if the backend is new.
 *
 * @throws RecoveryError "unsupported" when it is remote or uses another layout.
 */
export function openBackend(backend: FileBackend): void {
  if (backend.isRemote === true) throw cliOnlyError(`the state backend ${backend.url} is not a local directory`);
  const meta = join(backend.root, ".pulumi", "meta.yaml");
  if (existsSync(meta)) {
    const { version } = readYamlFields(meta);
    if (version === 1) return;
    throw cliOnlyError(`${meta}: unsupported layout version ${String(version)} (expected 1)`);
  }
  const stacks = join(backend.root, ".pulumi", "stacks");
  const legacy = existsSync(stacks) && readdirSync(stacks).some((name) => name.endsWith(".json"));
  if (legacy) {
    throw cliOnlyError(`${stacks} uses the legacy layout without project directories`, {
      hint: "convert it with `pulumi state upgrade` of Pulumi 3.274.1 or older; newer releases cannot open it",
    });
  }
  if (!existsSync(backend.root)) {
    throw inputError(`the state directory ${backend.root} does not exist`, {
      hint: `create it (mkdir -p ${backend.root}) or set PULUMI_BACKEND_URL to another directory`,
    });
  }
  mkdirSync(dirname(meta), { recursive: true, mode: 0o700 });
  writeFileSync(meta, "version: 1\n");
}

/** Returns the sorted names of a project's stacks. */
export function listStacks(backend: FileBackend, project: string): readonly string[] {
  const directory = dirname(stateFile(backend, project, "any"));
  if (!existsSync(directory)) return [];
  return readdirSync(directory)
    .filter((name) => name.endsWith(".json") && !name.startsWith("."))
    .map((name) => name.slice(0, -".json".length))
    .sort();
}

/** Returns the contents of a stack's state file, or undefined if the stack does not exist. */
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
    throw stateError(`could not read the state file ${path}`, { cause, hint: "check the file's owner and mode" });
  }
}

/** Replaces a stack's state file and keeps the previous version as `.bak`. */
export function writeState(backend: FileBackend, project: string, stack: string, text: string): void {
  const path = stateFile(backend, project, stack);
  mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
  replaceFile(path, text, { backup: true });
}

/** Removes a stack and keeps its last state as `.bak`. */
export function removeState(backend: FileBackend, project: string, stack: string): void {
  const path = stateFile(backend, project, stack);
  replaceFile(`${path}.bak`, readFileSync(path, "utf8"), { backup: false });
  rmSync(path);
  syncPath(dirname(path));
}
