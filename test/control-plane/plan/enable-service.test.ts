// A declared service that would not start at boot is drift, and `up` enables it unless that could boot an etcd member without data.

import { expect } from "chai";
import { diagnoseNodes } from "../../../src/control-plane/doctor/diagnose";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { advance, type Fault, injectFault, memoryWorld } from "../../../src/simulator";
import { withDiagnostics } from "../../../src/simulator/diagnostics";
import { observeNode } from "../../../src/simulator/observe/node";
import { planOf, runUp } from "../../../src/simulator/rehearsal/subject";
import { controlPlane, observed, seen, service } from "../../builders";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld } from "../../simulator/worlds";

const node = "cp-0";
const disabled: Fault = { kind: "service-disabled", node, service: "kubelet" };
const reboot: readonly Fault[] = [
  { kind: "power-lost", node },
  { kind: "power-back", node },
];
const wiped: Fault = { kind: "etcd-data-lost", node, state: "empty" };
const withEtcd = { controlPlane: etcdDeclaration({}, 3), lastRevision: 1000 };
const withoutEtcd = { controlPlane: kubeadmDeclaration(3), lastRevision: 1000 };

const worldOf = (faults: readonly Fault[]) => advance(faults.reduce(injectFault, kubeadmWorld(3)), 60);
const kindsOf = (items: readonly { readonly kind: string }[] = []) => items.map(({ kind }) => kind);

describe("a kubelet that is not enabled", () => {
  it("is drift, and is enabled without a restart or a wait", async () => {
    const holder = memoryWorld(worldOf([disabled]));
    const plan = planOf(withEtcd, holder.read());
    expect(plan.drifts).to.deep.equal([{ kind: "service-not-enabled", node, service: "kubelet" }]);
    expect(kindsOf(plan.steps)).to.deep.equal(["enableService"]);
    await runUp(withEtcd, holder);
    expect(planOf(withEtcd, holder.read()).drifts).to.deep.equal([]);
  });

  it("gets a note, and no step, if the node cannot say whether another unit starts it", () => {
    const services = seen([service("containerd"), service("kubelet", { atBoot: "unknown" })]);
    const plan = planControlPlane(controlPlane([node], []), [observed(node, [], { services })]);
    expect(kindsOf(plan.notes)).to.include("boot-not-checked");
    expect(plan.steps).to.deep.equal([]);
  });

  it("is no fault for doctor while it runs", () => {
    const { controlPlane } = withEtcd;
    const world = worldOf([disabled]);
    const observations = Object.keys(controlPlane.nodes).map((name) => observeNode(world, name, controlPlane));
    expect(findFaults(controlPlane, observations).filter(({ severity }) => severity === "fault")).to.deep.equal([]);
  });

  it("is named by doctor after a reboot, with the command that enables it", () => {
    const { controlPlane } = withEtcd;
    const world = worldOf([disabled, ...reboot]);
    const observations = Object.keys(controlPlane.nodes).map((name) =>
      withDiagnostics(world, observeNode(world, name, controlPlane)),
    );
    const found = diagnoseNodes(controlPlane, observations).findings.find(({ code }) => code === "unit-disabled");
    expect(found).to.include({ where: node, about: "kubelet", severity: "fault" });
    expect(found?.nextStep).to.contain("systemctl enable --now kubelet");
  });

  it("is started first and enabled last after a reboot", async () => {
    const holder = memoryWorld(worldOf([disabled, ...reboot]));
    const planned = kindsOf(planOf(withEtcd, holder.read()).steps);
    expect([planned[0], planned.at(-1)]).to.deep.equal(["startService", "enableService"]);
    await runUp(withEtcd, holder);
    expect(planOf(withEtcd, holder.read()).drifts).to.deep.equal([]);
  });

  for (const [name, subject] of Object.entries({ "is declared": withEtcd, "is not declared": withoutEtcd })) {
    it(`is not enabled over a wiped data directory when etcd ${name} [guard: hold-unsafe-enables]`, () => {
      const plan = planOf(subject, worldOf([disabled, ...reboot, wiped]));
      expect(kindsOf(plan.drifts)).to.include("service-not-enabled");
      expect(kindsOf(plan.steps)).not.to.include("enableService");
    });
  }

  it("is enabled once the wiped member has been replaced", async () => {
    const holder = memoryWorld(worldOf([disabled, ...reboot, wiped]));
    const applied = kindsOf((await runUp(withEtcd, holder)).result?.applied);
    expect(applied.at(-1)).to.equal("enableService");
    expect(advance(reboot.reduce(injectFault, holder.read()), 300).incidents).to.deep.equal([]);
  });
});
