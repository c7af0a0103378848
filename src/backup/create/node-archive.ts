// Downloads the archive of one node's files, and reads what a backup's record needs to know about it.

import { createReadStream, createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { createGunzip } from "node:zlib";
import type { CollectPkiStep } from "../../certificates/steps/collect-pki";
import type { NodeAccess } from "../../control-plane/node-access";
import type { EncryptionKeys } from "../../objects/encryption";
import { outermostPaths, requiredGap } from "../plan/files";
import { type ArchivedFiles, encryptionKeysIn, readArchive } from "../repository/file-archive";
import { readTarEntries } from "../repository/tar-entries";

export type NodeArchive =
  | {
      readonly kind: "archived";
      readonly node: string;
      /** The uncompressed archive. */
      readonly tarFile: string;
      /** The archive as the node sent it, gzipped. */
      readonly packedFile: string;
      /** The absolute paths in the archive, without the contents of directories. */
      readonly paths: readonly string[];
      readonly files: ArchivedFiles;
      readonly keys: EncryptionKeys;
      /** Why the archive may lack files. */
      readonly message?: string;
    }
  | { readonly kind: "failed"; readonly node: string; readonly message: string };

/** Runs the step, and stores the archive in `directory`, which must be private. Never throws for a faulty node. */
export async function archiveNode(nodes: NodeAccess, step: CollectPkiStep, directory: string): Promise<NodeArchive> {
  const { node } = step;
  const tarFile = join(directory, `files-${node}.tar`);
  const packedFile = `${tarFile}.gz`;
  const collect = () => nodes.collect(step, { path: packedFile });
  let outcome = await collect();
  // tar also fails if a file changes while it is read, as the kubelet's certificate does when it is rotated.
  if (outcome.kind !== "done") outcome = await collect();
  if (outcome.kind !== "done") return { kind: "failed", node, message: outcome.message };
  try {
    await pipeline(createReadStream(packedFile), createGunzip(), createWriteStream(tarFile, { mode: 0o600 }));
    const files = await readArchive(tarFile);
    const paths = outermostPaths(await entriesOf(tarFile)).toSorted();
    const archive = {
      kind: "archived",
      node,
      tarFile,
      packedFile,
      files,
      keys: encryptionKeysIn(files),
      paths,
    } as const;
    const message = requiredGap(step, (path) => files.has(path));
    // guard: complete-backup-without-etcd-files
    if (message !== undefined) return { ...archive, message };
    return archive;
  } catch (error) {
    return { kind: "failed", node, message: `could not read the received archive: ${(error as Error).message}` };
  }
}

async function entriesOf(tarFile: string): Promise<readonly string[]> {
  const paths: string[] = [];
  await readTarEntries(createReadStream(tarFile), (path, { name }) =>
    // An entry such as ./etc/./ records only the owner and mode of a parent directory.
    name.endsWith("/./") ? {} : { onEnd: () => paths.push(path) },
  );
  return paths;
}
