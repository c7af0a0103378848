// The location of etcd's static pod manifest, and the changes that steps make to it. A manifest is "paused" when it has been moved out
// of the manifest directory, so that the kubelet does not run its pod.

import type { JsonObject } from "../../core/json";
import { manifestFileName, pausedDirectoryOf } from "../../nodes/declaration";
import type { EtcdPlanInput } from "../planning";
import { podNameOf } from "../runners";
import type { EtcdManifestLocation } from "../runners/runner-kind";

/** A change to a node's manifests, or to the pods that they started. */
export type ManifestMove =
  /** Moves etcd's manifest out of the manifest directory. */
  | { readonly kind: "pause"; readonly place: EtcdManifestLocation }
  /** Moves another pod's manifest out of the manifest directory, whatever its file name. */
  | { readonly kind: "pause-pod"; readonly pod: string; readonly pausedDirectory: string }
  /** Writes a new manifest to the paused directory, and archives the manifest that it replaces. */
  | { readonly kind: "write"; readonly place: EtcdManifestLocation; readonly manifest: JsonObject }
  /** Moves the paused manifest into the manifest directory. */
  | { readonly kind: "install"; readonly place: EtcdManifestLocation }
  /** Stops a pod whose manifest was removed. The kubelet normally stops it. If the kubelet is not running, the step's script does. */
  | { readonly kind: "end"; readonly program: string };

/** Returns the location of etcd's manifest, or undefined if etcd is not a static pod. */
export function manifestLocationOf(input: EtcdPlanInput): EtcdManifestLocation | undefined {
  const pod = podNameOf(input.etcd.runner);
  if (pod === undefined) return undefined;
  const { manifestDirectory } = input;
  return { fileName: manifestFileName(pod), manifestDirectory, pausedDirectory: pausedDirectoryOf(input) };
}
