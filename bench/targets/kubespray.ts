// Replaces a wiped member of a cluster that kubespray set up. The baseline is kubespray's own recover-control-plane.yml.

import { statSync } from "node:fs";
import { join } from "node:path";
import { plainLayout } from "../../test/real/ansible/upstream/blank-hosts";
import { startOperator } from "../../test/real/ansible/upstream/operator";
import { openUpstreamLab } from "../../test/real/ansible/upstream/upstream-lab";
import { Project } from "../../test/real/lab/project";
import { type Bench, secondsOf } from "../measure";
import { up, useLab } from "../real-nodes";

export async function kubespray(bench: Bench): Promise<void> {
  const lab = useLab(bench, await openUpstreamLab(plainLayout));
  if (lab === undefined) return;
  const wipe = (): Promise<string> => lab.host("node3").run("systemctl stop etcd && rm -r /var/lib/etcd/member");
  const ours: number[] = [];
  const theirs: number[] = [];
  for (let run = 0; run < bench.runs; run++) {
    const project = new Project("prod");
    bench.defer(() => project.remove());
    const { adopt, generate, recover, expectRecovered, output } = await startOperator(lab, project);
    await adopt();
    await up(project);

    await wipe();
    ours.push(await secondsOf(() => up(project)));
    await expectRecovered();

    await wipe();
    await generate("--broken-etcd", "node3");
    await recover();
    // Quorate's own preflight and preparation do not count toward the baseline.
    const markedAtMs = (name: string): number => statSync(join(output, name)).mtimeMs;
    theirs.push((markedAtMs("finished") - markedAtMs("prepared")) / 1000);
    await expectRecovered();
  }
  bench.figures.push({
    name: "replace a member of a kubespray cluster",
    unit: "s",
    ours,
    against: { name: "recover-control-plane.yml and verify.yml", theirs },
    atMost: 0.1,
  });
}
