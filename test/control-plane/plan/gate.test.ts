// The gate, with the real planner and with one that proposes a needless step.

import { expect } from "chai";
import { confirmGate } from "../../../src/control-plane/plan/gate";
import { Planner, planOnce } from "../../../src/control-plane/plan/planner";
import { isWait } from "../../../src/control-plane/step";
import { mapValues } from "../../../src/core/json";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { resolveMember } from "../../../src/etcd/settings";
import { observeNode } from "../../../src/simulator";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { toolOutput } from "../../etcd/probe/tool-output";
import { sectionLine } from "../../readers/probe-text";
import { expectWording } from "../../wording";
import { FileCluster, stepName } from "../converge/file-cluster";

const apiServer = "kube-apiserver";
const observe = ({ world, controlPlane }: FileCluster) =>
  Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
const risksOf = ({ blockers }) => blockers.flatMap(({ risks = [] }) => risks);
const kindsOf = (plan) => [...new Set(risksOf(plan).map(({ kind }) => kind))];
const replaced = (value, from: string, to: string) => JSON.parse(JSON.stringify(value).replaceAll(from, to));
const lost = (node: string, pod: string) => ({ kind: "manifest-removed", node, fileName: `${pod}.yaml` });

function accept(cluster: FileCluster, plan = cluster.preview()): FileCluster {
  cluster.controlPlane = { ...cluster.controlPlane, accept: risksOf(plan).map(({ id }) => id) };
  return cluster;
}

describe("the gate, behind a planner that proposes a needless step", () => {
  function planWith(cluster: FileCluster, step: object) {
    const planner = (controlPlane, observations, history) => ({
      ...planOnce({ controlPlane, observations, history }),
      steps: [{ node: "cp-0", reason: "it is broken", ...step }],
    });
    const options = { ...cluster, listSnapshots: () => ({ backups: [] }), parts: { planner } };
    return new Planner(options).plan(observe(cluster));
  }
  const restart = { kind: "restartPod", pod: apiServer };
  const place = { manifestDirectory: "/etc/kubernetes/manifests", fileName: "etcd.yaml", archiveDirectory: "/a" };

  it("stops the restart of the last API server [guard: gate, step-without-reason]", () => {
    const others = ["cp-1", "cp-2"].map((node) => lost(node, apiServer));
    for (const cluster of [new FileCluster(1), new FileCluster(3).suffer(others)]) {
      const plan = planWith(cluster, restart);
      expect([plan.steps, kindsOf(plan)]).to.deep.equal([[], ["no-reason"]]);
    }
    expectWording(
      planWith(new FileCluster(1), restart).blockers.flatMap(({ message, nextStep }) => [message, nextStep]),
    );
  });

  it("stops whatever else disturbs a healthy cluster", () => {
    const cluster = new FileCluster(3);
    const at = resolveMember(cluster.controlPlane.etcd, "cp-0");
    const memberId = cluster.preview().etcd.assessment.members[1].entry.id;
    for (const step of [
      { kind: "restartService", service: "containerd", manager: "systemd" },
      { kind: "archiveFile", path: kubeadmPaths.auditPolicy, archiveDirectory: "/a" },
      { kind: "setFileAttributes", path: kubeadmPaths.auditPolicy, mode: "0666" },
      { kind: "archiveStrayManifest", ...place },
      { kind: "etcdStopMember", at },
      { kind: "etcdArchiveData", at },
      { kind: "etcdRemoveMember", at, memberId, memberName: "cp-1" },
    ]) {
      const plan = planWith(cluster, step);
      expect([plan.steps, kindsOf(plan)], step.kind).to.deep.equal([[], ["no-reason"]]);
    }
  });

  it("stops a switch of the data directory, also while etcd is down [guard: switch-data-directory]", () => {
    const cluster = new FileCluster(1).suffer([lost("cp-0", "etcd")]);
    const manifest = replaced(cluster.controlPlane.nodes["cp-0"].staticPods.etcd, "/var/lib/etcd", "/data/etcd");
    const plan = planWith(cluster, { kind: "writeManifest", pod: "etcd", manifest, ...place });
    expect([plan.steps, kindsOf(plan)]).to.deep.equal([[], ["data-switch"]]);
  });

  it("lets the step run with its ID, until the process has been replaced", () => {
    const cluster = new FileCluster(1);
    const { steps, accepted } = planWith(accept(cluster, planWith(cluster, restart)), restart);
    expect([steps.length, accepted.map(({ by }) => by)]).to.deep.equal([1, ["accept"]]);
    cluster.suffer([{ kind: "reader-restarted", node: "cp-0", reader: apiServer }], 120);
    expect(planWith(cluster, restart).steps).to.deep.equal([]);
  });

  it("keeps its result from the later passes [guard: bypass-gate]", () => {
    const gated = planWith(new FileCluster(1), restart);
    expect(kindsOf(confirmGate({ ...gated, blockers: [] }, gated, gated.blockers))).to.deep.equal(["no-reason"]);
    expect(() => confirmGate({ ...gated, steps: [restart] }, gated, [])).to.throw("after the gate");
  });
});

