// Seed 001: one member of three PKS masters has lost its data, and is replaced.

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
import { type Bench, inTurns, quorate, secondsOf } from "../measure";
import {
  byHand,
  controlPlaneOf,
  hostOf,
  keepLab,
  placeOf,
  probeOf,
  type Repair,
  stepTable,
  up,
  weighLook,
} from "../real-nodes";

const monit = "/var/vcap/bosh/bin/monit";
const etcdctl = "ETCDCTL_API=3 LOCAL=true /var/vcap/jobs/etcd/bin/etcdctl";

/** The commands of quorate's plan, each as soon as it succeeds, with no look and no check between them. */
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
  const lab = keepLab(bench, await openPksLab({ etcdVersion: "3.4" }));
  if (lab === undefined) return;
  const project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
  bench.defer(() => project.remove());
  await lab.writeKeys(1000);
  await up(project);
  const lost = hostOf(lab, 2);
  const digest = await lab.keysDigest(lost);
  await weighLook(bench, "a PKS master", lost, await probeOf(project, lost.name));
  const afterLoss = (repair: () => Promise<number>) => async () => {
    await lab.lead(hostOf(lab, 0));
    await lost.run(`${monit} stop etcd`);
    await waitUntil("etcd has ended", () =>
      lost.run(`! pgrep -x etcd && ${monit} summary | grep -E 'etcd +Not monitored +Process'`),
    );
    await lost.run("rm -rf /var/vcap/store/etcd/*");
    // A snapshot of the run before would spare quorate its own.
    for (const host of lab.hosts) await host.run("rm -rf /var/vcap/store/etcd-snapshots");
    rmSync(join(project.folder, "snapshots"), { recursive: true, force: true });
    const seconds = await repair();
    equal(await lab.keysDigest(lost), digest);
    return seconds;
  };
  const [repairs, looks]: [Repair[], number[]] = [[], []];
  const { ours, theirs, asked } = await inTurns(bench.runs, {
    ours: afterLoss(async () => {
      const repair = await up(project);
      repairs.push(repair);
      return repair.seconds;
    }),
    theirs: afterLoss(() => byHand(bench, lab, script(lab))),
    asked: afterLoss(async () => {
      const controlPlane = await controlPlaneOf(project);
      looks.push(
        await secondsOf(async () => ok((await observeNodes(controlPlane)).every(({ kind }) => kind === "observed"))),
      );
      return secondsAfterYes(project);
    }),
  });
  bench.figures.push(
    { name: "replace a member", unit: "s", ours, against: { name: "a bare script", theirs }, atMost: 1.2 },
    {
      name: 'from "yes" to the first step',
      unit: "s",
      ours: asked,
      against: { name: "one look with its logins", theirs: looks },
      atMost: 1,
    },
  );
  bench.tables.push(stepTable("One replacement", repairs));
}

/** Runs an up on a terminal, and agrees. */
async function secondsAfterYes(project: Project): Promise<number> {
  const { cwd, env } = placeOf(project);
  const child = spawn("script", ["-qec", [...quorate, "up"].map(quoteWord).join(" "), "/dev/null"], {
    cwd,
    env: { ...process.env, ...env },
  });
  let shown = "";
  let agreedAt: number | undefined;
  let begunAt: number | undefined;
  child.stdout.setEncoding("utf8").on("data", (text: string) => {
    shown += text;
    if (/\[yes\/no\].*master-\d: /s.test(shown)) begunAt ??= performance.now();
    if (agreedAt !== undefined || !shown.includes("[yes/no]")) return;
    agreedAt = performance.now();
    child.stdin.write("yes\n");
  });
  const [code] = await once(child, "close");
  ok(code === 0 && agreedAt !== undefined && begunAt !== undefined, shown);
  return (begunAt - agreedAt) / 1000;
}
