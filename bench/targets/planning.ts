// Measures how the time of one plan grows with the number of changes, on three simulated nodes.

import { planOnce } from "../../src/control-plane/plan/planner";
import { mapValues } from "../../src/core/json";
import { observeNode } from "../../src/simulator";
import { declareKubeadmFiles, kubeadmPaths, withKubeadmFiles } from "../../src/simulator/kubeadm-files";
import { etcdDeclaration, kubeadmWorld } from "../../test/simulator/worlds";
import { alternate, type Bench } from "../measure";

/** Returns the CPU seconds of a plan for nodes that each lack this many declared files. */
async function secondsOfPlan(count: number): Promise<number> {
  const declared = declareKubeadmFiles(etcdDeclaration());
  const nodes = mapValues(declared.nodes, (node) => {
    const file = node.files?.[kubeadmPaths.kubeletConfiguration];
    const lost = Array.from({ length: count }, (_, index) => [`/etc/site/${index}.yaml`, file]);
    return { ...node, files: { ...node.files, ...Object.fromEntries(lost) } };
  });
  const controlPlane = { ...declared, nodes };
  const world = withKubeadmFiles(kubeadmWorld());
  const observations = Object.keys(nodes).map((node) => observeNode(world, node, controlPlane));
  const before = process.cpuUsage();
  const { steps } = planOnce({ controlPlane, observations, history: { lastRevision: 1, backups: [] } });
  if (steps.length < count) throw new Error(`the plan has ${steps.length} steps for ${count} lost files`);
  return process.cpuUsage(before).user / 1e6;
}

export async function planning(bench: Bench): Promise<void> {
  const { few, many } = await alternate(bench.runs, { few: () => secondsOfPlan(400), many: () => secondsOfPlan(1600) });
  const against = { name: "400 lost files", theirs: few };
  bench.figures.push({ name: "plan for 1,600 lost files on each node", unit: "s", ours: many, against, atMost: 4.4 });
}
