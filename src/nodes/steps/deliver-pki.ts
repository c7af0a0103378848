// The step that writes a backup's certificates, keys and settings to a node, with their links, directories and owners.

import { countText } from "../../core/count";
import { onNode } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { stopOnError } from "../../core/step-kind";
import type { NodeWorld } from "../simulated-node";
import { putFile } from "../world/disk";
import { nodeOf, withNode } from "../world/node-world";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

/** The directory on the node where the archive is unpacked before installation. Readable only by root. */
const stageDirectory = "/var/lib/quorate/pki-staged";

/**
 * Installs the files in `paths` from the backup archive. If a file already exists with different content, the step fails before it
 * changes anything. If `archiveDirectory` is set, the step replaces such a file instead.
 */
export interface DeliverPkiStep extends NodeStepBase {
  readonly kind: "deliverPki";
  /** Absolute paths. Other files in the archive are not installed. */
  readonly paths: readonly string[];
  /** Existing symbolic links that get the target they have in the archive, after the files are installed. Default: none. */
  readonly links?: readonly string[];
  /** The archive on the operator's machine. */
  readonly localFile: string;
  /** SHA-256 of the archive as it was collected, hex. */
  readonly sha256: string;
  /** If set, existing files with different content are saved in this directory on the node and then replaced. */
  readonly archiveDirectory?: string;
}

export const deliverPki: NodeStepKind<DeliverPkiStep, "stagePki" | "installPki"> = {
  kind: "deliverPki",
  effects: ["stagePki", "installPki"],
  needs: ["services"],
  subject: () => "backup files",
  disturbs: (step) => onNode(step, "access", ...step.paths, ...(step.links ?? [])),
  describe: ({ paths, archiveDirectory }) =>
    `write ${countText(paths.length, "file")} from the backup${archiveDirectory === undefined ? "" : ` (the old files are archived in ${archiveDirectory})`}`,
  variables: (step) => ({
    stageDirectory,
    isReplacing: step.archiveDirectory !== undefined,
    archive: `${stageDirectory}/archive.tar.gz`,
    contents: `${stageDirectory}/contents`,
    parts: step.paths.map((path) => ({ path, staged: `.${path}` })),
    changedLinks: (step.links ?? []).map((path) => ({ path, staged: `.${path}`, temporary: `${path}.quorate-staged` })),
  }),
  guide: ({ paths }) => ({
    title: "Write the files from the backup",
    expected: "No output. The script reads the archive that its first line names from standard input.",
    verification: { command: `ls -l ${quoteWord(paths[0] ?? "/")}`, shows: "the file" },
    stop: stopOnError,
  }),
  act: (world, step, effect) => ({ world: effect === "installPki" ? install(world, step) : world }),
};

/** A copy of a live node has no backup, so its files get unknown content. */
function install<W extends NodeWorld>(world: W, { node, paths, sha256 }: DeliverPkiStep): W {
  const { disk } = nodeOf(world, node);
  const delivered = withNode(world, node, { deliveredArchive: sha256 });
  if (disk === undefined) return delivered;
  const contentAt = (path: string) => disk.backup?.find((file) => file.path === path) ?? { sha256 };
  return paths.reduce((next, path) => putFile(next, node, path, contentAt(path)), delivered);
}
