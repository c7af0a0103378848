// The repair loop ends with the API checks: it gives no all-clear while one fails, and restarts clients that have old credentials.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { converge } from "../../../src/control-plane/converge/round";
import { planOnce } from "../../../src/control-plane/plan/planner";
import type { CheckedApi } from "../../../src/control-plane/sections";
import { seen, unknown } from "../../../src/nodes/observation";
import { exitCodeOfBlockers } from "../../../src/reports/text/verdict";
import { type Fault, injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../../src/simulator";
import { nowSeconds } from "../../builders";
import { api, failed, webhookError } from "../../nodes/api-builders";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const controlPlane = etcdDeclaration();

/** `answer` replaces cp-0's API checks. It gets the seconds since the start, and the probe timeout. `startedAt` gives the last start of its kubelet. */
async function repair(
  faults: readonly Fault[],
  answer?: (seconds: number, timeoutSeconds?: number) => CheckedApi["api"] | undefined,
  startedAt?: (seconds: number) => number,
) {
  const holder = memoryWorld(faults.reduce(injectFault, kubeadmWorld(3, "api")));
  const clock = simulatedClock(holder);
  const startMs = clock.nowMs();
  const elapsed = () => (clock.nowMs() - startMs) / 1000;
  const nodes = simulatedNodes(holder, { controlPlane });
  const events: string[] = [];
  const result = await converge({
    controlPlane,
    nodes: {
      ...nodes,
      observe: async (node, wish) => {
        const observation = await nodes.observe(node, wish);
        if (node !== "cp-0" || startedAt === undefined) return observation;
        // The fixtures of the API checks have a fixed time.
        const startedAtSeconds = nowSeconds - (elapsed() - startedAt(elapsed()));
        const services = observation.services.value.map((service) => ({ ...service, startedAtSeconds }));
        return { ...observation, services: seen(services) };
      },
      checkApi: async (node, request, timeoutSeconds) => {
        if (node === "cp-0") events.push("check");
        const section = node === "cp-0" ? answer?.(elapsed(), timeoutSeconds) : undefined;
        return section === undefined ? nodes.checkApi?.(node, request) : { api: section, isTimedOut: false };
      },
    },
    clock,
    planner: (given, observations) =>
      planOnce({ controlPlane: given, observations, history: { lastRevision: 1000, backups: [] } }),
    onEvent: (event) => {
      if (event.kind === "step-ended") events.push(`${event.step.kind} ${event.step.node}`);
    },
  });
  return { ...result, events, seconds: elapsed() };
}

const brokenWebhook = api({ write: failed(500, webhookError) });

describe("the API checks of a run", () => {
  it("run only after the last step", async () => {
    const { events, plan } = await repair([misspeltScheduler("cp-0")]);
    expect(events[0]).to.equal("writeManifest cp-0");
    expect(new Set(events.slice(1))).to.deep.equal(new Set(["check"]));
    expect(isSettled(plan)).to.equal(true);
  });

  it("leave the plan unsettled if one keeps failing, after a short wait and no step", async () => {
    const { plan, applied, seconds } = await repair([], () => brokenWebhook);
    expect(plan.drifts.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal(["api-check-failed cp-0"]);
    expect(applied).to.deep.equal([]);
    expect(seconds).to.be.within(20, 25);
  });

  it("may take longer to pass after a change", async () => {
    const { plan, seconds } = await repair([misspeltScheduler("cp-0")], (at) => (at < 120 ? brokenWebhook : undefined));
    expect(isSettled(plan)).to.equal(true);
    expect(seconds).to.be.within(120, 125);
  });

  describe("after the kubelet's start", () => {
    const unready = api({ node: { ready: { status: "False", message: "PLEG is not healthy" } } });

    it("wait for the Node, and end as soon as it is ready", async () => {
      const { plan, seconds } = await repair(
        [],
        (at) => (at < 40 ? unready : api()),
        () => -5,
      );
      expect(isSettled(plan)).to.equal(true);
      expect(seconds).to.be.within(40, 43);
    });

    it("fail once the start no longer explains it", async () => {
      const { plan, seconds } = await repair(
        [],
        () => unready,
        () => -5,
      );
      expect(plan.drifts.map(({ kind }) => kind)).to.deep.equal(["api-check-failed"]);
      expect(plan.blockers).to.deep.equal([]);
      expect(seconds).to.be.within(55, 58);
    });

    it("end without the all-clear if it keeps restarting", async () => {
      const { plan, seconds, applied } = await repair(
        [],
        () => unready,
        (at) => at - (at % 30) - 5,
      );
      expect(plan.blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal([
        "observation-pending cp-0",
      ]);
      expect(exitCodeOfBlockers(plan.blockers)).to.equal(5);
      expect(applied).to.deep.equal([]);
      expect(seconds).to.be.within(80, 85);
    });
  });

  it("are retried with a longer timeout, and end as a timeout rather than a fault", async () => {
    const slow = api({ secrets: { outcome: "timed-out" } });
    const retried = await repair([], (_at, timeoutSeconds) => (timeoutSeconds === 10 ? slow : undefined));
    expect(isSettled(retried.plan)).to.equal(true);
    const { plan } = await repair([], () => slow);
    expect(plan.blockers.map(({ reason }) => reason)).to.deep.equal(["observation-timeout"]);
    expect(plan.drifts).to.deep.equal([]);
  });

  it("block the all-clear if their output is unreadable, and leave a note if the node cannot run them", async () => {
    const unread = await repair([], () => unknown("the probe output was truncated"));
    expect(unread.plan.blockers.map(({ reason }) => reason)).to.deep.equal(["observation-unknown"]);
    const skipped = await repair([], () => seen({ skipped: "curl is not installed" }));
    expect(skipped.plan.notes.map(({ kind }) => kind)).to.include("api-not-checked");
  });

  it("lead to one restart of each client that has old credentials", async () => {
    const faults = ["cp-1", "cp-2"].map(
      (node): Fault => ({ kind: "credentials-replaced", node, pod: "kube-scheduler" }),
    );
    const { events, plan, failures } = await repair(faults);
    expect(events.filter((event) => event !== "check")).to.deep.equal(["restartPod cp-1", "restartPod cp-2"]);
    expect(failures).to.deep.equal([]);
    expect(isSettled(plan)).to.equal(true);
  });
});
