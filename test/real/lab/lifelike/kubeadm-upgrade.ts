// The real `kubeadm upgrade` on a lifelike lab whose encryption and audit log kubeadm does not know of, and an operator who only runs
// `up --yes` and the printed commands.

import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { type Built, buildUpgrade } from "../binaries";
import { runScript } from "../causes/run-script";
import { type LabHost, labOrSkip, openTimeoutMs, waitUntil } from "../lab";
import { follow, printedCommands } from "../printed-steps";
import { logCommand } from "../project";
import { newerImages, newerRelease, provideRelease } from "../upgrade";
import { AdoptedLifelikeLab } from "./adopted";

const manifests = "/etc/kubernetes/manifests";
const script = readFileSync(join(__dirname, "../shell/stop-at.pl"), "utf8");

/** After this many printed steps, the case is a dead end. */
const roundsMax = 4;

/** A moment of an upgrade, and a pattern for kubeadm's output until then. */
export interface Moment {
  readonly name: string;
  readonly pattern: string;
}

const afterManifestOf = (pod: string): Moment => ({
  name: `after the manifest of ${pod}`,
  pattern: `Moving new manifest to "${manifests}/${pod}.yaml".*Waiting for the kubelet`,
});

/** In kubeadm's order. The lab's addons are not kubeadm's, so the phases after bootstrap-token change nothing. */
export const moments = {
  preflight: { name: "in its preflight checks", pattern: "Running preflight checks" },
  certificates: { name: "among etcd's certificates", pattern: "Renewing etcd-server certificate" },
  etcd: afterManifestOf("etcd"),
  apiServer: afterManifestOf("kube-apiserver"),
  controllerManager: afterManifestOf("kube-controller-manager"),
  scheduler: afterManifestOf("kube-scheduler"),
  uploadConfig: { name: "between its two ConfigMaps", pattern: 'Creating a ConfigMap "kubelet-config"' },
  kubeletConfig: { name: "among the kubelet's files", pattern: "Writing kubelet environment file" },
  bootstrapToken: { name: "among the bootstrap token's rules", pattern: "Configuring bootstrap token" },
} as const satisfies Record<string, Moment>;

/** Opens the lab in the hooks of the calling `describe`. Each test continues the upgrade where the previous one left it. */
export class UpgradedLab {
  readonly site: AdoptedLifelikeLab;

  constructor(nodes: 1 | 3) {
    let release: Built;
    before(async function () {
      this.timeout(openTimeoutMs);
      release = labOrSkip<Built>(this, await buildUpgrade(newerRelease));
    });
    const site = new AdoptedLifelikeLab(nodes, { release: "1.33" });
    this.site = site;
    before(async function () {
      this.timeout(openTimeoutMs);
      await Promise.all(site.lab.hosts.map((host) => provideRelease(host, release.directory)));
      // The printed commands have no --probe-timeout, and the hosts share the cores of one machine.
      await site.cluster.expect(0, "config", "set", "quorate:probeTimeoutSeconds", "40");
      const isKnown = ({ name }) => !/^(enc|audit)/.test(name);
      await configureKubeadm(site, ({ apiServer }) => {
        apiServer.extraArgs = apiServer.extraArgs.filter(isKnown);
        apiServer.extraVolumes = apiServer.extraVolumes.filter(isKnown);
      });
      if (nodes === 1) await extendGracePeriod(site);
    });
  }

  /** Runs kubeadm until the moment, and leaves its process stopped. Without a moment, it runs to its end. */
  async upgrade(host: LabHost, moment?: Moment): Promise<void> {
    const isUpgraded = (await this.imagesOf(host)).every((image) => Object.values(newerImages).includes(image));
    const skipped = [...(moment === moments.preflight ? [] : ["preflight"]), ...(isUpgraded ? ["control-plane"] : [])];
    const command = host === this.site.host(0) ? `apply v${newerRelease} --yes` : "node";
    await host.writeFile("/root/stop-at.pl", script);
    // The load balancer drops an API server that cannot read Secrets, and kubeadm would then get no further on a single node.
    await host.run(
      `sed 's#server: .*#server: https://${host.address}:6443#' /etc/kubernetes/admin.conf > /root/own.conf`,
    );
    // kubeadm 1.34 removes this annotation before it writes the file that replaces it, and cannot start again if it is killed in between.
    const socket = "kubeadm.alpha.kubernetes.io/cri-socket=unix:///run/containerd/containerd.sock";
    await host.run(
      `test -e /var/lib/kubelet/instance-config.yaml || kubectl --kubeconfig /root/own.conf annotate --overwrite node ${host.name} ${socket}`,
    );
    const options = `--skip-phases=${skipped} --kubeconfig /root/own.conf --ignore-preflight-errors=all`;
    const line = `perl /root/stop-at.pl '${moment?.pattern ?? ""}' /root/kubeadm upgrade ${command} ${options}`;
    logCommand(`${host.name}# ${line}\n${await host.run(line, { timeoutMs: 600_000 })}\n\n`);
  }

  /** Fails if kubeadm has already ended. */
  async kill(host: LabHost): Promise<void> {
    await runScript(host, 'pid=$(pidof kubeadm); kill -KILL "$pid"; wait_for 30 test ! -d "/proc/$pid"');
  }

  async killAt(host: LabHost, moment: Moment): Promise<void> {
    await this.upgrade(host, moment);
    await this.kill(host);
  }

  /** Returns the image tags in the manifests, in the order of an upgrade. */
  async imagesOf(host: LabHost): Promise<readonly string[]> {
    const files = Object.keys(newerImages).map((pod) => `${pod}.yaml`);
    return (await host.run(`cd ${manifests} && sed -n 's/^ *image: .*://p' ${files.join(" ")}`)).split("\n");
  }

