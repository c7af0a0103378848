// Detects a kubelet whose saved state is from a different CPU or memory policy, or is damaged.

import { basename } from "node:path";
import { quoteWord } from "../../core/quote";
import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { matchUnitErrors } from "../log-search";

export const cpuManagerState: Cause = {
  code: "cpu-manager-state",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning:
      "The kubelet cannot start, because the saved state of its CPU or memory manager does not match its configuration.",
    cause: "`cpuManagerPolicy`, `memoryManagerPolicy` or reserved CPUs were changed.",
    act: "Move `/var/lib/kubelet/cpu_manager_state` and `memory_manager_state` aside, then run `systemctl restart kubelet`.",
  },
  find: (node) =>
    matchUnitErrors(
      node,
      ["kubelet"],
      /(configured policy \S+ differs from state checkpoint policy \\?"\w*\\?"|could not restore state from checkpoint.*|start (?:cpu|memory) manager error.*|checkpoint is corrupted.*|remove DRA state file.*)/,
    ).map(({ match, line }) => {
      const manager = /\b(memory|dra|cpu)(?: manager| state|_manager)/i.exec(match.input)?.[1]?.toLowerCase();
      const usual = `/var/lib/kubelet/${manager ?? "cpu"}_manager_state`;
      const path = /checkpoint file [\\"]*(\/[\w./-]+)/.exec(match.input)?.[1] ?? usual;
      return {
        about: "kubelet",
        // Without these, the error may be about a setting or about another checkpoint.
        ...((manager !== undefined || path !== usual) && /checkpoint|state/.test(match.input) && { path }),
        cause: `the kubelet cannot start because ${basename(path)} is outdated or damaged: ${match[1]?.slice(0, 200)}`,
        blames: blamesIn(match.input),
        evidence: line,
        nextStep: `run \`mv ${quoteWord(path)} /root/ && systemctl restart kubelet\``,
      };
    }),
};
