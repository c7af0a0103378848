// The local record of an unfinished restore, which releases up to 0.3.0 wrote. Such a restore can still be finished under its name.

import { existsSync, readFileSync, rmSync, statSync } from "node:fs";
import { join } from "node:path";
import { isJsonObject, parsedJson, textAt } from "../core/json";
import { printable } from "../core/printable";
import type { FoundStack } from "../engine/stack";

export function pendingFileOf({ backend, project, name }: FoundStack): string {
  return join(backend.root, ".quorate", "restores", project.name, `${name}.json`);
}

export function forgetPendingRestore(stack: FoundStack): void {
  rmSync(pendingFileOf(stack), { force: true });
}

/** Returns the restore's name if it has this subject: the control plane, the source and the cluster that the state recorded. */
export function pendingRestoreName(stack: FoundStack, subject: string): string | undefined {
  const file = pendingFileOf(stack);
  const record = existsSync(file) ? parsedJson(readFileSync(file, "utf8")) : undefined;
  const name = isJsonObject(record) && record.subject === subject ? textAt(record, "name") : undefined;
  return /^[a-z0-9][a-z0-9-]{2,40}$/.test(name ?? "") ? name : undefined;
}

/** Returns lines for the operator if the stack has an unfinished restore, and otherwise an empty string. */
export function pendingRestoreNote(stack: FoundStack): string {
  const file = pendingFileOf(stack);
  if (!existsSync(file)) return "";
  const record = parsedJson(readFileSync(file, "utf8"));
  // Version 0.2.0 did not record the source.
  const source = isJsonObject(record) ? textAt(record, "source") : undefined;
  const lines = [
    "note: a `quorate restore` of this stack has not finished. To resume it, run it again with the same source and options.",
    ...(source === undefined ? [] : [`  Its source is ${printable(source)}.`]),
    "  It stops etcd and the API servers, so it may be the cause of the problems. Their next steps do not take it into account.",
    "  `quorate up` does not resume it, and may start the old cluster again.",
    // `pulumi up` and a repair by hand leave the record in place.
    `  It last ran at ${statSync(file).mtime.toISOString()}. If the cluster has been repaired since then, do not resume it: that would discard newer writes.`,
    `  In that case, delete ${printable(file)}`,
  ];
  return `${lines.join("\n")}\n`;
}
