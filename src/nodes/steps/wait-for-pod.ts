// Waits until every container of a static pod is running the current manifest. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { quoteWord } from "../../core/quote";
import { noOutputExpected } from "../../core/step-kind";
import { type ManifestSettings, manifestFileName } from "../declaration";
import { type ManifestStep, manifestPath, type NodeStepKind } from "./step-kind";

export interface WaitForPodStep extends ManifestStep<"waitForPod"> {
  readonly pod: string;
  readonly timeoutSeconds: number;
}

/** Returns the step that waits for a declared pod. */
export function podWait(
  { manifestDirectory }: ManifestSettings,
  node: string,
  pod: string,
  timeoutSeconds: number,
  reason: string,
): WaitForPodStep {
  return { kind: "waitForPod", node, pod, fileName: manifestFileName(pod), manifestDirectory, timeoutSeconds, reason };
}

export const waitForPod: NodeStepKind<WaitForPodStep, never> = {
  kind: "waitForPod",
  effects: [],
  needs: ["containers"],
  subject: (step) => step.fileName,
  disturbs: disturbsNothing,
  describe: (step) => `wait for pod ${step.pod} to be running (timeout ${step.timeoutSeconds} s)`,
  variables: (step) => ({
    target: manifestPath(step),
    timeoutText: `${step.timeoutSeconds} s`,
    podPattern: podPattern(step.pod),
    // The pod's pause container has the same label and would be mistaken for a running container.
    containerFilter: `labels."io.kubernetes.pod.name"~="${podPattern(step.pod)}",labels."io.cri-containerd.kind"==container`,
  }),
  guide: (step) => ({
    title: `Wait for the pod ${step.pod}`,
    expected: noOutputExpected,
    verification: { command: containersCommand(step.pod), shows: "the pod's containers in state Running" },
    stop: "Stop if the pod is not running before the timeout. Read its log in /var/log/pods before you change anything else.",
  }),
  act: (world) => ({ world }),
};

/** Returns a pattern for a static pod's name on its node. The kubelet appends the node name. */
function podPattern(pod: string): string {
  return `^${pod.replaceAll(".", "[.]")}-`;
}

/** Returns the command that lists a static pod's containers. It selects by pod, because container names may differ. */
export function containersCommand(pod: string): string {
  return `for id in $(crictl pods -q --name ${quoteWord(podPattern(pod))}); do crictl ps -a --pod "$id"; done`;
}
