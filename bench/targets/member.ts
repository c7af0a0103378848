// Measures the replacement of an etcd member that has lost its data, on one of three PKS masters: with a small database, with a
// large one on a real disk, and over a slow link.

import { equal } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pksProject } from "../../test/real/lab/etcd-project";
import { type LabHost, openPksLab, type PksLab, waitUntil } from "../../test/real/lab/lab";
import { diskObstacle, restoreLargeDatabase } from "../large-database";
import { alternate, type Bench } from "../measure";
import { hostOf, type Repair, secondsFromFirstStep, stepTable, timeScript, up, useLab } from "../real-nodes";
import { relayedSshConfig } from "../relay";

const monit = "/var/vcap/bosh/bin/monit";
const etcdctl = "ETCDCTL_API=3 LOCAL=true /var/vcap/jobs/etcd/bin/etcdctl";

/** Returns the baseline: a shell script that runs the commands of quorate's plan one after another, without observations or checks. */
const script = ({ instanceIds }: PksLab) => `
ctl() { on master-0 ${etcdctl} "$@"; }
member() { ctl member list | grep master-2 | cut -d , -f 1; }
ctl snapshot save /var/vcap/store/by-hand.db
ctl snapshot status /var/vcap/store/by-hand.db
until ctl member remove "$(member)"; do sleep 0.5; done
until ctl member add ${instanceIds[2]} --learner --peer-urls https://master-2.etcd.cfcr.internal:2380; do sleep 0.5; done
on master-2 'install -d -o vcap -g vcap /var/vcap/store/etcd/member && ${monit} start etcd'
until ctl member promote "$(member)"; do sleep 0.5; done
until on master-2 ${etcdctl} endpoint health; do sleep 0.5; done
`;

/** Writes keys, and records the healthy cluster in a project. `afterLoss` wipes the third master's data, and then runs a repair. */
async function prepare(bench: Bench, lab: PksLab) {
  const project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
  bench.defer(() => project.remove());
  await lab.writeKeys(1000);
  await up(project);
  const lost = hostOf(lab, 2);
  const digest = await lab.keysDigest(lost);
  const afterLoss = async <T>(repair: () => Promise<T>): Promise<T> => {
    await lab.lead(hostOf(lab, 0));
    await lost.run(`${monit} stop etcd`);
    await waitUntil("etcd has stopped", () =>
      lost.run(`! pgrep -x etcd && ${monit} summary | grep -E 'etcd +Not monitored +Process'`),
    );
    await lost.run("rm -rf /var/vcap/store/etcd/*");
    // Otherwise quorate would reuse the snapshot of the previous run.
    for (const host of lab.hosts) await host.run("rm -rf /var/vcap/store/etcd-snapshots /var/vcap/store/by-hand.db");
    rmSync(join(project.folder, "snapshots"), { recursive: true, force: true });
    const result = await repair();
    equal(await lab.keysDigest(lost), digest);
    return result;
  };
  return { project, afterLoss };
}

export async function member(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openPksLab({ etcdVersion: "3.4" }));
  if (lab === undefined) return;
  const { project, afterLoss } = await prepare(bench, lab);
  const [repairs, previewed]: [Repair[], Repair[]] = [[], []];
  const scripts: Awaited<ReturnType<typeof timeScript>>[] = [];
  await alternate(bench.runs, {
    ours: () => afterLoss(async () => repairs.push(await up(project))),
    theirs: () => afterLoss(async () => scripts.push(await timeScript(bench, lab, script(lab)))),
    previewed: () => afterLoss(async () => previewed.push(await up(project, { showsPreview: true }))),
  });
  const against = { name: "shell script", theirs: scripts.map(({ seconds }) => seconds) };
  bench.figures.push(
    {
      name: "replace a member, whole command",
      unit: "s",
      ours: repairs.map(({ seconds }) => seconds),
      against,
      atMost: 2,
    },
    {
      name: "replace a member, from the first step on",
      unit: "s",
      ours: repairs.map(secondsFromFirstStep),
      against: { name: "shell script after its logins", theirs: scripts.map((run) => run.secondsFromFirstCommand) },
      atMost: 1.3,
    },
    {
      name: "replace a member, with a printed preview",
      unit: "s",
      ours: previewed.map(({ seconds }) => seconds),
      against,
      atMost: 2.2,
    },
  );
  bench.tables.push(stepTable("Steps of one replacement", repairs));
}

export async function largeMember(bench: Bench): Promise<void> {
  const databaseBytes = 8e9;
  const obstacle = diskObstacle(bench, databaseBytes);
  if (obstacle !== undefined) return void bench.skipped.push(obstacle);
  const lab = useLab(bench, await openPksLab({ etcdVersion: "3.4" }));
  if (lab === undefined) return;
  const keyCount = await restoreLargeDatabase(bench, lab, databaseBytes);
  const countKeys = async (host: LabHost) =>
    JSON.parse(await lab.etcdctl("get big --prefix --keys-only --limit 1 -w json", host)).count;
  for (const host of lab.hosts)
    await waitUntil(`${host.name} has all keys`, async () => (await countKeys(host)) === keyCount, {
      deadlineMs: 600_000,
    });
  const repairs = await compare(bench, lab, { name: "replace a member with 8 GB", atMost: 1.5, samplesMemory: true });
  equal(await countKeys(hostOf(lab, 2)), keyCount);
  bench.figures.push({
    name: "memory while replacing a member with 8 GB, all processes",
    unit: "MB",
    ours: repairs.map(({ megabytes }) => megabytes),
    atMost: 250,
  });
}

export async function distantMember(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openPksLab({ etcdVersion: "3.4" }));
  if (lab === undefined) return;
  const sshConfig = await relayedSshConfig(bench, lab, 150);
  await compare(bench, { ...lab, sshConfig }, { name: "replace a member, with 150 ms per round trip", atMost: 3 });
}

/** Adds one figure, for the whole command against the script. Returns quorate's repairs. */
async function compare(
  bench: Bench,
  lab: PksLab,
  { samplesMemory = false, ...figure }: { name: string; atMost: number; samplesMemory?: boolean },
): Promise<readonly Repair[]> {
  const { project, afterLoss } = await prepare(bench, lab);
  const repairs: Repair[] = [];
  const { theirs } = await alternate(bench.runs, {
    ours: () => afterLoss(async () => repairs.push(await up(project, { samplesMemory }))),
    theirs: () => afterLoss(async () => (await timeScript(bench, lab, script(lab))).seconds),
  });
  const ours = repairs.map(({ seconds }) => seconds);
  bench.figures.push({ ...figure, unit: "s", ours, against: { name: "shell script", theirs } });
  bench.tables.push(stepTable("Steps of one replacement", repairs));
  return repairs;
}
