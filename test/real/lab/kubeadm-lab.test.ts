// Tests the properties of the kubeadm lab that other tests rely on.

import { expect } from "chai";
import { decodeText, recordsOf } from "../../../src/core/probe-output";
import { renderTemplate } from "../../../src/core/template";
import { parseKubeletRejections } from "../../../src/nodes/probe/manifests";
import { rejected, run } from "../../nodes/probe/kubelet-manifests";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { runProcess } from "./run-process";

describe("openKubeadmLab (one node)", function () {
  this.timeout(180_000);
  let lab: KubeadmLab;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
  });

  after(async () => {
    await lab?.close();
  });

  const host = () => lab.hosts[0] ?? expect.fail("the lab has no host");

  it("has a Ready node of the chosen release", async () => {
    expect(await lab.kubectl("get node cp-0 --no-headers")).to.match(/^cp-0 +Ready +control-plane /);
    const info = JSON.parse(await lab.kubectl("get node cp-0 -o jsonpath={.status.nodeInfo}"));
    expect(info.kubeletVersion).to.equal(lab.version);
    expect(info.containerRuntimeVersion).to.match(
      lab.release === "1.33" ? /^containerd:\/\/1\.6\./ : /^containerd:\/\/v?2\.4\./,
    );
  });

  it("scales a deployment, which needs the scheduler, controller manager and kubelet", async () => {
    await lab.kubectl("create deployment app --image=registry.local/app:1");
    await lab.kubectl("scale deployment app --replicas=2");
    await waitUntil("two pods of app run", async () => {
      return (await lab.kubectl("get deployment app -o jsonpath={.status.readyReplicas}")) === "2";
    });
  });

  it("restarts the kubelet through systemd, which gives it a new process", async () => {
    const before = await host().run("systemctl show -p MainPID --value kubelet");
    await host().run("systemctl restart kubelet");
    const after = await host().run("systemctl show -p MainPID --value kubelet");
    expect(Number(after)).to.be.greaterThan(0);
    expect(after).not.to.equal(before);
    expect(await host().run("systemctl cat kubelet")).to.contain("10-kubeadm.conf");
  });

  it("keeps the kubelet's log in the journal", async () => {
    expect(await host().run("journalctl -u kubelet -o short-unix -r --no-pager | grep -c 'Started kubelet'")).to.match(
      /^[1-9]/,
    );
  });

  it("has an unconfigured crictl and no etcd tools, as with the kubeadm packages", async () => {
    expect(await host().run("crictl ps -q --name etcd 2>/dev/null")).to.match(/^[0-9a-f]{64}$/);
    expect((await host().ssh("command -v etcd etcdctl etcdutl || ls /etc/crictl.yaml")).exitCode).to.not.equal(0);
  });

  it("lets ops become root without a password and refuses it to nosudo", async () => {
    expect(await host().run("sudo -n timeout 9 id -u", { user: "ops" })).to.equal("0");
    const refused = await host().ssh("sudo -n id -u", { user: "nosudo" });
    expect(refused.exitCode).to.equal(1);
    expect(refused.stderr).to.equal("sudo: a password is required\n");
  });

  it("is refused by ssh when its host key is not the known one", async () => {
    const args = ["-F", lab.sshConfig, "-o", "UserKnownHostsFile=/dev/null", "cp-0", "true"];
    const refused = await runProcess("ssh", args);
    expect(refused.exitCode).to.equal(255);
    expect(refused.stderr).to.contain("Host key verification failed");
  });

  it("is unreachable while its network is cut, and back when it is restored", async () => {
    await host().cutNetwork();
    const cut = await host().ssh("true");
    await host().restoreNetwork();
    expect(cut.exitCode).to.equal(255);
    await waitUntil("ssh answers again", async () => (await host().ssh("true")).exitCode === 0);
  });

  it("keeps its disk and loses its processes after a power loss", async () => {
    await host().run("echo kept > /root/kept; echo lost > /run/lost");
    const boot = await host().run("cat /etc/machine-id; journalctl --list-boots | wc -l");
    await host().powerOff();
    expect(host().isOn).to.equal(false);
    expect((await host().ssh("true")).exitCode).to.equal(255);
    await host().powerOn();
    expect(await host().run("cat /root/kept")).to.equal("kept");
    expect((await host().ssh("test -e /run/lost")).exitCode).to.equal(1);
    expect(await host().run("cat /etc/machine-id; journalctl --list-boots | wc -l")).not.to.equal(boot);
    await lab.waitHealthy();
  });

  it("has a kubelet that rejects exactly the manifests that Quorate's parser rejects", async () => {
    const named = (files: typeof run, prefix: string) =>
      Object.entries(files).map(([what, file], index) => ({ what, file, name: `${prefix}-${index}.yaml` }));
    // The kubelet reads files in name order, so it has read them all once it rejects the last one.
    const last = { what: "the last one", file: "", name: "zz-last.yaml" };
    const files = [...named(run, "run"), ...named(rejected, "rejected"), last];
    const input = files.map(({ name, file }) => `${name} ${Buffer.from(file as string).toString("base64")}\n`).join("");
    await host().run(
      'systemctl stop kubelet; cd /etc/kubernetes/manifests && while read -r name text; do printf %s "$text" | base64 -d > $name; done',
      { input },
    );
    await host().run("systemctl start kubelet");
    // Use the same script as the probe.
    const script = renderTemplate("nodes/probe/manifests", {
      manifestDirectory: "/etc/kubernetes/manifests",
      pausedDirectory: "/var/lib/quorate/archive/paused",
      manifestBytesMax: 0,
    });
    const complaints = async () => {
      const record = recordsOf(await host().run(script)).find(([key]) => key === "refused");
      return parseKubeletRejections(record === undefined ? "" : decodeText(record[1]));
    };
    await waitUntil("the kubelet has read the last file", async () => (await complaints()).has(last.name));
    const refusals = await complaints();
    const refused = files.filter(({ name }) => refusals.has(name)).map(({ what }) => what);
    expect(refused).to.have.members([...Object.keys(rejected), last.what]);
  });

  it("returns to its initial state after a reset", async () => {
    await host().run("rm -rf /etc/kubernetes/manifests/* /var/lib/etcd/member; systemctl stop kubelet");
    await lab.reset();
    expect(await host().run("ls /etc/kubernetes/manifests | wc -l; ls /root")).to.equal("4");
    expect(await lab.kubectl("get deployments --no-headers")).to.equal("");
  });
});
