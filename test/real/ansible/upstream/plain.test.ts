// Recoveries with the unmodified kubespray: two control-plane hosts, an etcd-only host, a worker and no load balancer.

import { spawnSync } from "node:child_process";
import { appendFileSync, copyFileSync, existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { skip } from "../../../skip";
import { waitUntil } from "../../lab/lab";
import { expectExit } from "../../lab/project";
import { declareBackups } from "../../lab/restore-project";
import { readHostStates } from "../host-state";
import { plainLayout } from "./blank-hosts";
import { caseTimeoutMs, type Operator, useUpstreamLab } from "./operator";

describe("a recovery with the real kubespray", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab(plainLayout);

  async function expectRefused({ lab, runScript, output }: Operator, ...problems: readonly string[]) {
    const before = await readHostStates(lab.hosts);
    const { exitCode, tail } = await runScript();
    expect(exitCode, tail).to.equal(2);
    for (const problem of problems) expect(tail).to.contain(`  problem: ${problem}`);
    expect(await readHostStates(lab.hosts)).to.deep.equal(before);
    expect(existsSync(join(output, "started"))).to.equal(false);
  }

  it("is refused, with nothing changed, for the wrong host and for a survivor that is down", async () => {
    const operator = await start();
    const { lab, generate } = operator;
    await lab.host("node2").run("systemctl stop etcd");
    await generate("--broken-etcd", "node3");
    await expectRefused(operator, "etcd-not-broken: node3", "survivor-down: node2");
    await lab.reinstall("node1");
    await generate("--broken-etcd", "node1", "--broken-control-plane", "node1");
    await expectRefused(operator, "survivor-down: node2");
    await lab.host("node2").powerOff();
    await expectRefused(operator, "host-unreachable: node2");
  });

  it("rebuilds the first control-plane host while the worker is down, and cluster.yml then does no harm", async () => {
    const { lab, output, generate, typeFromPage, recover, expectRecovered } = await start();
    await lab.reinstall("node1");
    await lab.waitForLeader("node2");
    await typeFromPage("observe");
    rmSync(output, { recursive: true });
    await lab.host("node4").powerOff();
    await generate("--broken-etcd", "node1", "--broken-control-plane", "node1");
    const printed = await recover();
    expect(printed).to.contain("not checked: the worker node4").and.to.contain("set etcd_member_name=node1 for node1");
    await lab.host("node4").powerOn();
    await expectRecovered();
    const memberIds = () => lab.host("node3").run("etcdctl.sh member list | cut -d, -f1");
    const before = await memberIds();
    await lab.runClusterPlaybook();
    await expectRecovered();
    expect(await memberIds()).to.equal(before);
  });

  it("restores data on its own mount, and resumes after it is killed while a member joins", async () => {
    const { lab, output, generate, typeFromPage, runScript, recover, expectRecovered } = await start({
      isDataMounted: true,
    });
    for (const name of ["node1", "node3"])
      await lab.host(name).run("mountpoint /var/lib/etcd && systemctl stop etcd && rm -r /var/lib/etcd/member/wal");
    await lab.waitForNoLeader("node2");
    await generate("--broken-etcd", "node1,node3", "--survivor", "node2");
    // The cluster now has two voters, and the second one has not started.
    const killed = await runScript([], "Join Member | Refresh etcd config");
    expect(killed.exitCode, killed.tail).to.equal(null);
    await lab.waitForNoLeader("node2");
    const id = readFileSync(join(output, "id"), "utf8").trim();
    expect(await recover()).to.contain("resuming the recovery");
    await expectRecovered();
    expect(readFileSync(join(output, "id"), "utf8").trim()).to.equal(id);
    for (const name of lab.layout.etcd) await lab.host(name).run(`test -s /var/lib/etcd/quorate-${id}/member/snap/db`);
    await lab.reinstall("node3");
    await lab.waitForLeader("node1");
    await typeFromPage("earlier");
  });

  it("rebuilds all hosts from a Quorate backup", async () => {
    const { lab, project, output, typeFromPage, expectRecovered } = await start();
    await waitUntil("capture", () => project.succeed("capture", "-s", "prod", "--inventory", lab.inventory));
    const identity = await declareBackups(project, { kind: "directory", path: join(lab.directory, "backups") });
    await project.succeed("backup", "create", "-s", "prod");
    await lab.reinstall("node1", "node2", "node3");
    copyFileSync(identity, join(project.folder, "backup-key.txt"));
    await typeFromPage("backup");
    expect(existsSync(join(output, "decrypted"))).to.equal(true);
    await typeFromPage("preflight", "recover");
    await expectRecovered();
    expect(existsSync(join(output, "decrypted"))).to.equal(false);
    expect(await lab.host("node1").run("find /var/lib/quorate -name '*.db'")).to.equal("");
    expect(await lab.host("node1").run("cat /proc/$(pgrep -x etcd)/environ")).to.not.contain("QUORATE");
  });

  it("rebuilds all control-plane hosts from one etcd survivor, as in the tacoplay guide, through pulumi up", async function () {
    if (spawnSync("sh", ["-c", "command -v pulumi && command -v pulumi-resource-command"]).status !== 0)
      skip(this, "needs pulumi and pulumi-resource-command on PATH");
    const { lab, project, output, expectRecovered } = await start();
    const pkiBackup = join(lab.directory, "pki.tar.gz");
    const packed = await lab.host("node1").run("tar -cz -C / etc/kubernetes/ssl etc/kubernetes/pki | base64 -w0");
    writeFileSync(pkiBackup, Buffer.from(packed, "base64"));
    await lab.reinstall("node1", "node2");
    await lab.waitForNoLeader("node3");
    const pulumi = async (...args: readonly string[]) => expectExit(await project.startPulumi(args).ended, 0);
    await pulumi("stack", "init", "prod");
    const settings = {
      topology: "kubespray",
      inventory: lab.inventory,
      extraVars: [lab.extraVars],
      kubesprayDirectory: lab.checkout,
      output,
      observe: true,
      sourceSurvivor: "node3",
      pkiBackup,
      run: true,
    };
    const config = Object.fromEntries(Object.entries(settings).map(([key, value]) => [`quorate:${key}`, value]));
    appendFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), stringify({ config }));
    await pulumi("up", "--yes");
    await expectRecovered();
    await pulumi("preview", "--expect-no-changes");
  });
});
