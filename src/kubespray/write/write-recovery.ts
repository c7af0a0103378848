// Writes a recovery directory atomically. Ansible looks for group_vars and host_vars next to the inventory, so the site's variable
// files are copied into the recovery directory. They are copied unchanged, and are not decrypted.

import {
  chmodSync,
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { basename, dirname, join, resolve } from "node:path";
import { inputError } from "../../core/errors";
import { filesBelow } from "../../core/files-below";
import type { Site } from "../inventory";
import type { RenderedFile } from "../recovery";

/** The line of PROOF.md that marks a directory as written by quorate. It is part of the stored format. */
const proofMarker = "<!-- quorate:recovery -->";
/** Releases up to 0.2.0 wrote no marker. Their PROOF.md starts with this heading. */
const legacyHeading = "# Proof of the recovery inventory";

/**
 * Writes the recovery files and copies the directories that accompany the original inventory, atomically. `addFiles` may write more
 * files into the temporary directory.
 * @throws RecoveryError "input" if the directory exists and is not an earlier recovery.
 */
export function writeRecovery(
  directory: string,
  files: readonly RenderedFile[],
  { copies = [] }: Site,
  addFiles?: (temporary: string) => void,
): void {
  const target = resolve(directory);
  // guard: recovery-over-existing-directory
  checkOutputDirectory(target);
  mkdirSync(dirname(target), { recursive: true });
  // Create the temporary directory next to the target, so that the rename stays on one file system.
  const temporary = mkdtempSync(join(dirname(target), `.${basename(target)}-`));
  try {
    for (const { from, to } of copies) {
      if (!existsSync(from)) continue;
      cpSync(from, join(temporary, to), { recursive: true, dereference: true, preserveTimestamps: true });
      // The directory is private too, but the operator may copy these out of it.
      for (const name of filesBelow(join(temporary, to))) chmodSync(join(temporary, to, name), 0o600);
    }
    for (const file of files) {
      mkdirSync(dirname(join(temporary, file.path)), { recursive: true });
      writeFileSync(join(temporary, file.path), file.text, { mode: file.isExecutable ? 0o700 : 0o600 });
    }
    addFiles?.(temporary);
    const old = `${temporary}-old`;
    const isReplaced = existsSync(target);
    if (isReplaced) renameSync(target, old);
    renameSync(temporary, target);
    if (isReplaced) rmSync(old, { recursive: true });
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

/**
 * Checks that the directory may be written: it must not exist, or must contain an earlier recovery that was never started.
 * @throws RecoveryError "input" otherwise.
 */
export function checkOutputDirectory(directory: string): void {
  const target = resolve(directory);
  if (!existsSync(target)) return;
  const proof = join(target, "PROOF.md");
  const text = existsSync(proof) ? readFileSync(proof, "utf8") : "";
  const isOurs = text.includes(proofMarker) || text.startsWith(legacyHeading);
  const isStarted = existsSync(join(target, "preserved")) || existsSync(join(target, "started"));
  if (isOurs && !isStarted) return;
  throw inputError(
    isStarted
      ? `${target} contains a recovery that has already been started`
      : `${target} already exists and is not a quorate recovery directory`,
    { hint: "choose a different output directory; nothing was written" },
  );
}
