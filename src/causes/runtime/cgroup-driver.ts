// Detects a kubelet and a container runtime that use different cgroup drivers.

import type { Cause, CauseFinding } from "../cause";
import { minorVersionOf } from "../kubelet/version-skew";
import { matchNodeError } from "../log-search";
import type { NodeFacts } from "../node-facts";

/** From this version on, the kubelet asks the runtime for its driver. Source: kubernetes pkg/features (KubeletCgroupDriverFromCRI). */
const askingMinor = 31;

/** runc's systemd driver rejects the cgroup path of a kubelet that uses cgroupfs. Source: runc libcontainer/specconv. */
const cgroupfsPath = /expected cgroupsPath to be of format/;
const dockerMismatch = /kubelet cgroup driver: [\\"]*(\w+)[\\"]* is different from docker cgroup driver: [\\"]*(\w+)/;

export const cgroupDriver: Cause = {
  code: "cgroup-driver",
  blocksStart: { shownBy: "log", error: /cgroup/i },
  explanation: {
    meaning:
      "The kubelet and its container runtime use different cgroup drivers. Containers fail to start, or are killed for no apparent reason.",
    cause:
      "The kubelet's `cgroupDriver` does not match containerd's `SystemdCgroup`, usually because one of the two config files was regenerated. containerd's default `config.toml` sets `SystemdCgroup` to false. With containerd 2 or CRI-O, a kubelet of 1.31 or later ignores `cgroupDriver` and asks the runtime when it starts.",
    act: "Use systemd for both, as kubeadm does: set `SystemdCgroup = true` in `/etc/containerd/config.toml`, then run `systemctl restart containerd kubelet`.",
    avoid: "Do not change the kubelet's driver on a node with running pods: all of them would need to be recreated.",
  },
  find: (node) => {
    const found = findLogged(node) ?? findConfigured(node);
    return found === undefined ? [] : [found];
  },
};

function findLogged(node: NodeFacts): CauseFinding | undefined {
  const docker = matchNodeError(node, dockerMismatch);
  if (docker !== undefined) {
    const [, own = "", runtime = ""] = docker.match;
    const nextStep = `set native.cgroupdriver=${own} under exec-opts in /etc/docker/daemon.json, then run \`systemctl restart docker kubelet\``;
    return { about: docker.about, cause: describe(own, "docker", runtime), evidence: docker.line, nextStep };
  }
  const found = matchNodeError(node, cgroupfsPath);
  if (found?.unit !== "containerd") return undefined;
  const cause = describe("cgroupfs", "containerd", "systemd");
  return { about: "runtime", cause, evidence: found.line, nextStep: advise(node, "cgroupfs") };
}

function findConfigured(node: NodeFacts): CauseFinding | undefined {
  const { kubelet } = node.clues;
  if (kubelet === undefined || !node.usesContainerd) return undefined;
  const { config, configPath, flags, unitFlags, cgroups, hasCgroupV2, version, containerdVersion } = kubelet;
  // Only a configuration and a command line that were both read show that the kubelet has its default.
  const fallback = unitFlags !== undefined && /^kind:/m.test(config) ? "cgroupDriver: cgroupfs" : "";
  const own = kubeletDriver([flags, ...(unitFlags ?? []), config, fallback].join("\n"), version, containerdVersion);
  const runtime = /^[^#]*= *true/.test(cgroups) ? "systemd" : "cgroupfs";
  // containerd 1 defaults to cgroupfs. Next to a kubelet that uses systemd, that default breaks pods only with cgroup v2.
  const isKnown = cgroups !== "" || (hasCgroupV2 === true && containerdVersion?.startsWith("1.") === true);
  if (own === undefined || !isKnown || own === runtime) return undefined;
  // Pods can work with the opposite mismatch. With containerd on systemd, the running ones survive, but no new one starts.
  if (runtime === "cgroupfs" && node.isWell("kubelet") && node.pods.every((pod) => pod.isWell)) return undefined;
  return {
    about: "runtime",
    cause: describe(own, "containerd", runtime),
    evidence: `${configPath}: cgroupDriver: ${own}; ${settingPath(node)}: ${cgroups.trim() || "SystemdCgroup is not set"}`,
    nextStep: advise(node, own),
  };
}

/** Returns the driver in the kubelet's flags or configuration, if it or containerd is known to be too old to exchange the driver. */
export function kubeletDriver(
  settings: string,
  version: string | undefined,
  containerdVersion = "",
): string | undefined {
  if (!containerdVersion.startsWith("1.") && (minorVersionOf(version) ?? askingMinor) >= askingMinor) return undefined;
  const text = settings.replace(/#.*/g, "");
  const flag = [...text.matchAll(/--cgroup-driver[= ]["']?(systemd|cgroupfs)/g)].at(-1)?.[1];
  // A drop-in, or a flag whose value was not read, may override the configuration.
  if (/--(cgroup-driver|config-dir)/.test(text)) return flag;
  return /^"?cgroupDriver"?: *["']?(systemd|cgroupfs)/m.exec(text)?.[1];
}

function describe(own: string, unit: string, runtime: string): string {
  return `cgroup driver mismatch: the kubelet uses ${own}, but ${unit} uses ${runtime}`;
}

function advise(node: NodeFacts, own: string): string {
  return `set SystemdCgroup = ${own === "systemd"} in the runc options in ${settingPath(node)}, then run \`systemctl restart containerd kubelet\``;
}

function settingPath({ clues }: NodeFacts): string {
  return clues.kubelet?.cgroupsPath ?? "/etc/containerd/config.toml";
}
