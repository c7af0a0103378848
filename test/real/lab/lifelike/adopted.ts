// A lifelike lab that `quorate init` has adopted under the eyes of a witness, and the events that its tests share.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { AdoptedCluster } from "../adopted-cluster";
import { signCertificates } from "../kubeadm-etcd";
import type { SavedCluster } from "../kubeadm-lab";
import type { KubernetesRelease } from "../kubeadm-releases";
import { type LabHost, type LifelikeLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "../lab";
import { logCommand } from "../project";
import { Witness } from "../witness/witness";

/** A lab on a slow machine answers late. */
export const patient = ["--probe-timeout", "40"];

/** Continues with the disks and the project of an earlier run. */
interface Resumption {
  readonly release: KubernetesRelease;
  readonly projectFolder: string;
  /** Fills `projectFolder`, and returns the directory of the saved disks, if there are any. */
  restore(): SavedCluster | undefined;
  afterBoot(host: LabHost): Promise<void> | undefined;
}

/** Opens the lab in the hooks of the calling `describe`. One witness sees all of its tests, so each needs the earlier ones to pass. */
export class AdoptedLifelikeLab {
  lab!: LifelikeLab;
  cluster!: AdoptedCluster;
  witness!: Witness;

  constructor(nodes: 1 | 3, resumption?: Pick<Resumption, "release"> & Partial<Resumption>) {
    const site = this;
    let hasFailed = false;
    before(async function () {
      this.timeout(openTimeoutMs);
      const saved = resumption?.restore?.();
      const from = saved === undefined ? undefined : { ...saved, afterBoot: resumption.afterBoot };
      site.lab = labOrSkip(this, await openKubeadmLab({ nodes, lifelike: true, from, release: resumption?.release }));
      site.witness = await Witness.start(site.lab);
      site.cluster = await AdoptedCluster.of(site.lab, resumption?.projectFolder);
    });
    beforeEach(function () {
      if (hasFailed) throw new Error("an earlier test has left the cluster in an unknown state");
      logCommand(`# ${this.currentTest?.title}\n`);
    });
    afterEach(function () {
      hasFailed ||= this.currentTest?.state === "failed";
    });
    after(async () => {
      await site.witness?.stop();
      site.cluster?.remove();
      await site.lab?.close();
    });
  }

  host(index: number): LabHost {
    return this.lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  }

  /** Expects a satisfied witness, and then that Quorate sees no drift and no problem. */
  async expectAllWell(): Promise<void> {
    await this.witness.expectSatisfied();
    await this.lab.waitHealthy();
    // Up to four hosts share the cores of one machine.
    const patient = ["--probe-timeout", "40"];
    await this.cluster.expect(0, "preview", "--expect-no-changes", ...patient);
    await this.cluster.expect(0, "doctor", ...patient);
  }

  /** Runs `up --yes`, which must end every fault and harm nothing. It may hold reverts. */
  async expectRepaired(): Promise<void> {
    const { exitCode, output } = await this.cluster.run("up", "--yes", "--skip-preview", ...patient);
    await this.witness.expectSatisfied();
    const left = await this.findLeft();
    const unexpected = left.filter((code) => code !== "revert-needs-consent");
    expect(unexpected, output).to.deep.equal([]);
    expect(exitCode, output).to.equal(left.length > 0 ? 3 : 0);
  }

  /** Returns the reasons of a preview's blockers, and the kinds of its faults other than working changes. */
  async findLeft(): Promise<readonly string[]> {
    const { output } = await this.cluster.run("preview", "--json", ...patient);
    const { blockers, findings } = JSON.parse(output.slice(output.indexOf("{")));
    // An upgraded pod's manifest is not classified.
    const isChange = ({ kind, difference }) =>
      difference ? difference === "working-change" : kind === "manifest-differs";
    const faults = findings.filter((finding) => finding.severity === "fault" && !isChange(finding));
    return [...blockers.map(({ reason }) => reason), ...faults.map(({ kind }) => kind)];
  }

  /** Cuts the power of these nodes and boots them. Returns when each kubelet has started its last static pod. */
  async reboot(...hosts: readonly LabHost[]): Promise<void> {
    await Promise.all(hosts.map((host) => host.powerOff()));
    await Promise.all(hosts.map((host) => host.powerOn()));
    for (const host of hosts)
      await waitUntil(
        `${host.name} runs its pods`,
        () => host.run("pidof keepalived && pidof haproxy && pidof workload"),
        { deadlineMs: 180_000, everyMs: 1000 },
      );
  }

  /** Updates containerd with dpkg on every control-plane node. */
  async updatePackage(): Promise<void> {
    const input = readFileSync(join(__dirname, "../shell/update-package.sh"), "utf8");
    for (const host of this.lab.hosts) {
      const describe = async () =>
        (await host.run("cd /usr/bin; md5sum containerd; wc -c containerd; containerd --version")).split("\n");
      const [sum, ...sizeAndVersion] = await describe();
      await host.run("bash -s", { input });
      const [newSum, ...rest] = await describe();
      expect(newSum).not.to.equal(sum);
      expect(rest).to.deep.equal(sizeAndVersion);
    }
  }

  /** Replaces every control-plane certificate by an expired one, and reboots, so that every program has loaded it. */
  async expireCertificates(): Promise<void> {
    // A kubelet rotates its own certificate. With an expired one, it would start no pod.
    const rotated = "/var/lib/kubelet/pki/kubelet-client-current.pem";
    for (const host of this.lab.hosts) {
      const valid = await host.run(`cat ${rotated}`);
      await signCertificates(host, "expired");
      await host.writeFile(rotated, `${valid}\n`, "600");
    }
    await this.reboot(...this.lab.hosts);
  }
}
