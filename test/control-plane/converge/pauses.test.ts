// How long `up` pauses between its rounds when the nodes can be watched, and that its timeouts do not depend on the number of rounds.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { type ConvergeEvent, converge } from "../../../src/control-plane/converge/round";
import type { NodeAccess, WatchRequest } from "../../../src/control-plane/node-access";
import type { StepOutcome } from "../../../src/core/step";
import { VirtualClock } from "../../../src/core/virtual-clock";
import type { EtcdFault } from "../../../src/etcd/simulated/etcd-fault";
import { type NodeObservation, unknown } from "../../../src/nodes/observation";
import { memoryWorld, simulatedNodes } from "../../../src/simulator";
import { setUpScenario } from "../../../src/simulator/rehearsal/scenario-subject";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { scenarioSchema } from "../../../src/simulator/scenario";

interface Script {
  /** The started member does not respond until this time. */
  readonly respondsAtMs?: number;
  /** Replaces the observation of cp-2 once it has been started. */
  readonly distort?: (observation: NodeObservation, atMs: number, before: NodeObservation) => NodeObservation;
  /** True if every watch returns at once, as it does for a flapping node. */
  readonly isFlapping?: boolean;
  /** How long cp-2 takes to return an observation, once it has been started. */
  readonly probeMs?: number;
  /** The outcomes of the first attempts to run a step. */
  readonly refusals?: readonly StepOutcome[];
}

/** Starts the stopped member cp-2. Steps take no time. */
async function startMember({ respondsAtMs = 0, distort, isFlapping = false, probeMs = 0, refusals = [] }: Script) {
  const fault: EtcdFault = { kind: "etcd-stopped", node: "cp-2" };
  const topology = { kind: "etcd", runner: "systemd", version: "3.5.21", members: 3 };
  const scenario = { version: 1, name: "pauses", title: "pauses", topology, faults: [{ at: "0s", fault }] };
  const { subject, world } = setUpScenario(scenarioSchema.parse(scenario));
  const { controlPlane } = subject;
  const holder = memoryWorld(world);
  const simulated = simulatedNodes(holder, { controlPlane });
  const before = await simulated.observe("cp-2");
  const clock = new VirtualClock(0);
  const [events, watches, left] = [[] as ConvergeEvent[], [] as WatchRequest[], [...refusals]];
  const nodes: NodeAccess = {
    ...simulated,
    observe: async (node, wish) => {
      const observation = await simulated.observe(node, wish);
      if (node !== "cp-2" || holder.read() === world) return observation;
      const atMs = clock.nowMs();
      if (probeMs > 0) await clock.sleep(probeMs);
      return distort?.(observation, atMs, before) ?? (atMs < respondsAtMs ? starting(observation) : observation);
    },
    apply: async (step) => left.shift() ?? simulated.apply(step),
    watch: async (node, request) => {
      watches.push(request);
      const { timeoutMs, signal } = request;
      if (node !== "cp-2") return new Promise((resolve) => signal.addEventListener("abort", () => resolve()));
      const isAwaited = respondsAtMs > clock.nowMs() || watches.length === 1;
      const untilChangeMs = isAwaited ? Math.max(0, respondsAtMs - clock.nowMs()) : timeoutMs;
      if (!isFlapping) await clock.sleep(Math.min(timeoutMs, untilChangeMs));
    },
  };
  const result = await converge({
    ...{ controlPlane, nodes, clock },
    planner: (_declared, observations) => planOf(subject, holder.read(), observations),
    onEvent: (event) => events.push(event),
  });
  const count = (kind: ConvergeEvent["kind"]) => events.filter((event) => event.kind === kind).length;
  return { ...result, ms: clock.nowMs(), watches, count };
}

function starting(observation: NodeObservation, failure: "refused" | "garbage" = "refused"): NodeObservation {
  if (observation.kind !== "observed" || observation.etcd?.kind !== "seen") return observation;
  const refused = { kind: "failed", failure, message: failure } as const;
  const calls = { status: refused, members: refused, alarms: refused, read: refused, keyCount: refused };
  return { ...observation, etcd: { kind: "seen", value: { ...observation.etcd.value, ...calls } } };
}

const changed = { kind: "changed", message: "the precondition no longer holds" } as const;

describe("the pauses of a repair", () => {
  it("skip a round if the started member responds within a second", async () => {
    const { ms, plan, count } = await startMember({ respondsAtMs: 300 });
    expect([ms, isSettled(plan), count("planned")]).to.deep.equal([300, true, 2]);
  });

  it("end as soon as the awaited member responds", async () => {
    const { ms, plan, count, watches } = await startMember({ respondsAtMs: 1300 });
    expect([ms, isSettled(plan), count("planned")]).to.deep.equal([1300, true, 3]);
    expect(watches.map(({ since, signal }) => `${since.node} ${signal.aborted}`)).to.deep.equal(
      ["cp-2", "cp-0", "cp-1", "cp-2"].map((node) => `${node} true`),
    );
  });

  it("keep the timeout of a wait, and limit its rounds and events, if a node keeps changing", async () => {
    const quiet = await startMember({ respondsAtMs: Number.POSITIVE_INFINITY });
    const flapping = await startMember({ respondsAtMs: Number.POSITIVE_INFINITY, isFlapping: true });
    expect(flapping.failureFindings.map(({ kind }) => kind)).to.deep.equal(["wait-failed"]);
    expect(flapping.ms).to.be.closeTo(quiet.ms, 2000).and.above(300_000);
    expect(flapping.count("planned")).to.be.below(flapping.ms / 1000 + 15);
    expect(flapping.count("waiting")).to.be.at.most(flapping.ms / 1000 + 2);
  });

  it("are short at first for a node that cannot be observed, which still gets 30 s", async () => {
    const distort = (observation: NodeObservation) => starting(observation, "garbage");
    for (const isFlapping of [false, true]) {
      const { ms, watches } = await startMember({ distort, isFlapping });
      expect(ms).to.be.within(30_000, 36_000);
      // The first watch waits for the member's start.
      expect(watches[1]?.timeoutMs).to.be.at.most(100);
    }
  });

  const lagging = {
    "the old state": (_now: NodeObservation, before: NodeObservation) => before,
    "an unknown state": (now: NodeObservation) => ({ ...now, etcd: unknown("garbled") }),
  };
  for (const [state, lag] of Object.entries(lagging))
    it(`let a step take effect if the node reports ${state} right after it`, async () => {
      const { ms, plan, applied } = await startMember({
        distort: (now, atMs, before) => (atMs < 100 ? lag(now, before) : now),
      });
      expect([isSettled(plan), applied.length, ms <= 200]).to.deep.equal([true, 1, true]);
    });

  it("let a step take effect if a slow node read its old state right after it", async () => {
    const distort = (now, atMs, before) => (atMs < 100 ? before : now);
    const { plan, applied, failures } = await startMember({ distort, probeMs: 8000 });
    expect([isSettled(plan), applied.length, failures]).to.deep.equal([true, 1, []]);
  });

  for (const refusal of [changed, { kind: "locked", message: "another operator" } as const])
    it(`are left out after a step is first refused as ${refusal.kind}`, async () => {
      const { ms, plan } = await startMember({ refusals: [refusal] });
      expect([ms, isSettled(plan)]).to.deep.equal([0, true]);
    });

  it("give a failing precondition 4 s", async () => {
    const { ms, failureFindings, count } = await startMember({ refusals: Array(20).fill(changed) });
    expect(failureFindings.map(({ kind }) => kind)).to.deep.equal(["step-failed"]);
    expect([count("step-started"), ms >= 4000]).to.deep.equal([4, true]);
  });
});
