// Detects a control-plane node whose Node object is gone or not ready.

import { quoteWord } from "../../core/quote";
import { apiComponent, findApiFailures } from "../../nodes/api/failures";
import { valueIn } from "../../nodes/observation";
import type { Cause } from "../cause";
import { kubectl } from "./commands";

export const nodeDeleted: Cause = {
  code: "node-deleted",
  explanation: {
    meaning: "The node's kubelet is running, but its Node object does not exist.",
    cause:
      "The Node was deleted, or etcd was restored from before the node joined. A kubelet registers only at startup.",
    act: "Restart the kubelet. Then give the Node its control-plane label and taint again.",
  },
  find: ({ node, seen }) =>
    findApiFailures(seen)
      .filter(({ kind }) => kind === "node-absent")
      .map(({ evidence }) => {
        const name = valueIn(seen.host)?.kubeletNodeName ?? node;
        const role = "node-role.kubernetes.io/control-plane";
        return {
          about: apiComponent,
          cause: `the Node ${name} does not exist`,
          evidence,
          nextStep: `unless the node was removed on purpose, run \`systemctl restart kubelet\`; when the Node is back, run \`${kubectl} label node ${quoteWord(name)} ${role}=\`, and if it ran no workloads, \`${kubectl} taint node ${quoteWord(name)} ${role}:NoSchedule\``,
        };
      }),
};

export const nodeUnready: Cause = {
  code: "node-unready",
  explanation: {
    meaning: "The kubelet reports that its node is not ready.",
    cause:
      "See the Node's message in the finding. Most often, no network plugin is installed or its pod is not running.",
    act: "Fix what the message reports. `journalctl -u kubelet` has the details.",
  },
  find: ({ seen }) =>
    findApiFailures(seen)
      // If the status is Unknown, the kubelet has stopped reporting, and its log has the reason.
      .filter(({ kind, response }) => kind === "node-not-ready" && response.ready?.status === "False")
      .map(({ evidence = "no Ready condition" }) => ({
        about: apiComponent,
        cause: `the Node is not ready: ${evidence.slice(0, 250)}`,
        evidence,
        nextStep: /NetworkReady=false/.test(evidence)
          ? `find the network plugin's pod on this node with \`${kubectl} get pods -A -o wide\`, and delete it so that it writes /etc/cni/net.d again; if there is no such pod, install the plugin or restore its file there`
          : "read the kubelet's log: `journalctl -u kubelet -n 100`",
      })),
};

/** The eviction signal and the way to free the resource, by condition. Source: kubernetes pkg/kubelet/eviction/helpers.go. */
const pressures: Readonly<Record<string, readonly [signals: string, relief: string]>> = {
  DiskPressure: [
    "nodefs and imagefs",
    "free space or inodes (`df -h /var/lib/kubelet /var/lib/containerd`, and `df -i`)",
  ],
  MemoryPressure: ["memory.available", "stop what uses the memory (`ps aux --sort=-rss | head`)"],
  PIDPressure: ["pid.available", "stop what creates the processes (`ps -eo nlwp,pid,args --sort=-nlwp | head`)"],
};

export const nodeUnderPressure: Cause = {
  code: "node-under-pressure",
  explanation: {
    meaning:
      "The kubelet evicts pods and admits no new ones, because disk space, memory or process IDs are below an eviction threshold.",
    cause:
      "The resource is nearly used up, or `evictionHard` or `evictionSoft` asks for more than the node can keep free.",
    act: "Free the resource, or lower the threshold in the kubelet's configuration. The condition ends five minutes later, or when the kubelet restarts.",
    avoid: "Do not wait if the node has no registry: under DiskPressure, the kubelet deletes unused images.",
  },
  find: ({ seen, clues }) =>
    findApiFailures(seen)
      .filter(({ kind }) => kind === "node-under-pressure")
      .map(({ problem, evidence, response }) => {
        const [signals, relief] = pressures[response.pressures?.[0] ?? ""] ?? ["its signal", "free that resource"];
        return {
          about: apiComponent,
          cause: `${problem}: the node is below an eviction threshold, so ${evidence}`,
          nextStep: `${relief}; if enough is free, lower the evictionHard or evictionSoft threshold for ${signals} in ${clues.kubelet?.configPath || "the kubelet configuration"}; then run \`systemctl restart kubelet\``,
        };
      }),
};
