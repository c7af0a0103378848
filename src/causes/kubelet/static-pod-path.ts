// Detects a kubelet that does not read the manifest directory.

import type { Cause } from "../cause";

export const staticPodPath: Cause = {
  code: "static-pod-path",
  blocksStart: { shownBy: "passing-state", blocksPods: true },
  explanation: {
    meaning: "The kubelet is running but starts no static pods, because it does not read the manifest directory.",
    cause: "`staticPodPath` is missing from the kubelet configuration, or points to another directory.",
    act: "Set `staticPodPath: /etc/kubernetes/manifests` in `/var/lib/kubelet/config.yaml`, then run `systemctl restart kubelet`.",
  },
  find: (node) => {
    const { config = "", configPath = "", flags = "" } = node.clues.kubelet ?? {};
    if (node.pods.length === 0 || config === "" || /--pod-manifest-path/.test(flags)) return [];
    const path = /^staticPodPath: *["']?([^"'#\n]*)/m.exec(config)?.[1]?.trim() ?? "";
    const wanted = node.manifestDirectory.replace(/\/$/, "");
    if (path.replace(/\/$/, "") === wanted) return [];
    // If a static pod is healthy, the path is set somewhere else: kubespray may pass it as a flag in the systemd unit.
    if (path === "" && node.pods.some((pod) => pod.isWell)) return [];
    return [
      {
        about: "kubelet",
        cause:
          path === ""
            ? `the kubelet does not read any manifest directory: staticPodPath is not set in ${configPath}`
            : `the kubelet reads manifests from ${path}, but they are in ${wanted}`,
        blames: [{ settings: ["staticPodPath"] }],
        evidence: `${configPath}: staticPodPath: ${path === "" ? "(not set)" : path}`,
        nextStep: `set \`staticPodPath: ${wanted}\` in ${configPath}, then run \`systemctl restart kubelet\``,
      },
    ];
  },
};
