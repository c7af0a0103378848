// Seed 002: the manifest of a static pod is gone, and put back. Both sides are timed until the container's process runs.

import { kubeadmProject } from "../../test/real/lab/kubeadm-etcd";
import { openKubeadmLab, waitUntil } from "../../test/real/lab/lab";
import type { Project } from "../../test/real/lab/project";
import { type Bench, inTurns, secondsOf } from "../measure";
import { hostOf, keepLab, probeOf, type Repair, stepTable, up, weighLook } from "../real-nodes";

const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const kept = "/etc/kubernetes/kept.yaml";

export async function pod(bench: Bench): Promise<void> {
  const lab = keepLab(bench, await openKubeadmLab({ nodes: 1 }));
  if (lab === undefined) return;
  const host = hostOf(lab, 0);
  const untilRunning = (repair: (project: Project) => Promise<unknown>) => async () => {
    // A kubelet that has seen the pod come and go waits longer each time. The reset takes etcd back too, so that it is recorded anew.
    await lab.reset();
    const project = await kubeadmProject(lab);
    bench.defer(() => project.remove());
    await up(project);
    if (bench.tables.length === 0) await weighLook(bench, "a kubeadm master", host, await probeOf(project, host.name));
    await host.run(`mv ${manifest} ${kept}`);
    await waitUntil(
      "the API server is gone",
      async () => (await host.run("crictl pods -q --name kube-apiserver")) === "",
      { deadlineMs: 120_000 },
    );
    const [seconds] = await Promise.all([
      secondsOf(() => host.run("until pgrep -x kube-apiserver; do sleep 0.1; done")),
      repair(project),
    ]);
    return seconds;
  };
  const repairs: Repair[] = [];
  const { ours, theirs } = await inTurns(bench.runs, {
    ours: untilRunning(async (project) => repairs.push(await up(project))),
    theirs: untilRunning(() => host.run(`mv ${kept} ${manifest}`)),
  });
  bench.figures.push(
    { name: "until the container runs", unit: "s", ours, against: { name: "mv over ssh", theirs } },
    { name: "more than by hand", unit: "s", ours: ours.map((seconds, run) => seconds - (theirs[run] ?? 0)), atMost: 2 },
  );
  bench.tables.push(stepTable("One manifest put back", repairs));
}
