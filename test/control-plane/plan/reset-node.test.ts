// Tests the plan and the diagnosis after `kubeadm reset`.

import { expect } from "chai";
import { diagnoseNodes } from "../../../src/control-plane/doctor/diagnose";
import { findFileFaults } from "../../../src/control-plane/doctor/file-findings";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { type ObservedNode, seen, valueIn } from "../../../src/nodes/observation";
import { advance, type Fault, injectFault, observeNode } from "../../../src/simulator";
import { withDiagnostics } from "../../../src/simulator/diagnostics";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { FileCluster } from "../converge/file-cluster";

const faults: readonly Fault[] = [
  { kind: "service-stopped", node: "cp-0", service: "kubelet" },
  { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-killed", node: "cp-0" } },
  { kind: "etcd-data-lost", node: "cp-0", state: "empty" },
];

function afterReset(count: number) {
  const controlPlane = etcdDeclaration({}, count);
  const world = advance(faults.reduce(injectFault, kubeadmWorld(count)), 5);
  const [first, ...peers] = Object.keys(controlPlane.nodes).map(
    (node) => observeNode(world, node, controlPlane) as ObservedNode,
  );
  const reset = {
    ...first,
    manifests: seen([]),
    host: seen({ ...valueIn(first?.host), isReset: true }),
  } as ObservedNode;
  return { controlPlane, observations: [reset, ...peers], history: { lastRevision: 2, backups: [] } };
}

describe("a node that was reset", () => {
  it("is left unchanged if it had the only member [guard: set-up-reset-node-without-data]", () => {
    const { steps, blockers } = planOnce(afterReset(1));
    expect([steps, blockers[0]?.reason]).to.deep.equal([[], "node-reset"]);
    expect(blockers[0]?.nextStep).to.match(/^run `quorate restore`/);
  });

  it("joins again if its peers have the data", () => {
    expect(planOnce(afterReset(3)).steps.map(({ kind }) => kind)).to.include("etcdAddMember");
  });

  it("is doctor's first finding, also without a declared etcd", () => {
    const { controlPlane, observations } = afterReset(1);
    for (const etcd of [controlPlane.etcd, undefined])
      expect(diagnoseNodes({ ...controlPlane, etcd }, observations).findings[0]?.kind).to.equal("node-reset");
  });
});

describe("doctor after a reset", () => {
  const node = "cp-0";
  const pods = ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler"];
  const erased: readonly Fault[] = [
    ...pods.map((pod): Fault => ({ kind: "manifest-removed", node, fileName: `${pod}.yaml` })),
    { kind: "file-removed", node, path: kubeadmPaths.kubeletConfiguration },
    { kind: "file-removed", node, path: kubeadmPaths.kubeletFlags },
  ];
  const reboot: readonly Fault[] = [
    { kind: "power-lost", node },
    { kind: "power-back", node },
  ];

  function diagnose(count: number, more: readonly Fault[]): readonly string[] {
    const { world, controlPlane } = new FileCluster(count).suffer([...faults, ...erased, ...more]);
    const observations = Object.keys(controlPlane.nodes).map((name) => {
      const own = withDiagnostics(world, observeNode(world, name, controlPlane)) as ObservedNode;
      return name === node ? ({ ...own, host: seen({ ...valueIn(own.host), isReset: true }) } as ObservedNode) : own;
    });
    const { findings } = diagnoseNodes(controlPlane, observations);
    return [...findings, ...findFileFaults(controlPlane, observations, findings)].map(({ kind, path }) =>
      kind === "file-missing" ? `${path}` : kind,
    );
  }

  it("reports only the reset, also after a reboot and next to healthy nodes", () => {
    for (const count of [1, 3])
      for (const more of [[], reboot]) expect(diagnose(count, more)).to.deep.equal(["node-reset"]);
  });

  it("then reports the faults that a reset does not cause", () => {
    const found = diagnose(1, [
      { kind: "member-fault", node, fault: { kind: "disk-full", node } },
      { kind: "file-removed", node, path: kubeadmPaths.auditPolicy },
    ]);
    expect(found).to.deep.equal(["node-reset", "disk-full", kubeadmPaths.auditPolicy]);
  });
});
