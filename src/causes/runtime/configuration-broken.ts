// Detects an invalid container runtime configuration.

import { quoteWord } from "../../core/quote";
import { blamesIn } from "../blame";
import type { Cause } from "../cause";
import { errorText, matchRuntimeError } from "../log-search";

/** Sources: containerd cmd/containerd/server/config/config.go, CRI-O pkg/config/config.go, moby cmd/dockerd. */
const rejections =
  /(?:failed to (?:load|unmarshal) TOML|failed to load config|invalid (?:plugin |cri image )?config|error loading config|unable to configure the Docker daemon|config version|invalid (?:disabled|required) plugin URI|unable to decode configuration|validating \w+ config|\btoml: ).*/i;

const defaultPaths: Readonly<Record<string, string>> = {
  containerd: "/etc/containerd/config.toml or a file that it imports",
  crio: "/etc/crio/crio.conf or /etc/crio/crio.conf.d",
  docker: "/etc/docker/daemon.json",
};

export const runtimeConfigurationBroken: Cause = {
  code: "runtime-configuration-broken",
  blocksStart: { shownBy: "log" },
  explanation: {
    meaning:
      "The container runtime cannot start, because it cannot load its configuration. No new containers can start until it does.",
    cause:
      "`/etc/containerd/config.toml`, a file that it imports, or a file in `/etc/crio` has an error, or was written for another version of the runtime.",
    act: "Fix the line named in the error, then run `systemctl restart containerd`. `containerd config default` prints a working configuration.",
    avoid:
      "Do not forget `SystemdCgroup = true` in a new configuration: without it, pods restart for no apparent reason.",
  },
  find: (node) => {
    for (const [unit, defaultPath] of Object.entries(defaultPaths)) {
      // A warning does not stop the runtime. containerd warns about every unknown key.
      const errors = node
        .unitErrors(unit)
        .filter((text) => !/level=(warning|info)/.test(text) && rejections.test(text));
      const [line] = errors;
      if (line === undefined) continue;
      // containerd 2 names the file only in the line before its last.
      const path = /\/[\w./-]+\.(?:toml|conf|json)\b/.exec(errors.join("\n"))?.[0] ?? defaultPath;
      const error = errorText(line.replace(/^containerd: (failed to load TOML: )?/, " ")).slice(0, 250);
      return [
        {
          about: "runtime",
          cause: `${unit} cannot load its configuration: ${error}`,
          blames: [...blamesIn(line), { file: path }],
          evidence: line.slice(0, 600),
          nextStep: `fix that error in ${path}, then run \`systemctl restart ${quoteWord(unit)}\`; existing containers keep running`,
        },
      ];
    }
    const handler = matchRuntimeError(node, /no runtime for [\\"]*([\w-]+)[\\"]* is configured/);
    if (handler === undefined) return [];
    return [
      {
        about: "runtime",
        cause: `containerd has no runtime named ${handler.match[1]} in its configuration, so ${handler.effect}`,
        evidence: handler.line,
        nextStep: `define that runtime or correct default_runtime_name in ${defaultPaths.containerd}, then run \`systemctl restart containerd\``,
      },
    ];
  },
};
