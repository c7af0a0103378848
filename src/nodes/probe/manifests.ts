// Parses the files that the probe script found in a node's manifest directory. Each file is interpreted as the kubelet would.

import { nameOfBytes } from "../../core/file-name";
import { decodeBytes, decodeText, recordsOf, valuesOf } from "../../core/probe-output";
import { parseManifest } from "../manifest-reader";
import type { ManifestContent, ManifestFile } from "../observation";
import { unquote } from "./containers/last-error";

/**
 * Parses the manifest files, sorted by name. The kubelet ignores entries that are not regular files, so they are left out. The exception
 * is an entry with the name of a declared manifest, because it prevents that manifest from being written.
 * @throws Error if a line of the output is incomplete.
 */
export function parseManifests(stdout: string, declaredFiles: ReadonlySet<string>): ManifestFile[] {
  const records = recordsOf(stdout);
  const [[refused = ""] = []] = valuesOf(records, "refused");
  const refusals = parseKubeletRejections(decodeText(refused));
  return valuesOf(records, "file")
    .map(parseFile)
    .filter(({ file, type }) => type === "file" || declaredFiles.has(file.fileName))
    .map(({ file }) => applyRejection(file, refusals.get(file.fileName)))
    .sort((a, b) => (a.fileName < b.fileName ? -1 : 1));
}

export function parsePausedManifests(stdout: string) {
  const files = valuesOf(recordsOf(stdout), "paused").map(([name, moved, text]) => ({
    fileName: nameOfBytes(decodeBytes(name)),
    pausedAtSeconds: Number(decodeText(moved)),
    content: parseManifest(decodeBytes(text)),
  }));
  return files.length === 0 ? undefined : files;
}

export interface KubeletRejection {
  readonly atSeconds: number;
  readonly reason: string;
}

/** Returns the kubelet's latest rejection of each file, by file name, from `journalctl -o short-unix -r`. */
export function parseKubeletRejections(journal: string): ReadonlyMap<string, KubeletRejection> {
  const refusals = new Map<string, KubeletRejection>();
  for (const line of journal.split("\n")) {
    const path = unquote(/ path=("(?:[^"\\]|\\.)*")/.exec(line)?.[1]);
    const atSeconds = Number.parseFloat(line);
    const fileName = path?.slice(path.lastIndexOf("/") + 1);
    if (fileName === undefined || Number.isNaN(atSeconds) || refusals.has(fileName)) continue;
    const error = unquote(/ err=("(?:[^"\\]|\\.)*")/.exec(line)?.[1]) ?? "no reason logged";
    refusals.set(fileName, { atSeconds, reason: error.replace(`${path}: `, "").slice(0, 300) });
  }
  return refusals;
}

/**
 * The maximum time between writing a new manifest elsewhere and moving it into the directory. A rejection that the kubelet logs before
 * the move is about the previous file.
 */
const placedWithinSeconds = 1;

// The kubelet's rejection overrides our parser, unless the file was written after the rejection.
function applyRejection(file: ManifestFile, refusal: KubeletRejection | undefined): ManifestFile {
  if (file.content.kind !== "pod" || refusal === undefined) return file;
  if (refusal.atSeconds < file.modifiedAtSeconds + placedWithinSeconds) return file;
  return { ...file, content: { kind: "not-a-pod", reason: refusal.reason, pod: file.content.pod } };
}

function parseFile(record: readonly string[]): { readonly file: ManifestFile; readonly type: string } {
  const [name, type, attributes, times, content] = record;
  const fileName = nameOfBytes(decodeBytes(name));
  const [user, group, uid, gid, mode, modifiedAt, size] = decodeText(attributes).trim().split(" ");
  const seconds = Number(modifiedAt);
  if (type === undefined || size === undefined || !/^[0-7]{1,5}$/.test(mode ?? "") || !Number.isSafeInteger(seconds)) {
    throw new Error(`could not read the attributes of ${JSON.stringify(fileName)}`);
  }
  const [precise = Number.NaN, changed = Number.NaN] =
    times === undefined ? [] : decodeText(times).split("/").map(Number);
  return {
    type,
    file: {
      fileName,
      owner: `${user === "UNKNOWN" ? uid : user}:${group === "UNKNOWN" ? gid : group}`,
      mode: (mode ?? "").padStart(4, "0"),
      modifiedAtSeconds: Math.floor(precise) === seconds ? precise : seconds,
      ...(changed > seconds + placedWithinSeconds && { placedAtSeconds: changed }),
      content: contentOf(type, content, Number(size)),
    },
  };
}

function contentOf(type: string, content: string | undefined, size: number): ManifestContent {
  const unread = (reason: string) => ({ kind: "unread", reason }) as const;
  if (type === "directory") return unread("it is a directory");
  if (type === "dangling") return unread("it is a broken symbolic link");
  if (type !== "file") return unread("it is not a regular file");
  if (content === undefined) return unread("permission denied");
  const bytes = decodeBytes(content);
  if (bytes.length === size) return parseManifest(bytes);
  return unread(`got only ${bytes.length} of ${size} bytes`);
}
