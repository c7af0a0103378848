// Several faults at once on a real kubeadm node. `doctor`, `preview` and `up` give the same next step, and it works as printed.

import { expect } from "chai";
import { AdoptedCluster } from "./adopted-cluster";
import { signCertificates } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { follow } from "./printed-steps";

const config = "--config /etc/kubernetes-kubeadm.yaml";

describe("the next step on an adopted kubeadm node", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let cluster: AdoptedCluster;
  let keys: string;

  const readKeys = () => host.run("cd /etc/kubernetes/pki; sha256sum *ca.* etcd/ca.* sa.*");
  const readFiles = () => host.run("find /etc/kubernetes -type f | sort | xargs sha256sum");

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    [host] = lab.hosts;
    await lab.kubectl("create secret generic before-backup");
    cluster = await AdoptedCluster.of(lab);
    keys = await readKeys();
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  /** Returns the command that all three advise first. `up` must have changed nothing. */
  async function agreedCommand(): Promise<string> {
    const files = await readFiles();
    const outputs = [await cluster.expect(2, "doctor"), await cluster.expect(3, "preview")];
    const { next, steps } = JSON.parse(await cluster.expect(3, "up", "--yes", "--json"));
    expect([steps, await readFiles()]).to.deep.equal([[], files]);
    const command = /`(quorate [^`]+)`/.exec(next.nextStep)?.[1] ?? expect.fail(next.nextStep);
    for (const output of outputs) {
      // The heading is left out if there is only one next step.
      const steps = output.match(/^Do this first.*\n.*/gm) ?? output.match(/^ *next: .*/gm);
      expect([...new Set(steps.map((step) => /`([^`]+)`/.exec(step)?.[1]))], output).to.deep.equal([command]);
      expect(output).not.to.match(/--files-only|kubeadm certs renew/);
    }
    return command;
  }

  async function expectRecovered(): Promise<void> {
    expect(await readKeys()).to.equal(keys);
    await cluster.expectWorking();
    await lab.kubectl("get secret before-backup");
    await cluster.expect(0, "up", "--yes", "--skip-preview");
  }

  // kubernetes/kubernetes issue 88205
  it("restores the data and the keys together after kubeadm reset and kubeadm init", async () => {
    const skipped = "--skip-phases=addon/coredns,addon/kube-proxy,show-join-command --ignore-preflight-errors=all";
    await host.run(`kubeadm reset -f && kubeadm init ${config} ${skipped}`, { timeoutMs: 300_000 });
    const command = await agreedCommand();
    expect(command).to.match(/^quorate restore .*--files replace/);
    await follow(command, cluster, host);
    await expectRecovered();
  });

  it("puts a replaced CA back and renews the expired certificates", async () => {
    await signCertificates(host, "expired");
    await host.run(`rm /etc/kubernetes/pki/front-proxy-ca.*; kubeadm init phase certs front-proxy-ca ${config}`);
    await follow(await agreedCommand(), cluster, host);
    await expectRecovered();
  });
});
