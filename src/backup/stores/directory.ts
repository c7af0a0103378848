// An object store in a directory. An object is written to a temporary file, synced, and then renamed into place.

import { randomUUID } from "node:crypto";
import * as fs from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { replaceFileFromStream } from "../../core/durable-file";
import { inputError, invariantError, isRecoveryError } from "../../core/errors";
import type { ObjectStore, PutOptions, StoredObject } from "../object-store";
import { fullStoreAdvice } from "./full";

const unfinishedDirectory = ".unfinished";
const bufferBytes = 1024 * 1024;

const codeOf = (error: unknown) => (error as NodeJS.ErrnoException).code;

/** Resolves to undefined if the file does not exist. Another process may prune it at any time. */
function ifPresent<T>(action: Promise<T>): Promise<T | undefined> {
  return action.catch((error: unknown) => {
    if (codeOf(error) === "ENOENT") return undefined;
    throw error;
  });
}

export function directoryStore(root: string): ObjectStore {
  const pathOf = (key: string) => {
    if (key.split("/").includes("..")) throw invariantError(`object key ${JSON.stringify(key)} leaves the store`);
    return join(root, key);
  };

  const failure = (verb: string, cause: unknown) => {
    if (isRecoveryError(cause)) return cause;
    if (["ENOSPC", "EDQUOT", "EFBIG"].includes(codeOf(cause) ?? ""))
      return inputError(`the backup store ${root} is full: ${(cause as Error).message}`, {
        cause,
        hint: fullStoreAdvice,
      });
    return inputError(`could not ${verb} the backup store ${root}: ${(cause as Error).message}`, {
      cause,
      hint: "check that the directory is mounted, and that this user can read and write it",
    });
  };
  const guarded = <T>(verb: string, action: Promise<T>): Promise<T> =>
    action.catch((cause: unknown) => Promise.reject(failure(verb, cause)));
  const writing = <T>(action: Promise<T>) => guarded("write to", action);

  /** Errors of `data` pass through unchanged, because they are not the store's. */
  async function put(key: string, data: Readable | Buffer, options: PutOptions = {}) {
    const temporary = join(root, unfinishedDirectory, randomUUID());
    // An error that comes before the loop starts is thrown by the loop.
    if (!Buffer.isBuffer(data)) data.on("error", () => undefined);
    let isFilling = false;
    const fill = async (): Promise<boolean> => {
      isFilling = true;
      const handle = await writing(fs.open(temporary, "ax", 0o600));
      try {
        for await (const chunk of Buffer.isBuffer(data) ? [data] : data) await writing(handle.appendFile(chunk));
        await writing(handle.sync());
      } finally {
        await writing(handle.close());
      }
      isFilling = false;
      return true;
    };
    try {
      const outcome = await replaceFileFromStream(pathOf(key), fill, {
        temporary,
        onlyIfAbsent: options.onlyIfAbsent === true,
      });
      return outcome === "exists" ? "exists" : "stored";
    } catch (error) {
      throw isFilling ? error : failure("write to", error);
    } finally {
      if (!Buffer.isBuffer(data)) data.destroy();
    }
  }

  async function get(key: string): Promise<Readable | undefined> {
    const handle = await ifPresent(fs.open(pathOf(key), "r"));
    if (handle === undefined) return undefined;
    const stats = await handle.stat();
    if (stats.isFile()) return handle.createReadStream({ highWaterMark: Math.min(bufferBytes, stats.size + 1) });
    await handle.close();
    return undefined;
  }

  /** `directory` is empty or ends with a slash. */
  async function walk(directory: string, prefix: string): Promise<readonly StoredObject[]> {
    const entries = (await ifPresent(fs.readdir(pathOf(directory), { withFileTypes: true }))) ?? [];
    const found = entries
      .filter(({ name }) => !name.startsWith(".") && `${directory}${name}`.startsWith(prefix))
      .map(async (entry): Promise<readonly StoredObject[]> => {
        const key = `${directory}${entry.name}`;
        if (entry.isDirectory()) return walk(`${key}/`, prefix);
        const stats = await ifPresent(fs.stat(pathOf(key)));
        return stats?.isFile() === true ? [{ key, bytes: stats.size }] : [];
      });
    return (await Promise.all(found)).flat();
  }

  async function list(prefix: string): Promise<readonly StoredObject[]> {
    const objects = await walk(prefix.slice(0, prefix.lastIndexOf("/") + 1), prefix);
    return objects.toSorted((a, b) => (a.key < b.key ? -1 : 1));
  }

  async function remove(key: string): Promise<"removed"> {
    await ifPresent(fs.unlink(pathOf(key)));
    // rmdir fails on a directory that still has files.
    for (let parent = dirname(key); parent !== "."; parent = dirname(parent))
      await fs.rmdir(pathOf(parent)).catch(() => undefined);
    return "removed";
  }

  async function removeUnfinished(beforeMs: number): Promise<void> {
    const directory = join(root, unfinishedDirectory);
    for (const name of (await ifPresent(fs.readdir(directory))) ?? []) {
      const stats = await ifPresent(fs.lstat(join(directory, name)));
      if (stats?.isFile() === true && stats.mtimeMs < beforeMs) await ifPresent(fs.unlink(join(directory, name)));
    }
  }

  return {
    location: root,
    put,
    get: (key) => guarded("read", get(key)),
    list: (prefix) => guarded("read", list(prefix)),
    remove: (key) => guarded("prune", remove(key)),
    removeUnfinished: (beforeMs) => guarded("prune", removeUnfinished(beforeMs)),
  };
}
