// Sends key material to a node, from another node or a backup. On the way, it is encrypted on this machine with a throwaway key.

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createGunzip } from "node:zlib";
import { localFiles } from "../../adapters/local-files";
import { scratchDirectory } from "../../adapters/private-directory";
import { readArchive } from "../../backup/repository/file-archive";
import type { ControlPlaneDeclaration } from "../../control-plane/declaration";
import type { NodeAccess } from "../../control-plane/node-access";
import type { LocalFile, StepOutcome } from "../../core/step";
import { type CopyAuthoritiesStep, filesToCopy } from "../../nodes/steps/copy-authorities";
import type { WriteFileStep } from "../../nodes/steps/write-file";
import { readBackupCopy } from "./key-copies";

/** Fetches the key material that a step reads from its standard input, and passes it to `send`. The step's script checks it. */
export async function transferKeys(
  step: CopyAuthoritiesStep | WriteFileStep,
  nodes: Pick<NodeAccess, "collect">,
  controlPlane: ControlPlaneDeclaration,
  env: NodeJS.ProcessEnv,
  send: (file: LocalFile) => Promise<StepOutcome>,
): Promise<StepOutcome> {
  const directory = scratchDirectory();
  const file = { path: join(directory.path, "keys"), passphrase: randomBytes(32).toString("hex") };
  const collect = (node: string, paths: readonly string[]) =>
    nodes.collect({ kind: "collectPki", node, reason: step.reason, paths, excluded: [], followsLinks: true }, file);
  const fetch = async (): Promise<StepOutcome> => {
    if (step.kind === "copyAuthorities") return collect(step.from, filesToCopy(step));
    const { source, path } = step;
    if (source.kind === "backup") return store(() => readBackupCopy(controlPlane, { ...source, path }, env), file);
    if (source.kind !== "peer") throw new Error(`a source of kind ${source.kind} needs no transfer`);
    const downloaded = await collect(source.node, [source.path]);
    return downloaded.kind === "done" ? store(() => unpack(file, source.path), file) : downloaded;
  };
  try {
    const fetched = await fetch();
    if (fetched.kind !== "done") return fetched;
    const uploaded = await send(file);
    // The outcome names no replaced file, so that `undo` never reads or puts back a key.
    return uploaded.kind === "done" ? { kind: "done" } : uploaded;
  } finally {
    directory.remove();
  }
}

async function unpack(archive: LocalFile, path: string): Promise<Buffer | undefined> {
  // The reader reports an error of either stream.
  const tar = pipeline(localFiles.read(archive).data, createGunzip(), () => undefined);
  return (await readArchive(path, tar)).get(path);
}

async function store(read: () => Promise<Buffer | undefined>, file: LocalFile): Promise<StepOutcome> {
  const content = await read().catch((error: Error) => error.message);
  if (!Buffer.isBuffer(content))
    return { kind: "failed", message: `could not read the copy of the file: ${content ?? "it no longer exists"}` };
  const written = await localFiles.write(
    file,
    async (sink) => void sink.end(content),
    () => true,
  );
  return written.kind === "failed" ? written : { kind: "done" };
}
