// A replaced member that does not start, with the real converge loop on the simulated cluster.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import type { Clock } from "../../../src/core/clock";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import type { NodeObservation } from "../../../src/nodes/observation";
import { type Fault, injectFault, memoryWorld, type World } from "../../../src/simulator";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { runUp } from "../../../src/simulator/rehearsal/subject";
import { scenarioSchema } from "../../../src/simulator/scenario";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

/** Returns three members under systemd, where cp-2 has damaged data and these additional faults. */
function scenarioWith(...kinds: readonly EtcdFault["kind"][]) {
  return setUpScenario(
    scenarioSchema.parse({
      version: 1,
      name: "joiner",
      title: "x",
      topology: { kind: "etcd", runner: "systemd", members: 3, version: "3.5.21" },
      faults: [...kinds, "etcd-data-damaged"].map((one) => ({ at: "0s", fault: { kind: one, node: "cp-2" } })),
    }),
  );
}

/** Runs one `up`. With `isFrozen`, the world does not advance during waits. */
async function up({ subject }: ReturnType<typeof scenarioWith>, start: World, isFrozen = false) {
  const holder = memoryWorld(start);
  const steps: string[] = [];
  let waitedMs = 0;
  const frozen = (clock: Clock): Clock => ({
    nowMs: () => clock.nowMs() + waitedMs,
    sleep: async (ms) => {
      waitedMs += ms;
    },
  });
  const { result } = await runUp(subject, holder, {
    onEvent: (event) => {
      if (event.kind === "step-started") steps.push(`${event.step.kind} ${event.step.node}`);
    },
    ...(isFrozen ? { watchClock: frozen } : {}),
  });
  const conditions = result?.plan.etcd?.assessment.members.map(({ state }) => state);
  return {
    world: holder.read(),
    steps,
    failures: result?.failures ?? [],
    kinds: result?.failureFindings.map(({ kind }) => kind),
    conditions,
  };
}

const count = (steps: readonly string[], kind: string) => steps.filter((step) => step.startsWith(kind)).length;

describe("up with a new etcd member that does not start", () => {
  it("reports no failure if the member was only late", async () => {
    const scenario = scenarioWith();
    const holder = memoryWorld(scenario.world);
    let isStarted = false;
    let before: NodeObservation | undefined;
    // With an explicit `converge`, the planner uses the observations below instead of the world's true state.
    const { result } = await runUp({ ...scenario.subject, converge }, holder, {
      onEvent: (event) => {
        if (event.kind === "step-ended" && event.step.kind === "etcdStartMember") isStarted = true;
      },
      // A busy node shows the started member only in the second observation.
      watchNodes: (nodes) => ({
        ...nodes,
        observe: async (node) => {
          const seen = await nodes.observe(node);
          if (node !== "cp-2") return seen;
          const shown = isStarted && before !== undefined ? before : seen;
          before = isStarted ? undefined : seen;
          return shown;
        },
      }),
    });
    expect(result?.plan.etcd?.assessment.members.map(({ state }) => state)).to.deep.equal(Array(3).fill("voting"));
    expect(result?.failures).to.deep.equal([]);
  });

  it("saves no snapshot because the member was observed just before it wrote its first files", async () => {
    const scenario = scenarioWith();
    const steps: string[] = [];
    const earlier = new Map<string, NodeObservation>();
    const { result } = await runUp({ ...scenario.subject, converge }, memoryWorld(scenario.world), {
      onEvent: (event) => {
        if (event.kind === "step-ended") steps.push(event.step.kind);
      },
      watchNodes: (nodes) => ({
        ...nodes,
        observe: async (node) => {
          const seen = await nodes.observe(node);
          if (steps.at(-1) !== "etcdStartMember") {
            earlier.set(node, seen);
            return seen;
          }
          const before = earlier.get(node);
          earlier.delete(node);
          if (before === undefined || seen.kind !== "observed" || seen.etcd?.kind !== "seen") return seen;
          if (node === "cp-2") return before;
          // After a restore, the nodes have no snapshot of the new cluster.
          const snapshots = { kind: "seen" as const, value: { freeBytes: 1e12, files: [] } };
          return { ...seen, etcd: { ...seen.etcd, value: { ...seen.etcd.value, snapshots } } };
        },
      }),
    });
    expect(result?.failures).to.deep.equal([]);
    expect(steps.slice(-2)).to.deep.equal(["etcdStartMember", "etcdPromoteMember"]);
  });

  it("stops after one add and one start, quotes etcd's error, and retries once in the next up [guard: hold-repeated-join]", async () => {
    const scenario = scenarioWith("etcd-start-fails");
    const first = await up(scenario, scenario.world);
    expect(
      [count(first.steps, "etcdAddMember"), count(first.steps, "etcdStartMember")],
      first.steps.join(),
    ).to.deep.equal([1, 1]);
    expect(first.kinds).to.deep.equal(["member-not-joined"]);
    expect(first.failures[0])
      .to.contain("cp-2")
      .and.to.contain("discovery failed: listen tcp 0.0.0.0:2380: bind: address already in use");
    expectWording(first.failures);
    const second = await up(scenario, first.world);
    expect(count(second.steps, "etcdStartMember"), second.steps.join()).to.equal(1);
    expect(second.failures).to.deep.equal(first.failures);
  });

  it("also fails when the member does not respond before the timeout", async () => {
    const scenario = scenarioWith("etcd-starts-late", "etcd-stopped");
    const { steps, failures, kinds } = await up(scenario, scenario.world, true);
    expect([count(steps, "etcdAddMember"), count(steps, "etcdStartMember")]).to.deep.equal([1, 1]);
    expect(kinds).to.deep.equal(["member-not-joined"]);
    expect(failures.join()).to.contain("cp-2");
    expectWording(failures);
  });

  it("reaches three voters when the member is only slow to start", async () => {
    const scenario = scenarioWith("etcd-starts-late");
    const { failures, conditions } = await up(scenario, scenario.world);
    expect(failures).to.deep.equal([]);
    expect(conditions).to.deep.equal(["voting", "voting", "voting"]);
  });

  it("restarts a kubelet that does not start the new pod, and leaves the manifest in place", async () => {
    const faults: readonly Fault[] = [
      { kind: "member-fault", node: "cp-2", fault: { kind: "etcd-data-damaged", node: "cp-2" } },
      { kind: "kubelet-ignores", node: "cp-2", what: "starts" },
    ];
    const scenario = scenarioWith();
    const subject = { ...scenario.subject, controlPlane: etcdDeclaration() };
    const { steps, failures, conditions } = await up(
      { ...scenario, subject },
      faults.reduce(injectFault, kubeadmWorld()),
    );
    expect(failures).to.deep.equal([]);
    expect(steps.slice(steps.indexOf("etcdStartMember cp-2") + 1, -1)).to.deep.equal(["restartService cp-2"]);
    expect(conditions).to.deep.equal(["voting", "voting", "voting"]);
  });

  it("brings the member back once the cause is fixed", async () => {
    const scenario = scenarioWith("etcd-start-fails");
    const { world } = await up(scenario, scenario.world);
    const fixed = injectFault(world, {
      kind: "member-fault",
      node: "cp-2",
      fault: { kind: "etcd-start-mended", node: "cp-2" },
    });
    const { failures, conditions } = await up(scenario, fixed);
    expect(failures).to.deep.equal([]);
    expect(conditions).to.deep.equal(["voting", "voting", "voting"]);
  });
});
