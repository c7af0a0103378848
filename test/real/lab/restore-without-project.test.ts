// The only node of a real kubeadm cluster has a damaged database. A newcomer has the installed package and a cron job's gzipped
// snapshot, and runs only what `doctor` prints.

import * as fs from "node:fs";
import * as path from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { acceptFlags } from "../../printed-ids";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";
import { zeroRootPage } from "./zero-page";

describe("quorate restore without a project on a single real kubeadm node", function () {
  this.timeout(12 * 60_000);
  let lab: KubeadmLab;
  let user: Newcomer;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    user = new Newcomer(true);
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("gets from doctor to a working cluster, although the first restore is killed", async () => {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const doctor = `quorate doctor -n ${host.name}=root@${host.name} --ssh-config ${lab.sshConfig}`;
    await lab.kubectl("create secret generic login --from-literal=password=swordfish");
    await lab.etcdctl("snapshot save /root/cron.db", host);
    const snapshot = Buffer.from(await host.run("base64 /root/cron.db"), "base64");
    fs.writeFileSync(user.at("cron.db.gz"), gzipSync(snapshot));
    await host.powerOff();
    zeroRootPage(path.join(host.diskDirectory, "var/lib/etcd/member/snap/db"));
    await host.powerOn();

    let commands: readonly string[] = [];
    const isAdvised = async () => {
      commands = user.restoreCommandsIn((await user.start(doctor).ended).output);
      return commands.length > 0 && !commands.some((command) => command.includes("--survivor"));
    };
    await waitUntil("doctor has seen the damage and prints a restore", isAdvised, { deadlineMs: 180_000 });
    const printed = `${commands[0]?.replace("FILE", "cron.db.gz")} --yes`;
    // The write-ahead log is intact, and has the writes since the snapshot.
    const refused = await user.expect(3, printed);
    expect(refused).to.contain("--data-dir");
    const restore = `${printed} ${acceptFlags(refused, "discard-data")}`;

    const killed = user.start(restore);
    const isHalfRestored = async () => {
      if (killed.child.exitCode !== null) return true;
      return (await host.run("ls /etc/kubernetes/manifests")).includes("kube-apiserver.yaml") === false;
    };
    await waitUntil("the API server's manifest is moved away", isHalfRestored, { deadlineMs: 180_000 });
    killed.child.kill("SIGKILL");
    const first = await killed.ended;
    expect(first.signal, first.output).to.equal("SIGKILL");
    expect(first.output).to.contain("Declaration derived from the nodes").and.to.contain("not verified");

    // The step that was running holds the node's lock until it ends.
    let output = "";
    const isFinished = async () => {
      const end = await user.start(restore).ended;
      output = end.output;
      return end.exitCode === 0 || !output.includes("locked");
    };
    await waitUntil("the same command is not locked out", isFinished, { deadlineMs: 420_000 });
    expect(output).to.contain("Resuming the restore").and.to.contain("etcd was restored");
    await lab.waitHealthy();
    const password = await lab.kubectl("get secret login -o jsonpath={.data.password}");
    expect(Buffer.from(password, "base64").toString()).to.equal("swordfish");
    await waitUntil("doctor finds no problem", () => user.expect(0, doctor), { deadlineMs: 180_000 });
  });

  it("recognizes an etcd that was emptied and filled again, and restores it by the printed command", async () => {
    // After a restore, the manifest no longer lets an empty member start.
    await lab.reset();
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const doctor = `quorate doctor -n ${host.name}=root@${host.name} --ssh-config ${lab.sshConfig}`;
    await lab.kubectl("create configmap kept");
    await lab.etcdctl("snapshot save /root/later.db", host);
    fs.writeFileSync(user.at("later.db"), Buffer.from(await host.run("base64 /root/later.db"), "base64"));
    await host.run(`touch -d yesterday /etc/kubernetes/manifests/kube-apiserver.yaml
      rm -rf /var/lib/etcd/member /var/lib/etcd-*; kill -KILL $(pidof etcd kube-apiserver)`);
    let output = "";
    const isNamed = async () => {
      output = (await user.start(doctor).ended).output;
      return output.includes("kube-system was created again") || expect.fail(output);
    };
    await waitUntil("doctor names the new kube-system", isNamed, { deadlineMs: 240_000 });
    const [restore = expect.fail(output)] = user.restoreCommandsIn(output);
    await user.expect(0, `${restore.replace("FILE", "later.db")} --yes`);
    await lab.waitHealthy();
    await lab.kubectl("get configmap kept");
    await waitUntil("doctor finds no problem", () => user.expect(0, doctor), { deadlineMs: 180_000 });
  });
});
