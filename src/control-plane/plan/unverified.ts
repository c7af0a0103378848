// Keeps a manifest that was captured from a broken cluster from replacing one that works.

import { mayPodRun } from "../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../control-plane-plan";
import { isAboutPod } from "../step";
import type { ScopeFacts } from "./holds/facts";
import type { Hold } from "./holds/hold";

// guard: hold-unverified
export function holdUnverified({ drifts, steps }: Plan, { controlPlane: { nodes }, observations }: ScopeFacts): Hold {
  const held = drifts
    .filter((drift) => drift.kind === "manifest-differs")
    .filter(({ node, pod }) => nodes[node]?.unverified !== undefined && mayPodRun(observations, node, pod));
  return {
    steps: steps.filter((step) => held.some(({ node, pod }) => isAboutPod(step, node, pod))),
    blockers: held.map(
      ({ node, pod }): Blocker => ({
        reason: "manifest-unverified",
        where: node,
        message: `node ${node}: not updating ${pod}: it is running, and its declared manifest was captured from a broken cluster`,
        nextStep: `run \`quorate capture --update\` to adopt the node's manifest; to apply the declared one, remove \`unverified\` from ${node} in the stack config file`,
        nextActions: [
          { kind: "update-declaration" },
          { kind: "edit-declaration", edits: [{ path: ["nodes", node, "unverified"] }] },
        ],
      }),
    ),
  };
}
