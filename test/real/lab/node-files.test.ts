// Damages the files of a real kubeadm node that `init` has adopted. Each case names the public reports that it is modelled on.

import * as fs from "node:fs";
import { expect } from "chai";
import { acceptWords } from "../../printed-ids";
import { AdoptedCluster } from "./adopted-cluster";
import { dropIns } from "./causes/outage";
import { runScript } from "./causes/run-script";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { follow } from "./printed-steps";
import { logCommand } from "./project";

const policy = "/etc/kubernetes/audit/policy.yaml";
const enableAudit = `mkdir /etc/kubernetes/audit
  printf '%s\\n' 'apiVersion: audit.k8s.io/v1' 'kind: Policy' 'rules:' '- level: None' > ${policy}
  stop_control_plane
  mount_into kube-apiserver /etc/kubernetes/audit --audit-policy-file=${policy} --audit-log-path=-
  systemctl start kubelet`;

describe("the files of an adopted kubeadm node", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let cluster: AdoptedCluster;
  let isBroken = false;

  const shell = (text: string) => runScript(host, text);
  async function adopt(): Promise<void> {
    await shell(enableAudit);
    await lab.waitHealthy();
    await lab.kubectl("create secret generic before-backup");
    cluster = await AdoptedCluster.of(lab);
    await lab.kubectl("create secret generic after-backup");
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    [host] = lab.hosts;
    await adopt();
  });
  // A case continues on the node that the previous case has repaired.
  beforeEach(async function () {
    logCommand(`# ${this.currentTest?.title}\n`);
    if (!isBroken) return;
    cluster.remove();
    await lab.reset();
    await adopt();
  });
  afterEach(function () {
    isBroken = this.currentTest?.state === "failed";
    if (isBroken) logCommand(`failed: ${this.currentTest?.err?.message.slice(0, 300)}\n`);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  async function expectDrift(...words: readonly string[]): Promise<string> {
    const { exitCode, output } = await cluster.run("preview", "--expect-no-changes");
    expect(exitCode, output).not.to.equal(0);
    for (const word of words) expect(output).to.contain(word);
    return output;
  }

  async function reboot(): Promise<void> {
    await host.powerOff();
    await host.powerOn();
  }

  const doctorSays = (pattern: RegExp) =>
    waitUntil(`doctor says ${pattern}`, async () => pattern.test((await cluster.run("doctor", "-s", "prod")).output), {
      deadlineMs: 90_000,
      everyMs: 4000,
    });

  async function expectRecovered(secret = "after-backup"): Promise<void> {
    await cluster.expectWorking();
    await lab.kubectl(`get secret ${secret}`);
  }

  async function repair(): Promise<string> {
    const output = await cluster.expect(0, "up", "--yes");
    await expectRecovered();
    return output;
  }

  /** Expects `up` to refuse, and returns the first command in its output that matches. */
  async function refusedWith(pattern: RegExp): Promise<string> {
    const output = await cluster.expect(3, "up", "--yes");
    expect(output).not.to.contain("capture --update");
    const commands = [...output.matchAll(/`(quorate [^`]+)`/g)].map(([, command]) => command);
    return commands.find((command) => pattern.test(command)) ?? expect.fail(`no ${pattern} in:\n${output}`);
  }

  it("stay off the project and its state if they are keys", async () => {
    const keys = await shell("sed -sn 3p $pki/*.key $pki/etcd/*.key; sed -n 's/.*client-key-data: //p' $KUBECONFIG");
    for (const file of [...cluster.files(), ...cluster.files(cluster.stateDirectory)])
      for (const key of keys.split("\n")) expect(fs.readFileSync(file, "utf8").includes(key), file).to.equal(false);
  });

  it("are repaired before the reboot, when six of them would be fatal", async () => {
    await shell(`sed -i 's#^staticPodPath: .*#staticPodPath: /nowhere#' $kubelet_config
      echo KUBELET_EXTRA_ARGS=--network-plugin=cni > /etc/default/kubelet
      echo 'broken = [' >> /etc/containerd/config.toml
      rm ${dropIns}/10-kubeadm.conf $pki/sa.key
      : > /etc/kubernetes/scheduler.conf`);
    expect(
      await expectDrift(
        "staticPodPath",
        "default/kubelet",
        "config.toml",
        "10-kubeadm.conf",
        "sa.key",
        "scheduler.conf",
      ),
    ).to.contain("not loaded");
    // No error shows yet that the kubelet rejects the flag.
    const output = await cluster.expect(3, "up", "--yes");
    expect(new Set(output.match(/(?<=not reverting )\S+/g))).to.deep.equal(new Set(["/etc/default/kubelet"]));
    await cluster.expect(0, "up", "--yes", ...acceptWords(output));
    await reboot();
    await expectRecovered();
  });

  // kubernetes/kubernetes issues 65863 and 73779
  it("get back the kubelet's configuration", async () => {
    await shell("keep $kubelet_config; rm $kubelet_config");
    await expectDrift("/var/lib/kubelet/config.yaml");
    await reboot();
    await doctorSays(/kubelet\/config\.yaml/);
    await repair();
    await shell("cmp $kubelet_config /root/kept/config.yaml");
  });

  // rancher/rke2 issue 3813
  it("get back an audit policy that has a YAML error", async () => {
    await shell(`keep ${policy}; printf '%s\\n' '- level: Metadata' ' verbs: [delete]' >> ${policy}`);
    await expectDrift(policy);
    await cluster.expect(0, "rehearse", "--stack", "prod");
    await reboot();
    await doctorSays(/policy\.yaml.*line \d/);
    await repair();
    await shell(`cmp ${policy} /root/kept/policy.yaml`);
  });

  // kubernetes/kubeadm issue 581
  it("get a new certificate for the API server, with the same names", async () => {
    const names = () =>
      shell("openssl x509 -in $pki/apiserver.crt -noout -ext subjectAltName | tr -d ' ' | tr , '\\n' | sort");
    const before = await names();
    await shell("rm $pki/apiserver.{crt,key}");
    await expectDrift("apiserver.crt");
    await reboot();
    await doctorSays(/apiserver\.crt/);
    await repair();
    expect(await names()).to.equal(before);
  });

  it("get back a CA that was extended under a name with another encoding", async () => {
    await shell(`keep $pki/ca.crt
      openssl req -x509 -days 7300 -key $pki/ca.key -subj /CN=kubernetes -out $pki/ca.crt
      wait_for 90 sh -c 'kubectl get --raw /api 2>&1 | grep -q "must be logged in"'`);
    await expectDrift("ca.crt");
    await repair();
    await shell("cmp $pki/ca.crt /root/kept/ca.crt");
  });

  // kubernetes/kubernetes issues 55596 and 129364
  it("lose the broken copy of a manifest, and its pod", async () => {
    await shell(`systemctl stop kubelet
      sed -i s/--authorization-mode=/--authorization-modes=/ $manifests/kube-apiserver.yaml
      sed -i.bak s/--authorization-modes=/--authorization-mode=/ $manifests/kube-apiserver.yaml`);
    await expectDrift("kube-apiserver.yaml.bak");
    await reboot();
    await shell("wait_for 90 sh -c 'grep -r authorization-modes /var/log/pods'");
    await doctorSays(/kube-apiserver\.yaml\.bak/);
    await repair();
  });

  // kubernetes/kubernetes issue 127334, kubernetes/kubeadm issue 2015
  it("get back their CAs from the backup after the PKI was regenerated", async () => {
    await shell("keep $pki; rm -r $pki; kubeadm init phase certs all --config /etc/kubernetes-kubeadm.yaml");
    await expectDrift("ca.crt");
    await reboot();
    await shell("wait_for 90 pidof kube-apiserver");
    await doctorSays(/replaced/);
    const sums = () => shell("find /etc/kubernetes -type f | sort | xargs sha256sum");
    const before = await sums();
    const command = await refusedWith(/^quorate restore/);
    expect(await sums()).to.equal(before);
    await follow(command, cluster, host);
    await repair();
    await shell(
      "for file in ca.crt ca.key etcd/ca.crt front-proxy-ca.crt sa.key; do cmp $pki/$file /root/kept/pki/$file; done",
    );
  });

  // etcd-io/website issue 788
  it("get back etcd's manifest after half a restore", async () => {
    await shell(`old=$(pidof etcd)
      lab_etcdctl snapshot save /root/half.db
      /opt/lab-tools/etcdutl snapshot restore /root/half.db --data-dir /var/lib/etcd-restored
      sed -e 's#--data-dir=/var/lib/etcd$#&-restored#' -e 's#^      path: /var/lib/etcd$#&-restored#' $manifests/etcd.yaml > /root/new.yaml
      mv /root/new.yaml $manifests/etcd.yaml
      wait_for 90 test ! -d /proc/$old
      wait_for 90 lab_etcdctl endpoint health
      kill_programs kube-apiserver`);
    await doctorSays(/etcd-data-not-mounted/);
    expect(await repair()).not.to.contain("capture --update");
  });

  // kubernetes/kubernetes issue 88574
  it("get back etcd's data from a renamed member directory", async () => {
    // An earlier repair has set --initial-cluster-state=existing, with which etcd would not start empty.
    await shell(`stop_control_plane; sed -i /--initial-cluster-state/d $manifests/etcd.yaml
      mv /var/lib/etcd/member{,.bak}; systemctl start kubelet
      wait_for 120 kubectl --kubeconfig /etc/kubernetes/super-admin.conf get namespace kube-system`);
    await doctorSays(/member\.bak/);
    await follow(await refusedWith(/member\.bak/), cluster, host);
    await repair();
  });

  // kubernetes/kubeadm issue 673
  it("come back with etcd's data after kubeadm reset", async () => {
    await shell("rm -rf /var/lib/etcd-* /var/lib/etcd.*; kubeadm reset -f");
    await doctorSays(/kubeadm reset/);
    const command = await refusedWith(/^quorate restore( |$)/);
    await shell("test ! -e /var/lib/etcd/member; test ! -e $manifests/etcd.yaml");
    await follow(command, cluster, host);
    await expectRecovered("before-backup");
    await cluster.expect(0, "up", "--yes");
  });
});
