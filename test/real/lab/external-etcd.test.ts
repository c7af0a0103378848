// kubeadm with an external etcd: one control-plane node without a member, and one etcd host.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { declare } from "./etcd-project";
import { labTools } from "./kubeadm-lab";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { expectExit, Project } from "./project";
import { shellDirectory } from "./requirements";
import { declareBackups } from "./restore-project";
import { waitUntil } from "./wait-until";

/** Moves the member to a unit, and its certificates to /etc/etcd/pki. The kubelet stays installed, as kubeadm's packages leave it. */
const moveToUnit = `set -e
pid=$(pidof etcd)
cp /proc/$pid/exe /usr/local/bin/etcd
cp ${labTools}/* /usr/local/bin
mkdir -p /etc/etcd
tr '\\000' '\\n' </proc/$pid/cmdline | sed -nE 's#/etc/kubernetes/pki/etcd#/etc/etcd/pki#; s/^--//p' |
  awk -F = '{ name = toupper($1); gsub(/-/, "_", name); print "ETCD_" name substr($0, length($1) + 1) }' >/etc/etcd/etcd.env
systemctl disable --now kubelet
kill -KILL $pid
while [ -d /proc/$pid ]; do sleep 0.1; done
mv /etc/kubernetes/pki/etcd /etc/etcd/pki
rm -r /etc/kubernetes /etc/systemd/system/kubelet.service.d/20-* /var/log/pods/*
rm -f /etc/systemd/system/etcd.service
sed s#/etc/etcd.env#/etc/etcd/etcd.env# >/etc/systemd/system/etcd.service
systemctl daemon-reload
systemctl enable --now etcd`;

const runners = [
  { name: "a static pod", pki: "/etc/kubernetes/pki/etcd", fault: "rm /etc/kubernetes/manifests/etcd.yaml" },
  { name: "a systemd unit", pki: "/etc/etcd/pki", fault: "systemctl stop etcd" },
] as const;

for (const { name, pki, fault } of chooseCases("kubeadm with external etcd", runners, () => "one"))
  describe(`kubeadm with external etcd as ${name}`, function () {
    this.timeout(8 * 60_000);
    let lab: KubeadmLab;
    let node: LabHost;
    let etcd: LabHost;
    let project: Project;
    const nodeOptions = (...hosts: readonly LabHost[]) => [
      ...hosts.flatMap((host) => ["--node", `${host.name}=ops@${host.name}`]),
      ...["--ssh-config", lab.sshConfig],
    ];

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, externalEtcd: true }));
      [node, etcd] = [lab.hosts[0] ?? expect.fail(), lab.etcdHost ?? expect.fail()];
      const unit = readFileSync(join(__dirname, "files/systemd-etcd/etc/systemd/system/etcd.service"), "utf8");
      if (name === "a systemd unit") await etcd.run(moveToUnit, { input: unit });
      await lab.waitHealthy();
      project = new Project("external");
    });
    after(async () => {
      project?.remove();
      await lab?.close();
    });

    it("is healthy for doctor, and is adopted without a change", async () => {
      await project.capture(lab.sshConfig, "cp-0=ops@cp-0", "etcd-0=ops@etcd-0");
      expectExit(await project.run("doctor", ...nodeOptions(node, etcd)), 0);
      declare(project, { "quorate:certificates": {} });
      await project.initStack(project.stack);
      const pid = await etcd.run("pidof etcd");
      expectExit(await project.up(), 0);
      expectExit(await project.run("doctor", "-s", project.stack), 0);
      expect(await etcd.run("pidof etcd")).to.equal(pid);
    });

    it("names the etcd host if it was left out", async () => {
      const advice = `--node NAME=${etcd.address}`;
      expect(expectExit(await project.run("doctor", ...nodeOptions(node)), 5)).to.contain(advice);
      expect(expectExit(await project.run("capture", "-s", "other", ...nodeOptions(node)), 1)).to.contain(advice);
    });

    it("starts the stopped member", async () => {
      await etcd.run(fault);
      await waitUntil("etcd has stopped", async () => (await etcd.ssh("pidof etcd")).exitCode === 1);
      expectExit(await project.up(), 0);
      await lab.waitHealthy();
    });

    it("restores the data and the CA's key, and restarts the API server", async () => {
      const identity = await declareBackups(project, { kind: "directory", path: join(project.folder, "backups") });
      const source = ["-s", project.stack, "--identity", identity];
      await lab.kubectl("create configmap before");
      await project.succeed("backup", "create", "-s", project.stack);
      await project.succeed("backup", "verify", ...source);
      await lab.kubectl("create configmap after");
      const [key, pid] = [await etcd.run(`cat ${pki}/ca.key`), await node.run("pidof kube-apiserver")];
      await etcd.powerOff();
      await etcd.erase("/var/lib/etcd", pki);
      await etcd.powerOn();
      expect(await project.succeed("restore", ...source, "--yes")).to.match(/cp-0.*stop the API server/);
      await lab.waitHealthy();
      expect(await lab.kubectl("get configmaps -o name"))
        .to.contain("/before")
        .and.not.to.contain("/after");
      expect(await etcd.run(`cat ${pki}/ca.key`)).to.equal(key);
      expect(await node.run("pidof kube-apiserver")).not.to.equal(pid);
      expectExit(await project.preview("--expect-no-changes"), 0);
    });

    it("keeps the API server running until its expired etcd client certificate can be signed, and then renews", async () => {
      const [own, client] = ["front-proxy-client", "apiserver-etcd-client"].map(
        (file) => `/etc/kubernetes/pki/${file}.crt`,
      );
      const input = readFileSync(join(shellDirectory, "sign-certificates.sh"), "utf8");
      await node.run(`sh -s expired ${own}`, { input });
      const caKey = "/etc/kubernetes/pki/etcd/ca.key";
      const lendKey = async () => node.run(`cat >${caKey}`, { input: await etcd.run(`cat ${pki}/ca.key`) });
      await lendKey();
      await node.run(`sh -s expired ${client} && rm ${caKey}`, { input });
      const pid = await node.run("pidof kube-apiserver");
      expect(expectExit(await project.up(), 3)).to.contain(`cannot renew ${client}`);
      expect(await node.run("pidof kube-apiserver")).to.equal(pid);
      await lendKey();
      expectExit(await project.up(), 0);
      for (const path of [own, client]) await node.run(`openssl x509 -checkend 86400 -in ${path}`);
      await lab.waitHealthy();
    });
  });
