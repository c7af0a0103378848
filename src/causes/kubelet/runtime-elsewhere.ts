// Detects a kubelet that is configured with the wrong container runtime socket.

import type { Cause } from "../cause";
import { matchUnitErrors } from "../log-search";

export const runtimeElsewhere: Cause = {
  code: "runtime-elsewhere",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "The kubelet cannot start, because no container runtime is listening on the configured socket.",
    cause:
      "`containerRuntimeEndpoint` or `--container-runtime-endpoint` is wrong. It may point to another runtime's socket.",
    act: "Set the endpoint to the socket of the running runtime, such as `unix:///run/containerd/containerd.sock`, then run `systemctl restart kubelet`.",
  },
  find: (node) => {
    const sockets = node.clues.kubelet?.sockets ?? [];
    if (!node.isWell("runtime") || sockets.length === 0) return [];
    return matchUnitErrors(
      node,
      ["kubelet"],
      /validate (?:service connection|CRI).*?(?:unix:\/\/)(\/[\w./-]+\.sock)/,
    ).flatMap(({ match, line }) => {
      const configured = (match[1] ?? "").replace(/^\/var\/run\//, "/run/");
      if (sockets.includes(configured)) return [];
      return [
        {
          about: "kubelet",
          cause: `the kubelet connects to ${match[1]}, but the container runtime listens on ${sockets.join(", ")}`,
          blames: [{ value: match[1], isOfNode: true }],
          evidence: line,
          nextStep:
            "fix containerRuntimeEndpoint (or --container-runtime-endpoint), then run `systemctl restart kubelet`",
        },
      ];
    });
  },
};
