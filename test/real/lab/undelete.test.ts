// A namespace of a real kubeadm cluster is deleted and brought back from each source, while writes elsewhere go on.

import * as fs from "node:fs";
import * as path from "node:path";
import { generateIdentity, identityToRecipient } from "age-encryption";
import { expect } from "chai";
import { journalReach } from "../../../src/backup/journal/reach";
import { openStore } from "../../../src/backup/repository/open-store";
import { createShop, describeShop, expectShop, type Kubectl, password } from "../../undelete/shop";
import { untilReached } from "../etcd/stream-site";
import { CountingWriter } from "./counting-writer";
import { declare } from "./etcd-project";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project, type RunningCommand } from "./project";

describe("undelete on a real kubeadm node", function () {
  this.timeout(6 * 60_000);
  this.bail();
  let lab: KubeadmLab;
  let host: LabHost;
  let project: Project;
  let writer: CountingWriter | undefined;
  let stream: RunningCommand | undefined;
  let original: string;
  const inProject = (name: string) => path.join(project.folder, name);
  const kubectl: Kubectl = (command, input = "") =>
    host.run(`kubectl --kubeconfig /etc/kubernetes/admin.conf ${command}`, { input });

  async function undelete(exitCode: number, ...args: readonly string[]): Promise<string> {
    const output = expectExit(await project.run("undelete", "--stack", "lab", ...args), exitCode);
    expect(output).not.to.contain(password).and.not.to.contain(Buffer.from(password).toString("base64"));
    return output;
  }

  async function compact(): Promise<void> {
    const [{ Status }] = JSON.parse(await lab.etcdctl("endpoint status -w json", host));
    await lab.etcdctl(`compact --physical ${Status.header.revision}`, host);
  }

  async function expectRunningShop(): Promise<void> {
    await expectShop(kubectl, "shop", original);
    await kubectl("-n shop rollout status deploy/web --timeout=120s");
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const old = await host.run("pidof kube-apiserver");
    await host.run(fs.readFileSync(path.join(__dirname, "shell/enable-encryption.sh"), "utf8"));
    const isReplaced = async () => !(await host.run("pidof kube-apiserver")).includes(old);
    await waitUntil("a new API server runs", isReplaced, { deadlineMs: 120_000 });
    await lab.waitHealthy();
    project = await kubeadmProject(lab);
    declareStackedEtcd(project, lab);
    await createShop(kubectl, "shop");
    original = await describeShop(kubectl, "shop");
    await expectRunningShop();
    expect(await lab.etcdctl("get /registry/secrets/shop/db | grep -ac k8s:enc:aescbc", host)).to.equal("1");
    writer = new CountingWriter(lab.hosts);
  });
  after(async () => {
    stream?.child.kill("SIGTERM");
    await stream?.ended;
    await writer?.stop();
    project?.remove();
    await lab?.close();
  });

  it("brings a namespace back from etcd's history, without any backup, and records the run", async () => {
    await compact();
    const compactedAtMs = Date.now();
    const renewal = () => kubectl("-n kube-system get lease kube-scheduler -o jsonpath={.spec.renewTime}");
    await waitUntil("a lease dates the history", async () => Date.parse(await renewal()) > compactedAtMs);
    const at = new Date().toISOString();
    await kubectl(`-n shop patch secret db -p '{"metadata":{"finalizers":["example.com/hold"]}}'`);
    await kubectl("delete namespace shop --wait=false");
    expect(await undelete(3, "-n", "shop", "--at", at, "--yes")).to.contain("undelete-terminating");
    await kubectl(`-n shop patch secret db -p '{"metadata":{"finalizers":null}}'`);
    await kubectl("wait --for=delete namespace/shop --timeout=120s");
    const preview = await undelete(0, "-n", "shop", "--preview-only", "--keep-snapshot", "kept.db");
    expect(preview).to.contain("create Deployment shop/web").and.to.contain("does not bring back the data in volumes");
    expect(preview).to.match(/Pod shop\/web-\S+: managed by a ReplicaSet/);
    const kept = await undelete(0, "-n", "shop", "--preview-only", "--snapshot", "kept.db");
    expect(kept).to.contain("8 objects would come back");
    const wrongKubeconfig = await undelete(1, "-n", "shop", "--yes", "--node-kubeconfig", "/etc/hostname");
    expect(wrongKubeconfig).to.contain("no kubeconfig with a single cluster");
    expect(await kubectl("get namespace shop --ignore-not-found")).to.equal("");
    const earlier = await undelete(0, "-n", "shop", "--at", at, "--yes");
    expect(earlier).to.contain("Source: etcd's history at");
    const [, id = ""] = /show (\S+)/.exec(earlier) ?? [];
    await expectRunningShop();
    expect(await project.succeed("history", "--stack", "lab")).to.contain("Brought back the deleted objects");
    const record = await project.succeed("show", id, "--stack", "lab");
    expect(record).to.contain("create Secret shop/db").and.not.to.contain(password);
    expect(await undelete(0, "-n", "shop", "--yes")).to.contain("Nothing to bring back");
  });

  it("brings back a namespace and its definition as they were at a time, from a backup and the journal", async () => {
    const identity = await generateIdentity();
    fs.writeFileSync(inProject("key.txt"), identity);
    const store = { kind: "directory", path: inProject("store") } as const;
    fs.mkdirSync(store.path);
    declare(project, { "quorate:backupPolicy": { store, recipients: [await identityToRecipient(identity)] } });
    const reaches = (atMs: number) => async () =>
      (await journalReach(openStore(store, {}))).ranges.some(({ untilMs }) => untilMs >= atMs);
    stream = project.start(["backup", "stream", "--stack", "lab"]);
    await waitUntil("the journal has a backup", reaches(0), { deadlineMs: 120_000 });
    await kubectl("-n shop create configmap only-in-journal --from-literal=a=b");
    await writer?.waitForWrites();
    const atMs = Date.now();
    await waitUntil("the journal is past that time", reaches(atMs + 1));
    await kubectl("-n shop create configmap too-late");
    await kubectl("delete namespace/shop crd/widgets.example.com");
    await kubectl("create configmap elsewhere --from-literal=written=later");
    await compact();
    const args = ["-n", "shop", "--at", new Date(atMs).toISOString(), "--yes"];
    expect(await undelete(1, ...args)).to.contain("--identity");
    expect(await undelete(0, ...args, "--identity", "key.txt")).to.contain("and the journal");
    await expectRunningShop();
    const names = await kubectl("get configmaps -A -o name");
    expect(names).to.contain("only-in-journal").and.to.contain("elsewhere").and.not.to.contain("too-late");
  });

  it("takes one Secret from the journal when the history has been compacted", async () => {
    await kubectl("-n shop delete secret db");
    await untilReached(openStore({ kind: "directory", path: inProject("store") }, {}));
    await compact();
    const args = ["secret/db", "-n", "shop", "--identity", "key.txt", "--yes", "--json"];
    const detailsOf = (output: string) => JSON.parse(output.slice(output.indexOf("{\n"))).details;
    // The test above has deleted this Secret too.
    const { revision } = detailsOf(await undelete(3, ...args)).deletions.at(-1);
    const details = detailsOf(await undelete(0, ...args, "--deletion", String(revision)));
    expect(details.source.kind).to.equal("backup");
    expect(details.objects).to.deep.equal([
      { group: "", resource: "secrets", kind: "Secret", namespace: "shop", name: "db", outcome: "done" },
    ]);
    await expectShop(kubectl, "shop", original);
  });

  it("takes a Secret that is in no backup from the write-ahead log, but only when asked", async () => {
    stream?.child.kill("SIGTERM");
    await stream?.ended;
    await kubectl(`-n shop create secret generic unsaved --from-literal=password=${password}`);
    await kubectl("-n shop delete secret unsaved");
    await compact();
    const args = ["secret/unsaved", "-n", "shop", "--yes"];
    expect(await undelete(2, ...args, "--identity", "key.txt")).to.contain("--from wal");
    await undelete(2, ...args, "--from", "wal");
    expect(await kubectl("-n shop get secret unsaved -o jsonpath={.data.password} | base64 -d")).to.equal(password);
  });

  it("finds the encryption key through the declared manifest if the API server's has been moved away", async () => {
    await kubectl("-n shop delete secret db");
    const manifest = "/etc/kubernetes/manifests/kube-apiserver.yaml";
    await host.run(`systemctl stop kubelet && mv ${manifest} /root/`);
    try {
      await undelete(0, "secret/db", "-n", "shop", "--from", "history", "--yes");
    } finally {
      await host.run(`mv /root/kube-apiserver.yaml ${manifest} && systemctl start kubelet`);
    }
    await expectShop(kubectl, "shop", original);
  });

  it("has lost no write that was made elsewhere in the meantime", async () => {
    await (writer ?? expect.fail("no writer")).expectNoLoss(lab.etcdctl, lab.hosts);
  });
});
