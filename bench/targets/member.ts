// Measures the replacement of an etcd member that has lost its data, on one of three PKS masters.

import { equal, ok } from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { rmSync } from "node:fs";
import { join } from "node:path";
import { quoteWord } from "../../src/core/quote";
import { observeNodes } from "../../src/provider/real-nodes";
import { pksProject } from "../../test/real/lab/etcd-project";
import { openPksLab, type PksLab, waitUntil } from "../../test/real/lab/lab";
import type { Project } from "../../test/real/lab/project";
import { alternate, type Bench, quorate, secondsOf } from "../measure";
import {
  commandOptionsOf,
  controlPlaneOf,
  hostOf,
  measureObservation,
  probeOf,
  type Repair,
  stepTable,
  timeScript,
  up,
  useLab,
} from "../real-nodes";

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
  await measureObservation(bench, "a PKS master", lost, await probeOf(project, lost.name));
  const afterLoss = (repair: () => Promise<number>) => async () => {
    await lab.lead(hostOf(lab, 0));
    await lost.run(`${monit} stop etcd`);
    await waitUntil("etcd has stopped", () =>
      lost.run(`! pgrep -x etcd && ${monit} summary | grep -E 'etcd +Not monitored +Process'`),
    );
    await lost.run("rm -rf /var/vcap/store/etcd/*");
    // Otherwise quorate would reuse the snapshot of the previous run.
    for (const host of lab.hosts) await host.run("rm -rf /var/vcap/store/etcd-snapshots");
    rmSync(join(project.folder, "snapshots"), { recursive: true, force: true });
    const seconds = await repair();
    equal(await lab.keysDigest(lost), digest);
    return seconds;
  };
  const [repairs, observations]: [Repair[], number[]] = [[], []];
  const { ours, theirs, interactive } = await alternate(bench.runs, {
    ours: afterLoss(async () => {
      const repair = await up(project);
      repairs.push(repair);
      return repair.seconds;
    }),
    theirs: afterLoss(() => timeScript(bench, lab, script(lab))),
    interactive: afterLoss(async () => {
      const controlPlane = await controlPlaneOf(project);
      observations.push(
        await secondsOf(async () => ok((await observeNodes(controlPlane)).every(({ kind }) => kind === "observed"))),
      );
      return secondsAfterYes(project);
    }),
  });
  bench.figures.push(
    { name: "replace a member", unit: "s", ours, against: { name: "shell script", theirs }, atMost: 1.2 },
    {
      name: 'from "yes" to the first step',
      unit: "s",
      ours: interactive,
      against: { name: "one observation, including ssh logins", theirs: observations },
      atMost: 1,
    },
  );
  bench.tables.push(stepTable("Steps of one replacement", repairs));
}

/** Runs `up` on a terminal and confirms. Returns the seconds from "yes" to the first step. */
async function secondsAfterYes(project: Project): Promise<number> {
  const { cwd, env } = commandOptionsOf(project);
  const child = spawn("script", ["-qec", [...quorate, "up"].map(quoteWord).join(" "), "/dev/null"], {
    cwd,
    env: { ...process.env, ...env },
  });
  let output = "";
  let confirmedAt: number | undefined;
  let startedAt: number | undefined;
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    output += text;
    if (/\[yes\/no\].*master-\d: /s.test(output)) startedAt ??= performance.now();
    if (confirmedAt !== undefined || !output.includes("[yes/no]")) return;
    confirmedAt = performance.now();
    child.stdin.write("yes\n");
  });
  const [code] = await once(child, "close");
  ok(code === 0 && confirmedAt !== undefined && startedAt !== undefined, output);
  return (startedAt - confirmedAt) / 1000;
}
