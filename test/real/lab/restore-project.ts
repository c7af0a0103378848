// Prepares a project for the tests of `quorate restore`.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { StoreDeclaration } from "../../../src/control-plane/backup-policy";
import { declare } from "./etcd-project";
import type { Project } from "./project";

/** Declares a backup policy with a new age key, and returns the key's file. */
export async function declareBackups(project: Project, store: StoreDeclaration): Promise<string> {
  const age = await import("age-encryption");
  const identity = await age.generateIdentity();
  declare(project, { "quorate:backupPolicy": { store, recipients: [await age.identityToRecipient(identity)] } });
  const file = path.join(project.folder, "key.txt");
  fs.writeFileSync(file, `${identity}\n`, { mode: 0o600 });
  return file;
}

/** Leaves the project as a fresh clone has it: without state, history or stored snapshots. */
export function forgetState({ folder }: Project): void {
  for (const name of ["state", "snapshots"]) fs.rmSync(path.join(folder, name), { recursive: true, force: true });
  fs.mkdirSync(path.join(folder, "state"));
}

/** Returns the arguments of the printed command that puts the cluster's CAs back. */
export function printedCaRestore(output: string): readonly string[] {
  const command = /`quorate (restore --files-only --replace-authorities[^`]*)`/.exec(output)?.[1];
  return [...(command ?? expect.fail(output)).split(" "), "--yes"];
}
