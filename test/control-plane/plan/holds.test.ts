// Tests the hold rules that a successful repair does not depend on.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { type PlannerInput, planOnce } from "../../../src/control-plane/plan/planner";
import { advance, type Fault, injectFault, memoryWorld, observeNode } from "../../../src/simulator";
import { runUp } from "../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const names = ["cp-0", "cp-1", "cp-2"];
const controlPlane = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} });
const kubeletStopped: Fault = { kind: "service-stopped", node: "cp-0", service: "kubelet" };
const expired = (node: string): Fault => ({
  kind: "certificate-expired",
  node,
  path: "/etc/kubernetes/pki/front-proxy-client.crt",
});
const lostScheduler = (node: string): Fault => ({ kind: "manifest-removed", node, fileName: "kube-scheduler.yaml" });
const worldOf = (faults: readonly Fault[]) => advance(faults.reduce(injectFault, kubeadmWorld()), 5);

function plannedKinds(faults: readonly Fault[], scope: Partial<PlannerInput> = {}): readonly string[] {
  const world = worldOf(faults);
  const observations = names.map((name) => observeNode(world, name, controlPlane));
  const history = { lastRevision: 1000, backups: [] };
  const { steps, blockers } = planOnce({ controlPlane, observations, history, ...scope });
  // The rule must have held the step, and not the gate after it.
  expect(blockers.map(({ reason }) => reason)).not.to.include("step-without-reason");
  return steps.map(({ kind }) => kind);
}

describe("the hold rules", () => {
  it("leave the start of a kubelet to the renewal that restarts it [guard: hold-second-start]", () => {
    expect(plannedKinds([kubeletStopped])).to.include("startService");
    expect(plannedKinds([kubeletStopped, expired("cp-0")]))
      .to.include("renewCertificates")
      .and.not.include("startService");
  });

  it("wait for no pod while etcd has no quorum [guard: hold-waits-without-quorum]", () => {
    const typo = lostScheduler("cp-0");
    const outage = ["cp-1", "cp-2"].map((node): Fault => ({ kind: "power-lost", node }));
    expect(plannedKinds([typo])).to.deep.equal(["writeManifest", "waitForPod"]);
    expect(plannedKinds([typo, ...outage])).to.deep.equal(["writeManifest"]);
  });

  it("write no manifest for a resource that declares only services [guard: hold-undeclared]", () => {
    const faults = [lostScheduler("cp-1"), kubeletStopped];
    expect(plannedKinds(faults)).to.include("writeManifest");
    expect(plannedKinds(faults, { declares: "services" }))
      .to.include("startService")
      .and.not.include("writeManifest");
  });

  it("restart no other API server after a renewal has failed [guard: hold-restart-after-failed-renewal]", async () => {
    const tried: string[] = [];
    const apply = async ({ kind, node }) => {
      tried.push(`${kind} ${node}`);
      return { kind: "failed", message: "kube-apiserver did not start" } as const;
    };
    const failing: typeof converge = (options) => converge({ ...options, nodes: { ...options.nodes, apply } });
    await runUp({ controlPlane, lastRevision: 1000, converge: failing }, memoryWorld(worldOf(names.map(expired))));
    expect(tried).to.deep.equal(["renewCertificates cp-0"]);
  });
});
