// Recoveries with the unmodified kubespray, of a site like its sample: three masters and a worker, behind a bastion.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "chai";
import { skip } from "../../../skip";
import { waitUntil } from "../../lab/lab";
import { expectExit } from "../../lab/project";
import { declareBackups } from "../../lab/restore-project";
import { sampleLayout } from "./blank-hosts";
import { caseTimeoutMs, useUpstreamLab } from "./operator";

describe("a recovery with the real kubespray, through a bastion", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab(sampleLayout);

  it("regains the quorum with a new address for the first master, and hands the cluster back to its project", async function () {
    if (spawnSync("sh", ["-c", "command -v pulumi"]).status !== 0) skip(this, "needs pulumi on PATH");
    const { lab, project, adopt, generate, recover, type, expectRecovered, watchPod } = await start();
    const expectSamePod = await watchPod();
    await lab.kubectl("label node node1 rack=r1");
    await lab.kubectl("taint node node1 dedicated=infra:NoSchedule");
    await adopt();
    expectExit(await project.up(), 0);
    const lifetimes = async () => {
      const list = `for f in /etc/ssl/etcd/ssl/*.pem /etc/kubernetes/ssl/*.crt; do
        d=$(openssl x509 -in $f -noout -dates 2>/dev/null | cut -d= -f2 | date -f - +%s) || continue
        set -- $d; [ $# != 2 ] || echo "$HOSTNAME$f $((($2 - $1) / 86400))"; done`;
      const lines = await Promise.all(sampleLayout.etcd.map((name) => lab.host(name).run(list)));
      return Object.fromEntries(lines.flatMap((text) => text.split("\n")).map((line) => line.split(" ")));
    };
    const before = await lifetimes();

    const address = `${lab.subnet}.21`;
    await lab.reinstall("node1", "node2");
    await lab.readdress(lab.host("node1"), address);
    await lab.waitForNoLeader("node3");
    await generate("--observe", "--replace", `node1=node1:${address}`, "--survivor", "node3");
    const printed = await recover();
    await expectRecovered();
    const node = await lab.kubectl("get node node1 -o jsonpath={.metadata.labels.rack}/{.spec.taints[*].key}");
    expect(node).to.match(/^r1\/.*dedicated/);

    const stale = JSON.parse((await project.run("up", "--yes", "--json")).output.replace(/^[^{]*/, ""));
    expect(stale.steps).to.deep.equal([]);
    await type(printed, /run: (patch .*)/);
    await waitUntil("the project is updated", () => type(printed, /run in it: (quorate .*)/, "--yes"), {
      deadlineMs: 180_000,
    });
    expectExit(await project.startPulumi(["preview", "--expect-no-changes"]).ended, 0);
    expect(await lifetimes()).to.include(before);
    await expectSamePod();
  });

  it("puts the worker's etcd certificate back if all masters are lost", async () => {
    const { lab, project, generate, recover, expectRecovered } = await start();
    const certificate = (name: string) => lab.host(name).run("cat /etc/ssl/etcd/ssl/node-node4.pem");
    await waitUntil("capture", () => project.succeed("capture", "-s", "prod", "--inventory", lab.inventory));
    const identity = await declareBackups(project, { kind: "directory", path: join(lab.directory, "backups") });
    await project.succeed("backup", "create", "-s", "prod");
    await lab.reinstall("node1", "node2", "node3");
    await generate("--observe", "--backup", "latest", "--stack", "prod", "--identity", identity);
    await recover();
    await expectRecovered();
    for (const name of lab.layout.etcd) expect(await certificate(name), name).to.equal(await certificate("node4"));
  });

  it("finishes kubespray's own procedure with --broken-groups", async () => {
    const { lab, generate, type, expectRecovered } = await start();
    await lab.reinstall("node2");
    await lab.waitForLeader("node1");
    const printed = await generate("--broken-groups", "--broken-etcd", "node2", "--broken-control-plane", "node2");
    await type(printed.replace("ansible-playbook", `cd ${lab.checkout} && $&`), /^ {2}(cd .*)/m);
    await expectRecovered();
  });
});
