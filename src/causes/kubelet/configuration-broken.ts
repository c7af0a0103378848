// Detects a missing or invalid kubelet configuration.

import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { settingsIn } from "../errors/setting-rejected";
import { cgroupV1Refusal } from "../host/cgroup-v1";
import { errorText, matchUnitErrors } from "../log-search";

/** Source: kubernetes cmd/kubelet/app/server.go. */
const unloadable = /failed to load kubelet (?:config|dropin) file,? (?:path: ([^,]+), )?(?:error: )?(.*?)(?:"$|$)/i;
const invalid =
  /(?:failed to validate kubelet configuration(?:, error)?|invalid configuration|invalid Node Allocatable configuration|failed to set feature gates[^:]*|-reserved value failed to parse)[:,.] ?(.*?)(?:, path: .*|"$|$)/;
const invalidFlag =
  /failed to validate kubelet flags|failed to parse kubelet flag: (?!unknown)|bad --node-ip|unknown command /;

export const kubeletConfigurationBroken: Cause = {
  code: "kubelet-configuration-broken",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "The kubelet cannot start, because it cannot load its configuration.",
    cause:
      "`/var/lib/kubelet/config.yaml` is missing, has an error, or has a field that this kubelet version does not support. Or a flag has an invalid value.",
    act: "Fix the line named in the error, then run `systemctl restart kubelet`. `kubeadm upgrade node phase kubelet-config` rewrites the file from the cluster's configuration.",
  },
  find: (node) => {
    const [file] = matchUnitErrors(node, ["kubelet"], unloadable);
    if (file !== undefined) {
      const [, path = "the kubelet configuration", error = ""] = file.match;
      const lost = /no such file or directory|was empty/.exec(error)?.[0];
      if (lost === undefined) return [finding(` ${path}`, error, file.line, `fix ${path}`)];
      const restore = `copy ${path} from another control-plane node, or rewrite it with \`kubeadm upgrade node phase kubelet-config\` if an API server answers, or else with \`kubeadm init phase kubelet-start --config FILE\``;
      return [finding(` ${path}`, `the file is ${lost === "was empty" ? "empty" : "missing"}`, file.line, restore)];
    }
    const [flag] = matchUnitErrors(node, ["kubelet"], invalidFlag);
    if (flag !== undefined) {
      const repair =
        "fix the flag in /var/lib/kubelet/kubeadm-flags.env, /etc/default/kubelet or /etc/sysconfig/kubelet";
      return [finding("", errorText(flag.line), flag.line, repair)];
    }
    const [value] = matchUnitErrors(node, ["kubelet"], invalid);
    // client-go uses the same words for an invalid kubeconfig.
    if (value === undefined || cgroupV1Refusal.test(value.line) || /kubeconfig|client config/.test(value.line))
      return [];
    const path = node.clues.kubelet?.configPath || "the kubelet configuration";
    const settings = settingsIn("kubelet", value.line) ?? "that setting";
    return [finding("", value.match[1] ?? "", value.line, `fix ${settings} in ${path} or in the kubelet's flags`)];
  },
};

function finding(file: string, error: string, evidence: string, repair: string) {
  return {
    about: "kubelet",
    cause: `the kubelet cannot load its configuration${file}: ${error.replaceAll('\\"', '"').slice(0, 300)}`,
    blames: blamesIn(evidence),
    evidence,
    nextStep: `${repair}, then run \`systemctl restart kubelet\``,
  };
}
