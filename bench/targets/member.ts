// Measures the replacement of an etcd member that has lost its data, on one of three PKS masters.

import { equal } from "node:assert/strict";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { pksProject } from "../../test/real/lab/etcd-project";
import { openPksLab, type PksLab, waitUntil } from "../../test/real/lab/lab";
import { alternate, type Bench } from "../measure";
import { hostOf, type Repair, secondsFromFirstStep, stepTable, timeScript, up, useLab } from "../real-nodes";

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

export async function member(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openPksLab({ etcdVersion: "3.4" }));
  if (lab === undefined) return;
  const project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
  bench.defer(() => project.remove());
  await lab.writeKeys(1000);
  await up(project);
  const lost = hostOf(lab, 2);
  const digest = await lab.keysDigest(lost);
  const afterLoss = async (repair: () => Promise<unknown>) => {
    await lab.lead(hostOf(lab, 0));
    await lost.run(`${monit} stop etcd`);
    await waitUntil("etcd has stopped", () =>
      lost.run(`! pgrep -x etcd && ${monit} summary | grep -E 'etcd +Not monitored +Process'`),
    );
    await lost.run("rm -rf /var/vcap/store/etcd/*");
    // Otherwise quorate would reuse the snapshot of the previous run.
    for (const host of lab.hosts) await host.run("rm -rf /var/vcap/store/etcd-snapshots");
    rmSync(join(project.folder, "snapshots"), { recursive: true, force: true });
    await repair();
    equal(await lab.keysDigest(lost), digest);
  };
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
      isHeadline: true,
    },
    {
      name: "replace a member, from the first step on",
      unit: "s",
      ours: repairs.map(secondsFromFirstStep),
      against: { name: "shell script after its logins", theirs: scripts.map((run) => run.secondsFromFirstCommand) },
      atMost: 1.3,
      isHeadline: true,
    },
    {
      name: "replace a member, with a printed preview",
      unit: "s",
      ours: previewed.map(({ seconds }) => seconds),
      against,
      atMost: 2.2,
      isHeadline: true,
    },
  );
  bench.tables.push(stepTable("Steps of one replacement", repairs));
}
