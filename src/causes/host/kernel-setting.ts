// Detects kernel settings that the kubelet requires: sysctls and cgroup controllers.

import { quoteWord } from "../../core/quote";
import type { Cause, CauseFinding } from "../cause";
import { matchNodeError } from "../log-search";
import type { NodeFacts } from "../node-facts";

/** Source: kubernetes pkg/kubelet/cm/container_manager_linux.go (setupKernelTunables, validateSystemRequirements). */
const wrongSysctl = /invalid kernel flag: ([\w/]+), expected value: (\d+)/;
const missingController =
  /Cgroup subsystems? not mounted: \[([\w ]+)\]|mountpoint for (\w+) not found|missing controllers: ([\w, ]+)|failed to find (\w+) cgroup/;

export const kernelSetting: Cause = {
  code: "kernel-setting",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "The kubelet cannot start, because a sysctl or a cgroup controller is not as it requires.",
    cause:
      "`protectKernelDefaults` is true and the sysctls were not saved for the next boot. Or the kernel was booted without a cgroup controller, which is the default for memory on a Raspberry Pi.",
    act: "Set the sysctls and save them in `/etc/sysctl.d`. Enable a controller on the kernel command line, then reboot.",
  },
  find: (node) => [...findSysctls(node), ...findControllers(node)],
};

function findSysctls(node: NodeFacts): readonly CauseFinding[] {
  const found = matchNodeError(node, wrongSysctl);
  if (found === undefined) return [];
  const settings = [...found.match.input.matchAll(new RegExp(wrongSysctl, "g"))]
    .map(([, name = "", value]) => `${name.replaceAll("/", ".")}=${value}`)
    .sort();
  return [
    {
      about: found.about,
      cause: `${found.effect}: with protectKernelDefaults, it requires ${settings.join(", ")}`,
      evidence: found.line,
      nextStep: `run \`sysctl -w ${settings.map(quoteWord).join(" ")} && systemctl restart kubelet\`, and save the values in /etc/sysctl.d`,
    },
  ];
}

function findControllers(node: NodeFacts): readonly CauseFinding[] {
  const found = matchNodeError(node, missingController);
  if (found === undefined) return [];
  const names = found.match.slice(1).join("").trim().split(/[, ]+/);
  return [
    {
      about: found.about,
      cause: `${found.effect}: the cgroup controller ${names.join(", ")} is not available`,
      evidence: found.line,
      nextStep: `remove any cgroup_disable from the kernel command line, add ${names.map((name) => `cgroup_enable=${name}`).join(" ")}, and reboot; if the node is a container, delegate the controller to it`,
    },
  ];
}
