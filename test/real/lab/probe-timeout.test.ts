// On a busy node, a probe can time out at any point. That must not keep the next probe from succeeding.

import { expect } from "chai";
import { openSshNodes } from "../../../src/adapters/open-ssh-node";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { lacksEtcdctl } from "../../../src/etcd/missing-etcdctl";
import { etcdSections } from "../../../src/etcd/probe/script";
import { explainFailure } from "../../../src/etcd/probe/tool-output";
import { readWriters } from "../../../src/etcd/probe/writers";
import { type EtcdProbeSection, etcdSectionName } from "../../../src/etcd/probe-sections";
import { valueIn } from "../../../src/nodes/observation";
import { observed, unknown } from "../../builders";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";

/** Kills the probe section later and later until it finishes in time. After each kill, reruns it with its full timeout. */
const askAfterCuts = (deadlineSeconds: number) => `for ms in $(seq 10 7 3000); do
timeout -s KILL "$ms"e-3 sh /run/question </dev/null >/run/answer 2>&1 && exec cat /run/answer
timeout -s KILL ${deadlineSeconds} sh /run/question </dev/null >/dev/null || break
done; echo "no answer after a question was ended at $ms ms"`;

describe("etcd in a real container", function () {
  this.timeout(5 * 60_000);
  let lab: KubeadmLab;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
  });
  after(() => lab?.close());

  /** Writes a probe section's script to /run/question on the host. */
  async function prepare(asked: EtcdProbeSection = "status", etcd = {}) {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const { name, address } = host;
    const member = { name, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` };
    const controlPlane = controlPlaneSchema.parse({
      nodes: { [name]: { access: { kind: "local" } } },
      etcd: { runner: { kind: "static-pod" }, members: { [name]: member }, ...etcd },
    });
    const { text, deadlineSeconds } =
      etcdSections(controlPlane, name).find((section) => section.name === etcdSectionName(asked)) ??
      expect.fail(`there is no section ${asked}`);
    await host.run("cat >/run/question", { input: text });
    return { host, deadlineSeconds, etcd: controlPlane.etcd ?? expect.fail("no etcd is declared") };
  }

  it("responds to a probe after earlier probes were killed at every point of their run", async () => {
    const { host, deadlineSeconds } = await prepare();
    expect(await host.run(askAfterCuts(deadlineSeconds), { timeoutMs: 280_000 })).to.contain('"leader"');
  });

  it("is probed in time with crictl when containerd's socket is not at ctr's default path", async () => {
    const { host, deadlineSeconds } = await prepare();
    try {
      await host.run(`mv /run/containerd/containerd.sock /run/elsewhere.sock
echo 'runtime-endpoint: unix:///run/elsewhere.sock' >/etc/crictl.yaml`);
      expect(await host.run(`timeout -s KILL ${deadlineSeconds} sh /run/question`)).to.contain('"leader"');
    } finally {
      await host.run("rm /etc/crictl.yaml; mv /run/elsewhere.sock /run/containerd/containerd.sock");
    }
  });

  it("counts API servers as running when a unit is between restarts, or only a pod's process is visible", async () => {
    const units = ["looping", "nowhere"].map((name) => ({ kind: "service", manager: "systemd", name }));
    const writers = [...units, ...["kube-apiserver", "other-server"].map((pod) => ({ kind: "static-pod", pod }))];
    const { host, etcd } = await prepare("service", { writers });
    try {
      await host.run(`systemd-run --unit looping -p Restart=always -p RestartSec=1h false
until [ "$(systemctl show -p SubState --value looping)" = auto-restart ]; do :; done`);
      const node = observed(host.name, [], { containers: unknown("it came late") });
      expect(readWriters(etcd, node, await host.run("sh /run/question"))).to.deep.equal([
        { name: "looping", isRunning: true },
        { name: "nowhere", isRunning: false },
        { name: "kube-apiserver", isRunning: true },
      ]);
    } finally {
      await host.run("systemctl stop looping");
    }
  });

  it("is observed over its API while containerd is down", async () => {
    const { host, etcd } = await prepare();
    const access = { kind: "ssh", host: host.name, configFile: lab.sshConfig };
    const nodes = openSshNodes(controlPlaneSchema.parse({ nodes: { [host.name]: { access } }, etcd }));
    try {
      await host.run("systemctl mask --runtime containerd; systemctl kill --kill-who=main -s KILL containerd");
      const observation = await nodes.observe(host.name);
      const member = observation.kind === "observed" ? valueIn(observation.etcd) : undefined;
      expect([member?.status.kind, member?.read.kind, member?.hash.kind]).to.deep.equal(["seen", "seen", "seen"]);
      expect(lacksEtcdctl(etcd, host.name, member), "steps are refused").to.equal(true);
    } finally {
      await nodes.close();
      await lab.reset();
    }
  });

  for (const tool of ["ctr", "crictl"])
    it(`is not blamed when containerd refuses the connection from ${tool}`, async () => {
      const { host } = await prepare();
      try {
        if (tool === "crictl") await host.run("mv /usr/bin/ctr /usr/bin/ctr.away");
        expect(await host.run("sh /run/question")).to.contain('"leader"');
        await host.run("systemctl mask --runtime containerd; systemctl kill --kill-who=main -s KILL containerd");
        const { stdout, stderr, exitCode } = await host.ssh("pidof etcd >/dev/null && sh /run/question");
        expect(stderr).to.contain("connection refused");
        expect(explainFailure({ stdout, stderr, exitCode, timedOut: false })?.failure).to.equal("tool-missing");
      } finally {
        await lab.reset();
      }
    });
});
