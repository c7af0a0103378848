// Restores an etcd database of 2 GB from the only surviving member of three. The snapshot is saved, verified, downloaded and
// restored, and then the other two members rejoin.

import { equal } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { openSystemdEtcdLab, type SystemdEtcdLab, waitUntil } from "../../test/real/lab/lab";
import { Project } from "../../test/real/lab/project";
import { alternate, type Bench, measure, quorate } from "../measure";
import { commandOptionsOf, hostOf, type Repair, stepTable, timeScript, up, useLab } from "../real-nodes";

const sizeMb = 2000;
const etcdctl = "env $(grep ^ETCDCTL /etc/etcd.env) etcdctl --command-timeout=5m";
const client = `ctl() { on node1 '${etcdctl}' "$@"; }`;

function script(lab: SystemdEtcdLab): string {
  return `${client}
ctl snapshot save /var/lib/by-hand.db
on node1 etcdutl snapshot status /var/lib/by-hand.db
copy node1:/var/lib/by-hand.db .; sync by-hand.db
on node1 'systemctl stop etcd && mv /var/lib/etcd /var/lib/by-hand.old'
${restoreScript(lab)}`;
}

/** The same script with Quorate's reads of the data, each overlapped as far as possible. Quorate cannot be faster than this. */
function checkedScript(lab: SystemdEtcdLab): string {
  const status = "etcdutl snapshot status";
  return `${client}
ctl snapshot save /var/lib/by-hand.db & saving=$!
on node1 'until [ -e /var/lib/by-hand.db.part ]; do sleep 0.1; done; tail -c +1 -f -s 0.1 --pid "$(pgrep -nx etcdctl)" /var/lib/by-hand.db.part' |
  tee by-hand.db | openssl dgst -sha256 & copying=$!
wait $saving
on node1 'openssl dgst -sha256 /var/lib/by-hand.db & ${status} /var/lib/by-hand.db; wait'
wait $copying; sync by-hand.db
on node1 'systemctl stop etcd && ${status} /var/lib/etcd/member/snap/db && mv /var/lib/etcd /var/lib/by-hand.old'
on node1 openssl dgst -sha256 /var/lib/by-hand.db &
${restoreScript(lab, `on node1 ${status} /var/lib/etcd/member/snap/db`)}
ctl endpoint hashkv --cluster`;
}

/** Returns a script that builds a three-member cluster from the snapshot on the first host. */
function restoreScript(lab: SystemdEtcdLab, beforeStart = ""): string {
  const url = (number: number) => `https://${hostOf(lab, number - 1).address}:2380`;
  const cluster = (count: number) =>
    lab.hosts
      .slice(0, count)
      .map((_, index) => `etcd${index + 1}=${url(index + 1)}`)
      .join();
  const joinScript = (number: number) => `
until ctl member add etcd${number} --learner --peer-urls ${url(number)}; do sleep 0.5; done
on node${number} "sed -i.whole 's#^ETCD_INITIAL_CLUSTER=.*#ETCD_INITIAL_CLUSTER=${cluster(number)}#' /etc/etcd.env; systemctl start etcd; mv /etc/etcd.env.whole /etc/etcd.env"
until ctl member promote "$(ctl member list | grep ${url(number)} | cut -d , -f 1)"; do sleep 0.5; done`;
  return `on node1 etcdutl snapshot restore /var/lib/by-hand.db --data-dir /var/lib/etcd --name etcd1 --initial-cluster ${cluster(1)} --initial-advertise-peer-urls ${url(1)} --initial-cluster-token $RANDOM
${beforeStart}
on node1 systemctl start etcd${joinScript(2)}${joinScript(3)}
until ctl endpoint health --cluster; do sleep 0.5; done`;
}

