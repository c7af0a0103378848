// Limits the plan of `quorate undo` to the steps that it needs.

import { type EtcdStep, isEtcdStep } from "../../../etcd/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isAboutPod, isFileLoad, isForecast, isTakeBack, type Step } from "../../step";
import type { Hold } from "../hold";

interface UndoFacts {
  /** The etcd steps that only restart a member. */
  readonly restarts: readonly EtcdStep[];
  readonly blockers: readonly Blocker[];
  /** The manifests to restore. */
  readonly manifests: readonly { readonly node: string; readonly pod: string }[];
  /** The nodes that get a file back. Any of their pods may depend on it. */
  readonly fileNodes: readonly string[];
  /** The files that are not restored and verified yet. */
  readonly files: readonly { readonly node: string; readonly path: string }[];
}

/**
 * Keeps only the steps that restore a manifest or a file, load it, or wait for its reader. If
 * the undo is refused, only a file that is already written is still loaded or taken back.
 */
// guard: hold-unrelated-to-undo
export function holdUnrelatedToUndo(
  { steps, drifts }: Plan,
  { restarts, blockers, manifests, files, fileNodes }: UndoFacts,
): Hold {
  const isRefused = blockers.length > 0;
  const isWritten = (name: string) => drifts.some(({ kind, node }) => kind === "file-pending" && node === name);
  const isOwnPod = (step: Step) => manifests.some(({ node, pod }) => isAboutPod(step, node, pod));
  const writes = steps.filter((step) => step.kind === "writeManifest" && isOwnPod(step));
  const isNeeded = (step: Step) => {
    const own = files.filter(({ node }) => node === step.node);
    if (isTakeBack(step)) return own.length > 0;
    if (own.length > 0 && (loadingKinds.includes(step.kind) || isFileLoad(step)))
      return !isRefused || (isWritten(step.node) && !isForecast(step));
    if (isRefused) return false;
    if (isEtcdStep(step)) return restarts.includes(step);
    if ("path" in step) return own.some(({ path }) => path === step.path);
    if (step.kind !== "waitForPod") return writes.includes(step);
    if (step.isForecast !== true) return isOwnPod(step) || fileNodes.includes(step.node);
    // A forecast wait without a write follows a start of the kubelet, which undo does not run.
    return writes.some((write) => isAboutPod(write, step.node, step.pod));
  };
  return { steps: steps.filter((step) => !isNeeded(step)), blockers };
}

const loadingKinds: readonly Step["kind"][] = [
  "startService",
  "restartService",
  "waitForService",
  "waitForPod",
  "settleFiles",
];