describe("the last working API server", function () {
  this.timeout(120_000);
  const withLastServer = (cluster: FileCluster) =>
    cluster.suffer([lost("cp-1", apiServer), lost("cp-2", apiServer), lost("cp-0", "kube-scheduler")]);

  function withEdit(pod = apiServer, flag = "--v=4"): FileCluster {
    const cluster = withLastServer(new FileCluster(3));
    const nodes = mapValues(cluster.controlPlane.nodes, (node) =>
      replaced(node, `"command":["${pod}"`, `"command":["${pod}","${flag}"`),
    );
    return Object.assign(cluster, { controlPlane: { ...cluster.controlPlane, nodes } });
  }

  it("does not get a rejected file when --node selects it for another repair", async () => {
    const cluster = new FileCluster(3).applied().edit(kubeadmPaths.auditPolicy, "Metadata", "Everything");
    expect((await cluster.up()).reasons).to.deep.equal(["file-rejected"]);
    withLastServer(cluster).onlyNodes = ["cp-0"];
    const { steps, plan } = await cluster.up();
    expect([steps, kindsOf(plan)]).to.deep.equal([["cp-0 writeManifest kube-scheduler.yaml"], ["rejected-file"]]);
  });

  it("does not get an edited manifest without consent, and the other repairs go on [guard: stop-last-copy]", async () => {
    const cluster = Object.assign(withEdit(), { onlyNodes: ["cp-0"] });
    const { steps, plan } = await cluster.up();
    expect([steps, kindsOf(plan)]).to.deep.equal([["cp-0 writeManifest kube-scheduler.yaml"], ["last-copy"]]);
    expect((await accept(cluster).up()).steps).to.deep.equal([
      "cp-0 writeManifest kube-apiserver.yaml",
      "cp-0 settleFiles finished",
    ]);
  });

  it("keeps its etcd member until another API server works", async () => {
    const cluster = withEdit("etcd", "--log-level=warn");
    const { nodes } = cluster.controlPlane;
    const others = new FileCluster(3).controlPlane.nodes;
    cluster.controlPlane = { ...cluster.controlPlane, nodes: { ...others, "cp-0": nodes["cp-0"] } };
    const { steps, plan } = await Object.assign(cluster, { onlyNodes: ["cp-0"] }).up();
    expect([steps.includes("cp-0 etcdStartMember cp-0"), kindsOf(plan)]).to.deep.equal([false, ["last-copy"]]);
    expect(await Object.assign(cluster, { onlyNodes: [] }).repair()).to.include("cp-0 etcdStartMember cp-0");
  });

  it("gets it without consent once the run has repaired another one", async () => {
    const cluster = withEdit();
    expect(cluster.preview().blockers).to.deep.equal([]);
    const writes = (await cluster.repair()).filter((step) => step.includes(apiServer));
    expect(writes.indexOf("cp-0 writeManifest kube-apiserver.yaml")).to.be.above(0);
  });
});

