import { expect } from "chai";
import { type Plan, podBackOffKind } from "../../../src/control-plane/control-plane-plan";
import { type ConvergeEvent, converge, type MakePlan } from "../../../src/control-plane/converge/round";
import type { NodeAccess } from "../../../src/control-plane/node-access";
import type { ChangeStep, Step } from "../../../src/control-plane/step";
import type { Clock } from "../../../src/core/clock";
import { fault } from "../../../src/core/finding";
import type { StepOutcome } from "../../../src/core/step";
import type { NodeObservation } from "../../../src/nodes/observation";
import { controlPlane, observed, pod, seen } from "../../builders";
import { expectWording } from "../../wording";

const scheduler = pod("kube-scheduler");

const write = (node: string): Step => ({
  kind: "writeManifest",
  node,
  pod: "kube-scheduler",
  fileName: "kube-scheduler.yaml",
  manifestDirectory: "/m",
  archiveDirectory: "/a",
  manifest: scheduler,
  owner: "root:root",
  mode: "0600",
  reason: "the manifest differs",
});
const wait = (node: string, timeoutSeconds = 60): Step => ({
  kind: "waitForPod",
  node,
  pod: "kube-scheduler",
  fileName: "kube-scheduler.yaml",
  manifestDirectory: "/m",
  timeoutSeconds,
  reason: "the pod must be running",
});

const planOf = (steps: readonly Step[], problems: Plan["problems"] = []): Plan => ({
  drifts: [],
  steps,
  blockers: [],
  problems,
  notes: [],
});

/** Runs converge with a planner that depends only on the applied steps and the time. */
async function run(options: {
  readonly nodes?: readonly string[];
  readonly plan: (applied: readonly ChangeStep[], nowMs: number) => Plan;
  readonly outcome?: (step: ChangeStep, attempt: number) => StepOutcome;
  readonly isCancelled?: (applied: readonly ChangeStep[]) => boolean;
  readonly observe?: (node: string) => NodeObservation;
}) {
  const applied: ChangeStep[] = [];
  const attempts: ChangeStep[] = [];
  const events: ConvergeEvent[] = [];
  let nowMs = 0;
  const clock: Clock = {
    nowMs: () => nowMs,
    sleep: async (ms) => {
      nowMs += ms;
    },
  };
  const nodes: NodeAccess = {
    observe: async (node) => options.observe?.(node) ?? observed(node, [scheduler]),
    apply: async (step) => {
      if (step.kind === "etcdSaveSnapshot") throw new Error("these tests never plan a snapshot");
      attempts.push(step);
      // With a virtual clock, an endless loop would never reach the timeout of the test.
      if (attempts.length > 10_000) throw new Error("the run does not end");
      const outcome = options.outcome?.(step, attempts.length) ?? { kind: "done" as const };
      if (outcome.kind === "done") applied.push(step);
      return outcome;
    },
    collect: async () => ({ kind: "interrupted", message: "these tests transfer no files" }),
    deliver: async () => ({ kind: "interrupted", message: "these tests transfer no files" }),
    close: async () => {},
  };
  const planner: MakePlan = () => options.plan(applied, nowMs);
  const result = await converge({
    controlPlane: controlPlane(options.nodes ?? ["cp-0", "cp-1"], [scheduler]),
    nodes,
    clock,
    planner,
    onEvent: (event) => events.push(event),
    isCancelled: () => options.isCancelled?.(applied) ?? false,
  });
  return { result, attempts: attempts.map((step) => `${step.kind} ${step.node}`), events };
}

const failuresOf = ({ failureFindings }: Awaited<ReturnType<typeof converge>>) =>
  failureFindings.map(({ kind, where }) => `${kind} ${where}`);

const done = (applied: readonly ChangeStep[], node: string) => applied.some((step) => step.node === node);

