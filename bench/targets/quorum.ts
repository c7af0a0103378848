// Rebuilds etcd from the last of three kubeadm nodes after the other two lost their data. The baseline is VMware's etcd-recovery.

import { equal, ok } from "node:assert/strict";
import { cpSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildComponent } from "../../test/real/lab/binaries";
import { keysDigestOf, writeKeysThrough } from "../../test/real/lab/etcd-lab";
import { declareStackedEtcd, kubeadmProject } from "../../test/real/lab/kubeadm-etcd";
import { type KubeadmLab, openKubeadmLab, waitUntil } from "../../test/real/lab/lab";
import { alternate, type Bench, findProgram, measure, secondsOf } from "../measure";
import { hostOf, type Repair, stepTable, up, useLab } from "../real-nodes";

const readyTimeout = { deadlineMs: 600_000 };
const stopEtcd = "mv /etc/kubernetes/manifests/etcd.yaml /root/etcd.yaml; while pgrep -x etcd; do sleep 0.2; done";

export async function quorum(bench: Bench): Promise<void> {
  const hasBaseline = findProgram(bench, "etcd-recovery");
  const lab = useLab(bench, await openKubeadmLab({ nodes: 3, release: "1.33" }));
  if (lab === undefined) return;
  const crictl = await buildComponent("crictl");
  ok(crictl.kind === "built");
  // etcd-recovery needs crictl. It also mistakes the warnings of an unconfigured crictl for a container ID.
  for (const host of lab.hosts) {
    cpSync(join(crictl.directory, "crictl"), join(host.diskDirectory, "usr/bin/crictl"));
    await host.run("echo 'runtime-endpoint: unix:///run/containerd/containerd.sock' > /etc/crictl.yaml");
  }
  await writeKeysThrough(lab.etcdctl, hostOf(lab, 0), 1000);
  await lab.snapshot();
  const repairs: Repair[] = [];
  const { ours, theirs } = await alternate(bench.runs, {
    ours: async () => {
      await lab.reset();
      const project = await kubeadmProject(lab);
      bench.defer(() => project.remove());
      await up(project);
      declareStackedEtcd(project, lab, { restore: { name: "bench", source: { kind: "survivor", node: "cp-0" } } });
      return afterLoss(lab, async () => repairs.push(await up(project)));
    },
    theirs: async () => {
      if (!hasBaseline) return 0;
      await lab.reset();
      return afterLoss(lab, () => runEtcdRecovery(bench, lab));
    },
  });
  bench.figures.push({
    name: "lost quorum of three kubeadm nodes",
    unit: "s",
    ours,
    ...(hasBaseline && { against: { name: "etcd-recovery repair", theirs }, atMost: 0.45 }),
  });
  bench.tables.push(stepTable("Steps of one rebuild", repairs));
}

/** Destroys two members, then returns the seconds until the repair has finished and every API server is ready. */
async function afterLoss(lab: KubeadmLab, repair: () => Promise<unknown>): Promise<number> {
  const digest = await keysDigestOf(lab.etcdctl, hostOf(lab, 0));
  await Promise.all(lab.hosts.slice(1).map((host) => host.run(`${stopEtcd}; rm -rf /var/lib/etcd/member`)));
  await waitUntil("the survivor has no leader", async () =>
    /no leader/.test(await lab.etcdctl("endpoint status", hostOf(lab, 0))),
  );
  const seconds = await secondsOf(async () => {
    await repair();
    for (const host of lab.hosts)
      await waitUntil(`${host.name} is ready`, () => lab.kubectl("get --raw /readyz", host), readyTimeout);
  });
  equal((await lab.etcdctl("member list", hostOf(lab, 0))).match(/, started, .*, false/g)?.length, 3);
  for (const host of lab.hosts) equal(await keysDigestOf(lab.etcdctl, host), digest);
  return seconds;
}

/** Stops etcd and copies its data, as etcd-recovery's README says, then runs the tool. Presses Enter at each prompt to select cp-0. */
async function runEtcdRecovery({ directory }: Bench, lab: KubeadmLab): Promise<void> {
  await hostOf(lab, 0).run(`${stopEtcd}; cp -a /var/lib/etcd /root/etcd-data`);
  const hosts = lab.hosts.map(({ name, address }) => ({
    name,
    member_name: name,
    host: address,
    username: "root",
    private_key: lab.identity,
    backedup_manifest: "/root/etcd.yaml",
  }));
  writeFileSync(join(directory, "hosts.json"), JSON.stringify(hosts));
  cpSync(lab.knownHosts, join(directory, ".ssh/known_hosts"));
  const typing = "while printf '\\r'; do sleep 0.2; done | timeout 600 script -qec 'etcd-recovery repair' /dev/null";
  await measure(["bash", "-c", typing], { cwd: directory, env: { HOME: directory, TMPDIR: directory, TERM: "dumb" } });
}
