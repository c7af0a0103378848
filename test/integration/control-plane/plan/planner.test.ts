// Rehearsals and simulated runs use the real planner, so they refuse, limit and record the same things as a real `up`.

import { expect } from "chai";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { Planner, planOnce } from "../../../../src/control-plane/plan/planner";
import { advance, injectFault, memoryWorld, observeNode, type World } from "../../../../src/simulator";
import { trueCluster } from "../../../../src/simulator/checkers/truth";
import { rehearseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { runUp } from "../../../../src/simulator/rehearsal/subject";
import { appliedIn, etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../../simulator/worlds";

const correct = etcdDeclaration();
const withTypo = controlPlaneSchema.parse(
  JSON.parse(JSON.stringify(correct).replaceAll('"command":["kube-scheduler"', '"command":["kube-schedulerrrr"')),
);
const history = { lastRevision: 1000, backups: [] };
const sample = { casesMax: 3, seed: "planner" };
const observe = (world: World) => Object.keys(correct.nodes).map((node) => observeNode(world, node, correct));

describe("the planner", function () {
  this.timeout(120_000);

  it("still recognizes an etcd without Kubernetes after one run has replaced all its members", () => {
    const seen = observe(kubeadmWorld());
    const { clusterId } = seen[0].etcd.value.status.value;
    const recorded = { lastRevision: 1000, lastClusterId: clusterId, lastCreatedBySeconds: 5, lastMarks: [1, 2, 3] };
    const refusals = (...rounds: readonly (readonly number[])[]) => {
      const planner = new Planner({ controlPlane: correct, recorded, listSnapshots: () => ({ backups: [] }) });
      const marked = (marks: readonly number[]) =>
        structuredClone(seen).map((node, index) => {
          node.etcd.value.data.directoryMarks = [marks[index]];
          return node;
        });
      return rounds.flatMap((marks) => planner.plan(marked(marks)).blockers.map(({ reason }) => reason));
    };
    expect(refusals([4, 5, 3], [4, 5, 6])).to.deep.equal([]);
    expect(refusals([4, 5, 6])).to.deep.equal(["etcd-forked"]);
  });

  it("rehearses the refusal of a declared typo that has failed on one node, and no write to the others", async () => {
    const world = advance(injectFault(kubeadmWorld(), misspeltScheduler("cp-0")), 300);
    const lastApplied = appliedIn(kubeadmWorld(), correct);
    const input = { controlPlane: withTypo, observations: observe(world), history: { ...history, lastApplied } };
    const refusals = planOnce(input).blockers.map(({ reason, where }) => `${reason} ${where}`);
    expect(refusals).to.deep.equal(["manifest-unproven cp-1", "manifest-unproven cp-2"]);
    const live = await rehearseLive(input, { sample, kinds: ["operator-killed"] });
    if (live.kind !== "rehearsed") expect.fail(live.differences.join("; "));
    expect([...live.rehearsal.steps]).not.to.include("writeManifest");
    expect([...live.rehearsal.reasons]).to.include("manifest-unproven");
    expect(live.rehearsal.failures.flatMap(({ violations }) => violations)).to.deep.equal([]);
  });

  it("rehearses only the nodes that are named [guard: hold-other-nodes]", async () => {
    const world = advance(["cp-0", "cp-1"].map(misspeltScheduler).reduce(injectFault, kubeadmWorld()), 60);
    const input = { controlPlane: correct, observations: observe(world), history, onlyNodes: ["cp-1"] };
    const live = await rehearseLive(input, { sample, kinds: ["operator-killed"] });
    if (live.kind !== "rehearsed") expect.fail(live.differences.join("; "));
    expect(live.rehearsal.walked.map(({ node }) => node)).to.deep.equal(["cp-1"]);
  });

  for (const count of [1, 3])
    it(`records the cluster that a first simulated up finds (${count} nodes)`, async () => {
      const world = kubeadmWorld(count);
      const subject = { controlPlane: etcdDeclaration({}, count), lastRevision: undefined };
      const { recorded } = await runUp(subject, memoryWorld(world));
      const cluster = world.etcd && trueCluster(world.etcd);
      expect(recorded).to.include({ lastRevision: cluster?.revision, lastClusterId: cluster?.clusterId });
    });
});
