// Writes a manifest: staged outside the directory, synced, the old one archived, renamed in.

import { dirname, join } from "node:path";
import type { JsonObject } from "../../core/json";
import { silent } from "../../core/step-kind";
import { stagedFilePrefix } from "../declaration";
import { renderManifest } from "../manifest-text";
import { archiveManifest, putManifest } from "../world/manifest-files";
import { nodeOf, nodeTimeMs, withNode, without } from "../world/node-world";
import { describeMissing, type ManifestStep, manifestPath, type NodeStepKind } from "./step-kind";
import { containersCommand } from "./wait-for-pod";

export interface WriteManifestStep extends ManifestStep<"writeManifest"> {
  readonly pod: string;
  readonly archiveDirectory: string;
  readonly manifest: JsonObject;
  /** The same as it was written once, with its comments. Default: the Pod as quorate writes it. */
  readonly text?: string;
  /** user:group of the new file. */
  readonly owner: string;
  /** Octal mode of the new file. */
  readonly mode: string;
  /** True if there was no file to replace when the step was planned. */
  readonly isMissing?: boolean;
}

/** Where a manifest waits until it is renamed in: beside the manifest directory, so on the same file system. */
export function stagedPath(manifestDirectory: string, fileName: string): string {
  return join(dirname(manifestDirectory), stagedFilePrefix + fileName);
}

export const writeManifest: NodeStepKind<WriteManifestStep, "stageManifest" | "archiveManifest" | "installManifest"> = {
  kind: "writeManifest",
  effects: ["stageManifest", "archiveManifest", "installManifest"],
  subject: (step) => step.fileName,
  reach: (step) => ({ kind: "pod-written", pod: step.manifest }),
  describe: (step) =>
    step.isMissing === true
      ? `write ${manifestPath(step)}`
      : `write ${manifestPath(step)}, the old file goes to ${step.archiveDirectory}`,
  variables(step) {
    const manifest = step.text ?? renderManifest(step.manifest);
    return {
      target: manifestPath(step),
      manifest,
      manifestBytes: Buffer.byteLength(manifest),
      stagedBeside: stagedPath(step.manifestDirectory, step.fileName),
      stagedInside: join(step.manifestDirectory, stagedFilePrefix + step.fileName),
    };
  },
  guide: (step) => ({
    title: `Write the manifest of ${step.pod}`,
    expected: step.isMissing === true ? silent : "Where the old manifest is kept, if there was one.",
    verification: {
      command: `${containersCommand(step.pod)} # without crictl: ctr -n k8s.io containers ls`,
      shows: "within two minutes a container that is younger than the manifest and stays Running",
    },
    stop: `Stop if the container has not come within two minutes or restarts: ${
      step.isMissing === true ? "read its log in /var/log/pods" : "the old manifest is in the archive directory"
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
        return { world: withNode(world, node, { staged: { ...staged, [path]: file } }) };
      }
      case "archiveManifest": {
        // A copy: the kubelet goes on reading the old manifest until the new one takes its place.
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
