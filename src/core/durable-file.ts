// Replaces a file atomically, so that a crash leaves either the old or the new content.

import { chmodSync, existsSync, linkSync, promises, renameSync, rmSync, unlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { syncPath } from "./sync-path";

interface ReplaceOptions {
  /** Whether to keep the old file as `.bak`. */
  readonly backup: boolean;
  /** Defaults to 0600. */
  readonly mode?: number;
  /** False for a file that need not survive a power failure. */
  readonly sync?: boolean;
  /** Must be on the same filesystem. Defaults to a hidden name in the same directory. */
  readonly temporary?: string;
}

/** Writes a temporary file, syncs it, and renames it over the old file. `content` may be a function that creates the temporary file. */
export function replaceFile(
  path: string,
  content: string | Buffer | ((temporary: string) => void),
  {
    backup,
    mode,
    sync = true,
    temporary = join(dirname(path), `.${basename(path)}.${process.pid}.tmp`),
  }: ReplaceOptions,
): void {
  try {
    if (typeof content === "function") {
      content(temporary);
      if (sync) syncPath(temporary);
    } else writeFileSync(temporary, content, { mode: 0o600, flush: sync });
    // Use a separate chmod, because the umask could remove permissions that other users need.
    if (mode !== undefined) chmodSync(temporary, mode);
    if (backup && existsSync(path)) {
      // Link instead of renaming, so that the file is never missing.
      rmSync(`${path}.bak`, { force: true });
      linkSync(path, `${path}.bak`);
    }
    renameSync(temporary, path);
  } catch (error) {
    try {
      unlinkSync(temporary);
    } catch {
      // The file may not exist, and the first error is the one to report.
    }
    // An error on an open file does not name it.
    if (error instanceof Error && "syscall" in error && !("path" in error)) Object.assign(error, { path });
    throw error;
  }
  if (sync) syncPath(dirname(path));
}

interface StreamOptions {
  /** Must be on the same filesystem. It is always removed. */
  readonly temporary: string;
  readonly onlyIfAbsent?: boolean;
}

/**
 * Like {@link replaceFile}, for content that arrives over time. `fill` creates the temporary file and syncs it, or resolves to false to
 * discard it. Creates missing directories with mode 0700.
 */
export async function replaceFileFromStream(
  path: string,
  fill: (temporary: string) => Promise<boolean>,
  { temporary, onlyIfAbsent = false }: StreamOptions,
): Promise<"stored" | "exists" | "discarded"> {
  try {
    await makeDirectory(dirname(temporary));
    return (await fill(temporary)) ? await publish(temporary, path, onlyIfAbsent) : "discarded";
  } finally {
    await promises.unlink(temporary).catch(() => undefined);
  }
}

async function syncDirectory(path: string): Promise<void> {
  const handle = await promises.open(path, "r");
  await handle.sync().finally(() => handle.close());
}

/** Creates a directory and its parents so that they survive a power failure. */
async function makeDirectory(path: string): Promise<void> {
  const first = await promises.mkdir(path, { recursive: true, mode: 0o700 });
  if (first === undefined) return;
  for (let created = path; created.length >= first.length; created = dirname(created))
    await syncDirectory(dirname(created));
}

async function publish(temporary: string, path: string, onlyIfAbsent: boolean): Promise<"stored" | "exists"> {
  for (let attempt = 1; ; attempt++) {
    try {
      await makeDirectory(dirname(path));
      // Unlike a rename, a link fails if the file exists, also on NFS.
      await (onlyIfAbsent ? promises.link(temporary, path) : promises.rename(temporary, path));
      await syncDirectory(dirname(path));
      return "stored";
    } catch (error) {
      const { code, syscall } = error as NodeJS.ErrnoException;
      if (code === "EEXIST" && syscall === "link") return "exists";
      // Another process may have removed the directory while it was still empty.
      if (code !== "ENOENT" || attempt === 3) throw error;
    }
  }
}
