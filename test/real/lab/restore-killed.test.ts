// Rolls three kubeadm nodes back to a backup with an earlier CA. The command is killed at each kind of step, and run again.

import { expect } from "chai";
import { AdoptedCluster } from "./adopted-cluster";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit } from "./project";

const pki = "/etc/kubernetes/pki";
const words = ["restore", "--roll-back", "--files", "replace", "--yes"];

/** Returns the steps that a run has started, without their nodes, reasons and numbers. */
function startedKinds(output: string): readonly string[] {
  const steps = output.split(/^Updating/m)[1]?.matchAll(/^ +cp-\d: ((?!waiting)[^(\n]+)\(/gm) ?? [];
  return [...steps].map(([, title = ""]) => title.replace(/\S*[\d/]\S*/g, "").replace(/ +/g, " "));
}

describe("a restore of three kubeadm nodes with a replaced CA", function () {
  this.timeout(45 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  const onAll = (script: string) => Promise.all(lab.hosts.map((host) => host.run(script)));

  async function runWithNewCas(): Promise<void> {
    const [first] = lab.hosts;
    // kubeadm gives this file a tighter mode at init than at join, and `up` would keep that as a working change.
    const modes = await onAll(`stat -c %a ${pki}/sa.pub`);
    await onAll(`rm -r ${pki} /etc/kubernetes/*.conf /var/lib/kubelet/pki/kubelet-client-*`);
    const shared = await first.run(
      `for part in ca front-proxy-ca etcd-ca sa; do kubeadm init phase certs $part --kubernetes-version 1.33.0 >/dev/null; done; tar -C / -c ${pki.slice(1)} | base64`,
    );
    for (const [index, host] of lab.hosts.entries()) {
      const flags = `--kubernetes-version 1.33.0 --apiserver-advertise-address ${host.address}`;
      await host.run(
        `base64 -d | tar -C / -x; kubeadm init phase certs all ${flags} && kubeadm init phase kubeconfig all ${flags}`,
        { input: shared },
      );
      await host.run(`chmod ${modes[index].trim()} ${pki}/sa.pub`);
    }
    await onAll("pkill -KILL -x 'etcd|kube-apiserver|kube-scheduler|kube-controller'; systemctl restart kubelet");
    for (const host of lab.hosts)
      await waitUntil(`${host.name} serves with the new CA`, () => lab.kubectl("get namespaces", host), {
        deadlineMs: 300_000,
      });
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    await lab.kubectl("create secret generic earlier");
    cluster = await AdoptedCluster.of(lab);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  it("is finished by the same command, wherever it is killed", async () => {
    const keys = () => onAll(`cd ${pki}; sha256sum ca.* etcd/ca.* front-proxy-ca.* sa.*`);
    const before = await keys();
    await lab.kubectl("create secret generic later");
    await runWithNewCas();
    const killedAt = new Set<string>();
    for (let retries = 0; ;) {
      const running = cluster.start(...words);
      running.child.stdout?.on("data", () => {
        const kind = startedKinds(running.output()).find((started) => !killedAt.has(started));
        if (kind === undefined || running.child.killed) return;
        killedAt.add(kind);
        running.child.kill("SIGKILL");
      });
      const end = await running.ended;
      if (end.signal !== null) continue;
      // The killed run's last script may still hold its node.
      if (end.output.includes("(node-locked)") && retries++ < 10) continue;
      expectExit(end, 0);
      break;
    }
    console.log(`      killed at: ${[...killedAt].join("| ")}`);
    expect([...killedAt].join()).to.match(/stop.*from the backup.*restart.*restore.*add member.*promote/s);
    expect(await keys()).to.deep.equal(before);
    await cluster.expectWorking(300_000);
    expect(await lab.kubectl("get secrets -o name"))
      .to.contain("earlier")
      .and.not.to.contain("later");
    await cluster.expect(0, "up", "--yes", "--skip-preview");
  });
});
