// Detects containerd running without its CRI plugin, which Docker's packages disable by default.

import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { errorText, firstMatch } from "../log-search";

/** Checks for the message that containerd logs at startup if a CRI plugin fails to load. containerd 2 names the plugin last. */
const isUnloaded = (line: string) =>
  line.includes("failed to load plugin") && /io\.containerd\.(grpc\.v1\.)?cri\b/.test(line);

export const criDisabled: Cause = {
  code: "cri-disabled",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning: "The kubelet cannot find a container runtime, because containerd is running without its CRI plugin.",
    cause:
      '`/etc/containerd/config.toml` has `disabled_plugins = ["cri"]`, which is the default in Docker\'s packages. Or the plugin failed to load because of invalid settings.',
    act: "Remove `cri` from `disabled_plugins`, then run `systemctl restart containerd kubelet`.",
  },
  find: (node) => {
    // A kubelet that was already running does not exit when the plugin goes away.
    const errors = [...node.unitErrors("kubelet"), ...node.recentErrors("kubelet")];
    const missed = firstMatch(errors, /unknown service runtime\.v1/);
    if (!node.usesContainerd || (node.isWell("kubelet") && (missed === undefined || node.isHealthy))) return [];
    const disabled = node.clues.kubelet?.disabledPlugins ?? "";
    const path = node.clues.kubelet?.disabledPluginsPath ?? "/etc/containerd/config.toml";
    const line = /["'](?:(?:io\.containerd\.grpc\.v1\.)?cri|io\.containerd\.cri\.v1\.\w+)["']/.exec(disabled)?.[0];
    if (line !== undefined)
      return [
        {
          about: "runtime",
          cause: "containerd's CRI plugin is disabled",
          blames: [{ settings: ["disabled_plugins"] }],
          evidence: `${path}: disabled_plugins has ${line}`,
          nextStep: `remove cri from disabled_plugins in ${path}, then run \`systemctl restart containerd kubelet\``,
        },
      ];
    if (missed === undefined) return [];
    const logged = node.clues.kubelet?.pluginErrors ?? node.unit("containerd")?.lines.map(({ text }) => text) ?? [];
    // The plugins that depend on the first one fail after it, and repeat its error.
    const failure = logged.find(isUnloaded);
    const why = failure === undefined ? undefined : errorText(failure);
    return [
      {
        about: "runtime",
        cause: `containerd is running without its CRI plugin${why === undefined ? "" : `, which failed to load: ${why}`}`,
        blames: blamesIn(failure ?? ""),
        evidence: missed.line,
        nextStep: `${advise(why, node.clues.kubelet?.containerdVersion)}, then run \`systemctl restart containerd kubelet\``,
      },
    ];
  },
};

function advise(error: string | undefined, version = ""): string {
  // Kubernetes 1.26 dropped the CRI version that these releases serve.
  if (/^1\.[0-5]\./.test(version)) return `upgrade containerd ${version} to 1.6 or later`;
  if (error === undefined)
    return "find the error with `journalctl -u containerd | grep 'failed to load plugin'` and fix it";
  if (/too many open files/.test(error)) return "raise fs.inotify.max_user_instances with sysctl";
  return "fix that setting in /etc/containerd/config.toml or a file that it imports";
}
