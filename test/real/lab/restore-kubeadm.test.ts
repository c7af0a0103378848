// Wipes every node of a real kubeadm cluster, and restores it from S3 with only the project and the age key. Then rolls it back.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { skip } from "../../skip";
import { needPulumi } from "../clis/pulumi-cli";
import { useS3 } from "../etcd/s3-server";
import { declare, extendEtcd } from "./etcd-project";
import { initAgain } from "./kubeadm-cluster";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups, forgetState } from "./restore-project";
import { waitUntil } from "./wait-until";

/** Leaves an operating system, containerd with its images, and the kubelet. */
async function reinstall(host: LabHost): Promise<void> {
  await host.powerOff();
  const data = ["etcd", "etcd-snapshots", "kubelet", "quorate", "containerd"].map((name) => `/var/lib/${name}`);
  await host.erase("/etc/kubernetes", "/var/log/pods", ...data);
  await host.powerOn();
  await host.run("test ! -e /etc/kubernetes/pki && ! command -v etcdutl && ! command -v etcdctl");
}

const sizes = [
  { name: "one node", nodes: 1 },
  { name: "three nodes", nodes: 3 },
] as const;

for (const { name, nodes } of chooseCases("quorate restore on kubeadm", sizes, () => "one"))
  describe(`quorate restore on kubeadm with ${name}`, function () {
    this.timeout(8 * 60_000);
    const s3 = useS3("minio");
    let lab: KubeadmLab;
    let project: Project;
    let identity: string;

    const restore = (...args: readonly string[]) =>
      project.run("restore", "-s", project.stack, "--identity", identity, "--yes", ...args);

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes }));
      project = await kubeadmProject(lab);
      declareStackedEtcd(project, lab);
      declare(project, { "quorate:certificates": {} });
      identity = await declareBackups(project, await s3().newBucket());
    });
    after(async () => {
      project?.remove();
      await lab?.close();
    });

    it("restores reinstalled nodes from S3, with the objects, the Secrets and the CA", async () => {
      await lab.kubectl("create namespace shop");
      await waitUntil("the namespace has its CA bundle", () => lab.kubectl("get configmap kube-root-ca.crt -n shop"));
      await lab.kubectl("create secret generic login -n shop --from-literal=password=swordfish");
      const ca = () => Promise.all(lab.hosts.map((host) => host.run("cat /etc/kubernetes/pki/ca.crt")));
      const caBefore = await ca();
      await project.succeed("backup", "create", "-s", project.stack);
      await Promise.all(lab.hosts.map(reinstall));
      expect((await project.preview()).output).to.contain("no node has etcd's data: run `quorate restore`");
      forgetState(project);
      const output = expectExit(await restore(), 0);
      expect(output).to.match(/Secret +shop .* login/);
      expect(output).to.contain("kubeadm-flags.env").and.not.to.contain("swordfish");
      expect(output).not.to.contain("kubelet-configuration-broken");
      await lab.waitHealthy();
      expect(await ca()).to.deep.equal(caBefore);
      const password = await lab.kubectl("get secret login -n shop -o jsonpath={.data.password}");
      expect(Buffer.from(password, "base64").toString()).to.equal("swordfish");
      expectExit(await project.preview("--expect-no-changes"), 0);
    });

    if (nodes === 3)
      it("refuses a rollback if a node's encryption key has been replaced since the backup", async function () {
        if (lab.release === "1.33") skip(this, "the 1.33 lab does not encrypt Secrets");
        const secret = Buffer.alloc(32, 1).toString("base64");
        await lab.hosts[1]?.run(
          `sed -i -E 's#(secret"?: *"?)[A-Za-z0-9+/=]+#\\1${secret}#' /etc/kubernetes/enc/enc.yaml`,
        );
        const refused = expectExit(await restore("--roll-back"), 3);
        expect(refused).to.contain("restore-key-missing");
        const preview = expectExit(await restore("--roll-back", "--files", "replace", "--preview-only"), 0);
        expect(preview).to.contain("cp-1: archive and replace 1 file").and.not.to.contain(secret);
      });

    if (nodes === 1)
      it("puts back a lost key, and leaves etcd running", async () => {
        const host = lab.hosts[0] ?? expect.fail("the lab has no host");
        const state = () => host.run("sha256sum /etc/kubernetes/pki/sa.key; pidof etcd");
        const before = await state();
        await host.run("rm /etc/kubernetes/pki/sa.key");
        expect(expectExit(await restore(), 3)).to.contain("--files-only");
        expect(expectExit(await restore("--files-only"), 0)).to.contain("sa.key");
        expect(await state()).to.equal(before);
      });

    if (nodes === 1)
      it("runs a declared restore of a backup's ID under the Pulumi CLI", async function () {
        needPulumi(this);
        const host = lab.hosts[0] ?? expect.fail("the lab has no host");
        const pulumi = async (...args: readonly string[]) => expectExit(await project.startPulumi(args).ended, 0);
        const { details } = JSON.parse(await project.succeed("backup", "create", "-s", project.stack, "--json"));
        const key = fs.readFileSync(identity, "utf8").trim();
        await reinstall(host);
        await pulumi("config", "set", "--secret", "quorate:backupKey", key);
        extendEtcd(project, { restore: { name: "by-id", source: { kind: "backup", id: details.backup.id } } });
        const output = await pulumi("up", "--yes");
        await lab.waitHealthy();
        expect(await lab.kubectl("get secrets -n shop -o name")).to.contain("secret/login");
        const state = await pulumi("stack", "export", "--stack", project.stack);
        expect(`${output}${state}`).not.to.contain(key);
        await pulumi("preview", "--refresh", "--expect-no-changes");
        extendEtcd(project, { restore: undefined });
        await pulumi("up", "--yes");
      });

    if (nodes === 1)
      it("rolls the running cluster back to the backup", async () => {
        // The newest backup was restored already, and a repeat needs its own consent.
        await project.succeed("backup", "create", "-s", project.stack);
        await lab.kubectl("delete secret login -n shop");
        await lab.kubectl("create configmap later -n shop");
        const report = path.join(project.folder, "report.html");
        const output = expectExit(await restore("--roll-back", "--report", report), 0);
        expect(output).to.match(/ConfigMap +shop +1 .* later/);
        await lab.waitHealthy();
        const names = await lab.kubectl("get secrets,configmaps -n shop -o name");
        expect(names).to.contain("secret/login").and.not.to.contain("configmap/later");
        expect(fs.readFileSync(report, "utf8")).to.contain("Restore the snapshot as a new cluster");
      });

    if (nodes === 1)
      it("replaces the cluster and the CAs of a mistaken kubeadm init", async () => {
        const host = lab.hosts[0] ?? expect.fail("the lab has no host");
        const backUp = () => project.run("backup", "create", "-s", project.stack);
        expectExit(await backUp(), 0);
        const ca = await host.run("cat /etc/kubernetes/pki/ca.crt");
        const snapshot = path.join(project.folder, "cron.db");
        await lab.etcdctl("snapshot save /var/lib/etcd/cron.db", host);
        fs.writeFileSync(snapshot, Buffer.from(await host.run("base64 /var/lib/etcd/cron.db"), "base64"));
        await reinstall(host);
        await initAgain(host);
        expect((await project.preview()).output)
          .to.contain("kube-system was created again")
          .and.to.contain("run `quorate restore --accept roll-back-");
        expect(expectExit(await backUp(), 3)).to.contain("the earlier cluster");
        expect(expectExit(await restore("--roll-back"), 3)).to.contain("--files replace");
        expect(expectExit(await restore("--roll-back", "--snapshot", snapshot), 3)).to.contain("(restore-other-ca)");
        expect(expectExit(await restore("--files", "replace"), 3)).to.contain("--accept discard-data-");
        expectExit(await restore("--roll-back", "--files", "replace"), 0);
        const renewTime = () => lab.kubectl("get lease cp-0 -n kube-node-lease -o jsonpath={.spec.renewTime}");
        const restoredAtMs = Date.now();
        await waitUntil("the kubelet renews its lease", async () => Date.parse(await renewTime()) > restoredAtMs);
        expect(await host.run("cat /etc/kubernetes/pki/ca.crt")).to.equal(ca);
        expect(await lab.kubectl("get secrets -n shop -o name")).to.contain("secret/login");
        expectExit(await project.preview("--expect-no-changes"), 0);
      });
  });