describe("converge", () => {
  it("changes nothing when the plan is empty", async () => {
    const { result, attempts } = await run({ plan: () => planOf([]) });
    expect(attempts).to.deep.equal([]);
    expect(result.failures).to.deep.equal([]);
  });

  it("applies only the first step of each plan, then plans again", async () => {
    const { attempts, events } = await run({
      plan: (applied) => planOf(["cp-0", "cp-1"].filter((node) => !done(applied, node)).map(write)),
    });
    expect(attempts).to.deep.equal(["writeManifest cp-0", "writeManifest cp-1"]);
    expect(events.filter((event) => event.kind === "planned")).to.have.length(3);
  });

  it("polls while the plan has a wait, and continues when the wait is over", async () => {
    const { result, events } = await run({ plan: (_applied, nowMs) => planOf(nowMs < 20_000 ? [wait("cp-0")] : []) });
    expect(result.failures).to.deep.equal([]);
    expect(events.filter((event) => event.kind === "waiting")).to.have.length(10);
  });

  it("gives up on a node whose wait times out, and continues with the others", async () => {
    const { result, attempts } = await run({
      plan: (applied) => planOf([wait("cp-0", 10), ...(done(applied, "cp-1") ? [] : [write("cp-1")])]),
    });
    expect(attempts).to.deep.equal(["writeManifest cp-1"]);
    expect(failuresOf(result)).to.deep.equal(["wait-failed cp-0"]);
    expect(result.failures[0]).to.match(/cp-0.*\d+ s/);
    expectWording(result.failures);
  });

  it("times out alternating waits that undo each other", async () => {
    const kubelet = { kind: "waitForService", node: "cp-0", service: "kubelet", manager: "systemd" } as const;
    const { result, events } = await run({
      plan: (_applied, nowMs) =>
        planOf([
          nowMs % 12_000 < 4000
            ? wait("cp-0", 60)
            : { ...kubelet, timeoutSeconds: 60, reason: "kubelet must be running" },
        ]),
    });
    expect(failuresOf(result)).to.deep.equal(["wait-failed cp-0"]);
    expect(result.failures[0]).to.match(/cp-0.*\d+ s.*kubelet must be running/);
    expectWording(result.failures);
    expect(events.filter((event) => event.kind === "waiting").length).to.be.lessThan(150);
  });

  it("plans again when a step's precondition has changed, and gives up after three attempts", async () => {
    const once = await run({
      nodes: ["cp-0"],
      plan: (applied) => planOf(done(applied, "cp-0") ? [] : [write("cp-0")]),
      outcome: (_step, attempt) =>
        attempt === 1 ? { kind: "changed", message: "its data is gone" } : { kind: "done" },
    });
    expect([once.attempts.length, once.result.failures]).to.deep.equal([2, []]);
    const always = await run({
      nodes: ["cp-0"],
      plan: () => planOf([write("cp-0")]),
      outcome: () => ({ kind: "changed", message: "its data is gone" }),
    });
    expect([always.attempts.length, always.result.failures]).to.deep.equal([3, ["node cp-0: its data is gone"]]);
  });

  it("never runs a forecast step, even if it is a copy of the step in the plan's chain [guard: hold-forecast]", async () => {
    const step = {
      kind: "etcdDefragment",
      node: "cp-0",
      subject: "cp-0",
      reason: "",
      isForecast: true,
    } as unknown as Step;
    const { attempts } = await run({ plan: () => structuredClone(planOf([step])) });
    expect(attempts).to.deep.equal([]);
  });

  it("gives up on a monit process that does not start, but continues to repair its node", async () => {
    const process = { kind: "waitForService", node: "cp-0", service: "fluentd", manager: "monit" } as const;
    const { result, attempts } = await run({
      plan: (applied) =>
        planOf([
          { ...process, timeoutSeconds: 10, reason: "fluentd must be running" },
          ...(done(applied, "cp-0") ? [] : [write("cp-0")]),
        ]),
    });
    expect(attempts).to.deep.equal(["writeManifest cp-0"]);
    expect(failuresOf(result)).to.deep.equal(["wait-failed cp-0"]);
    expect(result.failures[0]).to.match(/cp-0.*\d+ s.*fluentd must be running/);
    expectWording(result.failures);
  });

  it("gives up on a node whose step failed, and repairs the others [guard: hold-after-failure]", async () => {
    const { result, attempts } = await run({
      plan: (applied) => planOf(["cp-0", "cp-1"].filter((node) => !done(applied, node)).map(write)),
      outcome: (step) =>
        step.node === "cp-0" ? { kind: "failed", message: "no space left on device" } : { kind: "done" },
    });
    expect(attempts).to.deep.equal(["writeManifest cp-0", "writeManifest cp-1"]);
    expect(result.failures).to.deep.equal(["node cp-0: no space left on device"]);
  });

  it("repairs the other nodes while one is locked, and gives up on the lock after a minute", async () => {
    const { result, attempts } = await run({
      plan: (applied) => planOf(["cp-0", "cp-1"].filter((node) => !done(applied, node)).map(write)),
      outcome: (step) => (step.node === "cp-0" ? { kind: "locked", message: "locked by kim" } : { kind: "done" }),
    });
    expect(attempts.slice(0, 3)).to.deep.equal(["writeManifest cp-0", "writeManifest cp-1", "writeManifest cp-0"]);
    expect(attempts).to.have.length.greaterThan(20).and.lessThan(40);
    expect(result.failures).to.deep.equal(["node cp-0: locked by kim"]);
  });

  it("waits for a lock before it waits for a pod, which may depend on the locked node", async () => {
    const locked = { reason: "node-locked", where: "cp-0", message: "locked by kim", nextStep: "wait" } as const;
    let [isLocked, lastMs] = [true, 0];
    const { result, attempts } = await run({
      observe: (node) => {
        if (node === "cp-0") isLocked = lastMs < 10_000;
        return observed(node, [scheduler]);
      },
      // The pod on cp-1 starts only after cp-0 is repaired.
      plan: (applied, nowMs) => {
        lastMs = nowMs;
        if (done(applied, "cp-0")) return planOf([]);
        if (isLocked) return { ...planOf([wait("cp-1")]), blockers: [locked] };
        return planOf([write("cp-0"), wait("cp-1")]);
      },
    });
    expect(attempts).to.deep.equal(["writeManifest cp-0"]);
    expect(result.failures).to.deep.equal([]);
  });

  it("retries a locked node before it waits for a pod on another node", async () => {
    const { result, attempts } = await run({
      plan: (applied) => planOf(done(applied, "cp-0") ? [] : [write("cp-0"), wait("cp-1")]),
      outcome: (_step, attempt) => (attempt < 3 ? { kind: "locked", message: "locked by kim" } : { kind: "done" }),
    });
    expect(attempts).to.have.length(3);
    expect(result.failures).to.deep.equal([]);
  });

  it("plans again and continues when a node's lock is released in time", async () => {
    const lockedFor = (nowMs: number, ms: number): Plan =>
      nowMs >= ms
        ? planOf([])
        : {
            ...planOf([]),
            blockers: [{ reason: "node-locked", where: "cp-0", message: "locked by kim", nextStep: "wait" }],
          };
    const free = await run({
      plan: (applied, nowMs) =>
        nowMs >= 30_000 && !done(applied, "cp-0") ? planOf([write("cp-0")]) : lockedFor(nowMs, 30_000),
    });
    expect(free.attempts).to.deep.equal(["writeManifest cp-0"]);
    expect(free.events.filter((event) => event.kind === "waiting-for-node")).to.have.length(15);
    const held = await run({ plan: (_applied, nowMs) => lockedFor(nowMs, 600_000) });
    expect(held.result.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["node-locked"]);
    expect(held.events.filter((event) => event.kind === "waiting-for-node").length).to.be.lessThan(40);
  });

  it("retries an incomplete observation for a while after the first step, and only once before it", async () => {
    const unseen: Plan = {
      ...planOf([]),
      blockers: [
        { reason: "etcd-tool-failure", where: "cp-1", message: "etcd on cp-1 did not respond", nextStep: "wait" },
      ],
    };
    const ends = async (forMs: number) => {
      let sinceMs: number | undefined;
      const { result, attempts } = await run({
        plan: (applied, nowMs) => {
          if (!done(applied, "cp-0")) return planOf([write("cp-0")]);
          sinceMs ??= nowMs;
          if (nowMs - sinceMs < forMs) return unseen;
          return planOf(done(applied, "cp-2") ? [] : [write("cp-2")]);
        },
      });
      return [attempts.length, result.plan.blockers.length];
    };
    expect(await ends(10_000)).to.deep.equal([2, 0]);
    expect(await ends(600_000)).to.deep.equal([1, 1]);
    const { result, events } = await run({ plan: () => unseen });
    expect(result.plan.blockers).to.have.length(1);
    expect(events.map(({ kind }) => kind)).to.deep.equal(["planned", "waiting-for-node", "planned"]);
    let plans = 0;
    const late = await run({
      plan: (applied) => (plans++ === 0 ? unseen : planOf(done(applied, "cp-0") ? [] : [write("cp-0")])),
    });
    expect([late.attempts.length, late.result.plan.blockers]).to.deep.equal([1, []]);
  });

  it("retries once after a lost connection, with a new observation", async () => {
    const { result, attempts } = await run({
      nodes: ["cp-0"],
      plan: (applied) => planOf(done(applied, "cp-0") ? [] : [write("cp-0")]),
      outcome: (_step, attempt) =>
        attempt === 1 ? { kind: "interrupted", message: "connection lost" } : { kind: "done" },
    });
    expect(attempts).to.have.length(2);
    expect(result.failures).to.deep.equal([]);
  });

  it("gives up on a node after its connection was lost twice", async () => {
    const { result, attempts } = await run({
      nodes: ["cp-0"],
      plan: () => planOf([write("cp-0")]),
      outcome: () => ({ kind: "interrupted", message: "connection lost" }),
    });
    expect(attempts).to.have.length(2);
    expect(result.failures).to.deep.equal(["node cp-0: connection lost"]);
  });

  it("never applies the same step twice when something else reverts it [guard: hold-repeated-step]", async () => {
    const { result, attempts } = await run({ nodes: ["cp-0"], plan: () => planOf([write("cp-0")]) });
    expect(attempts).to.have.length(1);
    expect(failuresOf(result)).to.deep.equal(["step-repeated cp-0"]);
    expectWording(result.failures);
  });

  it("restarts a pod again once etcd has been restored", async () => {
    const restart = { kind: "restartPod", node: "cp-1", pod: "kube-scheduler", reason: "" };
    const steps = [restart, { kind: "etcdRestoreSnapshot", node: "cp-0", subject: "night", at: {} }, restart];
    const { result, attempts } = await run({
      nodes: ["cp-0", "cp-1"],
      plan: (applied) => planOf(steps.slice(applied.length, applied.length + 1)),
    });
    expect([attempts.length, result.failures]).to.deep.equal([3, []]);
  });

  it("gives up after a bounded number of steps when the plan never ends", async () => {
    const { result, attempts } = await run({
      nodes: ["cp-0"],
      plan: (applied) => planOf([{ ...write("cp-0"), fileName: `${applied.length}.yaml` } as Step]),
    });
    expect(attempts).to.have.length(40);
    expect(failuresOf(result)).to.deep.equal(["too-many-steps control plane"]);
    expect(result.failures[0]).to.contain("40");
    expectWording(result.failures);
  });

  describe("when a pod is still not running after its timeout", () => {
    const unready = [fault("pod-failing", "cp-0", "the pod is not ready", { about: "kube-scheduler" })];
    const promote = { ...write("cp-1"), kind: "etcdDefragment", subject: "cp-1" } as unknown as Step;
    const readyAt = (readyMs: number) => (applied: readonly ChangeStep[], nowMs: number) =>
      applied.length === 0 ? planOf([promote], unready) : planOf([], nowMs < readyMs ? unready : []);

    it("waits again after a change to etcd, which the pod needs to become ready", async () => {
      const { result, events } = await run({ plan: readyAt(30_000) });
      expect(events.filter((event) => event.kind === "waiting")).to.have.length(15);
      expect([result.failures, result.plan.problems]).to.deep.equal([[], []]);
    });

    it("stops after the second timeout and still reports the problem", async () => {
      const { result, events } = await run({ plan: readyAt(3_600_000) });
      expect(events.filter((event) => event.kind === "waiting").length).to.be.within(10, 100);
      expect(result.plan.problems).to.deep.equal(unready);
    });

    it("waits for the kubelet's longest back-off if the kubelet is restarting the pod", async () => {
      const retried = unready.map((problem) => ({ ...problem, kind: podBackOffKind }));
      const plan = (applied: readonly ChangeStep[], nowMs: number) =>
        applied.length === 0 ? planOf([promote], retried) : planOf([], nowMs < 300_000 ? retried : []);
      const { result } = await run({ plan });
      expect([result.failures, result.plan.problems]).to.deep.equal([[], []]);
    });

    it("stops immediately if etcd was not changed", async () => {
      const { result, events } = await run({ plan: () => planOf([], unready) });
      expect(events.filter((event) => event.kind === "waiting")).to.deep.equal([]);
      expect(result.plan.problems).to.deep.equal(unready);
    });
  });

  it("starts no further step after the operator cancels", async () => {
    const { result, attempts } = await run({
      plan: (applied) => planOf(["cp-0", "cp-1"].filter((node) => !done(applied, node)).map(write)),
      isCancelled: (applied) => applied.length > 0,
    });
    expect(attempts).to.deep.equal(["writeManifest cp-0"]);
    expect(result.isCancelled).to.equal(true);
    expect(result.plan.steps).to.have.length(1);
  });

  describe("when a written pod does not come up on one node", () => {
    const failing = [fault("pod-failing", "cp-0", "the pod is not running", { about: "kube-scheduler" })];
    const plan = (applied: readonly ChangeStep[]) =>
      done(applied, "cp-0")
        ? planOf(done(applied, "cp-1") ? [] : [write("cp-1")], failing)
        : planOf([write("cp-0"), write("cp-1")]);

    it("does not change the same pod on a node where it is running [guard: hold-failed-manifest]", async () => {
      const { result, attempts } = await run({ plan });
      expect(attempts).to.deep.equal(["writeManifest cp-0"]);
      expect(failuresOf(result)).to.deep.equal(["manifest-unproven cp-1"]);
      expect(result.failures[0]).to.contain("cp-0");
      expectWording(result.failures);
    });

    it("still writes the manifest on a node where the pod is not running", async () => {
      const broken = (node: string) =>
        observed(node, [scheduler], { containers: seen({ source: "simulator", skipped: [], containers: [] }) });
      const { attempts } = await run({ plan, observe: broken });
      expect(attempts).to.deep.equal(["writeManifest cp-0", "writeManifest cp-1"]);
    });
  });
});