describe("etcd's data that was moved without a capture", function () {
  this.timeout(120_000);

  async function stoppedAfterMove(count: number, removesOld: boolean): Promise<FileCluster> {
    const cluster = new FileCluster(count);
    await cluster.repair();
    const nodes = Object.keys(cluster.controlPlane.nodes);
    for (const node of nodes) cluster.suffer([{ kind: "owner-moved-data", node, to: "/data/etcd", removesOld }], 180);
    // The state then has a revision that the old copy lacks.
    expect((await cluster.up()).steps).to.deep.equal([]);
    const stops = (node: string) => [
      { kind: "service-stopped", node, service: "kubelet" },
      { kind: "containers-stopped", node },
    ];
    return cluster.suffer(nodes.flatMap(stops));
  }

  for (const [count, removesOld] of [
    [1, false],
    [1, true],
    [3, false],
  ] as const)
    it(`is started where it is (${count} nodes, the old copy ${removesOld ? "removed" : "kept"})`, async () => {
      const cluster = await stoppedAfterMove(count, removesOld);
      const { steps, plan } = await cluster.up();
      expect(steps).to.deep.equal(
        Object.keys(cluster.controlPlane.nodes).map((node) => `${node} startService kubelet`),
      );
      expect(plan.etcd.assessment.quorum).not.to.equal(undefined);
      expect(plan.drifts.map(({ kind }) => kind)).not.to.include("pod-not-running");
      expect(kindsOf(plan)).to.deep.equal(["data-switch"]);
      expectWording(plan.blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
    });

  for (const count of [1, 3])
    it(`is not looked for in a mistyped directory when the kubelet starts (${count} nodes) [guard: boot-in-other-directory]`, async () => {
      const cluster = new FileCluster(count);
      await cluster.repair();
      const on = { node: "cp-0", fileName: "etcd.yaml" };
      const volume = cluster.controlPlane.nodes["cp-0"].staticPods.etcd.spec.volumes.findIndex(
        ({ hostPath }) => hostPath.path === "/var/lib/etcd",
      );
      cluster.suffer([
        { kind: "service-stopped", node: "cp-0", service: "kubelet" },
        { kind: "containers-stopped", node: "cp-0" },
        { kind: "manifest-set", ...on, path: ["spec", "volumes", volume, "hostPath", "path"], value: "/var/lbi/etcd" },
      ]);
      expect(await cluster.repair()).to.deep.equal([
        "cp-0 etcdPauseMember cp-0",
        "cp-0 startService kubelet",
        "cp-0 etcdStartMember cp-0",
      ]);
    });

  it("is not started while its disk is not mounted [guard: boot-on-unmounted-disk]", async () => {
    const cluster = await stoppedAfterMove(1, false);
    const observations = observe(cluster);
    const { unmountedPaths } = parseMemberData(toolOutput(sectionLine("unmounted-data", "/data/etcd")));
    const { value } = observations[0].etcd;
    const etcd = { kind: "seen", value: { ...value, data: { ...value.data, others: undefined, unmountedPaths } } };
    const history = { ...cluster.recorded, backups: [] };
    const { controlPlane } = cluster;
    const { steps, blockers } = planOnce({ controlPlane, history, observations: [{ ...observations[0], etcd }] });
    expect(steps.filter((step) => !isWait(step))).to.deep.equal([]);
    expectWording(blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
  });

  it("is given up with consent", async () => {
    const { steps, accepted } = accept(await stoppedAfterMove(1, false)).preview();
    expect(steps.map(stepName)).to.include("cp-0 etcdStartMember cp-0");
    expect(accepted.map(({ kind }) => kind)).to.deep.equal(["data-switch"]);
  });
});
