// Waits until the kubelet has updated its Node object since the machine booted. Changes nothing.

import { disturbsNothing } from "../../core/disturbance";
import { noOutputExpected } from "../../core/step-kind";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface WaitForNodeStep extends NodeStepBase {
  readonly kind: "waitForNode";
  readonly timeoutSeconds: number;
}

export const waitForNode: NodeStepKind<WaitForNodeStep, never> = {
  kind: "waitForNode",
  effects: [],
  needs: ["registration"],
  subject: () => "its Node object",
  disturbs: disturbsNothing,
  describe: (step) => `wait for the kubelet to register with the API server (timeout ${step.timeoutSeconds} s)`,
  variables: (step) => ({ timeoutText: `${step.timeoutSeconds} s` }),
  guide: () => ({
    title: "Wait for the Node object",
    expected: noOutputExpected,
    verification: { command: "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes", shows: "this node" },
    stop: "Stop if the Node does not appear before the timeout. `journalctl -u kubelet` shows the reason.",
  }),
  act: (world) => ({ world }),
};
