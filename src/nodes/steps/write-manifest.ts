// The step that writes a manifest. It first stages the new file: it writes and syncs it outside the manifest directory. Then it archives
// the old file and renames the new file into place.

import { dirname, join } from "node:path";
import { onNode } from "../../core/disturbance";
import type { JsonObject } from "../../core/json";
import { noOutputExpected } from "../../core/step-kind";
import { stagedFilePrefix } from "../declaration";
import { isEtcdPod } from "../etcd/pod";
import type { FileRecordNote } from "../files/record";
import { renderManifest } from "../manifest-text";
import { archiveManifest, putManifest } from "../world/manifest-files";
import { nodeOf, nodeTimeMs, withNode, without } from "../world/node-world";
import { recordFileChange, recordVariables } from "./file-step";
import { describeMissing, type ManifestStep, manifestPath, type NodeStepKind } from "./step-kind";
import { containersCommand } from "./wait-for-pod";

export interface WriteManifestStep extends ManifestStep<"writeManifest"> {
  readonly pod: string;
  readonly archiveDirectory: string;
  readonly manifest: JsonObject;
  /** The manifest's original text, including comments. Default: `manifest` as Quorate renders it. */
  readonly text?: string;
  /** user:group of the new file. */
  readonly owner: string;
  /** Octal mode of the new file. */
  readonly mode: string;
  /** True if there was no file to replace when the step was planned. */
  readonly isMissing?: boolean;
  /** Set if this is the old manifest, which goes back because the pod has failed. */
  readonly takesBack?: true;
  /** Written first, as for a declared file. */
  readonly record?: FileRecordNote;
}

/** Returns the path where a manifest is staged. It is next to the manifest directory, so normally on the same file system. */
export function stagedPath(manifestDirectory: string, fileName: string): string {
  return join(dirname(manifestDirectory), stagedFilePrefix + fileName);
}

export const writeManifest: NodeStepKind<WriteManifestStep, "stageManifest" | "archiveManifest" | "installManifest"> = {
  kind: "writeManifest",
  effects: ["stageManifest", "archiveManifest", "installManifest"],
  needs: ["manifests", "containers"],
  subject: (step) => step.fileName,
  disturbs: (step) => [
    ...onNode(step, "settings", manifestPath(step)),
    ...onNode(step, "process", step.pod),
    ...onNode(step, "data", isEtcdPod(step.manifest) ? "etcd" : undefined),
  ],
  describe: (step) =>
    step.isMissing === true
      ? `write ${manifestPath(step)}`
      : `write ${manifestPath(step)} (the old file is archived in ${step.archiveDirectory})`,
  variables(step) {
    const manifest = step.text ?? renderManifest(step.manifest);
    return {
      ...recordVariables({ ...step, path: manifestPath(step) }),
      target: manifestPath(step),
      manifest,
      manifestBytes: Buffer.byteLength(manifest),
      stagedBeside: stagedPath(step.manifestDirectory, step.fileName),
      stagedInside: join(step.manifestDirectory, stagedFilePrefix + step.fileName),
    };
  },
  guide: (step) => ({
    title: `Write the manifest of ${step.pod}`,
    expected: step.isMissing === true ? noOutputExpected : "The archive path of the old manifest, if there was one.",
    verification: {
      command: `${containersCommand(step.pod)} # without crictl: ctr -n k8s.io containers ls`,
      shows: "a container that is newer than the manifest and stays Running, within two minutes",
    },
    stop: `Stop if the container does not start within two minutes or keeps restarting. ${
      step.isMissing === true ? "Read its log in /var/log/pods" : "The old manifest is in the archive directory"
    }.`,
  }),
  act(world, step, effect) {
    const { node, fileName, owner, mode } = step;
    const { staged, manifests, manifestDirectory } = nodeOf(world, node);
    const path = stagedPath(step.manifestDirectory, fileName);
    switch (effect) {
      case "stageManifest": {
        if (manifestDirectory !== step.manifestDirectory) return { world, error: describeMissing(step) };
        const content = { kind: "pod", pod: step.manifest } as const;
        const file = { owner, mode, modifiedAtMs: nodeTimeMs(world, node), content };
        const recorded = recordFileChange(world, { ...step, path: manifestPath(step) });
        return { world: withNode(recorded, node, { staged: { ...staged, [path]: file } }) };
      }
      case "archiveManifest": {
        // Archive a copy, so that the kubelet keeps reading the old manifest until the new one replaces it.
        const old = manifests[fileName];
        return { world: old === undefined ? world : archiveManifest(world, step, old) };
      }
      case "installManifest": {
        const file = staged[path];
        if (file === undefined) return { world, error: `mv: cannot stat '${path}': No such file or directory` };
        const installed = putManifest(world, node, fileName, file);
        return { world: withNode(installed, node, { staged: without(staged, path) }) };
      }
    }
  },
};
