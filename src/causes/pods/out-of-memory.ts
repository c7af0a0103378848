// Detects a process that the kernel's OOM killer terminated.

import { quoteWord } from "../../core/quote";
import { componentOfService } from "../../nodes/declaration";
import type { Cause } from "../cause";
import { matchUnitErrors, runtimeUnits } from "../log-search";

export const outOfMemory: Cause = {
  code: "out-of-memory",
  explanation: {
    meaning:
      "The kernel killed a process, because the node ran out of memory or the container reached its memory limit.",
    cause: "The limit in the manifest is too low, or other processes are using the node's memory.",
    act: "Check memory usage with `ps aux --sort=-rss`. Raise the limit in the manifest, or add memory to the node.",
  },
  find: (node) => {
    const killed = node.clues.room?.killed ?? [];
    const pods = node.pods.flatMap((pod) => {
      const oomKilled = pod.currentContainers.find(({ reason }) => reason === "OOMKilled");
      // A kill from before the newest container started is about a container that has been replaced.
      const since = pod.containers[0]?.startedAtSeconds ?? 0;
      const line = killed.findLast(
        ({ atSeconds, text }) => atSeconds >= since && text.includes(`(${pod.name.slice(0, 15)})`),
      );
      const atStart = pod.errors.find((text) => /OOM-killed|memory limit too low/.test(text));
      if (pod.isWell || (oomKilled ?? line ?? atStart) === undefined) return [];
      return [
        {
          about: pod.name,
          cause: `${pod.name} was killed: out of memory`,
          evidence: line?.text ?? atStart?.slice(0, 600) ?? "its container ended with the reason OOMKilled",
          nextStep: `raise \`resources.limits.memory\` in ${pod.fileName}, or check what else uses the memory: \`ps aux --sort=-rss | head\``,
        },
      ];
    });
    const units = matchUnitErrors(node, [...runtimeUnits, "kubelet"], /Failed with result 'oom-kill'/).map(
      ({ unit, line }) => ({
        about: componentOfService(unit),
        cause: `${unit} was killed: out of memory`,
        evidence: line,
        nextStep: `raise the limit if \`systemctl show -p MemoryMax,MemoryLimit ${quoteWord(unit)}\` prints one, or check what else uses the memory: \`ps aux --sort=-rss | head\``,
      }),
    );
    return [...units, ...pods];
  },
};
