// Detects a kubelet that systemd starts without its configuration or kubeconfig. kubeadm passes both in a drop-in file.

import type { Cause } from "../cause";
import type { NodeFacts } from "../node-facts";

/** Returns the flags that the kubelet's unit does not pass, although the files for them exist. */
export function missingUnitFlags(node: NodeFacts): readonly string[] {
  const { unitFlags, configPath = "" } = node.clues.kubelet ?? {};
  if (unitFlags === undefined || node.file("/etc/kubernetes/kubelet.conf")?.kind !== "file") return [];
  const wanted = configPath === "" ? ["--kubeconfig"] : ["--config", "--kubeconfig"];
  return wanted.filter((flag) => !unitFlags.some((given) => given.startsWith(`${flag}=`)));
}

export const kubeletDropInMissing: Cause = {
  code: "kubelet-drop-in-missing",
  blocksStart: { shownBy: "passing-state", blocksPods: true },
  explanation: {
    meaning:
      "The kubelet is started without `--config` or `--kubeconfig`, so it runs no static pods or does not join the cluster.",
    cause:
      "kubeadm's drop-in file `10-kubeadm.conf` was removed with the kubeadm package, or another drop-in overrides `ExecStart`.",
    act: "Check `systemctl cat kubelet`. Reinstall the kubeadm package, or remove the override. Then run `systemctl daemon-reload && systemctl restart kubelet`.",
  },
  find: (node) => {
    const missing = missingUnitFlags(node);
    // An old kubelet may get all of its settings as flags.
    const needsConfig =
      missing.includes("--config") &&
      !node.isHealthy &&
      node.clues.kubelet?.flags.includes("--pod-manifest-path") !== true;
    const needsKubeconfig = missing.includes("--kubeconfig") && node.pod("kube-apiserver") !== undefined;
    if (!needsConfig && !needsKubeconfig) return [];
    return [
      {
        about: "kubelet",
        cause: `the kubelet is started without ${missing.join(" and ")}: kubeadm's drop-in 10-kubeadm.conf is missing or overridden`,
        blames: [...missing, "ExecStart"].map((name) => ({ settings: [name] })),
        nextStep:
          "check `systemctl cat kubelet`; reinstall the kubeadm package to restore kubelet.service.d/10-kubeadm.conf, or remove the drop-in that overrides it; then run `systemctl daemon-reload && systemctl restart kubelet`",
      },
    ];
  },
};
