// Writes the archive of a node's files.

import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { buffer } from "node:stream/consumers";
import { gzipSync } from "node:zlib";
import { pack } from "tar-stream";

export async function writeArchive(
  file: string,
  files: Readonly<Record<string, string>>,
  time: Date | ((path: string) => Date) = new Date(0),
) {
  const archive = pack();
  for (const [path, text] of Object.entries(files))
    archive.entry({ name: path.slice(1), mtime: time instanceof Date ? time : time(path) }, text);
  archive.finalize();
  const packed = gzipSync(await buffer(archive));
  writeFileSync(file, packed);
  return { file, sha256: createHash("sha256").update(packed).digest("hex") };
}
