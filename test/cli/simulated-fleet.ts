// A user's project with a fleet of simulated kubeadm clusters, for tests and benchmarks.

import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { stringify } from "yaml";
import { packageRoot } from "../../src/core/package-root";
import { writeProject } from "../../src/project/write-project";
import { createWorld, createWorldFile, kubeadmNodes, kubeadmTopology } from "../../src/simulator";

/** Creates a project as `quorate init` does. Returns the directory and environment for its commands. */
export function emptyProject(folder: string) {
  const cwd = join(folder, "site");
  writeProject(cwd);
  mkdirSync(join(folder, "state"));
  const env = {
    PULUMI_BACKEND_URL: `file://${folder}/state`,
    PULUMI_CONFIG_PASSPHRASE: "correct-horse",
    PULUMI_HOME: join(folder, "home"),
    PULUMI_SKIP_UPDATE_CHECK: "true",
    XDG_STATE_HOME: join(folder, "home"),
  };
  return { cwd, env };
}

/** Declares healthy clusters in stacks/fleet.yaml, without creating their stacks. */
export function simulatedFleet(folder: string, names: readonly string[], size: number) {
  const project = emptyProject(folder);
  const worldOf = (name: string) => join(folder, "worlds", `${name}.json`);
  const healthy = createWorld(kubeadmTopology(kubeadmNodes(size)), "fleet");
  const clusters = names.map((cluster) => {
    createWorldFile(worldOf(cluster), healthy);
    const nodes = kubeadmNodes(size).map(({ name, address }) => [
      name,
      { access: { kind: "simulated", world: worldOf(cluster) }, values: { address } },
    ]);
    return [cluster, { nodes: Object.fromEntries(nodes) }];
  });
  const defaults = { topology: "kubeadm", manifests: join(packageRoot, "stacks/demo/manifests") };
  const file = join(project.cwd, "stacks/fleet.yaml");
  writeFileSync(file, stringify({ defaults, clusters: Object.fromEntries(clusters) }));
  return { ...project, file, worldOf };
}
