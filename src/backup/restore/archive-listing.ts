// Lists a tar archive with a checksum for each file, so that a backup's files can be compared with those on a node.

import { createHash } from "node:crypto";
import { posix } from "node:path";
import type { Readable } from "node:stream";
import { inputError } from "../../core/errors";
import type { ArchiveEntry, ArchiveListing } from "../plan/restore-files";
import { readTarEntries } from "../repository/tar-entries";

/** `name` describes the archive in errors. @throws RecoveryError "input" if the archive is damaged or has an unsafe path. */
export async function listArchive(tar: Readable, name: string): Promise<ArchiveListing> {
  const entries = new Map<string, ArchiveEntry>();
  try {
    await readTarEntries(tar, (path, header) => {
      const hash = createHash("sha256");
      const onEnd = (): void => {
        // The node's script reads paths line by line.
        // guard: restore-unsafe-archive-path
        if (header.name.split("/").includes("..") || /\p{Cc}/u.test(header.name))
          throw new Error(`it contains the unsafe path ${JSON.stringify(header.name)}`);
        const target = header.linkname ?? "";
        const hardLinked = header.type === "link" ? entries.get(posix.resolve("/", target)) : undefined;
        const time = { modifiedAtSeconds: Math.floor((header.mtime?.getTime() ?? 0) / 1000) };
        if (header.type === "file") entries.set(path, { kind: "file", content: hash.digest("hex"), ...time });
        else if (header.type === "symlink") entries.set(path, { kind: "link", content: target, ...time });
        else entries.set(path, hardLinked ?? { kind: "other", content: "", ...time });
      };
      return { onData: (chunk) => hash.update(chunk), onEnd };
    });
  } catch (cause) {
    throw inputError(`cannot read ${name}: ${(cause as Error).message}`, {
      cause,
      hint: "use another backup, or pass --files none to restore only etcd",
    });
  }
  return entries;
}
