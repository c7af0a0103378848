// The rules that hold back steps because a pod's manifest must not be written. apply.ts defines their order.

import { type EtcdStep, isEtcdStep } from "../../../etcd/steps";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isAboutPod, type Step } from "../../step";
import type { ChangeFacts } from "./facts";
import type { Hold } from "./hold";

/** Holds the steps for a pod if Quorate refuses to write its declared manifest and the node has no existing manifest to keep. */
// guard: hold-refused-pods
export function holdRefusedPods({ steps }: Plan, { unwritable }: ChangeFacts): Hold {
  return { steps: steps.filter((step) => unwritable.some(({ node, pod }) => isAboutPod(step, node.node, pod))) };
}

interface UndoFacts {
  /** The etcd steps that only restart a member. */
  readonly restarts: readonly EtcdStep[];
  readonly blockers: readonly Blocker[];
}

/**
 * Applies during `quorate undo`. Holds every step except those that restore a manifest or wait for its pod. If the undo is refused,
 * holds all steps.
 */
// guard: hold-unrelated-to-undo
export function holdUnrelatedToUndo({ steps }: Plan, { restarts, blockers }: UndoFacts): Hold {
  if (blockers.length > 0) return { steps, blockers };
  const writes = steps.filter(({ kind }) => kind === "writeManifest");
  const isNeeded = (step: Step) => {
    if (isEtcdStep(step)) return restarts.includes(step);
    if (step.kind !== "waitForPod") return writes.includes(step);
    // A forecast wait without a write follows a start of the kubelet, which undo does not run.
    return step.isForecast !== true || writes.some((write) => isAboutPod(write, step.node, step.pod));
  };
  return { steps: steps.filter((step) => !isNeeded(step)) };
}
