// The step that writes a declared file. It stages the content next to the file, archives the old file, records the change, and renames
// the new file into place.

import { knownFields } from "../../core/known-fields";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { mayHoldCredential } from "../files/credentials";
import { sha256Of } from "../files/record";
import type { NodeWorld } from "../simulated-node";
import { type DiskContent, diskOf, fileAt, putFile, textContent } from "../world/disk";
import {
  archiveOf,
  archiveOldFile,
  disturbsFile,
  type FileChangeStep,
  fileChangeVariables,
  findFileChange,
  recordFileChange,
} from "./file-step";
import type { NodeStepKind } from "./step-kind";

/** The content from a peer or a backup is sent to the script's standard input, and must match `sha256`. */
export type FileSource =
  | { readonly kind: "text"; readonly text: string }
  /** A copy in this node's archive. It also gives the owner and the mode. */
  | { readonly kind: "archive"; readonly archived: string; readonly sha256?: string }
  | { readonly kind: "peer"; readonly node: string; readonly path: string; readonly sha256: string }
  | { readonly kind: "backup"; readonly backup: string; readonly node: string; readonly sha256: string };

export interface WriteFileStep extends FileChangeStep<"writeFile"> {
  readonly source: FileSource;
  /** user:group. Default: that of the old file, or root. */
  readonly owner?: string;
  /** Default: that of the old file. A new file is private unless it is text without credentials. */
  readonly mode?: string;
  /** An SELinux type. Default: the old file's, or else the policy's. */
  readonly label?: string;
  /** Set if the step only corrects etcd's membership settings. A second write with the declared content follows. */
  readonly isInterim?: true;
}

type Effect = "stageFile" | "archiveOldFile" | "recordFileChange" | "installFile";

export const writeFile: NodeStepKind<WriteFileStep, Effect> = {
  kind: "writeFile",
  effects: ["stageFile", "archiveOldFile", "recordFileChange", "installFile"],
  needs: ["files", "services", "containers"],
  subject: (step) => step.path,
  disturbs: disturbsFile,
  describe(step) {
    const archived = step.expected.state === "present" ? ` (the old file is archived in ${archiveOf(step)})` : "";
    return `${writeTitle(step)}${step.isInterim === true ? "" : archived}`;
  },
  variables(step) {
    const { source, owner, mode } = step;
    const sha256 = checksumOf(source);
    // printf is built into the shell, so the text is in no process's arguments. A shell word cannot contain NUL.
    const textParts = source.kind === "text" ? source.text.split("\0") : [];
    const streamedPath = source.kind === "peer" ? source.path : step.path;
    return {
      ...fileChangeVariables(step),
      target: "old",
      owner,
      mode,
      label: step.label,
      newFileMode: newFileMode(step),
      textParts,
      textFormat: textParts.map(() => "%s").join("\\000"),
      copy: source.kind === "archive" && source.archived,
      streamedFrom: (source.kind === "peer" || source.kind === "backup") && `${streamedPath}${origin(source)}`,
      sha256,
    };
  },
  guide: ({ path, source, expected }) => ({
    title: `Write ${path}${origin(source)}`,
    expected: expected.state === "present" ? "The archive path of the old file." : noOutputExpected,
    verification: { command: `ls -lL ${quoteWord(path)}`, shows: "a file that was just modified" },
    stop: stopOnError,
  }),
  findChange: findFileChange,
  act(world, step, effect) {
    const content = contentOf(world, step);
    if (content === undefined) return { world, error: `could not read ${step.path}${origin(step.source)}` };
    switch (effect) {
      case "stageFile":
        return { world };
      case "archiveOldFile":
        return { world: archiveOldFile(world, step) };
      case "recordFileChange":
        return { world: recordFileChange(world, step) };
      case "installFile": {
        const old = fileAt(world, step.node, step.path);
        const kept = step.source.kind === "archive" ? content : old;
        const owner = step.owner ?? kept.owner ?? "root:root";
        const mode = step.mode ?? kept.mode ?? newFileMode(step);
        const file = { ...content, owner, mode, ...knownFields({ target: old.target }) };
        return { world: putFile(world, step.node, step.path, file) };
      }
    }
  },
};

export function checksumOf(source: FileSource): string | undefined {
  return source.kind === "text" ? sha256Of(source.text) : source.sha256;
}

function newFileMode({ source, path }: WriteFileStep): string {
  return source.kind === "text" && !mayHoldCredential(path, source.text) ? "0644" : "0600";
}

function origin(source: FileSource): string {
  switch (source.kind) {
    case "text":
      return "";
    case "archive":
      return ` from ${source.archived}`;
    case "peer":
      return ` from ${source.node}`;
    case "backup":
      return ` from backup ${source.backup}`;
  }
}

function contentOf(world: NodeWorld, { node, source }: WriteFileStep): DiskContent | undefined {
  switch (source.kind) {
    case "text":
      return textContent(source.text);
    case "archive":
      return diskOf(world, node).archive[source.archived];
    case "peer": {
      const file = fileAt(world, source.node, source.path);
      return file.sha256 === source.sha256 ? file : undefined;
    }
    case "backup":
      return (
        world.nodes[source.node]?.disk?.backup?.find(({ sha256 }) => sha256 === source.sha256) ?? {
          sha256: source.sha256,
        }
      );
  }
}

/** Describes the step without the archive. */
export function writeTitle(step: WriteFileStep): string {
  if (step.isInterim === true)
    return `correct etcd's membership settings in ${step.path}; then write its other changes, and restart etcd`;
  return `write ${step.path}${origin(step.source)}`;
}
