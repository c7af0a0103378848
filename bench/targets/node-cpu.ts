// Measures the CPU time that observations cost a kubeadm node, compared with the release that sent the whole probe in every round.
//
// Both sides use their own ssh adapter, and are measured by the cgroup of the whole host. So the figures include the login, openssl, processes
// started in containers, and the work of etcd, containerd, the kubelet and systemd. What the idle host uses in the same time is subtracted.
// Not counted: the operator's machine, and kernel work outside the host's cgroup, such as network interrupts.

import { deepEqual, ok } from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readdirSync, symlinkSync, utimesSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { openSshNodes } from "../../src/adapters/open-ssh-node";
import { roundSections } from "../../src/control-plane/converge/freshness";
import type { NodeAccess } from "../../src/control-plane/node-access";
import { packageRoot } from "../../src/core/package-root";
import { answered } from "../../src/etcd/observation";
import { valueIn } from "../../src/nodes/observation";
import { usedCpuMs } from "../../test/real/lab/cgroups";
import { declareStackedEtcd, kubeadmProject } from "../../test/real/lab/kubeadm-etcd";
import { type LabHost, openKubeadmLab } from "../../test/real/lab/lab";
import { alternate, type Bench, measure } from "../measure";
import { controlPlaneOf, hostOf, up, useLab } from "../real-nodes";

const release = "c042a489";

/** A repair of three nodes changes one of them in each step, and compares the data hashes after a member has joined. */
const repair = { rounds: 18, roundsPerChange: 3, roundsPerHash: 9 };

/** Returns the release's ssh adapter. Undefined if this clone does not have that commit. */
async function loadRelease(bench: Bench): Promise<typeof openSshNodes | undefined> {
  if (spawnSync("git", ["cat-file", "-e", `${release}^{commit}`], { cwd: packageRoot }).status !== 0)
    return void bench.skipped.push(`comparison with ${release}: this clone does not have that commit`);
  const archive = join(bench.directory, "release.tar");
  await measure(["git", "archive", "-o", archive, release], { cwd: packageRoot });
  await measure(["tar", "-xf", archive], { cwd: bench.directory });
  symlinkSync(join(packageRoot, "node_modules"), join(bench.directory, "node_modules"));
  return require(join(bench.directory, "src/adapters/open-ssh-node")).openSshNodes;
}

/** Returns a function that measures the host's CPU time for some work in milliseconds, without what the host uses when idle. */
async function cpuMeterFor(host: LabHost) {
  const usedMs = () => usedCpuMs(host.liveDirectory);
  const during = async (task: () => Promise<unknown>) => {
    const [startMs, beforeMs] = [performance.now(), usedMs()];
    await task();
    return { cpuMs: usedMs() - beforeMs, elapsedMs: performance.now() - startMs };
  };
  const idle = await during(() => sleep(4000));
  return async (work: () => Promise<unknown>) => {
    const busy = await during(work);
    return busy.cpuMs - (idle.cpuMs / idle.elapsedMs) * busy.elapsedMs;
  };
}

/** Makes a manifest, a container and the data directory look changed, without the CPU time of really restarting anything. */
function touchNode({ liveDirectory }: LabHost): void {
  const containers = join(liveDirectory, "var/lib/containerd/io.containerd.grpc.v1.cri/containers");
  const paths = [
    join(liveDirectory, "etc/kubernetes/manifests/kube-scheduler.yaml"),
    join(liveDirectory, "var/lib/etcd/member"),
    join(containers, readdirSync(containers)[0] ?? "", "status"),
  ];
  for (const path of paths) utimesSync(path, new Date(), new Date());
}

async function measureSide(host: LabHost, open: () => NodeAccess, rounds: number) {
  const observe = async (nodes: NodeAccess, withHash: boolean) => {
    const node = await nodes.observe(host.name, { sections: roundSections(withHash) });
    ok(node.kind === "observed", "the node is unreachable");
    deepEqual([node.host.kind, node.manifests.kind, node.containers.kind], ["seen", "seen", "seen"]);
    ok(answered(valueIn(node.etcd)?.status), "etcd did not respond");
  };
  const cpuMsOf = await cpuMeterFor(host);
  const opened = [open(), open(), open()] as const;
  const [nodes] = opened;
  const eachRound = async (isRepair: boolean) => {
    const cpuMs = await cpuMsOf(async () => {
      for (let round = 0; round < rounds; round += 1) {
        if (isRepair && round % repair.roundsPerChange === 0) {
          touchNode(host);
          // A step returns some time after its last change.
          await sleep(20);
        }
        await observe(nodes, isRepair && round % repair.roundsPerHash === 0);
      }
    });
    return cpuMs / rounds;
  };
  try {
    const firstMs = await cpuMsOf(async () => {
      for (const fresh of opened) await observe(fresh, true);
    });
    return { first: firstMs / opened.length, unchanged: await eachRound(false), later: await eachRound(true) };
  } finally {
    await Promise.all(opened.map((access) => access.close()));
  }
}

export async function nodeCpu(bench: Bench): Promise<void> {
  const openWithRelease = await loadRelease(bench);
  const lab = openWithRelease && useLab(bench, await openKubeadmLab({ nodes: 1, release: "1.33" }));
  if (openWithRelease === undefined || lab === undefined) return;
  const host = hostOf(lab, 0);
  const project = await kubeadmProject(lab);
  bench.defer(() => project.remove());
  declareStackedEtcd(project, lab);
  await up(project);
  const controlPlane = await controlPlaneOf(project);
  for (const variant of ["with crictl", "without crictl"]) {
    if (variant === "without crictl") await host.run("rm /usr/bin/crictl");
    // The release does the same work in every round, so fewer rounds are enough.
    const { ours, theirs } = await alternate(bench.runs, {
      ours: () => measureSide(host, () => openSshNodes(controlPlane), repair.rounds),
      theirs: () => measureSide(host, () => openWithRelease(controlPlane), repair.roundsPerChange),
    });
    const figure = (name: string, key: keyof (typeof ours)[number]) => ({
      name: `${name}, ${variant}`,
      unit: "ms",
      ours: ours.map((run) => run[key]),
      against: { name: "a full probe in each round", theirs: theirs.map((run) => run[key]) },
    });
    bench.figures.push(
      { ...figure("node CPU for a first full observation of a kubeadm node", "first"), atMost: 0.3 },
      {
        ...figure("node CPU for each later round of a repair", "later"),
        ...(variant === "with crictl" && { atMost: 0.05 }),
      },
      figure("node CPU for a later round if nothing has changed", "unchanged"),
    );
  }
}
