// A real kubeadm node that its owner changes after the capture, and upgrades that are declared.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { type Built, buildUpgrade } from "./binaries";
import { keysDigestOf, writeKeysThrough } from "./etcd-lab";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";
import { declareImages, kubernetesAt, provideRelease, newerRelease as release } from "./upgrade";

const manifests = "/etc/kubernetes/manifests";
const kubeadmConfig = "/etc/kubernetes-kubeadm.yaml";

describe("a real kubeadm node that is changed on purpose", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let project: Project;
  let isChanged = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, release: "1.33" }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
  });
  beforeEach(async () => {
    if (isChanged) await lab.reset();
    isChanged = true;
    project = await kubeadmProject(lab);
    declareStackedEtcd(project, lab);
    expectExit(await project.up(), 0);
  });
  afterEach(() => project?.remove());
  after(() => lab?.close());

  const sumOf = (pod: string): Promise<string> => host.run(`sha256sum ${manifests}/${pod}.yaml`);
  const updateCommand = (): string[] => ["capture", "--update", "--no-files", "--stack", project.stack, "--yes"];
  const captureUpdate = (): Promise<string> => project.succeed(...updateCommand());
  const payroll = (): Promise<string> => lab.kubectl("get secret payroll -o jsonpath={.data.a}");
  const waitFor = (what: string, condition: () => Promise<boolean>) =>
    waitUntil(what, condition, { deadlineMs: 300_000 });

  /** Runs a command that rewrites the API server's manifest, and waits for the new API server. */
  async function replaceApiServer(command: string): Promise<void> {
    const old = await host.run("pidof kube-apiserver");
    await host.run(command);
    await waitFor("a new API server runs", async () => (await host.run("pidof kube-apiserver")) !== old);
  }

  async function loseManifest(pod: string): Promise<void> {
    await host.run(`mv ${manifests}/${pod}.yaml /root/`);
    const list = `crictl ps -a -q --name '^${pod}$'`;
    await waitFor(`the containers of ${pod} are gone`, async () => (await host.run(list)) === "");
  }

  async function encryptPayroll(): Promise<void> {
    await replaceApiServer(fs.readFileSync(path.join(__dirname, "shell/enable-encryption.sh"), "utf8"));
    await lab.waitHealthy();
    await lab.kubectl("create secret generic payroll --from-literal=a=b");
    expect(await lab.etcdctl("get /registry/secrets/default/payroll | grep -ac k8s:enc:aescbc", host)).to.equal("1");
  }

  const provideUpgrade = async (context: Mocha.Context): Promise<void> =>
    provideRelease(host, labOrSkip<Built>(context, await buildUpgrade(release)).directory);
  const stacks = (): string => path.join(project.folder, "stacks");

  it("keeps encryption at rest, repairs the scheduler, and puts the flag back once it is declared", async () => {
    await encryptPayroll();
    const encrypting = await sumOf("kube-apiserver");
    await host.run(`sed -i 's/--leader-elect=/--leader-elec=/' ${manifests}/kube-scheduler.yaml`);

    expect(expectExit(await project.up(), 3))
      .to.contain("setting-not-revertible")
      .and.to.contain("capture --update");
    expect(await sumOf("kube-apiserver")).to.equal(encrypting);
    expect(await host.run(`cat ${manifests}/kube-scheduler.yaml`)).to.contain("--leader-elect=true");
    expect(await payroll()).to.equal("Yg==");

    await captureUpdate();
    expectExit(await project.up(), 0);
    await replaceApiServer(`kubeadm init phase control-plane apiserver --config ${kubeadmConfig}`);
    expect(await host.run(`cat ${manifests}/kube-apiserver.yaml`)).not.to.contain("encryption-provider");
    expectExit(await project.up(), 0);
    expect(await payroll()).to.equal("Yg==");
  });

  it("finds encryption at rest in etcd's data when the manifest and its containers are gone", async () => {
    await encryptPayroll();
    await loseManifest("kube-apiserver");
    const refusal = expectExit(await project.up(), 3);
    expect(refusal).to.contain("etcd's data shows that it ran with --encryption-provider");
    expectExit(await project.up("--accept", /guessed-setting-\w+/.exec(refusal)[0]), 3);
    expect(await payroll()).to.equal("Yg==");
    await captureUpdate();
    expectExit(await project.up(), 0);
  });

  it("is not downgraded after an upgrade with kubeadm", async function () {
    await provideUpgrade(this);
    await host.run(`sed 's/^kubernetesVersion: .*/kubernetesVersion: v${release}/' ${kubeadmConfig} > /root/new.yaml
/root/kubeadm init phase etcd local --config /root/new.yaml
/root/kubeadm init phase control-plane all --config /root/new.yaml`);
    await waitFor("the API server is upgraded", async () =>
      (await lab.kubectl("get --raw /version")).includes(release),
    );
    await lab.waitHealthy();
    const upgraded = await sumOf("*");

    expect(expectExit(await project.up(), 3))
      .to.contain("version-newer-than-declared")
      .and.to.contain("etcd-downgrade")
      .and.to.contain("capture --update")
      .and.not.to.contain("restore");
    expect(await sumOf("*")).to.equal(upgraded);

    // With its manifest and its containers gone, only etcd's database shows the version.
    await loseManifest("etcd");
    expect((await project.preview()).output)
      .to.contain("etcd 3.5 cannot start on data from etcd 3.6")
      .and.to.contain("has 3.6.5-0");
    expectExit(await project.up(), 3);
    await lab.waitHealthy();
    expect(await lab.etcdctl("endpoint status", host)).to.contain(" 3.6.");
    const repaired = await sumOf("*");

    // The API server has just restarted, and is adopted once it has stayed up.
    await waitFor("all is adopted", async () => (await project.run(...updateCommand())).exitCode === 0);
    expectExit(await project.up(), 0);
    expect(await sumOf("*")).to.equal(repaired);
    expectExit(await project.preview("--expect-no-changes"), 0);
  });

  it("is upgraded as declared: snapshot, etcd, API server, then the other components", async function () {
    await provideUpgrade(this);
    await writeKeysThrough(lab.etcdctl, host, 200);
    const keys = await keysDigestOf(lab.etcdctl, host);
    const before = await sumOf("*");
    declareImages(stacks(), { etcd: "3.6.5-0", ...kubernetesAt("v1.35.0") });
    expect(expectExit(await project.up(), 3)).to.contain("upgrade-skips-minor");
    expect(await sumOf("*")).to.equal(before);

    declareImages(stacks(), kubernetesAt(`v${release}`));
    expect((await project.preview()).output).not.to.contain("could not check the kubelet's version skew");
    expectExit(await project.up(), 0);
    const written = await host.run(`ls -1tr /var/lib/etcd-snapshots/*.db ${manifests}/*.yaml`);
    const order = written.split("\n").map((file) => (file.endsWith(".db") ? "snapshot" : path.basename(file, ".yaml")));
    expect(order).to.deep.equal(["snapshot", "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"]);
    await lab.waitHealthy();
    expect(await lab.kubectl("get --raw /version")).to.contain(release);
    expect(await lab.etcdctl("endpoint status", host)).to.contain(" 3.6.");
    expect(await keysDigestOf(lab.etcdctl, host)).to.equal(keys);
    expectExit(await project.preview("--expect-no-changes"), 0);
  });
});
