// Finds out whether a pod cannot run for a reason that `up` cannot repair, such as a full disk. `up` then fails fast instead of waiting.

import { distanceTo } from "../../causes/dependencies";
import { nodeFacts } from "../../causes/node-facts";
import { fault } from "../../core/finding";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { observedNode, valueIn } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import { type NodeAccess, skippingHash } from "../node-access";
import { diagnoseNodes } from "../plan/diagnose";
import type { FindPermanentCause } from "./fail-fast";

const certificateErrors = /x509|tls: |certificate/i;

/** Causes that are outside the declaration and do not clear on their own, each with the error that the pod or the kubelet logs for it. */
const permanentCauses: Readonly<Record<string, RegExp>> = {
  "certificate-expired": certificateErrors,
  "authority-other": certificateErrors,
  "key-other": certificateErrors,
  "certificate-name-missing": certificateErrors,
  "disk-full": /no space left on device/i,
  "read-only-file-system": /read-only file system/i,
  "port-taken": /address already in use/i,
};

/** Returns a function that looks for a permanent cause of a pod's failure. That function finds nothing if the node cannot be observed. */
export function permanentCauseFinder(
  controlPlane: ControlPlaneDeclaration,
  nodes: Pick<NodeAccess, "observe">,
): FindPermanentCause {
  return async ({ node, pod }) => {
    const observations = [await nodes.observe(node, { ...skippingHash, withClues: true })];
    const seen = observedNode(observations, node);
    const declared = controlPlane.nodes[node];
    if (seen === undefined || declared === undefined) return undefined;
    const { etcd, ...withoutEtcd } = controlPlane;
    const data = valueIn(seen.etcdData)?.state;
    const hasLostEtcd = Object.values(declared.staticPods).some(isEtcdPod) && (data === "empty" || data === "missing");
    if (etcd === undefined && hasLostEtcd && (distanceTo(pod, "etcd") ?? 0) > 0)
      return fault("etcd-data-lost", node, "etcd has lost its data, and this stack does not declare etcd", {
        about: "etcd",
        nextStep: "run `quorate preview` to get the line that declares etcd, add it, then run `quorate up`",
      });
    if (seen.clues === undefined) return undefined;
    // Check the pod's logged errors first. Most of them match no permanent cause, and then the full diagnosis can be skipped.
    const logLines = nodeFacts(seen, new Set([pod]), controlPlane.manifestDirectory).pod(pod)?.errors ?? [];
    if (!Object.values(permanentCauses).some((pattern) => logLines.some((line) => pattern.test(line))))
      return undefined;
    const { symptoms, findings } = diagnoseNodes({ ...withoutEtcd, nodes: { [node]: declared } }, observations);
    if (!symptoms.some(({ about }) => about === pod)) return undefined;
    return findings.find(
      ({ kind, code = "", about = "" }) =>
        distanceTo(pod, about) !== undefined &&
        // Static pods do not need the kubelet's certificate, and a not-yet-valid certificate becomes valid on its own.
        about !== "kubelet" &&
        kind !== "certificate-not-yet-valid" &&
        logLines.some((line) => permanentCauses[code]?.test(line) === true),
    );
  };
}
