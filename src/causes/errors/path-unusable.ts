// Detects a program that stops because the kernel refuses it a file or a directory.

import { dirname } from "node:path";
import { quoteWord } from "../../core/quote";
import type { Cause } from "../cause";
import { errorText } from "../log-search";
import { decidingErrorsOf } from "./deciding-errors";

type Refusal = readonly [problem: string, repair: (path: string, directory: string) => string];

const wrongType: Refusal = [
  "has the wrong type, or one of its parents does",
  (path) => `see what is in the way with \`namei -l ${quoteWord(path)}\`, and move it aside`,
];
const brokenMount: Refusal = [
  "is on a mount whose server is gone",
  (_path, directory) =>
    `start that server or unmount it; \`grep -F ${quoteWord(directory)} /proc/mounts\` shows the mount`,
];
const damagedDisk: Refusal = [
  "is on a failing disk or a damaged file system",
  () =>
    "read the kernel's errors with `dmesg -T | tail -n 30`, copy etcd's data off the node, then run fsck or replace the disk",
];

/** By Go's text for the error number. */
const refusals: Readonly<Record<string, Refusal>> = {
  "no such file or directory": [
    "does not exist",
    (path) =>
      `restore ${path}, or correct the setting that names it; \`namei -l ${quoteWord(path)}\` shows the missing part or link`,
  ],
  "permission denied": [
    "is not accessible",
    (path) =>
      `fix its mode or owner (\`namei -l ${quoteWord(path)}\`), a noexec mount (\`findmnt -T ${quoteWord(path)}\`), or the SELinux or AppArmor rule that denies it`,
  ],
  "operation not permitted": [
    "cannot be changed",
    (path, directory) =>
      `if \`lsattr -d ${quoteWord(path)} ${quoteWord(directory)}\` shows i or a, remove that attribute with \`chattr -ia ${quoteWord(directory)} ${quoteWord(path)}\`; otherwise look for a security module or a restriction of the unit`,
  ],
  "not a directory": wrongType,
  "is a directory": wrongType,
  "file exists": wrongType,
  "too many levels of symbolic links": ["is a link that points to itself", wrongType[1]],
  "stale file handle": brokenMount,
  "stale NFS file handle": brokenMount,
  "transport endpoint is not connected": brokenMount,
  "input/output error": damagedDisk,
  "structure needs cleaning": damagedDisk,
};

const refusal = new RegExp(
  `(?<![\\w/:.])(/[\\w./@+-]+)[\\\\"']*: (?:(?:bind|mount|stat): )?(${Object.keys(refusals).join("|")})`,
);

export const pathUnusable: Cause = {
  code: "path-unusable",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "A program cannot start, because it cannot use a file or a directory.",
    cause:
      "The path was deleted or replaced, its mode, attributes or mount options were changed, or its disk or file server has failed.",
    act: "Inspect the path with `namei -l PATH` and `findmnt -T PATH`, and fix what the finding names.",
  },
  find: (node) =>
    decidingErrorsOf(node).flatMap(({ about, program, effect, error }) => {
      const [, named = "", reason = ""] = refusal.exec(error) ?? [];
      const [problem, repair] = refusals[reason] ?? [];
      const path = node.pod(program) === undefined ? named : node.pod(program)?.onHost(named);
      // A path inside an image, or of a process that has exited, is not one that an operator can repair.
      if (repair === undefined || path === undefined || path.startsWith("/proc/")) return [];
      // A member that finds its data moved aside would start empty.
      if (about === "etcd" && repair === wrongType[1]) return [];
      const restart = node.pod(program) === undefined ? `; then run \`systemctl restart ${quoteWord(program)}\`` : "";
      return [
        {
          about,
          path,
          cause: `${effect}, because ${path} ${problem} (${reason})`,
          evidence: errorText(error),
          nextStep: `${repair(path, dirname(path))}${restart}`,
        },
      ];
    }),
};