  /** Waits until the cluster runs on etcd 3.6, whose data 3.5 cannot read. */
  async awaitNewEtcdData(host: LabHost): Promise<void> {
    const isNew = `curl -s http://127.0.0.1:2381/metrics | grep -q 'cluster_version=.3.6.} 1'`;
    await runScript(host, `is_new() { ${isNew}; }; wait_for 240 is_new`);
  }

  /** Puts back the etcd manifest that kubeadm has saved, and waits until the kubelet has stopped the newer etcd. */
  async rollBackEtcd(host: LabHost): Promise<void> {
    await runScript(
      host,
      `old=$(pidof etcd)
      cp "$(ls -t /etc/kubernetes/tmp/kubeadm-backup-manifests-*/etcd.yaml | head -n 1)" $manifests/
      wait_for 120 test ! -d "/proc/$old"`,
    );
  }

  up() {
    return this.site.cluster.runBriefly("up", "--yes", "--skip-preview");
  }

  /** Runs `up` and the commands of its first instruction until `up` succeeds. Accepts no risk. */
  async followAdvice(): Promise<void> {
    const { lab, cluster } = this.site;
    for (let round = 0; ; round += 1) {
      const { exitCode, output } = await this.up();
      if (exitCode === 0) return;
      expect(round, `a dead end:\n${output}`).to.be.below(roundsMax);
      // The only advice of a result has no heading.
      const [, where = "", step] = /^Do this first(?: \(([\w-]+))?.*:\n(.*)/m.exec(output) ?? [];
      const commands = printedCommands((step === undefined ? output : `next: ${step}`).replace(/; if .*/g, ""));
      // The next round runs `up`.
      for (const command of commands.filter((one) => !/^quorate up( --cwd \S+)?$/.test(one))) {
        expect(command, output).not.to.contain("--accept");
        await follow(command, cluster, lab.hosts.find(({ name }) => name === where) ?? this.site.host(0));
      }
    }
  }

  /** Follows the advice. Expects every version in the manifests to stay, and the cluster to work with the site's settings. */
  async expectRecovery(): Promise<void> {
    const images = () => Promise.all(this.site.lab.hosts.map((host) => this.imagesOf(host)));
    const written = await images();
    await this.followAdvice();
    expect(await images()).to.deep.equal(written);
    await this.expectWorking();
  }

  /** Expects a satisfied witness, and that each API server encrypts and audits a new Secret. */
  async expectWorking(): Promise<void> {
    const { lab, witness } = this.site;
    await witness.expectSatisfied();
    for (const host of lab.hosts) {
      const name = `secret-${randomUUID()}`;
      await lab.kubectl(`create secret generic ${name} --from-literal=a=b --server https://${host.address}:6443`, host);
      expect(await lab.etcdctl(`get /registry/secrets/default/${name}`, host)).to.contain("k8s:enc:aescbc");
      await runScript(host, `wait_for 30 grep -q ${name} /var/log/kubernetes/audit/audit.log`);
    }
  }

  /** Expects `up` and `capture --update` to change nothing while kubeadm's process exists, and `up` to advise waiting for it. */
  async expectLeftAlone(host: LabHost): Promise<void> {
    const { cluster } = this.site;
    const state = async () => ({
      node: await host.run(`find /etc/kubernetes /var/lib/kubelet/*.* -type f -exec stat -c '%n %i %z' {} + | sort`),
      project: cluster.files().map((file) => readFileSync(file, "utf8")),
    });
    const before = await state();
    const { exitCode, output } = await this.up();
    expect(exitCode, output).to.equal(3);
    expect(output).to.contain("kubeadm upgrade").and.to.contain(`Do this first (${host.name}, node-locked)`);
    expect((await cluster.runBriefly("capture", "--update", "--yes")).output).to.contain("kubeadm upgrade");
    expect(await state()).to.deep.equal(before);
  }
}

/**
 * The load balancer drops the only API server while kubeadm is stopped, but the controller manager still reaches it. After 50 s, it would
 * take the worker's pods out of their Services. The witness would then see an outage when the API returns, whoever repairs it.
 */
async function extendGracePeriod(site: AdoptedLifelikeLab): Promise<void> {
  const flag = { name: "node-monitor-grace-period", value: "15m" };
  await configureKubeadm(site, ({ controllerManager }) => {
    controllerManager.extraArgs = [...(controllerManager.extraArgs ?? []), flag];
  });
  await runScript(
    site.host(0),
    `sed -i 's/^    - --leader-elect=true/&\\n    - --${flag.name}=${flag.value}/' $manifests/kube-controller-manager.yaml
    wait_for 120 pgrep -f '^kube-controller-manager .*${flag.name}'`,
  );
  await site.lab.waitHealthy();
  const isCaptured = async () => (await site.cluster.run("capture", "--update", "--yes")).exitCode === 0;
  await waitUntil("the new manifest has run for long enough to be captured", isCaptured, { deadlineMs: 180_000 });
}

/** Edits the ClusterConfiguration from which kubeadm generates the manifests. */
export async function configureKubeadm({ lab }: AdoptedLifelikeLab, edit: (configuration) => void): Promise<void> {
  const map = JSON.parse(await lab.kubectl("get -n kube-system configmap kubeadm-config -o json"));
  const configuration = parse(map.data.ClusterConfiguration);
  edit(configuration);
  map.data.ClusterConfiguration = stringify(configuration);
  await lab.hosts[0]?.run("kubectl --kubeconfig /etc/kubernetes/admin.conf replace -f -", {
    input: JSON.stringify(map),
  });
}
