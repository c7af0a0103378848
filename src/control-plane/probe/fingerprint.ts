// Parses a node's fingerprint: the cheap facts, such as inodes, change times and processes, that show whether a section of the probe
// must be read again. templates/control-plane/fingerprint.hbs prints them.

import { type ProbeSection, recordsOf, valuesOf } from "../../core/probe-output";
import { parseDisks } from "../../etcd/probe/disks";
import type { EtcdDisk } from "../../etcd/storage-observation";

export interface FileFact {
  /** The device, inode, mode, owner and path. */
  readonly identity: string;
  readonly bytes: number;
  /** The inode's change time in seconds, with all its digits. Unlike the modification time, no program can set it. */
  readonly changedAt: string;
}

export interface Fingerprint {
  /** The node's clock when the fingerprint was started. */
  readonly timeSeconds: number;
  readonly uptimeSeconds: number;
  /** Undefined on a node without a declared etcd member. */
  readonly disks: readonly EtcdDisk[] | undefined;
  /** Returns the files of a group that exist. */
  files(group: string): readonly FileFact[];
  /** Returns the values of the lines that start with a key. */
  values(key: string): readonly (readonly string[])[];
}

const fileLine = /^file (\S+) (\d+) (\d+(?:\.\d+)?) (.*)$/;

/** Returns undefined if the script failed or timed out, or if its output has an unexpected form. */
export function parseFingerprint(section: ProbeSection): Fingerprint | undefined {
  if (section.kind === "lost" || section.exitCode !== 0 || section.isTimedOut === true) return undefined;
  const records = recordsOf(section.stdout);
  const values = (key: string) => valuesOf(records, key);
  const uptimeSeconds = Number.parseFloat(values("uptime")[0]?.[0] ?? "");
  const groups = groupFiles(section.stdout.split("\n"));
  const timeSeconds = Number(groups?.get("clock")?.[0]?.changedAt);
  if (groups === undefined || !(timeSeconds > 0) || !(uptimeSeconds > 0)) return undefined;
  try {
    return {
      timeSeconds,
      uptimeSeconds,
      disks: parseDisks(records),
      files: (group) => groups.get(group) ?? [],
      values,
    };
  } catch {
    return undefined;
  }
}

// The line for /dev/null ends a group. A file name with a newline breaks this format, so nothing is reused on such a node.
function groupFiles(lines: readonly string[]): ReadonlyMap<string, readonly FileFact[]> | undefined {
  const start = lines.findIndex((line) => line.startsWith("groups "));
  const names = lines[start]?.split(" ").slice(1) ?? [];
  const groups = new Map<string, readonly FileFact[]>();
  let files: FileFact[] = [];
  for (const line of lines.slice(start + 1).filter((text) => text !== "")) {
    const [, attributes, bytes, changedAt, path] = fileLine.exec(line) ?? [];
    const name = names[groups.size];
    if (changedAt === undefined || name === undefined) return undefined;
    if (path === "/dev/null") {
      groups.set(name, files);
      files = [];
    } else files.push({ identity: `${attributes} ${path}`, bytes: Number(bytes), changedAt });
  }
  return start >= 0 && groups.size === names.length ? groups : undefined;
}
