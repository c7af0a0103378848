// The memory that a kubespray recovery needs to move a 2 GB snapshot to the controller and back, as a user who needs sudo.

import { ok } from "node:assert/strict";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { recoveryBench } from "../../test/real/ansible/kubespray/recovery-bench";
import { openSystemdEtcdLab } from "../../test/real/lab/lab";
import { outputOf } from "../../test/real/lab/run-process";
import type { Bench } from "../measure";
import { findAnsible, useLab } from "../real-nodes";

const bytes = 2_000_000_000;

/** Prints the peak, in kB, of the summed proportional set size of the processes that `select` lists, until the file `stop` exists. */
function sampler(select: string, stop: string): string {
  return `peak=0; until [ -e ${stop} ]; do
    now=$(for pid in $(${select}); do cat /proc/$pid/smaps_rollup; done 2>/dev/null | awk '/^Pss:/ { sum += $2 } END { print sum + 0 }')
    [ "$now" -le "$peak" ] || peak=$now; sleep 0.1
  done; rm ${stop}; echo "$peak"`;
}

export async function snapshotTransfer(bench: Bench): Promise<void> {
  const tools = await findAnsible(bench);
  const lab = tools && useLab(bench, await openSystemdEtcdLab({}));
  if (tools === undefined || lab === undefined) return;
  const recovery = recoveryBench(lab, tools, bench.directory);
  const host = recovery.host(0);
  const fetched = join(bench.directory, "out/preserved/etcd-snapshot.db");
  const source = { kind: "snapshot", path: fetched } as const;
  const brokenEtcd = ["node2", "node3"];
  const saving = recovery.writeByQuorate({ brokenEtcd, source: { kind: "survivor", host: host.name } });
  const fetch = readFileSync(join(saving, "fetch-snapshot.yml"), "utf8");
  const out = recovery.writeByQuorate({ brokenEtcd, source });
  writeFileSync(join(out, "fetch-snapshot.yml"), fetch);
  await host.run(`echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/bench && mkdir -p /var/lib/quorate/none &&
    head -c ${bytes} /dev/urandom >/var/lib/quorate/none/etcd-snapshot.db`);

  for (const direction of ["fetch", "upload"]) {
    const play = { hosts: host.name, become: true, gather_facts: false, vars_files: ["settings.yml"] };
    const playbook = join(out, "move.yml");
    writeFileSync(playbook, JSON.stringify([{ ...play, tasks: [{ import_tasks: `${direction}-snapshot.yml` }] }]));
    const peaks: string[][] = [];
    for (let run = 0; run < bench.runs; run++) {
      if (direction === "fetch") await outputOf("rm", ["-f", fetched]);
      const stop = join(bench.directory, "stop");
      const sampled = Promise.all([
        outputOf("sh", ["-c", sampler("pgrep -f '[m]ove[.]yml|[.]ansible/cp/'", stop)]),
        host.run(sampler("pgrep -v -x etcd", "/run/stop"), { timeoutMs: 900_000 }),
      ]);
      const args = ["-i", join(out, "hosts.ini"), "-e", "ansible_user=ops", playbook];
      const { exitCode, stdout } = await recovery.runClean(tools.playbook, args);
      writeFileSync(stop, "");
      await host.run("touch /run/stop");
      peaks.push(await sampled);
      ok(exitCode === 0, stdout);
    }
    for (const [index, side] of ["controller", "host"].entries()) {
      const ours = peaks.map((pair) => Number(pair[index]) / 1000);
      bench.figures.push({ name: `${direction} 2 GB: memory on the ${side}`, unit: "MB", ours, atMost: 300 });
    }
  }
  ok(statSync(fetched).size === bytes);
  await host.run("cd /var/lib/quorate/none && cmp etcd-snapshot.db restore.db");
}
