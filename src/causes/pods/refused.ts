// Detects a pod that the kubelet does not admit.

import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { matchServerErrors } from "../log-search";

/** The reasons other than resources, each with its repair. Source: kubernetes pkg/kubelet/lifecycle, pkg/kubelet/sysctl. */
const otherReasons: Readonly<Record<string, string>> = {
  NodeAffinity: "remove the nodeSelector or the affinity that this node does not match",
  NodePorts: "remove or change the port that another pod on the node also declares",
  SysctlForbidden: "remove the sysctl that the kubelet does not allow",
  AppArmor: "remove the AppArmor profile that this node does not have",
};

export const podRefused: Cause = {
  code: "pod-refused",
  explanation: {
    meaning: "The kubelet rejects a pod, usually because the node lacks the resources that the pod requests.",
    cause:
      "The requests exceed the node's capacity, other pods or `systemReserved` use the resources, or a topology policy rejects the pod. A node selector, a port or a sysctl can have the same effect.",
    act: "Lower `resources.requests` in the manifest, or lower the kubelet's `systemReserved` and `kubeReserved`. For another reason, remove the setting that the finding names.",
  },
  find: (node) =>
    matchServerErrors(
      node,
      /OutOf(?:cpu|memory|pods|ephemeral-storage)|UnexpectedAdmissionError|Pod admission denied/i,
    ).map(({ server, line }) => {
      const [reason, repair] = Object.entries(otherReasons).find(([name]) => line.includes(`reason="${name}"`)) ?? [];
      return {
        about: server.name,
        cause: `the kubelet rejected ${server.name}: ${reason ?? "the node lacks the requested resources"}`,
        blames: blamesIn(line),
        evidence: line,
        nextStep:
          repair === undefined
            ? `lower \`resources.requests\` in ${server.fileName} (kubeadm requests at most 250m CPU and 100Mi), or lower the kubelet's systemReserved and kubeReserved`
            : `in ${server.fileName}, ${repair}`,
      };
    }),
};
