// Waits until the API server has a Node object that the kubelet has reported to since its machine started. Changes nothing.

import { silent } from "../../core/step-kind";
import type { NodeStepBase, NodeStepKind } from "./step-kind";

export interface WaitForNodeStep extends NodeStepBase {
  readonly kind: "waitForNode";
  readonly timeoutSeconds: number;
}

export const waitForNode: NodeStepKind<WaitForNodeStep, never> = {
  kind: "waitForNode",
  effects: [],
  subject: () => "its Node object",
  reach: () => ({ kind: "nothing" }),
  describe: (step) => `wait until the kubelet has reported to the API server, ${step.timeoutSeconds} s at most`,
  variables: (step) => ({ timeoutText: `${step.timeoutSeconds} s` }),
  guide: () => ({
    title: "Wait for the Node object",
    expected: silent,
    verification: { command: "kubectl --kubeconfig /etc/kubernetes/admin.conf get nodes", shows: "this node" },
    stop: "Stop if it does not come within its time: `journalctl -u kubelet` says why.",
  }),
  act: (world) => ({ world }),
};
