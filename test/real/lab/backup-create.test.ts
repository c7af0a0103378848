// Runs `quorate backup create` on real control planes: which files it finds, which member it uses, and what it refuses.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { policyRecordSchema } from "../../../src/backup/policy-record";
import { newKey } from "../../backup/repository/stored-backups";
import { findLeader, writeKeysThrough } from "./etcd-lab";
import { declare, pksProject, systemdProject } from "./etcd-project";
import { kubeadmProject } from "./kubeadm-etcd";
import {
  type KubeadmLab,
  type LabHost,
  labOrSkip,
  openKubeadmLab,
  openPksLab,
  openSystemdEtcdLab,
  openTimeoutMs,
  type PksLab,
  type SystemdEtcdLab,
  waitUntil,
} from "./lab";
import { expectExit, type Project } from "./project";

async function declarePolicy(project: Project): Promise<void> {
  const store = { kind: "directory", path: join(project.folder, "store") };
  declare(project, { "quorate:backupPolicy": { store, recipients: [(await newKey()).recipient] } });
}

const create = (project: Project, ...args: readonly string[]) =>
  project.run("backup", "create", "--stack", project.stack, ...args);

async function createRecord(project: Project, exitCode = 0) {
  const result = JSON.parse(expectExit(await create(project, "--json"), exitCode));
  const record = policyRecordSchema.parse(result.details.backup);
  const findings: readonly string[] = result.findings.map(({ kind }: { kind: string }) => kind);
  return { ...record, findings, source: record.files[0]?.node, paths: record.files[1]?.paths };
}

describe("backup create on a kubeadm node", function () {
  this.timeout(5 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
    project = await kubeadmProject(lab);
    await declarePolicy(project);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("has the kubelet's files, and an encryption key outside /etc/kubernetes that was not declared", async () => {
    const script = readFileSync(join(__dirname, "shell/enable-encryption.sh"), "utf8");
    const old = await host.run("pidof kube-apiserver");
    await host.run(script.replace("directory=/etc/kubernetes/enc", "directory=/srv/keys"));
    const isReplaced = async () => (await host.run("pidof kube-apiserver")) !== old;
    await waitUntil("a new API server runs", isReplaced, { deadlineMs: 180_000 });
    await lab.waitHealthy();
    await lab.kubectl("create secret generic payroll --from-literal=a=b");
    const { paths, encryption } = await createRecord(project);
    expect(paths).to.include.members([
      "/etc/kubernetes",
      "/etc/systemd/system/kubelet.service",
      "/etc/systemd/system/kubelet.service.d/10-kubeadm.conf",
      "/srv/keys/enc.yaml",
      "/var/lib/kubelet/config.yaml",
      "/var/lib/kubelet/kubeadm-flags.env",
      "/var/lib/kubelet/pki",
    ]);
    expect(paths?.filter((path) => !/kubelet|kubernetes|^\/srv\/keys/.test(path))).to.deep.equal([]);
    expect(encryption.map(({ prefix, key }) => [prefix, key])).to.deep.equal([["k8s:enc:aescbc:v1:key1", "included"]]);
  });

  it("reports an incomplete backup after that key was replaced", async () => {
    await host.run(`sed -i "s#secret: [^}]*#secret: $(head -c 32 /dev/urandom | base64)#" /srv/keys/enc.yaml`);
    expect((await createRecord(project, 2)).findings).to.deep.equal(["backup-key-missing"]);
  });

  it("refuses the member after the kubelet restarted it without its data", async () => {
    // Write more revisions than the API server creates during the test.
    await host.run(`cd /etc/kubernetes/pki/etcd; curl -fsS --noproxy '*' --cacert ca.crt --cert peer.crt --key peer.key \\
-d '{"key":"Yw=="}' 'https://127.0.0.1:2379/v3/kv/put?[1-2000]' >/dev/null`);
    await createRecord(project, 2);
    await host.run("rm -rf /var/lib/etcd/member; kill -KILL $(pidof etcd kube-apiserver)");
    await waitUntil(
      "the empty store has been written to",
      async () => (await lab.etcdctl("get /registry/namespaces/default --keys-only", host)).includes("default"),
      { deadlineMs: 180_000 },
    );
    expect(expectExit(await create(project), 3)).to.contain("but the newest backup has revision");
  });
});

describe("backup create on three members under systemd", function () {
  this.timeout(5 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    await lab.writeKeys(200);
    project = await systemdProject(lab);
    await declarePolicy(project);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("uses a follower, and has a key that only a drop-in of the unit leads to", async () => {
    await lab.hosts[0]?.run(`mkdir -p /etc/systemd/system/etcd.service.d /opt/site
printf '[Service]\\nEnvironmentFile=-/opt/site/etcd.env\\n' >/etc/systemd/system/etcd.service.d/site.conf
echo SITE_KEY=/opt/site/etcd.key >/opt/site/etcd.env; echo key >/opt/site/etcd.key; systemctl daemon-reload`);
    const { source, paths, totalKeys } = await createRecord(project);
    expect(source).not.to.equal((await findLeader(lab.etcdctl, lab.hosts)).name);
    expect(totalKeys).to.equal(200);
    expect(paths).to.deep.equal([
      "/etc/etcd.env",
      "/etc/ssl/etcd",
      "/etc/systemd/system/etcd.service",
      "/etc/systemd/system/etcd.service.d/site.conf",
      "/opt/site/etcd.env",
      "/opt/site/etcd.key",
    ]);
  });

  it("leaves out the member that it would use if a value on its disk differs from the majority's", async () => {
    const { source } = await createRecord(project);
    const changed = lab.hosts.find(({ name }) => name === source);
    const replace = async (from: string, to: string) => {
      await changed.run(
        `systemctl stop etcd; sed -i s/${from}/${to}/g /var/lib/etcd/member/snap/db; systemctl start etcd`,
      );
      await lab.waitHealthy();
    };
    await replace("value-of-100", "VALUE-OF-100");
    expect((await createRecord(project)).source).not.to.equal(source);
    await replace("VALUE-OF-100", "value-of-100");
  });

  it("stores an incomplete backup without one node, and refuses without two", async () => {
    await lab.hosts[2]?.powerOff();
    const { missingNodes, findings } = await createRecord(project, 2);
    expect([missingNodes, findings]).to.deep.equal([["node3"], ["backup-files-missing"]]);
    await lab.hosts[1]?.powerOff();
    expectExit(await create(project), 3);
  });
});

describe("backup create on PKS masters", function () {
  this.timeout(5 * 60_000);
  let lab: PksLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
    await declarePolicy(project);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("has etcd's keys and the jobs' configuration", async () => {
    await writeKeysThrough(lab.etcdctl, lab.hosts[0] ?? expect.fail("the lab has no host"), 100);
    const { paths, totalKeys } = await createRecord(project);
    expect(totalKeys).to.be.at.least(100);
    expect(paths).to.include("/var/vcap/jobs/etcd/config");
  });
});
