// The step that moves a file that must be absent to the archive. For a link, it moves the link.

import { basename, dirname } from "node:path";
import { quoteWord } from "../../core/quote";
import { stopOnError } from "../../core/step-kind";
import { removeFile } from "../world/disk";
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

export type ArchiveFileStep = FileChangeStep<"archiveFile">;

export const archiveFile: NodeStepKind<ArchiveFileStep, "archiveOldFile" | "recordFileChange" | "removeFile"> = {
  kind: "archiveFile",
  effects: ["archiveOldFile", "recordFileChange", "removeFile"],
  needs: ["files", "services", "containers"],
  subject: (step) => step.path,
  disturbs: disturbsFile,
  describe: (step) => `move ${step.path} to ${archiveOf(step)}`,
  variables: (step) => ({ ...fileChangeVariables(step), target: `./${basename(step.path)}` }),
  guide: ({ path }) => ({
    title: `Move ${path} to the archive`,
    expected: "The archive path of the file.",
    verification: { command: `ls -la ${quoteWord(dirname(path))}`, shows: "a listing without the file" },
    stop: stopOnError,
  }),
  findChange: findFileChange,
  act(world, step, effect) {
    switch (effect) {
      case "archiveOldFile":
        return { world: archiveOldFile(world, step) };
      case "recordFileChange":
        return { world: recordFileChange(world, step) };
      case "removeFile":
        return { world: removeFile(world, step.node, step.path) };
    }
  },
};