export async function database(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openSystemdEtcdLab());
  if (lab === undefined) return;
  const survivor = hostOf(lab, 0);
  for (const host of lab.hosts)
    await host.run("printf '%s\\n' ETCD_QUOTA_BACKEND_BYTES=8000000000 >> /etc/etcd.env; systemctl restart etcd");
  await fill(bench, lab);
  const repairs: Repair[] = [];
  const byHand = (text: string) => async () => {
    const { seconds } = await afterLoss(lab, () => timeScript(bench, lab, text));
    rmSync(join(bench.directory, "by-hand.db"));
    return seconds;
  };
  const { ours, theirs, checked } = await alternate(bench.runs, {
    ours: async () => {
      const project = new Project("prod");
      try {
        const site = await adopt(project, lab);
        const restore = JSON.stringify({
          name: `run-${repairs.length}`,
          source: { kind: "survivor", node: survivor.name },
        });
        await measure([...quorate, "config", "set", "--path", "quorate:etcd.restore", restore], commandOptionsOf(site));
        const repair = await afterLoss(lab, () => up(site, { samplesMemory: true }));
        repairs.push(repair);
        return repair.seconds;
      } finally {
        project.remove();
      }
    },
    theirs: byHand(script(lab)),
    checked: byHand(checkedScript(lab)),
  });
  bench.figures.push(
    {
      name: "save, download and restore 2 GB, and rejoin two members",
      unit: "s",
      ours,
      against: { name: "etcdctl and scp", theirs },
      atMost: 1,
    },
    {
      name: "restore 2 GB, compared with a script that also checks the data",
      unit: "s",
      ours,
      against: { name: "etcdctl, ssh and openssl", theirs: checked },
    },
    {
      name: "memory during the 2 GB restore, all processes",
      unit: "MB",
      ours: repairs.map(({ megabytes }) => megabytes),
      atMost: 200,
    },
  );
  bench.tables.push(stepTable("Steps of one 2 GB restore", repairs));
}

/** Declares the cluster as `init` does, with the nodes' files, and records it in the state. */
async function adopt(project: Project, lab: SystemdEtcdLab) {
  const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]);
  await project.succeed("init", "site", ...nodes, "--ssh-config", lab.sshConfig);
  const environment = { ...project.environment, XDG_STATE_HOME: project.folder };
  const site = { folder: join(project.folder, "site"), environment, stack: project.stack };
  await measure([...quorate, "stack", "init", site.stack], commandOptionsOf(site));
  await up(site);
  return site;
}

/**
 * Fills the database with keys of 1 MB each. The cluster is reduced to one member during the writes, because the
 * test hosts keep their disks in memory and three write-ahead logs would not fit.
 */
async function fill(bench: Bench, lab: SystemdEtcdLab): Promise<void> {
  await lab.lead(hostOf(lab, 0));
  await timeScript(
    bench,
    lab,
    `${client}
for number in 3 2; do
until ctl member remove "$(ctl member list | grep etcd$number | cut -d , -f 1)"; do sleep 0.5; done
on node$number 'systemctl stop etcd; rm -rf /var/lib/etcd/member'
done
on node1 'head -c 1000000 /dev/urandom > /run/value; for key in $(seq ${sizeMb}); do ${etcdctl} put big$key < /run/value || exit; done'
ctl snapshot save /var/lib/by-hand.db
on node1 'systemctl stop etcd; rm -rf /var/lib/etcd'
${restoreScript(lab)}
on node1 rm /var/lib/by-hand.db`,
  );
}

async function afterLoss<T>(lab: SystemdEtcdLab, repair: () => Promise<T>): Promise<T> {
  for (const host of lab.hosts.slice(1)) await host.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  await waitUntil("the survivor has no leader", async () =>
    /no leader/.test(await lab.etcdctl("endpoint status", hostOf(lab, 0))),
  );
  const result = await repair();
  for (const host of lab.hosts) {
    equal(JSON.parse(await lab.etcdctl("get big --prefix --keys-only --limit 1 -w json", host)).count, sizeMb);
    await host.run("rm -rf /var/lib/by-hand.* /var/lib/etcd-* /var/lib/quorate");
  }
  return result;
}
