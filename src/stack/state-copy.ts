// Keeps the last state that was read from a remote backend, so that a recovery can go on while that backend is down. The copy is an
// ordinary file:// backend, in the directory that also has the stack's history. Its secrets stay encrypted.

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type Advice, advice, quorate } from "../core/advice";
import { replaceFile } from "../core/durable-file";
import { type JsonObject, textAt } from "../core/json";
import { quoteWord } from "../core/quote";
import { type FileBackend, openBackend, readState, stateFile, writeState } from "../engine/file-backend";
import { lockHolders } from "../engine/lock";
import { organization } from "../engine/run-context";
import type { FoundStack } from "../engine/stack";

function markerOf({ root }: FileBackend): string {
  return join(root, ".quorate", "copy-of");
}

/** Checks whether a file backend is the copy of a remote one. */
export function isStateCopy(backend: FileBackend): boolean {
  return backend.isRemote !== true && existsSync(markerOf(backend));
}

/** Creates the directory of the copy, and returns the variable assignment that selects it. */
function openCopy(backend: FileBackend): string {
  const url = `file://${backend.root}`;
  mkdirSync(dirname(markerOf(backend)), { recursive: true, mode: 0o700 });
  writeFileSync(markerOf(backend), `${backend.url}\n`);
  openBackend({ url, root: backend.root });
  return `PULUMI_BACKEND_URL=${quoteWord(url)}`;
}

function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** Saves an exported state. Returns a warning if the copy was updated in the meantime, or cannot be written. */
export function saveStateCopy(stack: FoundStack, exported: string): string | undefined {
  try {
    return replaceCopy(stack, JSON.parse(exported) as JsonObject);
  } catch (error) {
    return `could not save a copy of the state in ${stack.backend.root}: ${(error as Error).message}`;
  }
}

function replaceCopy({ backend, project, name, reference }: FoundStack, exported: JsonObject): string | undefined {
  const { deployment, ...format } = exported;
  // Pulumi Cloud's secrets cannot be decrypted without it, and its stack names are unique only within an organization.
  if (reference !== undefined || textAt(deployment, "secrets_providers", "type") === "service") return undefined;
  const place = [backend, project.name, name] as const;
  if (lockHolders(...place).length > 0) return undefined;
  const setting = openCopy(backend);
  const checkpoint = { stack: `${organization}/${project.name}/${name}`, latest: deployment };
  const text = JSON.stringify({ ...format, checkpoint });
  const digestFile = `${stateFile(...place)}.copied`;
  const copied = existsSync(digestFile) ? readFileSync(digestFile, "utf8") : undefined;
  const copy = readState(...place);
  // guard: overwrite-newer-state-copy
  if (copy !== undefined && copy !== text && digestOf(text) === copied) {
    const command = `${setting} quorate stack export --stack ${quoteWord(name)} | quorate stack import --stack ${quoteWord(name)}`;
    return `the local copy of the state is newer than ${backend.url}; upload it with \`${command}\``;
  }
  if (copy !== text) writeState(...place, text);
  replaceFile(digestFile, digestOf(text), { backup: false });
  return undefined;
}

/** Returns the advice for going on without a remote backend. */
export function withoutBackend({ backend, project, name }: FoundStack): Advice {
  const guide = "see docs/how-to/state-backends.md";
  let select: string;
  try {
    select = `to go on without the backend, run \`export ${openCopy(backend)}\``;
  } catch {
    return `to go on without the backend, set XDG_STATE_HOME to a writable directory and repeat the command (${guide})`;
  }
  if (name === "") return `${select} and repeat the command (${guide})`;
  const file = stateFile(backend, project.name, name);
  if (!existsSync(file))
    return advice`${select} and ${quorate("stack", "init", name)}, then repeat the command. This machine has no copy of the state, and an empty state has no recorded CAs or etcd revision: a replaced CA or an emptied etcd can look healthy (${guide})`;
  const { mtime } = statSync(`${file}.copied`, { throwIfNoEntry: false }) ?? statSync(file);
  return `${select} and repeat the command with --stack ${name}. That uses the state as of ${mtime.toISOString()}, with the CAs and etcd revision recorded by then (${guide})`;
}
