// Repairs a simulated control plane while `ignoreChanges` covers a part of it.

import { expect } from "chai";
import { converge } from "../../../../src/control-plane/converge/round";
import { recordApplied } from "../../../../src/control-plane/plan/changes/last-applied";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import {
  advance,
  injectFault,
  memoryWorld,
  observeNode,
  simulatedClock,
  simulatedNodes,
} from "../../../../src/simulator";
import { rehearseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { runUp } from "../../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

const stopped = (node) => ({ kind: "service-stopped", node, service: "kubelet" });
const damaged = (node) => ({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
const off = (node) => ({ kind: "power-lost", node });
const editedEtcd = (node) => ({
  kind: "manifest-set",
  node,
  fileName: "etcd.yaml",
  path: ["metadata", "labels"],
  value: { x: "y" },
});

const broken = (faults) => advance(faults.reduce(injectFault, kubeadmWorld()), 60);
const observe = (world, controlPlane) =>
  Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));

async function repair(ignoreChanges, faults, etcd = {}) {
  const controlPlane = { ...etcdDeclaration(etcd), ignoreChanges };
  const world = memoryWorld(broken(faults));
  const { applied, plan, failureFindings } = await converge({
    controlPlane,
    nodes: simulatedNodes(world, { controlPlane }),
    clock: simulatedClock(world),
    planner: (_declared, observations) => planOnce({ controlPlane, observations, history: noHistory }),
  });
  return { plan, failureFindings, applied: applied.map(({ node, kind }) => `${node} ${kind}`) };
}

describe("a repair with ignoreChanges", function () {
  this.timeout(60_000);

  const leftAlone = [
    ["a stopped kubelet", 'nodes["cp-2"].services', stopped("cp-2")],
    ["every stopped kubelet", "nodes.*.services.kubelet.state", stopped("cp-2")],
    ["a broken pod", 'nodes["cp-2"].staticPods["kube-scheduler"]', misspeltScheduler("cp-2")],
    ["an edited etcd manifest", 'etcd.members["cp-2"]', editedEtcd("cp-2")],
    ["a node with a damaged member", "nodes.cp-2", damaged("cp-2")],
    ["a node that is off", 'nodes["cp-2"]', off("cp-2")],
  ];
  for (const [name, path, fault] of leftAlone) {
    it(`leaves ${name} alone with a note, and repairs the rest [guard: hold-ignored]`, async () => {
      const { applied, plan, failureFindings } = await repair([path], [fault, misspeltScheduler("cp-0")]);
      expect(applied).to.deep.equal(["cp-0 writeManifest"]);
      expect([...plan.drifts, ...plan.steps, ...plan.blockers, ...plan.problems, ...failureFindings]).to.deep.equal([]);
      const notes = plan.notes.filter(({ kind }) => kind === "left-alone");
      expect(notes).not.to.have.length(0);
      expectWording(notes.map(({ where, cause }) => `${where}: ${cause}`));
    });
  }

  it("counts the vote of an ignored node when another member is replaced", () => {
    const stepsWith = (ignoreChanges) => {
      const controlPlane = { ...etcdDeclaration(), ignoreChanges };
      const observations = observe(broken([damaged("cp-0")]), controlPlane);
      return planOnce({ controlPlane, observations, history: noHistory }).steps;
    };
    expect(stepsWith([]).map(({ kind }) => kind)).to.include("etcdRemoveMember");
    expect(stepsWith(['nodes["cp-1"]', 'nodes["cp-2"]'])).to.deep.equal(stepsWith([]));
  });

  it("restarts no member while an ignored node is off, and says why", async () => {
    const { applied, plan } = await repair(['nodes["cp-2"]'], [off("cp-2"), editedEtcd("cp-0")]);
    expect(applied).to.deep.equal([]);
    expect(plan.blockers.map(({ reason }) => reason)).to.include("node-unreachable");
  });

  it("still reports a lost quorum if every broken node is ignored", async () => {
    const { applied, plan } = await repair(["nodes"], [damaged("cp-1"), damaged("cp-2")]);
    expect(applied).to.deep.equal([]);
    expect(plan.blockers.map(({ reason }) => reason)).to.include("etcd-quorum-lost");
  });

  const restore = { name: "again", source: { kind: "survivor", node: "cp-0" } };
  const refused = [
    ["a pod whose kubelet is ignored and stopped", "nodes.cp-2.services", [stopped("cp-2"), misspeltScheduler("cp-2")]],
    ["a member whose kubelet is ignored and stopped", "nodes.cp-2.services", [stopped("cp-2"), damaged("cp-2")]],
    ["a member whose ignored kubelet may need a restart", "nodes.cp-2.services", [damaged("cp-2")]],
    ["a restore that would change an ignored node", "nodes.cp-2", [damaged("cp-1"), damaged("cp-2")], { restore }],
    [
      "a restore that would stop an ignored API server",
      'nodes.cp-2.staticPods["kube-apiserver"]',
      [damaged("cp-1"), damaged("cp-2")],
      { restore },
    ],
  ];
  for (const [name, path, faults, etcd] of refused) {
    it(`refuses ${name} before any change`, async () => {
      const { applied, plan } = await repair([path], faults, etcd);
      expect(applied).to.deep.equal([]);
      const blocker = plan.blockers.find(({ reason }) => reason === "ignored-part-needed");
      expect(blocker?.where).to.equal("cp-2");
      expectWording([blocker.message, blocker.nextStep]);
    });
  }

  it("tells `quorate restore` before it writes files [guard: restore-with-ignored-part]", () => {
    const reasonsWith = (path) => {
      const controlPlane = { ...etcdDeclaration({ restore }), ignoreChanges: [path] };
      const observations = observe(broken([damaged("cp-1"), damaged("cp-2")]), controlPlane);
      const missing = ["/etc/kubernetes/audit.yaml"];
      const delivery = { paths: missing, links: [], localFile: "files.tar.gz", sha256: "a" };
      const nodes = [{ node: "cp-0", missing, replaced: [], kept: [], delivery }];
      const { blockers, steps } = planOnce({
        controlPlane,
        observations,
        history: { ...noHistory, backupFiles: { nodes } },
      });
      expect(steps.some(({ kind }) => kind === "deliverPki")).to.equal(blockers.length === 0);
      return blockers.map(({ reason }) => reason);
    };
    expect(reasonsWith("nodes.cp-2.services")).to.deep.equal(["ignored-part-needed"]);
    expect(reasonsWith("nodes.*.staticPods.kube-vip")).to.deep.equal([]);
  });

  for (const [path, fault] of [
    ["nodes.cp-2", damaged("cp-2")],
    ["nodes.cp-2.services", stopped("cp-2")],
  ]) {
    it(`passes the rehearsal while ${path} is ignored and broken`, async () => {
      const controlPlane = { ...etcdDeclaration(), ignoreChanges: [path] };
      const observations = observe(broken([fault, misspeltScheduler("cp-0")]), controlPlane);
      const { rehearsal } = await rehearseLive(
        { controlPlane, observations, history: noHistory },
        { sample: { casesMax: 8, seed: "x" } },
      );
      expect([rehearsal.cases, rehearsal.failures]).to.deep.equal([8, []]);
    });
  }

  it("names ignoreChanges if the manifest of an ignored etcd pod is missing", async () => {
    const controlPlane = { ...structuredClone(etcdDeclaration()), ignoreChanges: ["nodes.cp-2.staticPods.etcd"] };
    delete controlPlane.nodes["cp-2"].staticPods.etcd;
    const world = advance(broken([{ kind: "manifest-removed", node: "cp-2", fileName: "etcd.yaml" }]), 120);
    const { result } = await runUp({ controlPlane }, memoryWorld(world));
    expect(
      result.plan.blockers.map(({ reason }) => reason),
      result.failures.join(),
    ).to.deep.equal(["ignored-part-needed"]);
  });

  it("does not restart an ignored member by archiving a copy of its manifest", async () => {
    const copied = { kind: "manifest-copied", node: "cp-2", fileName: "etcd.yaml", to: "x.bak" };
    const { applied, plan } = await repair(["etcd.members.cp-2"], [copied]);
    expect([applied, plan.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["ignored-part-needed"]]);
  });

  it("does not record the live settings of a pod with an ignored field as applied", () => {
    const ignoreChanges = ['nodes.*.staticPods["kube-apiserver"].spec.containers[0].image'];
    const controlPlane = { ...etcdDeclaration(), ignoreChanges };
    const applied = recordApplied(undefined, controlPlane, observe(kubeadmWorld(), controlPlane));
    expect(applied["cp-0"]["kube-apiserver"]).to.have.keys("live", "declared", "settings");
    expect(applied["cp-0"]["kube-scheduler"]).to.have.property("image kube-scheduler");
  });
});
