// The boot guard checks the final step order: no step starts a kubelet before etcd is paused.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import { withHold } from "../../../src/control-plane/plan/hold";
import { holdUnrehearsed } from "../../../src/control-plane/plan/scope/unrehearsed";
import { advance, type Fault, injectFault, memoryWorld } from "../../../src/simulator";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld } from "../../simulator/worlds";

const expired: Fault = {
  kind: "certificate-expired",
  node: "cp-0",
  path: "/etc/kubernetes/pki/front-proxy-client.crt",
};
const wiped: readonly Fault[] = [
  { kind: "service-stopped", node: "cp-0", service: "kubelet" },
  { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-killed", node: "cp-0" } },
  { kind: "etcd-data-lost", node: "cp-0", state: "empty" },
];

const worldOf = (count: number, faults: readonly Fault[]) =>
  advance(faults.reduce(injectFault, kubeadmWorld(count)), 5);
const subjectOf = (controlPlane: ControlPlaneDeclaration) => ({ controlPlane, lastRevision: 1000 });

describe("a stopped kubelet on a node with wiped etcd data", () => {
  for (const count of [1, 3]) {
    it(`is restarted for a new certificate only after etcd is paused (${count} nodes)`, async () => {
      const subject = subjectOf(etcdDeclaration({}, count));
      const holder = memoryWorld(worldOf(count, [expired, ...wiped]));
      const kinds = planOf(subject, holder.read()).steps.map(({ kind }) => kind);
      expect(kinds.slice(0, 2)).to.deep.equal(["etcdPauseMember", "renewCertificates"]);
      const { result } = await runUp(subject, holder);
      expect(result?.applied.map(({ kind }) => kind)).to.include("renewCertificates");
      expect(advance(holder.read(), 300).incidents).to.deep.equal([]);
    });

    it(`is not restarted for a new certificate when no etcd is declared (${count} nodes) [guard: boot-etcd-without-data]`, async () => {
      const holder = memoryWorld(worldOf(count, [expired, ...wiped]));
      const { result } = await runUp(subjectOf(kubeadmDeclaration(count)), holder);
      expect(result?.plan.blockers.map(({ reason }) => reason)).to.include("etcd-data-empty");
      expect(advance(holder.read(), 300).incidents).to.deep.equal([]);
    });
  }

  it("is not started when the pause is dropped from a plan that cannot be rehearsed [guard: hold-unpaused-starts, hold-unrehearsed]", () => {
    const plan = planOf(subjectOf(etcdDeclaration({}, 1)), worldOf(1, wiped));
    expect(plan.steps.map(({ kind }) => kind)).to.include.members(["etcdPauseMember", "startService"]);
    const blocker = { reason: "rehearsal-impossible", where: "cp-0", message: "", nextStep: "" } as const;
    expect(withHold(plan, holdUnrehearsed(plan, blocker)).steps).to.deep.equal([]);
  });

  it("is not started first when a caller moves the pause after it [guard: hold-until-paused]", async () => {
    const reversed: typeof converge = (options) =>
      converge({
        ...options,
        planner: async (...given) => {
          const plan = await options.planner(...given);
          const pauses = plan.steps.filter(({ kind }) => kind === "etcdPauseMember");
          const starts = plan.steps.filter(({ kind }) => kind === "startService");
          return { ...plan, steps: [...starts, ...pauses] };
        },
      });
    const holder = memoryWorld(worldOf(1, wiped));
    const { result } = await runUp({ ...subjectOf(etcdDeclaration({}, 1)), converge: reversed }, holder);
    expect(result?.applied.map(({ kind }) => kind)).to.deep.equal(["etcdPauseMember", "startService"]);
    expect(advance(holder.read(), 300).incidents).to.deep.equal([]);
  });
});
