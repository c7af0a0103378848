// A database of up to 2 GB, of which one member of three is left: saved, verified, carried off, restored, and joined by the two others.

import { equal } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { systemdProject } from "../../test/real/lab/etcd-project";
import { openSystemdEtcdLab, type SystemdEtcdLab, waitUntil } from "../../test/real/lab/lab";
import { median, type Point } from "../figure";
import { type Bench, inTurns } from "../measure";
import { byHand, hostOf, keepLab, probeOf, type Repair, stepTable, up, weighLook } from "../real-nodes";

const sizesMb = [20, 500, 2000];
const etcdctl = "env $(grep ^ETCDCTL /etc/etcd.env) etcdctl --command-timeout=5m";
const client = `ctl() { on node1 '${etcdctl}' "$@"; }`;

function script(lab: SystemdEtcdLab): string {
  return `${client}
ctl snapshot save /var/lib/by-hand.db
on node1 etcdutl snapshot status /var/lib/by-hand.db
copy node1:/var/lib/by-hand.db .; sync by-hand.db
on node1 'systemctl stop etcd && mv /var/lib/etcd /var/lib/by-hand.old'
${restoring(lab)}`;
}

/** A cluster of three from the snapshot on the first host. */
function restoring(lab: SystemdEtcdLab): string {
  const url = (number: number) => `https://${hostOf(lab, number - 1).address}:2380`;
  const cluster = (count: number) =>
    lab.hosts
      .slice(0, count)
      .map((_, index) => `etcd${index + 1}=${url(index + 1)}`)
      .join();
  const joining = (number: number) => `
until ctl member add etcd${number} --learner --peer-urls ${url(number)}; do sleep 0.5; done
on node${number} "sed -i.whole 's#^ETCD_INITIAL_CLUSTER=.*#ETCD_INITIAL_CLUSTER=${cluster(number)}#' /etc/etcd.env; systemctl start etcd; mv /etc/etcd.env.whole /etc/etcd.env"
until ctl member promote "$(ctl member list | grep ${url(number)} | cut -d , -f 1)"; do sleep 0.5; done`;
  return `on node1 etcdutl snapshot restore /var/lib/by-hand.db --data-dir /var/lib/etcd --name etcd1 --initial-cluster ${cluster(1)} --initial-advertise-peer-urls ${url(1)} --initial-cluster-token $RANDOM
on node1 systemctl start etcd${joining(2)}${joining(3)}
until ctl endpoint health --cluster; do sleep 0.5; done`;
}

export async function database(bench: Bench): Promise<void> {
  const lab = keepLab(bench, await openSystemdEtcdLab());
  if (lab === undefined) return;
  const survivor = hostOf(lab, 0);
  for (const host of lab.hosts)
    await host.run("printf '%s\\n' ETCD_QUOTA_BACKEND_BYTES=8000000000 >> /etc/etcd.env; systemctl restart etcd");
  const [memory, own, other]: [Point[], Point[], Point[]] = [[], [], []];
  for (const [index, size] of sizesMb.entries()) {
    await grow(bench, lab, sizesMb[index - 1] ?? 0, size);
    const repairs: Repair[] = [];
    const isLargest = size === sizesMb.at(-1);
    const { ours, theirs } = await inTurns(isLargest ? bench.runs : 1, {
      ours: async () => {
        const project = await systemdProject(lab);
        try {
          await up(project);
          if (isLargest && repairs.length === 0)
            await weighLook(bench, "a member with 2 GB", survivor, await probeOf(project, survivor.name));
          const restore = { name: `of-${size}-${repairs.length}`, source: { kind: "survivor", node: survivor.name } };
          await project.succeed(
            "config",
            "set",
            "-s",
            project.stack,
            "--path",
            "quorate:etcd.restore",
            JSON.stringify(restore),
          );
          const repair = await afterLoss(lab, size, () => up(project, true));
          repairs.push(repair);
          return repair.seconds;
        } finally {
          project.remove();
        }
      },
      theirs: () =>
        afterLoss(lab, size, () => byHand(bench, lab, script(lab))).finally(() =>
          rmSync(join(bench.folder, "by-hand.db"), { force: true }),
        ),
    });
    const megabytes = repairs.map((repair) => repair.megabytes);
    memory.push([size, median(megabytes)]);
    own.push([size, median(ours)]);
    other.push([size, median(theirs)]);
    if (index === 0) bench.figures.push({ name: `memory at ${size} MB, all processes`, unit: "MB", ours: megabytes });
    if (!isLargest) continue;
    bench.figures.push(
      {
        name: "2 GB saved, carried off, restored and joined",
        unit: "s",
        ours,
        against: { name: "etcdctl and scp", theirs },
        atMost: 1.2,
      },
      { name: "memory at 2 GB, all processes", unit: "MB", ours: megabytes, atMost: 200 },
    );
    bench.tables.push(stepTable("One restore of 2 GB", repairs));
  }
  bench.curves.push(
    { title: "Restore", x: "MB of database", y: "seconds", lines: { quorate: own, "by hand": other } },
    { title: "Memory of a restore", x: "MB of database", y: "MB", lines: { quorate: memory } },
  );
}

/** Writes a key for each megabyte, into one member alone: disks are memory here, and the logs of three would not fit. */
async function grow(bench: Bench, lab: SystemdEtcdLab, from: number, to: number): Promise<void> {
  await lab.lead(hostOf(lab, 0));
  await byHand(
    bench,
    lab,
    `${client}
for number in 3 2; do
until ctl member remove "$(ctl member list | grep etcd$number | cut -d , -f 1)"; do sleep 0.5; done
on node$number 'systemctl stop etcd; rm -rf /var/lib/etcd/member'
done
on node1 'head -c 1000000 /dev/urandom > /run/value; for key in $(seq ${from + 1} ${to}); do ${etcdctl} put big$key < /run/value || exit; done'
ctl snapshot save /var/lib/by-hand.db
on node1 'systemctl stop etcd; rm -rf /var/lib/etcd'
${restoring(lab)}
on node1 rm /var/lib/by-hand.db`,
  );
}

async function afterLoss<T>(lab: SystemdEtcdLab, keys: number, repair: () => Promise<T>): Promise<T> {
  for (const host of lab.hosts.slice(1)) await host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  await waitUntil("the survivor has no leader", async () =>
    /no leader/.test(await lab.etcdctl("endpoint status", hostOf(lab, 0))),
  );
  const result = await repair();
  for (const host of lab.hosts) {
    equal(JSON.parse(await lab.etcdctl("get big --prefix --keys-only --limit 1 -w json", host)).count, keys);
    await host.run("rm -rf /var/lib/by-hand.* /var/lib/etcd-* /var/lib/quorate");
  }
  return result;
}
