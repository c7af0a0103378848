// Checks over complete runs that an incomplete observation never allows a step that a complete observation refuses.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import { type ControlPlaneDeclaration, controlPlaneSchema } from "../../../src/control-plane/declaration";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { cannotCauseOutage } from "../../../src/control-plane/plan/propose/harmless-steps";
import { type NodeObservation, type ObservedNode, seen, unknown, valueIn } from "../../../src/nodes/observation";
import { advance, type Fault, injectFault, memoryWorld, observeNode, type World } from "../../../src/simulator";
import { simulatedClock, simulatedNodes } from "../../../src/simulator/simulated-nodes";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const names = ["cp-0", "cp-1", "cp-2"];
const parts = ["host", "manifests", "containers", "services", "equipment", "certificates", "etcd"] as const;
const late = unknown("it came late");
const declared = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} });

/** Returns what a node reports in its nth observation, counted from 1. */
type ObservationFilter = (node: ObservedNode, round: number) => ObservedNode;

const plan = (controlPlane: ControlPlaneDeclaration, observations: readonly NodeObservation[]) =>
  planOnce({ controlPlane, observations, history: { lastRevision: 1000, backups: [] } });

function up(controlPlane: ControlPlaneDeclaration, world: World, filter: ObservationFilter) {
  const holder = memoryWorld(world);
  const rounds = new Map<string, number>();
  const observe = async (name: string) => {
    const round = (rounds.get(name) ?? 0) + 1;
    rounds.set(name, round);
    const node = observeNode(holder.read(), name, controlPlane);
    return node.kind === "observed" ? filter(node, round) : node;
  };
  const nodes = { ...simulatedNodes(holder, { controlPlane, scripts: {} }), observe };
  return converge({ controlPlane, nodes, clock: simulatedClock(holder, {}), pollMs: 5000, planner: plan });
}

const worldWith = (faults: readonly Fault[], seconds: number, start = kubeadmWorld(3, "certificates")) =>
  advance(faults.reduce(injectFault, start), seconds);

const withForeignName = (node: ObservedNode): ObservedNode => {
  const host = valueIn(node.host);
  if (host === undefined || node.node !== "cp-0") return node;
  return { ...node, host: seen({ ...host, hostName: "stranger", kubeletNodeName: "stranger" }) };
};

describe("a run that is refused with complete observations", () => {
  const misspelt = JSON.stringify(kubeadmDeclaration()).replaceAll('["kube-scheduler"', '["kube-schedulerrrr"');
  const refused = {
    "a manifest has failed on one node": {
      controlPlane: controlPlaneSchema.parse(JSON.parse(misspelt)),
      make: () => worldWith([misspeltScheduler("cp-0")], 600, kubeadmWorld()),
      reported: (node: ObservedNode) => node,
    },
    "a new machine has an unexpected host name": {
      controlPlane: declared,
      make: () => worldWith([{ kind: "node-made-anew", node: "cp-0" }], 30),
      reported: withForeignName,
    },
  };
  for (const [because, { controlPlane, make, reported }] of Object.entries(refused))
    for (const part of parts)
      it(`changes nothing when ${because}, wherever and however long its ${part} section times out`, async () => {
        const world = make();
        for (const lateOn of [[], ["cp-0"], ["cp-1"], ["cp-1", "cp-2"], names])
          for (const lastLate of [1, Number.POSITIVE_INFINITY]) {
            const { applied } = await up(controlPlane, world, (node, round) =>
              lateOn.includes(node.node) && round <= lastLate ? { ...reported(node), [part]: late } : reported(node),
            );
            const steps = applied.map(({ kind, node }) => `${kind} ${node}`);
            expect(steps, `late on ${lateOn} up to round ${lastLate}`).to.deep.equal([]);
          }
      });
});

describe("rebooted nodes with expired certificates", () => {
  const onEach = (kind: "certificates-expired" | "power-lost" | "power-back") => names.map((node) => ({ kind, node }));
  const outage = [...onEach("certificates-expired"), ...onEach("power-lost"), ...onEach("power-back")];

  it("are repaired in one run although their containers cannot be observed until the kubelet runs", async () => {
    const { failures, plan } = await up(declared, worldWith(outage, 30), (node) =>
      valueIn(node.services)?.every(({ state }) => state === "running") ? node : { ...node, containers: late },
    );
    expect([failures, plan.drifts, plan.problems]).to.deep.equal([[], [], []]);
  });

  it("are repaired in one run although their container runtime is stopped", async () => {
    const stopped = names.map((node): Fault => ({ kind: "service-stopped", node, service: "containerd" }));
    const { failures, plan } = await up(declared, worldWith([...outage, ...stopped], 30), (node) => node);
    expect([failures, plan.drifts, plan.problems]).to.deep.equal([[], [], []]);
  });

  it("are renewed out of order only if the observations show that nothing is serving", () => {
    const world = worldWith(outage, 30);
    const observations = names.map((name) => observeNode(world, name, declared));
    const made = plan(declared, observations);
    const step = made.steps.find((one) => "restarted" in one) ?? expect.fail("nothing is restarted");
    const isAllowed = (change: Partial<ObservedNode>) =>
      cannotCauseOutage(
        declared,
        step,
        made,
        observations.map((node) => (node.kind === "observed" ? { ...node, ...change } : node)),
      );
    expect([{}, { containers: late }, { etcd: late }].map(isAllowed)).to.deep.equal([true, true, true]);
    expect([{ services: late }, { containers: late, etcd: late }].map(isAllowed)).to.deep.equal([false, false]);
  });
});
