// Injects each fault in causes/faults.ts into a real kubeadm node, and checks that doctor reports its cause first.

import { spawnSync } from "node:child_process";
import * as path from "node:path";
import { expect } from "chai";
import { fullRunOnly } from "../../matrix";
import { skip } from "../../skip";
import { fail, faultsOn, isFirst, isNothing, matchesCause } from "./causes/doctor";
import { type CauseFault, pairs, singles, tools } from "./causes/faults";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";

describe("doctor on a kubeadm node", function () {
  this.timeout(10 * 60_000);
  let lab: KubeadmLab;
  let host: LabHost;
  let isChanged = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    host = lab.hosts[0] ?? expect.fail("the lab has no host");
  });
  // Every case starts from a node on which doctor finds nothing.
  beforeEach(async () => {
    if (isChanged) await lab.reset();
    isChanged = false;
    await waitUntil("doctor finds nothing", async () => isNothing(await faults()), { deadlineMs: 180_000 });
  });
  after(() => lab?.close());

  const shell = (text: string) => {
    isChanged = true;
    return host.run("bash -s", { input: `${tools}\n${text}` });
  };
  const faults = () => faultsOn(lab);

  it("finds nothing with kubeadm 1.29 manifests, a third-party pod and another CNI plugin", async () => {
    const manifests = "/etc/kubernetes/manifests";
    // 1.29 probes the controller manager and the scheduler at /healthz, and etcd at /health. They have no readiness probe.
    await shell(`cd ${manifests}
for pod in kube-controller-manager kube-scheduler; do
sed -i -e 's#path: /livez#path: /healthz#' -e '/^    readinessProbe:/,/^    resources:/{/^    resources:/!d}' $pod.yaml
done
sed -i -e '/^    livenessProbe:/,/^    readinessProbe:/s#path: /livez#path: /health?exclude=NOSPACE\\&serializable=true#' \
-e '/^    readinessProbe:/,/^    resources:/{/^    resources:/!d}' -e '/^    startupProbe:/,$s#path: /readyz#path: /health?serializable=false#' etcd.yaml
mkdir -p /etc/cni/net.d; [ -e /etc/cni/net.d/10-calico.conflist ] || echo '{"cniVersion":"0.3.1","name":"k8s-pod-network","plugins":[{"type":"calico"}]}' > /etc/cni/net.d/10-calico.conflist
image=$(sed -n 's/^ *image: *//p' kube-scheduler.yaml)
cat > kube-vip.yaml <<END
apiVersion: v1
kind: Pod
metadata: {name: kube-vip, namespace: kube-system}
spec: {hostNetwork: true, containers: [{name: kube-vip, image: "$image", command: [kube-scheduler, --secure-port=10999, --kubeconfig=/conf, --authentication-kubeconfig=/conf, --authorization-kubeconfig=/conf, --leader-elect=false], volumeMounts: [{name: conf, mountPath: /conf}]}], volumes: [{name: conf, hostPath: {path: /etc/kubernetes/scheduler.conf}}]}
END`);
    const runsAll = async () => {
      const { stdout } = await host.ssh("crictl ps --name kube-vip -q; crictl ps --name etcd -q");
      const all = await faults();
      if (all.length > 0)
        throw new Error(`doctor reports: ${all.map((one) => `${one.code}: ${one.cause}`).join("; ")}`);
      return stdout.trim().split("\n").length === 2;
    };
    await waitUntil("doctor finds nothing while all of them run", runsAll, { deadlineMs: 180_000 });
  });

  it("discovers the control-plane nodes through the API server", async () => {
    const kubectl = await host.run("readlink -f $(command -v kubectl)");
    const PATH = `${path.join(host.diskDirectory, path.dirname(kubectl))}:${process.env.PATH}`;
    const admin = path.join(host.diskDirectory, "etc/kubernetes/admin.conf");
    const words = ["bin/quorate.js", "doctor", "--kubeconfig", admin, "--ssh-config", lab.sshConfig];
    const { status, stdout, stderr } = spawnSync(process.execPath, words, {
      encoding: "utf8",
      env: { ...process.env, PATH },
    });
    expect(status, stdout + stderr).to.equal(0);
    expect(stdout).to.match(/ok +cp-0 /);
  });

  // Each case takes half a minute. In a default run, test/causes covers them.
  for (const fault of fullRunOnly("causes that doctor names", singles))
    it(`reports ${fault.name} first`, async function () {
      if (fault.onlyOn !== undefined && fault.onlyOn !== lab.release) skip(this, `only on Kubernetes ${fault.onlyOn}`);
      await shell(fault.make);
      await waitUntil("doctor reports it first", async () => isFirst(fault, await faults()), { deadlineMs: 120_000 });
    });

  const both = pairs.map(([first, second]) => ({
    name: `${first} before ${second}`,
    of: [first, second].map(faultCalled),
  }));
  for (const { name, of } of fullRunOnly("pairs of causes that doctor names", both))
    it(`reports ${name} when both are injected`, async () => {
      const [hiding, hidden] = of as [CauseFault, CauseFault];
      await shell(hidden.make);
      await waitUntil("doctor names the hidden one", async () => isFirst(hidden, await faults()), {
        deadlineMs: 120_000,
      });
      await shell(hiding.make);
      const areNamed = async () => {
        const found = await faults();
        return isFirst(hiding, found) && (found.some((one) => matchesCause(hidden, one)) || fail(found));
      };
      await waitUntil("doctor names both, the hiding one first", areNamed, { deadlineMs: 120_000 });
    });
});

function faultCalled(name: string): CauseFault {
  return singles.find((fault) => fault.name === name) ?? expect.fail(`no fault is called "${name}"`);
}
