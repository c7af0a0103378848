// Ends the containers of a static pod, so that the kubelet starts new ones, which mount and read their files again.

import { onNode } from "../../core/disturbance";
import { noOutputExpected, stopOnError } from "../../core/step-kind";
import { nodeOf, withNode } from "../world/node-world";
import type { NodeStepBase, NodeStepKind } from "./step-kind";
import { containersCommand } from "./wait-for-pod";

interface RestartPodStep extends NodeStepBase {
  readonly kind: "restartPod";
  readonly pod: string;
  /** Also ends the pod's sandbox, so that the kubelet must create the whole pod again. */
  readonly recreatesSandbox?: true;
  /** The process belongs to an earlier manifest, so the current one has yet to show that it works. */
  readonly endsOldPod?: true;
  /** The new containers must stay up before the run changes another node. */
  readonly isWatched?: true;
}

export const restartPod: NodeStepKind<RestartPodStep, "stopPodProcess"> = {
  kind: "restartPod",
  effects: ["stopPodProcess"],
  needs: ["containers", "services"],
  subject: (step) => step.pod,
  disturbs: (step) => onNode(step, "process", step.pod),
  describe: (step) => `restart ${step.pod}`,
  variables: ({ recreatesSandbox }) => ({ recreatesSandbox }),
  guide: (step) => ({
    title: `Restart ${step.pod}`,
    expected: noOutputExpected,
    verification: { command: containersCommand(step.pod), shows: "a container that was just created" },
    stop: stopOnError,
  }),
  act(world, { node, pod }) {
    const exit = { atMs: world.timeMs, exitCode: 0, reason: "Completed", message: "", isForWant: false };
    const containers = nodeOf(world, node).containers.map((container) =>
      container.state === "running" && container.podName === `${pod}-${node}` ? { ...container, exit } : container,
    );
    return { world: withNode(world, node, { containers }) };
  },
};
