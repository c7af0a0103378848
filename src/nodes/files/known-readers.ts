// Lists what runtimes and load balancers read by default, and the further files that settings name by a pattern.

import { posix } from "node:path";
import type { FoundFile, ObservedFile } from "./observation";
import { matchesPattern } from "./patterns";
import { usablePaths } from "./references";

export const hostsFile = "/etc/hosts";
export const cniDirectory = "/etc/cni/net.d";

/** keepalived is last, because it counts if one of the others does. */
export const loadBalancerUnits = ["haproxy", "nginx", "keepalived"];

export const runtimeUnits = {
  containerd: ["containerd"],
  crio: ["crio"],
  docker: ["containerd", "docker", "cri-docker", "cri-dockerd"],
} as const;

interface Defaults {
  /** Declared if they exist. */
  readonly files?: readonly string[];
  /** Also declared as absent if they do not exist. */
  readonly optional?: readonly string[];
  /** The other programs that the unit runs, by name or path. */
  readonly programs?: readonly string[];
}

export const unitDefaults: Readonly<Record<string, Defaults>> = {
  containerd: {
    optional: ["/etc/containerd/config.toml", "/etc/containerd/conf.d/*.toml"],
    programs: ["runc", "containerd-shim-runc-v2"],
  },
  crio: {
    files: ["policy.json", "registries.conf", "registries.conf.d", "storage.conf"].map(
      (name) => `/etc/containers/${name}`,
    ),
    optional: ["/etc/crio/crio.conf", "/etc/crio/crio.conf.d/*"],
    programs: ["runc", "crun", "conmon"].flatMap((name) => [name, `/usr/libexec/crio/${name}`]),
  },
  docker: { optional: ["/etc/docker/daemon.json"] },
  haproxy: { files: ["/etc/haproxy/haproxy.cfg"] },
  nginx: { files: ["/etc/nginx/nginx.conf"] },
  keepalived: { files: ["/etc/keepalived/keepalived.conf"] },
};

/** Returns a file's text without its comment lines. */
export function settingsIn({ text = "" }: Pick<ObservedFile, "text">): string {
  return text.replace(/^[ \t]*#.*$/gm, "");
}

/** Returns the imports, drop-in directories and registry settings that the files which were read so far lead to. */
export function importsOf(found: readonly FoundFile[], files: readonly ObservedFile[]): readonly FoundFile[] {
  return files.flatMap((file) => {
    const readers = found.filter(({ path }) => matchesPattern(path, file.path)).flatMap(({ services }) => services);
    const values = (pattern: RegExp, text = settingsIn(file)) =>
      [...text.matchAll(pattern)].map(([, value = ""]) => value);
    const entries = (role: FoundFile["role"], services: string[], paths: readonly string[]) =>
      usablePaths(paths).map((path) => ({ path, role, services, pods: [] }));
    if (readers.includes("kubelet")) {
      const dropIns = values(/--config-dir[= ]["']?(\/[\w./-]+)/g).map((directory) => `${directory}/**/*.conf`);
      return entries("optional", ["kubelet"], dropIns);
    }
    if (!readers.includes("containerd")) return [];
    const imports = values(/^[ \t]*imports\s*=\s*\[([^\]]*)\]/gm)
      .flatMap((list) => values(/["']([\w./*@+-]+)["']/g, list))
      .map((path) => posix.resolve(posix.dirname(file.path), path));
    const registries = values(/^[ \t]*config_path\s*=\s*["']([\w./:-]+)/gm).flatMap((list) => list.split(":"));
    return [
      ...entries("optional", ["containerd"], imports),
      ...entries("packaged", ["containerd"], values(/^[ \t]*(?:BinaryName|runtime_path)\s*=\s*["']([\w./-]+)/gm)),
      // containerd reads these for each pull, so they need no restart.
      ...entries("text", [], ["/etc/containerd/certs.d", ...registries].flatMap(registryPatterns)),
    ];
  });
}

function registryPatterns(directory: string): readonly string[] {
  return [`${directory}/*/hosts.toml`, `${directory}/*/*.crt`];
}
