// Deliberate changes to the files of three real kubeadm nodes, while a client writes to etcd.

import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { podStableAfterSeconds } from "../../../src/nodes/plan/pod-stability";
import { AdoptedCluster } from "./adopted-cluster";
import { type Built, buildUpgrade, installKubernetes } from "./binaries";
import { runScript } from "./causes/run-script";
import { CountingWriter } from "./counting-writer";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { logCommand } from "./project";

const release = "1.34.3";
const keyDirectory = "/etc/kubernetes/enc";
const [oldKey, newKey] = ["old", "new"].map((name) => ({ name, secret: randomBytes(32).toString("base64") }));
const encryptionFlags = {
  "encryption-provider-config": `${keyDirectory}/enc.yaml`,
  "encryption-provider-config-automatic-reload": "true",
};

describe("the files of three adopted kubeadm nodes", function () {
  this.timeout(45 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  let writer: CountingWriter;

  const onAll = (script: string) => Promise.all(lab.hosts.map((host) => runScript(host, script)));
  const sums = () =>
    onAll("find /etc/kubernetes /var/lib/kubelet/*.{yaml,env} /etc/containerd -type f | sort | xargs sha256sum");
  const slowly = { deadlineMs: 360_000, everyMs: 3000 };

  function writeKeys(host: LabHost, keys: readonly object[]): Promise<string> {
    const resources = [{ resources: ["secrets"], providers: [{ aescbc: { keys } }, { identity: {} }] }];
    const input = JSON.stringify({
      apiVersion: "apiserver.config.k8s.io/v1",
      kind: "EncryptionConfiguration",
      resources,
    });
    return host.run(`umask 077; mkdir -p ${keyDirectory}; cat > ${keyDirectory}/enc.yaml`, { input });
  }

  /** Tells kubeadm too, so that an upgrade keeps the flags. */
  async function enableEncryption(): Promise<void> {
    const flags = Object.entries(encryptionFlags);
    const apiServer = JSON.stringify({
      extraArgs: flags.map(([name, value]) => ({ name, value })),
      extraVolumes: [{ name: "enc", hostPath: keyDirectory, mountPath: keyDirectory, readOnly: true }],
    });
    await lab.kubectl(`-n kube-system get configmap kubeadm-config -o yaml |
      sed 's#apiServer: {}#apiServer: ${apiServer}#' | kubectl --kubeconfig /etc/kubernetes/admin.conf replace -f -`);
    expect(await lab.kubectl("-n kube-system get configmap kubeadm-config -o yaml")).to.contain(keyDirectory);
    await Promise.all(lab.hosts.map((host) => writeKeys(host, [oldKey])));
    await onAll(`systemctl stop kubelet; kill_programs kube-apiserver
      mount_into kube-apiserver ${keyDirectory} ${flags.map(([name, value]) => `--${name}=${value}`).join(" ")}
      systemctl start kubelet`);
    // Until the kubelets report again, the API says that the pods which lost their API server are ready.
    await onAll('for port in 6443 10257 10259; do wait_for 300 bash -c ": < /dev/tcp/127.0.0.1/$port"; done');
    await lab.waitHealthy();
    await lab.kubectl("create secret generic payroll --from-literal=a=b");
  }

  before(async function () {
    this.timeout(openTimeoutMs + 15 * 60_000);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3, release: "1.33" }));
    await enableEncryption();
    cluster = await AdoptedCluster.of(lab);
  });
  beforeEach(function () {
    logCommand(`# ${this.currentTest?.title}\n`);
    writer = new CountingWriter(lab.hosts, undefined, 500);
  });
  afterEach(() => writer?.stop());
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  async function expectNoLoss(): Promise<void> {
    await cluster.expectWorking();
    for (const host of lab.hosts)
      expect(await lab.kubectl("get secret payroll -o jsonpath={.data.a}", host)).to.equal("Yg==");
    await writer.expectNoLoss(lab.etcdctl, lab.hosts);
  }

  async function expectNothingReverted(): Promise<void> {
    const before = await sums();
    const { output } = await cluster.run("up", "--yes", "--skip-preview");
    expect(await sums(), output).to.deep.equal(before);
    expect(output).to.contain("capture --update");
  }

  async function takeIn(): Promise<void> {
    const before = await sums();
    // A pod that has just restarted is adopted once it has stayed up.
    await waitUntil("all is adopted", () => cluster.expect(0, "capture", "--update", "-s", "prod", "--yes"), slowly);
    await cluster.expect(0, "up", "--yes", "--skip-preview");
    expect(await sums()).to.deep.equal(before);
  }

  it("take a bad declared kubelet configuration back from the one node that it reached", async () => {
    const declared = cluster.files().find((file) => file.endsWith("kubelet/config.yaml")) ?? expect.fail("no file");
    const good = fs.readFileSync(declared, "utf8");
    const traces = () => onAll("stat -c %z $kubelet_config; pidof kubelet");
    const [before, tracesBefore] = [await sums(), await traces()];
    fs.writeFileSync(declared, `${good}maxPods: -1\n`);
    try {
      const { exitCode, output } = await cluster.run("up", "--yes");
      expect(exitCode, output).not.to.equal(0);
      expect(output.split("\n").slice(-12).join("\n")).to.contain("maxPods");
      await cluster.expect(3, "up", "--yes", "--skip-preview");
    } finally {
      fs.writeFileSync(declared, good);
    }
    expect((await traces()).filter((trace, index) => trace !== tracesBefore[index])).to.have.length(1);
    expect(await sums()).to.deep.equal(before);
    await cluster.expect(0, "up", "--yes", "--skip-preview");
    await expectNoLoss();
  });

  it("keep a rotated encryption key, and never get the old one back", async () => {
    const [first, second, last] = lab.hosts;
    // An API server reads the file once a minute.
    const rotate = async (keys: readonly object[], hosts = lab.hosts) => {
      await Promise.all(hosts.map((host) => writeKeys(host, keys)));
      await onAll(`is_loaded() {
          kubectl get --raw /metrics | awk -v written="$(stat -c %Y ${keyDirectory}/enc.yaml)" '
            /^apiserver_encryption_config.*last_timestamp_seconds.*success/ { loaded = $2 + 0 }
            END { exit loaded < written + 0 }' || { sleep 4; false; }
        }
        wait_for 180 is_loaded`);
    };
    await writeKeys(first, [oldKey, newKey]);
    await expectNothingReverted();
    await rotate([oldKey, newKey], lab.hosts.slice(1));
    await rotate([newKey, oldKey]);
    await runScript(first, "kubectl get secrets -A -o json | kubectl replace -f -");
    expect(await lab.etcdctl("get /registry/secrets/default/payroll | grep -ac aescbc:v1:new", first)).to.equal("1");
    await rotate([newKey]);
    await expectNothingReverted();

    // The backup has the declared file, which cannot read the Secrets any more.
    await last.run(`mv ${keyDirectory}/enc.yaml /root/`);
    await cluster.run("up", "--yes", "--skip-preview");
    expect((await last.ssh(`cat ${keyDirectory}/enc.yaml`)).stdout).not.to.contain(oldKey.secret);

    // A reload does not prove the file, so the next step is to restart the API servers that have it.
    const capture = () => cluster.run("capture", "--update", "-s", "prod", "--yes");
    expect((await capture()).output).to.contain("restart the API server");
    for (const host of [first, second])
      await runScript(
        host,
        `restarting kube-apiserver kill -KILL "$(pidof kube-apiserver)"
        wait_for 300 kubectl --server https://${host.address}:6443 get --raw /readyz
        sleep ${podStableAfterSeconds + 15}`,
      );
    await lab.waitHealthy();
    await capture();
    await cluster.expect(0, "up", "--yes", "--skip-preview");
    await last.run(`cmp ${keyDirectory}/enc.yaml /root/enc.yaml`);
    for (const file of [...cluster.files(), ...cluster.files(cluster.stateDirectory)])
      expect(fs.readFileSync(file, "utf8").includes(newKey.secret), file).to.equal(false);
    await expectNoLoss();
  });

  it("keep what kubeadm upgrade and a new kubelet package have changed", async function () {
    // No API server starts without the file that a failure of the previous test leaves aside.
    await onAll(`test -e ${keyDirectory}/enc.yaml || cp -p /root/enc.yaml ${keyDirectory}/`);
    const images = labOrSkip<Built>(this, await buildUpgrade(release)).directory;
    const programs = labOrSkip<Built>(this, await installKubernetes(release)).directory;
    for (const host of lab.hosts) {
      fs.cpSync(images, path.join(host.diskDirectory, "root/new"), { recursive: true });
      fs.copyFileSync(path.join(programs, "kubelet"), path.join(host.diskDirectory, "root/new/kubelet"));
      // The lab has no registry.
      await runScript(
        host,
        `for image in /root/new/*.tar; do ctr -n k8s.io images import $image; rm $image; done
        echo '127.0.0.1 registry.k8s.io dl.k8s.io' >> /etc/hosts`,
      );
    }
    const [first, ...others] = lab.hosts;
    const upgrade = "/root/new/kubeadm upgrade";
    await runScript(first, `${upgrade} apply v${release} --yes --skip-phases preflight,addon`);
    await expectNothingReverted();
    for (const host of others) await runScript(host, `${upgrade} node --skip-phases preflight,addon`);
    await takeIn();

    // Only the new kubelet knows this feature gate.
    await onAll(`mv /root/new/kubelet /usr/bin/kubelet
      echo KUBELET_EXTRA_ARGS=--feature-gates=EnvFiles=true > /etc/default/kubelet
      echo 'maxPods: 120' >> $kubelet_config; systemctl restart kubelet`);
    await cluster.expectWorking();
    await expectNothingReverted();
    await takeIn();
    await onAll("grep EnvFiles /etc/default/kubelet");
    expect(await lab.kubectl("get --raw /version")).to.contain(release);
    await expectNoLoss();
  });
});
