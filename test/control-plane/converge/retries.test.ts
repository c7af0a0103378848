// What `up` retries before it gives up: a node that timed out, and a member that failed to start.

import { expect } from "chai";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { injectFault, memoryWorld } from "../../../src/simulator";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { runUp } from "../../../src/simulator/rehearsal/subject";
import { parseScenario } from "../../../src/simulator/scenario";

/** Three members under systemd with these faults. `up` also returns the probe timeouts that cp-1 was given, without repeats. */
function clusterWith(faults: readonly EtcdFault[], declared: object = {}) {
  const scenario = {
    version: 1,
    name: "retries",
    title: "retries",
    topology: { kind: "etcd", runner: "systemd", version: "3.5.21", members: 3 },
    faults: faults.map((fault) => ({ at: "0s", fault })),
  };
  const { subject, world } = setUpScenario(parseScenario(JSON.stringify(scenario), "retries"));
  const holder = memoryWorld(world);
  const up = async () => {
    const timeouts = new Set<number | undefined>();
    const stepTimeouts = new Set<number | undefined>();
    const watchNodes = (nodes: NodeAccess): NodeAccess => ({
      ...nodes,
      observe: (node, options) => {
        if (node === "cp-1") timeouts.add(options?.timeoutSeconds);
        return nodes.observe(node, options);
      },
      apply: (step) => {
        if ("at" in step) stepTimeouts.add(step.probeTimeoutSeconds);
        return nodes.apply(step);
      },
    });
    const controlPlane = { ...subject.controlPlane, ...declared };
    const { result = expect.fail("the run was killed") } = await runUp({ ...subject, controlPlane }, holder, {
      watchNodes,
    });
    const refusals = result.plan.blockers.map(({ reason, where }) => `${reason} ${where}`);
    const steps = result.applied.map(({ kind }) => kind);
    return { ...result, refusals, steps, timeouts: [...timeouts], stepTimeouts: [...stepTimeouts] };
  };
  const inject = (fault: EtcdFault) =>
    holder.change((now) => ({
      world: injectFault(now, { kind: "member-fault", node: fault.node, fault }),
      result: undefined,
    }));
  return { up, inject };
}

const twoSlowOneWiped = (seconds: number): readonly EtcdFault[] => [
  { kind: "etcd-data-damaged", node: "cp-0" },
  { kind: "node-slow", node: "cp-1", seconds },
  { kind: "node-slow", node: "cp-2", seconds, isEtcdOnly: true },
];

describe("up on slow nodes", () => {
  it("doubles the timeout until they respond, and uses the same timeout for its steps", async () => {
    const { timeouts, stepTimeouts, refusals, plan } = await clusterWith(twoSlowOneWiped(40)).up();
    expect(timeouts).to.deep.equal([10, 20, 40]);
    expect(stepTimeouts).to.deep.equal([40]);
    expect(refusals).to.deep.equal([]);
    expect(plan.etcd?.assessment.clusterState.kind).to.equal("healthy");
  });

  it("gives up at four times the timeout, changes nothing, and suggests a longer timeout", async () => {
    const { timeouts, refusals, steps, plan } = await clusterWith(twoSlowOneWiped(100)).up();
    expect(timeouts).to.deep.equal([10, 20, 40]);
    expect(refusals).to.deep.equal(["etcd-timeout cp-1", "etcd-timeout cp-2"]);
    expect(steps).to.deep.equal([]);
    expect(plan.blockers[0]?.nextActions?.[0]).to.deep.equal({
      kind: "edit-declaration",
      edits: [{ path: ["probeTimeoutSeconds"], value: 40 }],
    });
    const longer = await clusterWith(twoSlowOneWiped(100), { probeTimeoutSeconds: 40 }).up();
    expect(longer.timeouts).to.deep.equal([40, 80, 160]);
    expect(longer.plan.etcd?.assessment.clusterState.kind).to.equal("healthy");
  });
});

describe("up on a member that fails to start", () => {
  it("ends with a refusal and a next step when a new member does not come up", async () => {
    const { refusals, plan } = await clusterWith([
      { kind: "etcd-data-damaged", node: "cp-2" },
      { kind: "etcd-start-fails", node: "cp-2" },
    ]).up();
    expect(refusals).to.deep.equal(["etcd-join-failed cp-2"]);
    expect(plan.blockers[0]?.nextActions).to.deep.include({ kind: "fix-node", node: "cp-2", problem: "settings" });
  });

  it("starts each of two failing members once [guard: hold-second-retry]", async () => {
    const failing = ["cp-1", "cp-2"].map((node) => ({ kind: "etcd-misconfigured", node }) as const);
    const { applied, refusals } = await clusterWith(failing).up();
    expect(applied.map(({ kind, node }) => `${kind} ${node}`)).to.have.members([
      "etcdStartMember cp-1",
      "etcdStartMember cp-2",
    ]);
    expect(refusals).to.deep.equal(["etcd-start-failed cp-1", "etcd-start-failed cp-2"]);
  });

  for (const kind of ["etcd-misconfigured", "etcd-fails-unexplained"] as const)
    it(`tries one start and refuses (${kind}); after the fix the same member votes`, async () => {
      const { up, inject } = clusterWith([{ kind, node: "cp-2" }]);
      const refused = await up();
      expect(refused.steps).to.deep.equal(["etcdStartMember"]);
      expect(refused.refusals).to.deep.equal(["etcd-start-failed cp-2"]);
      expect(refused.failures).to.deep.equal([]);
      await inject({ kind: "etcd-start-mended", node: "cp-2" });
      const { plan } = await up();
      expect(plan.etcd?.assessment.clusterState.kind).to.equal("healthy");
      expect(plan.etcd?.assessment.quorum?.members).to.deep.equal(refused.plan.etcd?.assessment.quorum?.members);
    });
});
