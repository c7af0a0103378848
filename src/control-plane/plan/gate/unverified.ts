// Keeps a manifest or an encryption configuration that was found in a broken cluster from replacing one that works.

import { encryptionFlag } from "../../../nodes/encryption";
import { containersOf, observedNode } from "../../../nodes/observation";
import { mayPodRun } from "../../../nodes/plan/pod-stability";
import type { Blocker, Plan } from "../../control-plane-plan";
import { isAboutPod } from "../../step";
import { flaggedPath } from "../certificates/declared-credentials";
import type { ScopeFacts } from "../holds/facts";
import { type Hold, noHold } from "../holds/hold";
import { restartedPods } from "../keys/files";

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

/** `init` declares no files for a broken cluster, so nothing shows that an API server has loaded its encryption configuration. */
// guard: hold-undeclared-encryption
export function holdUndeclaredEncryption({ steps }: Plan, facts: ScopeFacts): Hold {
  // A restore restarts every API server, and checks the keys against its data.
  if (facts.mayRestore === true) return noHold;
  const { observations } = facts;
  const { nodes } = facts.controlPlane;
  const apiServer = "kube-apiserver";
  const held = Object.entries(nodes).flatMap(([node, { unverified, staticPods, files }]) => {
    const path = unverified === undefined ? undefined : flaggedPath(staticPods[apiServer], encryptionFlag);
    if (path === undefined || files?.[path] !== undefined) return [];
    const observed = observedNode(observations, node);
    const containers = observed && containersOf(observed, apiServer);
    const mayWork = containers === undefined || (containers[0]?.state === "running" && containers[0].ready !== false);
    const targets = steps
      .filter((step) => step.kind === "copyAuthorities" && step.from === node && step.settings.includes(path))
      .map((step) => step.node);
    // A new machine's other steps depend on the copy. `holdUnverified` holds the manifests.
    const risky = steps.filter(
      (step) =>
        targets.includes(step.node) ||
        (mayWork && step.node === node && step.kind !== "writeManifest" && restartedPods(step).includes(apiServer)),
    );
    return risky.length === 0 ? [] : [{ node, path, risky }];
  });
  return {
    steps: held.flatMap(({ risky }) => risky),
    blockers: held.map(
      ({ node, path }): Blocker => ({
        reason: "manifest-unverified",
        where: node,
        message: `node ${node}: not copying ${path} or restarting the API server with it: the cluster was broken when it was captured, so the file was not verified`,
        nextStep: `if the API server responds, save the output of \`kubectl get secrets -A -o json\`; check that the file has every key in use, then remove \`unverified\` from ${node} in the stack config file`,
        nextActions: [{ kind: "edit-declaration", edits: [{ path: ["nodes", node, "unverified"] }] }],
      }),
    ),
  };
}
