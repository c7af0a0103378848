// Runs `up` on simulated nodes whose files are damaged, or whose declared files have changed.

import { expect } from "chai";
import type { NodeAccess } from "../../../../src/control-plane/node-access";
import { fileNodes } from "../../../../src/control-plane/plan/files/components";
import { planLoads } from "../../../../src/control-plane/plan/files/loads";
import { renderDrift, renderStepLine } from "../../../../src/control-plane/text/plan-text";
import { observedFile } from "../../../../src/nodes/files/readers";
import { seen } from "../../../../src/nodes/observation";
import { diskOf, withDisk } from "../../../../src/nodes/world/disk";
import type { Fault } from "../../../../src/simulator";
import { observeNode } from "../../../../src/simulator";
import { kubeadmPaths } from "../../../../src/simulator/kubeadm-files";
import { FileCluster } from "../../../control-plane/converge/file-cluster";
import { expectWording } from "../../../wording";

const {
  kubeletConfiguration: config,
  kubeletFlags,
  kubeletDropIn,
  kubeletProgram,
  runtimeConfiguration,
  auditPolicy,
} = kubeadmPaths;
const names = ["cp-0", "cp-1", "cp-2"];
const stranger = "/etc/systemd/system/kubelet.service.d/90-site.conf";

const removed = (path: string, node = "cp-0"): Fault => ({ kind: "file-removed", node, path });
const edited = (path: string, from: string, to: string): Fault => ({
  kind: "file-edited",
  node: "cp-0",
  path,
  from,
  to,
});
const restarted = (reader: string, node = "cp-0"): Fault => ({ kind: "reader-restarted", node, reader });
const off = (node: string): Fault => ({ kind: "power-lost", node });
const rebooted = (node: string): readonly Fault[] => [off(node), { kind: "power-back", node }];
const wiped: Fault = { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-data-wiped", node: "cp-0" } };

const damage: readonly Fault[] = [
  removed(config),
  edited(kubeletFlags, "--v=2", "--no-such-flag"),
  edited(runtimeConfiguration, "version = 2", "version = 9"),
  { kind: "file-emptied", node: "cp-0", path: auditPolicy },
  { kind: "file-written", node: "cp-0", path: stranger, text: "[Service]\nNice=5\n" },
  { kind: "file-mode-set", node: "cp-0", path: kubeletProgram, mode: "0644" },
];

const restartsIn = (steps: readonly string[]) => steps.filter((step) => /start(Service|Pod)/.test(step));

describe("repairing files", function () {
  this.timeout(60_000);

  it("shows damage before the reboot, writes all files first, and restarts each reader once", async () => {
    const cluster = new FileCluster(1).suffer(damage).accepting();
    const { drifts, steps } = cluster.preview();
    expectWording([...drifts.map(renderDrift), ...steps.map(renderStepLine)]);
    expect((await cluster.repair()).slice(damage.length)).to.deep.equal([
      "cp-0 restartService containerd",
      "cp-0 restartService kubelet",
      "cp-0 restartPod kube-apiserver",
      "cp-0 restartPod kube-scheduler",
      "cp-0 settleFiles finished",
    ]);
  });

  it("repairs the same damage after the reboot", async () => {
    expectWording(
      await new FileCluster(1)
        .suffer([...damage, ...rebooted("cp-0")])
        .accepting()
        .repair(),
    );
  });

  it("restarts no process that is known to run the declared files", async () => {
    const cluster = new FileCluster(1);
    await cluster.repair();
    const steps = await cluster.suffer(damage).accepting().repair();
    expect(restartsIn(steps)).to.deep.equal([]);
    expect(steps).to.include("cp-0 reloadUnits kubelet");
    expect(cluster.preview().notes.map(({ kind }) => kind)).not.to.include("file-newer-than-reader");
  });

  it("restarts a process that loaded an earlier edit", async () => {
    const cluster = new FileCluster(1);
    await cluster.repair();
    cluster.suffer([edited(config, "110", "50"), restarted("kubelet")]).suffer([edited(config, "50", "60")]);
    expect(restartsIn(await cluster.repair())).to.deep.equal(["cp-0 restartService kubelet"]);
  });

  it("does nothing for a touched file", async () => {
    expect(await new FileCluster(1).suffer([edited(config, "110", "110")]).repair()).to.deep.equal([]);
  });

  it("does not wait for a pod's crash back-off", async () => {
    const cluster = new FileCluster(1).suffer([removed(auditPolicy), restarted("kube-apiserver")], 700);
    const { steps, seconds, plan } = await cluster.up();
    expect(steps.slice(0, 2)).to.deep.equal(["cp-0 writeFile policy.yaml", "cp-0 restartService kubelet"]);
    expect(plan.drifts).to.deep.equal([]);
    expect(seconds).to.be.below(100);
  });

  it("does not restart the kubelet for the back-off of a pod whose manifest was written", () => {
    const { world, controlPlane } = new FileCluster(1).suffer([removed(auditPolicy), restarted("kube-apiserver")], 700);
    const [at] = fileNodes(controlPlane, [observeNode(world, "cp-0", controlPlane)], () => []);
    const readers = ["kube-apiserver"];
    const loadsOf = (path) =>
      planLoads(at, [{ path, readers, restart: readers, writtenAtSeconds: at.nowSeconds }]).map(({ kind }) => kind);
    expect(loadsOf(auditPolicy)).to.deep.equal(["restartService"]);
    expect(loadsOf("/etc/kubernetes/manifests/kube-apiserver.yaml")).to.deep.equal([]);
  });

  it("brings back a cluster that has lost the file on every node", async () => {
    const cluster = new FileCluster(3).suffer(names.flatMap((node) => [removed(config, node), ...rebooted(node)]));
    expect((await cluster.repair()).filter((step) => /etcd(Remove|Archive)/.test(step))).to.deep.equal([]);
  });

  it("pauses a wiped member before the write that lets its kubelet start", async () => {
    const steps = await new FileCluster(3).suffer([removed(config), ...rebooted("cp-0"), wiped]).repair();
    expect(steps[0]).to.match(/^cp-0 etcdPauseMember/);
    expect(steps[1]).to.equal("cp-0 writeFile config.yaml");
  });

  it("does not write that file if etcd is not declared [guard: boot-etcd-without-data]", async () => {
    const cluster = new FileCluster(1).suffer([removed(config), ...rebooted("cp-0"), wiped]);
    cluster.controlPlane = { ...cluster.controlPlane, etcd: undefined };
    const { steps, reasons } = await cluster.up();
    expect(steps).to.deep.equal([]);
    expect(reasons).to.include("etcd-data-empty");
  });

  it("does not restart a reader whose program is gone [guard: write-file-without-safe-restart]", async () => {
    const { steps, reasons } = await new FileCluster(1).suffer([removed(kubeletDropIn), removed(kubeletProgram)]).up();
    expect(steps).to.deep.equal([]);
    expect(reasons).to.deep.equal(["file-not-restorable", "file-not-loadable"]);
  });
});

describe("rolling out a declared file", function () {
  this.timeout(120_000);
  const rollout = (node: string) => [
    `${node} writeFile config.yaml`,
    `${node} restartService kubelet`,
    `${node} restartPod kube-scheduler`,
    `${node} settleFiles finished`,
  ];

  it("changes one node at a time, the broken one first [guard: change-files-on-two-nodes]", async () => {
    const cluster = new FileCluster(3).applied().suffer([removed(config, "cp-1"), restarted("kubelet", "cp-1")]);
    expect(await cluster.edit(config, "110", "120").repair()).to.deep.equal(
      ["cp-1", "cp-0", "cp-2"].flatMap(rollout).filter((step) => step !== "cp-1 restartPod kube-scheduler"),
    );
  });

  it("restarts nothing while a peer is down, unless the risk is accepted [guard: restart-reader-without-peers]", async () => {
    const cluster = new FileCluster(3)
      .applied()
      .suffer([off("cp-2")])
      .edit(config, "110", "120");
    const { steps, reasons } = await cluster.up();
    expect(steps).to.deep.equal([]);
    expect(reasons).to.include("file-needs-healthy-peers");
    cluster.onlyNodes = ["cp-1"];
    expect((await cluster.up()).steps).to.deep.equal([]);
    expect((await cluster.accepting().up()).steps).to.deep.equal(rollout("cp-1"));
  });

  it("does not load a written file if a peer has failed since [guard: restart-before-files, unsafe-node-steps]", async () => {
    const cluster = new FileCluster(3).applied().edit(config, "110", "120");
    let hasWritten = false;
    await cluster.up({ onEvent: ({ kind }) => (hasWritten ||= kind === "step-ended"), isCancelled: () => hasWritten });
    const { steps, reasons } = await cluster.suffer([off("cp-2")]).up();
    expect(steps).to.deep.equal([]);
    expect(reasons).to.include("file-needs-healthy-peers");
  });

  const mistakes = [
    ["the kubelet", config, "maxPods: 110", "maxPods: -1"],
    ["the runtime", runtimeConfiguration, "version = 2", "version = 9"],
    ["the API server", auditPolicy, "Metadata", "Everything"],
  ] as const;
  for (const [reader, path, from, to] of mistakes)
    it(`takes back a file that stops ${reader}, and tries no other node [guard: write-rejected-file]`, async () => {
      const cluster = new FileCluster(3).applied();
      const before = cluster.texts(path);
      cluster.declare(path, ({ content }, node) => ({ content: `${content.replace(from, to)}# ${node}\n` }));
      const { steps, reasons, plan, failures } = await cluster.up();
      expectWording([...steps, ...failures, ...plan.blockers.flatMap(({ message, nextStep }) => [message, nextStep])]);
      expect(steps.filter((step) => !step.startsWith("cp-0"))).to.deep.equal([]);
      expect(reasons).to.deep.equal(["file-rejected"]);
      expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(names.map(() => "file-differs"));
      expect(cluster.texts(path)).to.deep.equal(before);
      expect(await cluster.up()).to.deep.include({ steps: [], reasons });
      expect(await cluster.edit(path, to, from).repair()).to.deep.equal([]);
    });

  it("tries a rejected file once more with a consent, and a corrected file without it", async () => {
    const cluster = new FileCluster(1).applied().edit(config, "110", "-1");
    const { steps, reasons } = await cluster.up();
    expect(await cluster.accepting().up()).to.deep.include({ steps, reasons });
    expect(await cluster.edit(config, "-1", "120").repair()).to.deep.equal(rollout("cp-0"));
  });

  it("takes back a file with which the kubelet no longer renews its lease [guard: take-back-failed-file]", async () => {
    const cluster = new FileCluster(3).applied().edit(config, "110", "120");
    const watchNodes = (nodes: NodeAccess): NodeAccess => ({
      ...nodes,
      async checkApi(node) {
        const observed = await nodes.observe(node);
        const { timeSeconds } = observed.host.value;
        const file = observedFile(observed, config);
        const renewedAtSeconds = file.text.includes("120") ? file.changedAtSeconds : timeSeconds;
        const request = {
          check: "kubelet-lease",
          kubeconfig: "/etc/kubernetes/kubelet.conf",
          server: "https://localhost:6443",
          kubeconfigChangedAtSeconds: 0,
          sentAtSeconds: timeSeconds,
        };
        const lease = { holder: node, renewedAtSeconds, durationSeconds: 40 };
        const responses = [{ ...request, outcome: "answered", status: 200, lease }];
        return { api: seen({ timeSeconds, responses, errors: [] }), isTimedOut: false };
      },
    });
    const { steps, plan } = await cluster.up({ watchNodes });
    expect(steps.filter((step) => step.endsWith("yaml"))).to.deep.equal([
      "cp-0 writeFile config.yaml",
      "cp-0 takeBack config.yaml",
    ]);
    expect(plan.blockers[0].message).to.include("lease");
  });

  it("takes back a file with which only new pods fail [guard: prove-new-pods-start]", async () => {
    const cluster = new FileCluster(3).applied().edit(config, "110", "120");
    for (const node of names) {
      const scheduler = { reads: { [config]: "required" }, rejects: ["maxPods: 120"] };
      const readers = { ...diskOf(cluster.world, node).readers, "kube-scheduler": scheduler };
      cluster.world = withDisk(cluster.world, node, { readers });
    }
    const { steps, reasons, plan } = await cluster.up();
    expect(steps.filter((step) => step.endsWith("yaml"))).to.deep.equal([
      "cp-0 writeFile config.yaml",
      "cp-0 takeBack config.yaml",
    ]);
    expect(reasons).to.deep.equal(["file-rejected"]);
    expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(names.map(() => "file-differs"));
  });

  const outcomes = [
    { declared: "120", kept: "120", reasons: [], effects: [4, 1, 1, 1] },
    { declared: "-1", kept: "110", reasons: ["file-rejected"], effects: [4, 1, 4, 1, 1] },
  ];
  for (const { declared, kept, reasons, effects } of outcomes)
    it(`ends with maxPods ${kept} if ${declared} is declared, wherever the first run is killed`, async () => {
      for (const [skip, count] of effects.entries()) {
        for (let afterEffects = Math.max(0, count - 2); afterEffects <= count; afterEffects += 1) {
          const cluster = new FileCluster(1).applied().edit(config, "110", declared);
          const kill = { node: "cp-0", how: "kill-operator", script: "dies", skip, afterEffects };
          cluster.world = { ...cluster.world, interruptions: [kill] };
          expect((await cluster.up()).plan).to.equal(undefined);
          const last = await cluster.suffer([], afterEffects % 2 === 0 ? 5 : 200).up();
          expect(last, JSON.stringify(kill)).to.deep.include({ reasons, failures: [] });
          expect(last.plan.drifts).to.have.length(reasons.length);
          expect(cluster.texts(config)[0]).to.include(`maxPods: ${kept}`);
        }
      }
    });
});
