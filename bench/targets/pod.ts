// Restores the missing manifest of a static pod, with quorate and with a plain `mv`. Both are timed until the container's process runs.

import { kubeadmProject } from "../../test/real/lab/kubeadm-etcd";
import { openKubeadmLab, waitUntil } from "../../test/real/lab/lab";
import type { Project } from "../../test/real/lab/project";
import { alternate, type Bench, secondsOf } from "../measure";
import { hostOf, type Repair, stepTable, up, useLab } from "../real-nodes";

const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
const movedManifest = "/etc/kubernetes/kept.yaml";

export async function pod(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openKubeadmLab({ nodes: 1, release: "1.33" }));
  if (lab === undefined) return;
  const host = hostOf(lab, 0);
  const untilRunning = (repair: (project: Project) => Promise<unknown>) => async () => {
    // Reset the test cluster, because the kubelet's backoff grows each time the pod is removed. After the reset, etcd is at an older
    // revision than the one that quorate has recorded in the project. So each run needs a new project.
    await lab.reset();
    const project = await kubeadmProject(lab);
    bench.defer(() => project.remove());
    await up(project);
    await host.run(`mv ${manifest} ${movedManifest}`);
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
  const { ours, theirs } = await alternate(bench.runs, {
    ours: untilRunning(async (project) => repairs.push(await up(project))),
    theirs: untilRunning(() => host.run(`mv ${movedManifest} ${manifest}`)),
  });
  bench.figures.push(
    { name: "time until the container is running", unit: "s", ours, against: { name: "mv over ssh", theirs } },
    {
      name: "restore a static pod, extra time compared with mv",
      unit: "s",
      ours: ours.map((seconds, run) => seconds - (theirs[run] ?? 0)),
    },
  );
  bench.tables.push(stepTable("Steps of one manifest repair", repairs));
}
