// Reads the tar archive of a node's files into memory, and finds the API server's settings in it.

import { createReadStream } from "node:fs";
import { posix } from "node:path";
import type { Readable } from "node:stream";
import { advice, quorate } from "../../core/advice";
import { inputError } from "../../core/errors";
import type { JsonObject } from "../../core/json";
import { encryptionFlag } from "../../nodes/encryption";
import { parseManifest } from "../../nodes/manifest-reader";
import { commandLineOf, containersIn, flagOf, hostPathOf } from "../../nodes/pod";
import { type EncryptionKeys, isEncryptionConfig, parseEncryptionConfig } from "../../objects/encryption";
import { readTarEntries } from "./tar-entries";

/** Absolute path on the node -> content. */
export type ArchivedFiles = ReadonlyMap<string, Buffer>;

/** Larger files are programs or logs, not configuration. */
const fileBytesMax = 4 * 1024 * 1024;
const linkDepthMax = 8;

/**
 * Returns the regular files of up to 4 MiB. A file is also listed under the path of each link that leads to it within the archive.
 * Writes nothing to disk. @throws RecoveryError "input" if the archive is damaged.
 */
export async function readArchive(tarFile: string, tar: Readable = createReadStream(tarFile)): Promise<ArchivedFiles> {
  const files = new Map<string, Buffer>();
  const links = new Map<string, string>();
  try {
    await readTarEntries(tar, (path, { type, linkname, size = 0 }) => {
      if (type === "symlink") links.set(path, posix.resolve(posix.dirname(path), linkname ?? ""));
      if (type === "link") links.set(path, posix.resolve("/", linkname ?? ""));
      if (type !== "file" || size > fileBytesMax) return {};
      const chunks: Buffer[] = [];
      return { onData: (chunk) => chunks.push(chunk), onEnd: () => files.set(path, Buffer.concat(chunks)) };
    });
  } catch (cause) {
    throw inputError(`cannot read the archive ${posix.basename(tarFile)}: ${(cause as Error).message}`, {
      cause,
      hint: advice`use another backup; ${quorate("backup", "list")} shows them`,
    });
  }
  return withLinks(files, links);
}

function withLinks(files: Map<string, Buffer>, links: ReadonlyMap<string, string>): ArchivedFiles {
  for (let depth = 0; depth < linkDepthMax; depth += 1) {
    const known = [...files];
    for (const [link, target] of links) {
      // A link to its own parent directory would add paths without end.
      if (link.startsWith(`${target}/`)) continue;
      for (const [path, content] of known) {
        if (path === target || path.startsWith(`${target}/`)) files.set(link + path.slice(target.length), content);
      }
    }
    if (files.size === known.length || files.size > 100_000) break;
  }
  return files;
}

/** Returns a backup's files with the node's content at the `kept` paths. Omits a kept file whose content is unknown. */
export function withKeptFiles(backup: ArchivedFiles, onNode: ArchivedFiles, kept: readonly string[]): ArchivedFiles {
  // A file shares its buffer with every link that leads to it.
  const keptContent = new Map(kept.map((path) => [backup.get(path), onNode.get(path)]));
  return new Map(
    [...backup].flatMap(([path, content]) => {
      const final = keptContent.has(content) ? keptContent.get(content) : content;
      return final === undefined ? [] : [[path, final] as const];
    }),
  );
}

/** A file that a flag of the API server names. `content` is undefined if the archive does not have the file. */
export interface FlagFile {
  readonly path: string;
  readonly content: Buffer | undefined;
}

/** Every lookup of a flag needs the pod, so each archive is searched once. */
const pods = new WeakMap<ArchivedFiles, JsonObject | undefined>();

/** Returns the API server's static pod. Prefers the usual file name to copies that an operator left behind. */
export function apiServerPodIn(files: ArchivedFiles): JsonObject | undefined {
  if (!pods.has(files)) pods.set(files, findApiServerPod(files));
  return pods.get(files);
}

function findApiServerPod(files: ArchivedFiles): JsonObject | undefined {
  const isUsual = (path: string): number => Number(path.endsWith("/manifests/kube-apiserver.yaml"));
  const candidates = [...files].filter(
    ([path, content]) => /\.(ya?ml|json|manifest)$/.test(path) && content.includes("--etcd-servers"),
  );
  for (const [, content] of candidates.sort(([a], [b]) => isUsual(b) - isUsual(a))) {
    const manifest = parseManifest(content);
    if (manifest.kind !== "pod") continue;
    const words = containersIn(manifest.pod).flatMap(commandLineOf);
    if (words.some((word) => word.includes("apiserver"))) return manifest.pod;
  }
  return undefined;
}

/** Returns the value of one of the API server's flags, from its static pod, or else from a unit, environment file or BOSH job. */
export function apiServerFlag(files: ArchivedFiles, flag: string): string | undefined {
  const pod = apiServerPodIn(files);
  if (pod !== undefined) return flagOf(containersIn(pod).flatMap(commandLineOf), flag.slice(2));
  const pattern = new RegExp(`^[^#\\n]*?${flag}[= ]["']?([^\\s"'\\\\]+)`, "m");
  for (const [path, content] of files) {
    if (!path.includes("apiserver") && !content.includes("--etcd-servers")) continue;
    const value = content.includes(flag) ? pattern.exec(content.toString("utf8"))?.[1] : undefined;
    if (value !== undefined) return value;
  }
  return undefined;
}

/** Returns the file that one of the API server's flags names, or undefined if the flag is not set. */
export function apiServerFile(files: ArchivedFiles, flag: string): FlagFile | undefined {
  const value = apiServerFlag(files, flag);
  if (value === undefined || value === "") return undefined;
  const pod = apiServerPodIn(files);
  const path = posix.normalize((pod && hostPathOf(pod, value)) ?? value);
  return { path, content: files.get(path) };
}

/** Returns the encryption configuration that the archived API server reads, or undefined if the archive has none. */
export function encryptionConfigIn(files: ArchivedFiles): (FlagFile & { readonly content: Buffer }) | undefined {
  const named =
    apiServerFile(files, encryptionFlag) ?? apiServerFile(files, "--experimental-encryption-provider-config");
  if (named?.content !== undefined) return { path: named.path, content: named.content };
  if (apiServerPodIn(files) !== undefined || named?.path.includes("$") === false) return undefined;
  // A unit can build the path from variables. The file is then recognized by its content.
  const [path, content] = [...files].find(([, bytes]) => isEncryptionConfig(bytes.toString("utf8"))) ?? [];
  return path === undefined || content === undefined ? undefined : { path, content };
}

/** Returns the keys that the archived API server has. A configuration that is missing or invalid has none. */
export function encryptionKeysIn(files: ArchivedFiles): EncryptionKeys {
  const text = encryptionConfigIn(files)?.content.toString("utf8") ?? "";
  return isEncryptionConfig(text) ? parseEncryptionConfig(text) : [];
}

/** Returns the API servers' --etcd-prefix, with a leading slash and no trailing one. */
export function etcdPrefixIn(archives: readonly ArchivedFiles[]): string {
  const prefix = archives.map((files) => apiServerFlag(files, "--etcd-prefix")).find((value) => value !== undefined);
  return posix.resolve("/", prefix ?? "registry");
}
