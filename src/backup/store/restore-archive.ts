// Lists a tar archive with a checksum for each file, so that a backup's files can be compared with those on a node.

import { createHash } from "node:crypto";
import { posix } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { extract } from "tar-stream";
import { inputError } from "../../core/errors";
import type { ArchiveEntry, ArchiveListing } from "../plan/restore-files";

/** `name` describes the archive in errors. @throws RecoveryError "input" if the archive is damaged or has an unsafe path. */
export async function listArchive(tar: Readable, name: string): Promise<ArchiveListing> {
  const entries = new Map<string, ArchiveEntry>();
  const reader = extract();
  reader.on("entry", (header, content, next) => {
    const hash = createHash("sha256");
    content.on("data", (chunk) => hash.update(chunk as Buffer));
    // The pipeline reports the same error.
    content.on("error", () => undefined);
    content.on("end", () => {
      // The node's script reads paths line by line.
      if (header.name.split("/").includes("..") || /\p{Cc}/u.test(header.name))
        return next(new Error(`it contains the unsafe path ${JSON.stringify(header.name)}`));
      const path = posix.resolve("/", header.name);
      const target = header.linkname ?? "";
      const hardLinked = header.type === "link" ? entries.get(posix.resolve("/", target)) : undefined;
      if (header.type === "file") entries.set(path, { kind: "file", content: hash.digest("hex") });
      else if (header.type === "symlink") entries.set(path, { kind: "link", content: target });
      else entries.set(path, hardLinked ?? { kind: "other", content: "" });
      next();
    });
  });
  try {
    await pipeline(tar, reader);
  } catch (cause) {
    throw inputError(`cannot read ${name}: ${(cause as Error).message}`, {
      cause,
      hint: "use another backup, or pass --files none to restore only etcd",
    });
  }
  return entries;
}
