// The step that moves a stray file out of the manifest directory, so that the kubelet does not run it as another pod.

import { onNode } from "../../core/disturbance";
import { bytesOfName, hasRawBytes } from "../../core/file-name";
import { quoteWord } from "../../core/quote";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { manifestFileName } from "../declaration";
import { archiveManifest, removeManifestFile, writeManifest } from "../world/manifest-files";
import { nodeOf } from "../world/node-world";
import { type ManifestStep, manifestPath, type NodeStepKind } from "./step-kind";

export interface ArchiveStrayManifestStep extends ManifestStep<"archiveStrayManifest"> {
  readonly archiveDirectory: string;
  /**
   * The declared pod that the file also defines. The kubelet stops that pod when the file is removed. So the step touches the pod's own
   * manifest: the kubelet then starts the pod again at once, and the next plan waits for it, as after a write.
   */
  readonly duplicateOf?: string;
}

export const archiveStrayManifest: NodeStepKind<ArchiveStrayManifestStep, "moveManifestToArchive"> = {
  kind: "archiveStrayManifest",
  effects: ["moveManifestToArchive"],
  needs: ["manifests", "containers"],
  subject: (step) => step.fileName,
  disturbs: (step) => [...onNode(step, "settings", manifestPath(step)), ...onNode(step, "process", step.duplicateOf)],
  describe: (step) =>
    `move ${JSON.stringify(step.fileName)} from ${step.manifestDirectory} to ${step.archiveDirectory}`,
  variables(step) {
    const target = manifestPath(step);
    const original = step.duplicateOf && manifestPath({ ...step, fileName: manifestFileName(step.duplicateOf) });
    // The file name is untrusted and may be in any encoding.
    return hasRawBytes(step.fileName)
      ? { fileName: bytesOfName(step.fileName), target: bytesOfName(target), original }
      : { target, original };
  },
  guide: (step) => ({
    title: `Move the stray file ${JSON.stringify(step.fileName)} out of the manifest directory`,
    expected: noOutputExpected,
    verification: {
      command: `ls -la ${quoteWord(step.manifestDirectory)}`,
      shows: "a listing without the file",
    },
    stop: stopOnError,
  }),
  act(world, step) {
    const file = nodeOf(world, step.node).manifests[step.fileName];
    // The file was already removed. The real script reports that and succeeds.
    if (file === undefined) return { world };
    const removed = removeManifestFile(archiveManifest(world, step, file), step.node, step.fileName);
    if (step.duplicateOf === undefined) return { world: removed };
    const originalName = manifestFileName(step.duplicateOf);
    const original = nodeOf(removed, step.node).manifests[originalName];
    return { world: original ? writeManifest(removed, step.node, originalName, original.content) : removed };
  },
};
