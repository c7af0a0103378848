// Defines and applies the faults that change a simulated node's files other than manifests. A running reader does not notice them.

import { z } from "zod";
import {
  diskOf,
  fileAt,
  loadUnits,
  putFile,
  removeFile,
  setAttributes,
  textContent,
  withDisk,
} from "../nodes/world/disk";
import { restartService } from "../nodes/world/services";
import { terminateProgram } from "./containers";
import { rewriteSecrets, setEncryptionKeys } from "./encryption-keys";
import { followRenames } from "./mounted-files";
import { withEmptyFile, withoutPath } from "./paths";
import { nodeOf, type World, withNode } from "./world";

const node = z.string().min(1);
const path = z.string().min(1);

export const fileFaultSchemas = [
  z.strictObject({ kind: z.literal("file-removed"), node, path }),
  z.strictObject({ kind: z.literal("file-emptied"), node, path }),
  z.strictObject({ kind: z.literal("file-written"), node, path, text: z.string() }),
  z.strictObject({ kind: z.literal("file-edited"), node, path, from: z.string().min(1), to: z.string() }),
  z.strictObject({ kind: z.literal("file-mode-set"), node, path, mode: z.string().regex(/^[0-7]{4}$/) }),
  z
    .strictObject({ kind: z.literal("reader-restarted"), node, reader: z.string().min(1) })
    .describe("Restarts a service or a static pod, which loads its files."),
  z.strictObject({
    kind: z.literal("package-upgraded"),
    node,
    service: z.string().min(1),
    version: z.string().min(1),
    rejects: z.string().min(1).describe("A setting with which the new version does not start."),
  }),
  z.strictObject({ kind: z.literal("encryption-keys-set"), node, keys: z.array(z.string().regex(/^[\w-]+$/)).min(1) }),
  z.strictObject({ kind: z.literal("secrets-rewritten"), node }),
] as const;

export type FileFault = Readonly<z.infer<(typeof fileFaultSchemas)[number]>>;

export function isFileFault(fault: { readonly kind: string }): fault is FileFault {
  return fileFaultSchemas.some(({ shape }) => shape.kind.value === fault.kind);
}

export function applyFileFault(world: World, fault: FileFault): World {
  const { node: name } = fault;
  const { files, readers } = diskOf(world, name);
  switch (fault.kind) {
    case "file-removed": {
      const removed = Object.keys(files)
        .filter((file) => `${file}/`.startsWith(`${fault.path}/`))
        .reduce(
          (next, file) => removeFile(next, name, file),
          withNode(world, name, { files: withoutPath(nodeOf(world, name).files, fault.path) }),
        );
      return followRenames(world, removed, name);
    }
    case "file-emptied":
      return fault.path in files
        ? putFile(world, name, fault.path, textContent(""))
        : withNode(world, name, {
            files: withEmptyFile(withoutPath(nodeOf(world, name).files, fault.path), fault.path),
          });
    case "file-written":
      return putFile(world, name, fault.path, textContent(fault.text));
    case "file-edited": {
      const text = fileAt(world, name, fault.path).text?.replaceAll(fault.from, fault.to);
      return text === undefined ? world : putFile(world, name, fault.path, textContent(text));
    }
    case "file-mode-set":
      return setAttributes(world, name, fault.path, { mode: fault.mode });
    case "reader-restarted":
      if (nodeOf(world, name).power === "off") return world;
      return fault.reader in nodeOf(world, name).services
        ? restartService(loadUnits(world, name), name, fault.reader).world
        : terminateProgram(world, name, fault.reader);
    case "encryption-keys-set":
      return setEncryptionKeys(world, name, fault.keys);
    case "secrets-rewritten":
      return rewriteSecrets(world, name);
    case "package-upgraded": {
      const old = readers[fault.service];
      const upgraded = { reads: {}, ...old, version: fault.version, rejects: [...(old?.rejects ?? []), fault.rejects] };
      return withDisk(world, name, { readers: { ...readers, [fault.service]: upgraded } });
    }
  }
}
