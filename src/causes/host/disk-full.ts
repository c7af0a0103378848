// Detects a file system that is out of space or inodes.

import { quoteWord } from "../../core/quote";
import type { NodeDiagnostics } from "../../nodes/diagnostics";
import type { Cause } from "../cause";

type Place = NonNullable<NodeDiagnostics["room"]>["places"][number];

/**
 * The free space below which a disk may be reported as full. It is low on purpose, so that only an almost full disk is reported.
 * For comparison, the kubelet rejects pods below 10 % free space, and etcd stops at zero.
 */
const kilobytesMin = 100 * 1024;

export const diskFull: Cause = {
  code: "disk-full",
  blocksStart: { shownBy: "passing-state", error: /no space left on device/i },
  explanation: {
    meaning: "A disk on the node is full. etcd stops accepting writes, containers cannot start, and logs are lost.",
    cause:
      "Logs, images, old snapshots or a growing database filled the disk. Many small files can also use up the inodes.",
    act: "Find what uses the space with `du -xh / | sort -h | tail`. Remove old images with `crictl rmi --prune`, and old logs with `journalctl --vacuum-size=200M`.",
    avoid: "Do not delete etcd's `member` directory, a `.wal` file or your only snapshot.",
  },
  find: ({ clues }) => {
    const { places = [], largestFiles = [] } = clues.room ?? {};
    // A read-only file system may be full by design.
    const full = places.filter((place) => !place.isReadOnly && (lacksSpace(place) || lacksInodes(place)));
    const disks = full
      .toSorted((a, b) => a.mount.length - b.mount.length)
      .filter((place, index, all) => all.findIndex((other) => isSameDisk(place, other)) === index);
    return disks.map((disk) => {
      const paths = full.filter((place) => isSameDisk(place, disk)).map(({ path }) => path);
      const files = largestFiles.filter(
        ({ path, kilobytes }) => kilobytes >= disk.kilobytes / 100 && isSameDisk(disk, placeOf(path, places)),
      );
      const contents =
        files.length > 0 && lacksSpace(disk)
          ? `the largest files are ${files.slice(0, 3).map(describeFile).join(", ")}`
          : `it contains ${paths.join(", ")}`;
      const free = lacksSpace(disk)
        ? `${megabytes(disk.kilobytesFree)} of ${megabytes(disk.kilobytes)} MB`
        : `${disk.inodesFree} of ${disk.inodes} inodes`;
      return {
        about: "host",
        cause: `the file system at ${disk.mount} is full${lacksSpace(disk) ? "" : ": no inodes left"}`,
        evidence: `${free} free; ${contents}`,
        nextStep: `${searchAdvice(disk)}; enlarge the disk, or delete what you do not need, but no file of etcd`,
      };
    });
  },
};

function lacksSpace({ kilobytes, kilobytesFree }: Place): boolean {
  return kilobytes > 0 && kilobytesFree < Math.min(kilobytesMin, kilobytes / 100);
}

function lacksInodes({ inodes, inodesFree }: Place): boolean {
  return inodes > 0 && inodesFree < inodes / 1000;
}

/** A bind mount or an overlay has its own mount point, and the figures of the file system that it is on. */
function isSameDisk(a: Place, b: Place | undefined): boolean {
  const hasSameFigures =
    a.kilobytes === b?.kilobytes && a.inodes > 0 && a.inodes === b.inodes && a.inodesFree === b.inodesFree;
  return a.mount === b?.mount || hasSameFigures;
}

function placeOf(path: string, places: readonly Place[]): Place | undefined {
  const above = places.filter(({ mount }) => mount === "/" || path.startsWith(`${mount}/`));
  return above.sort((a, b) => b.mount.length - a.mount.length)[0];
}

function megabytes(kilobytes: number): number {
  return Math.round(kilobytes / 1024);
}

function describeFile({ path, kilobytes }: { readonly path: string; readonly kilobytes: number }): string {
  const isOfEtcd = /\/member\/(snap|wal)\/|\.wal$/.test(path);
  return `${quoteWord(path)} (${megabytes(kilobytes)} MB${isOfEtcd ? ", etcd's data: keep it" : ""})`;
}

function searchAdvice(disk: Place): string {
  const mount = quoteWord(disk.mount);
  if (!lacksSpace(disk))
    return `on the node, find the directories with many files: \`find ${mount} -xdev -printf '%h\\n' | sort | uniq -c | sort -n | tail\``;
  const hasJournal = ["/", "/var", "/var/log"].includes(disk.mount);
  const vacuum = hasJournal ? "remove old logs with `journalctl --vacuum-size=200M`, and " : "";
  return `on the node, ${vacuum}find what uses the space: \`du -xah ${mount} | sort -h | tail -n 20\``;
}
