// A complete repair of simulated nodes by the real converge loop: files, services and etcd in one plan.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { converge } from "../../../src/control-plane/converge/round";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { type Fault, injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../../src/simulator";
import { advance } from "../../../src/simulator/advance";
import type { World } from "../../../src/simulator/world";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

/** Injects the faults and runs converge. A number in the list advances the time by that many seconds. */
async function repair(faults: readonly (Fault | number)[], controlPlane = etcdDeclaration()) {
  const holder = memoryWorld(
    faults.reduce<World>(
      (world, fault) => (typeof fault === "number" ? advance(world, fault) : injectFault(world, fault)),
      kubeadmWorld(3, "repair"),
    ),
  );
  const steps: string[] = [];
  const result = await converge({
    controlPlane,
    nodes: simulatedNodes(holder, { controlPlane }),
    clock: simulatedClock(holder),
    planner: (given, observations) =>
      planControlPlane(given, observations, {
        lastRevision: 1000,
        backups: holder.read().etcd?.backups ?? [],
      }),
    onEvent: (event) => {
      if (event.kind === "step-ended") steps.push(`${event.step.kind} ${event.step.node}`);
      if (event.kind === "waiting" && event.step.kind === "waitForPod") steps.push("waitForPod");
    },
  });
  return { result, steps, world: holder.read() };
}

describe("converge, on simulated kubeadm nodes with etcd", () => {
  it("does nothing when all nodes are in sync", async () => {
    const { result, steps } = await repair([]);
    expect(steps).to.deep.equal([]);
    expect(isSettled(result.plan), JSON.stringify(result.plan)).to.equal(true);
  });

  it("replaces a member whose data is gone", async () => {
    const { result, world } = await repair([
      { kind: "member-fault", node: "cp-2", fault: { kind: "disk-lost", node: "cp-2" } },
    ]);
    expect(result.failures).to.deep.equal([]);
    expect(isSettled(result.plan), JSON.stringify(result.plan.drifts)).to.equal(true);
    expect(world.incidents).to.deep.equal([]);
  });

  it("repairs a wiped member, a broken manifest and a stopped kubelet on one node in one run", async () => {
    const { result, world } = await repair([
      { kind: "member-fault", node: "cp-0", fault: { kind: "disk-lost", node: "cp-0" } },
      {
        kind: "manifest-edited",
        node: "cp-0",
        fileName: "kube-scheduler.yaml",
        from: "kube-scheduler",
        to: "kube-schedulerrrr",
      },
      { kind: "service-stopped", node: "cp-0", service: "kubelet" },
    ]);
    expect(result.failures).to.deep.equal([]);
    expect(isSettled(result.plan), JSON.stringify([result.plan.drifts, result.plan.blockers])).to.equal(true);
    expect(world.incidents).to.deep.equal([]);
  });

  it("rebuilds a cluster that lost two of three members only with a declared restore from the survivor", async () => {
    const lost = ["cp-1", "cp-2"].map(
      (node): Fault => ({ kind: "member-fault", node, fault: { kind: "disk-lost", node } }),
    );
    const refused = await repair(lost);
    expect(refused.result.plan.blockers.map(({ reason }) => reason)).to.include("etcd-quorum-lost");
    const restore = { name: "that-night", source: { kind: "survivor", node: "cp-0" } };
    const { result, world } = await repair(lost, etcdDeclaration({ restore }));
    expect(result.failures).to.deep.equal([]);
    expect(isSettled(result.plan), JSON.stringify([result.plan.drifts, result.plan.blockers])).to.equal(true);
    expect(world.incidents).to.deep.equal([]);
  });

  it("saves one snapshot for a rebuilt cluster, and restores each API server as soon as its member votes", async () => {
    const lost = ["cp-1", "cp-2"].flatMap((node): Fault[] => [
      { kind: "manifest-removed", node, fileName: "etcd.yaml" },
      { kind: "member-fault", node, fault: { kind: "etcd-stopped", node } },
      { kind: "member-fault", node, fault: { kind: "disk-lost", node } },
    ]);
    const restore = { name: "that-night", source: { kind: "survivor", node: "cp-0" } };
    const { steps } = await repair(lost, etcdDeclaration({ restore }));
    const relevant = steps
      .map((step) => step.replace(/^(etcdPromoteMember) .*/, "$1"))
      .filter((step) => /^(etcdSaveSnapshot|etcdPromoteMember|writeManifest|waitForPod)/.test(step));
    expect(relevant.slice(0, relevant.indexOf("waitForPod"))).to.deep.equal([
      "etcdSaveSnapshot cp-0",
      "writeManifest cp-0",
      "etcdPromoteMember",
      "writeManifest cp-1",
      "etcdPromoteMember",
      "writeManifest cp-2",
    ]);
  });
});

describe("converge when no node has an API server manifest", () => {
  const nodes = ["cp-0", "cp-1", "cp-2"];
  const removed = nodes.map((node): Fault => ({ kind: "manifest-removed", node, fileName: "kube-apiserver.yaml" }));
  const declared = JSON.stringify(etcdDeclaration());

  it("gives each node its full timeout, however long the previous node took", async () => {
    const image = /"image":"([^"]*kube-apiserver[^"]*)"/.exec(declared)?.[1] ?? expect.fail("no image");
    const stopped = nodes.map((node): Fault => ({ kind: "service-stopped", node, service: "kubelet" }));
    const { result } = await repair([...removed, 90, { kind: "image-missing", node: "cp-0", image }, ...stopped, 30]);
    expect([...new Set(result.plan.drifts.map(({ node }) => node))]).to.deep.equal(["cp-0"]);
  });

  it("tries a bad manifest on one node only while it is not known whether the old servers still run [guard: hold-while-another-node-starts]", async () => {
    const bad = JSON.parse(declared.replaceAll('"command":["kube-apiserver"', '"command":["kube-apiserverrr"'));
    expect(JSON.stringify(bad)).to.contain("kube-apiserverrr");
    const unknown = nodes.flatMap((node): Fault[] => [
      { kind: "kubelet-ignores", node, what: "changes" },
      { kind: "section-unseen", node, section: "containers", reason: "late" },
    ]);
    const { steps } = await repair([...unknown, ...removed, 30], bad);
    expect(steps.filter((step) => step.startsWith("writeManifest"))).to.deep.equal(["writeManifest cp-0"]);
  });
});
