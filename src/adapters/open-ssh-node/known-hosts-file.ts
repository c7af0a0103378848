// Writes an accepted host key to the operator's known_hosts file, replacing the old keys of that host.

import { copyFileSync, existsSync, readFileSync, realpathSync, rmSync, writeFileSync } from "node:fs";
import { replaceFileFromStream } from "../../core/durable-file";
import { commandFailedError, inputError } from "../../core/errors";
import { runProcess, textOf } from "../run-process";
import type { HostKey, HostKeySource } from "./host-key";

/**
 * Replaces the known keys of a host with a new key. Removes the old keys from each of the operator's files and adds the new key
 * to the first file. CA entries and revoked keys are kept. Each file is backed up as `<file>.old`.
 * Returns the file that now contains the key.
 * @throws RecoveryError code "command-failed" when ssh-keygen cannot edit a file.
 */
export async function replaceKnownKey(source: HostKeySource, key: HostKey): Promise<string> {
  const [first] = source.files;
  if (first === undefined) throw inputError(`ssh has no known_hosts file configured for ${source.name}`);
  // Write the new key first, so that ssh still finds a key if this is interrupted.
  await rewrite(first, source.name, `${source.name} ${key.type} ${key.base64}\n`);
  for (const file of source.files.slice(1).filter((path) => existsSync(path))) await rewrite(file, source.name, "");
  return first;
}

async function rewrite(file: string, name: string, addition: string): Promise<void> {
  // If the file is a symbolic link, replace its target, not the link.
  const path = existsSync(file) ? realpathSync(file) : file;
  const draft = `${path}.quorate-${process.pid}`;
  const fill = async (): Promise<boolean> => {
    if (existsSync(path)) {
      copyFileSync(path, draft);
      await removeName(draft, name);
    }
    const endsWithNewline = !existsSync(draft) || /(^|\n)$/.test(readFileSync(draft, "utf8"));
    writeFileSync(draft, endsWithNewline ? addition : `\n${addition}`, { flag: "a", mode: 0o600, flush: true });
    if (existsSync(path)) copyFileSync(path, `${path}.old`);
    return true;
  };
  try {
    await replaceFileFromStream(path, fill, { temporary: draft });
  } finally {
    rmSync(`${draft}.old`, { force: true });
  }
}

// Uses ssh-keygen because it handles hashed names, several names on one line, and markers.
async function removeName(file: string, name: string): Promise<void> {
  const found = await runProcess("ssh-keygen", ["-F", name, "-f", file], { timeoutMs: 10_000 });
  if (textOf(found).trim() === "") return;
  const removal = await runProcess("ssh-keygen", ["-R", name, "-f", file], { timeoutMs: 10_000 });
  if (removal.exitCode === 0) return;
  throw commandFailedError(`ssh-keygen could not remove the old key of ${name}`, {
    exitCode: removal.exitCode,
    stderrTail: removal.stderr.slice(-300),
    timedOut: removal.isTimedOut,
  });
}
