import { expect } from "chai";
import { updateDeclaration } from "../../../src/control-plane/capture/declaration";
import { observeAll } from "../../../src/control-plane/converge/round";
import type { ControlPlaneDeclaration } from "../../../src/control-plane/declaration";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { advance, type Fault, injectFault, memoryWorld, simulatedNodes } from "../../../src/simulator";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../../simulator/worlds";

const edit = (node: string, pod: string, from: string, to: string): Fault => ({
  kind: "manifest-edited",
  node,
  fileName: `${pod}.yaml`,
  from,
  to,
});
const ownerEdit = (node: string) => edit(node, "kube-apiserver", "--allow-privileged=true", "--allow-privileged=false");
const etcdEdit = (node: string) => edit(node, "etcd", "--snapshot-count=10000", "--snapshot-count=5000");

interface Setting {
  readonly declared?: ControlPlaneDeclaration;
  readonly seconds?: number;
  /** Faults that happen just before the observation. */
  readonly later?: readonly Fault[];
}

async function updateAfter(
  faults: readonly Fault[],
  { declared = etcdDeclaration(), seconds = 600, later = [] }: Setting = {},
) {
  const world = advance(faults.reduce(injectFault, kubeadmWorld(Object.keys(declared.nodes).length)), seconds);
  const observations = await observeAll(
    declared,
    simulatedNodes(memoryWorld(later.reduce(injectFault, world)), { controlPlane: declared }),
  );
  const update = updateDeclaration(declared, observations);
  return {
    ...update,
    adoptedPods: update.adopted.map(({ node, pod }) => `${node} ${pod}`),
    keptPods: update.kept.map(({ node, pod = "*", kind }) => `${node} ${pod} ${kind}`),
    drifts: planControlPlane(update.declaration, observations).drifts,
  };
}

describe("updateDeclaration", () => {
  it("changes nothing on a cluster that is in sync", async () => {
    const { declaration, adopted, kept } = await updateAfter([]);
    expect({ declaration, adopted, kept }).to.deep.equal({ declaration: etcdDeclaration(), adopted: [], kept: [] });
  });

  it("adopts the API server's new flag and not the scheduler's typo", async () => {
    const { adoptedPods, keptPods, drifts } = await updateAfter([ownerEdit("cp-0"), misspeltScheduler("cp-0")]);
    expect(adoptedPods).to.deep.equal(["cp-0 kube-apiserver"]);
    expect(keptPods).to.deep.equal(["cp-0 kube-scheduler faulty"]);
    expect(drifts).to.have.length(1);
    expect(drifts[0]).to.include({ kind: "manifest-differs", pod: "kube-scheduler" });
  });

  for (const count of [1, 3])
    it(`adopts an etcd manifest without its membership flags, in a cluster of ${count}`, async () => {
      const { adopted, adoptedPods } = await updateAfter([etcdEdit("cp-0")], { declared: etcdDeclaration({}, count) });
      expect(adoptedPods).to.deep.equal(["cp-0 etcd"]);
      expect(JSON.stringify(adopted)).to.include("--snapshot-count=5000").and.not.include("--initial-cluster");
    });

  const onFile = { node: "cp-1", fileName: "kube-apiserver.yaml" } as const;
  const faults: readonly (readonly [string, Fault, string])[] = [
    ["is missing", { kind: "manifest-removed", ...onFile }, "cp-1 kube-apiserver faulty"],
    ["is empty", { kind: "manifest-content", ...onFile, content: { kind: "empty" } }, "cp-1 kube-apiserver faulty"],
    ["has a copy", { kind: "manifest-copied", ...onFile, to: "z.yaml" }, "cp-1 kube-apiserver faulty"],
    ["is ignored", { kind: "kubelet-ignores", node: "cp-1", what: "changes" }, "cp-1 kube-apiserver faulty"],
    ["is on a node that is off", { kind: "power-lost", node: "cp-1" }, "cp-1 * unobserved"],
    [
      "has unobserved containers",
      { kind: "section-unseen", node: "cp-1", section: "containers", reason: "late" },
      "cp-1 kube-apiserver unobserved",
    ],
  ];
  for (const [what, fault, kept] of faults)
    it(`keeps the declaration of a pod whose manifest ${what}`, async () => {
      const update = await updateAfter([ownerEdit("cp-0"), ownerEdit("cp-1"), fault]);
      expect(update.adoptedPods).to.deep.equal(["cp-0 kube-apiserver"]);
      expect(update.keptPods).to.deep.equal([kept]);
      expect(update.declaration.nodes["cp-1"]).to.deep.equal(etcdDeclaration().nodes["cp-1"]);
    });

  it("does not take the old container as proof of a manifest that has just changed", async () => {
    const { keptPods } = await updateAfter([edit("cp-0", "kube-scheduler", "/livez", "/typo")], { seconds: 0 });
    expect(keptPods).to.deep.equal(["cp-0 kube-scheduler unproven"]);
  });

  it("does not adopt an etcd that was pointed at another data directory", async () => {
    const update = await updateAfter([edit("cp-0", "etcd", "/var/lib/etcd", "/var/lib/other")]);
    expect(update.keptPods).to.deep.equal(["cp-0 etcd faulty"]);
  });

  it("does not adopt an etcd that is ready and has lost its files", async () => {
    const later: Fault[] = [{ kind: "etcd-data-lost", node: "cp-0", state: "empty" }];
    const update = await updateAfter([etcdEdit("cp-0")], { later });
    expect(update.keptPods).to.deep.equal(["cp-0 etcd faulty"]);
  });

  it("updates a declared etcd.version at its own precision, once every member reports one", async () => {
    const declared = etcdDeclaration({ version: "3.4" });
    expect((await updateAfter([], { declared })).declaration.etcd?.version).to.equal("3.5");
    expect((await updateAfter([{ kind: "power-lost", node: "cp-1" }], { declared })).etcdVersion).to.equal(undefined);
  });
});

describe("updateDeclaration, for a pod that is broken", () => {
  const misspelt: Fault = { ...misspeltScheduler("cp-0"), fileName: "kube-apiserver.yaml", value: "kube-apiserverrr" };
  const encryption = "--encryption-provider-config";

  it("adopts encryption at rest, and not the typo next to it", async () => {
    const typo = edit("cp-0", "kube-apiserver", "--allow-privileged=", "--allow-privilegd=");
    const { adopted, keptPods } = await updateAfter([
      { kind: "owner-enabled-encryption", node: "cp-0" },
      misspelt,
      typo,
    ]);
    expect(keptPods).to.deep.equal(["cp-0 kube-apiserver faulty"]);
    expect(JSON.stringify(adopted))
      .to.include(encryption)
      .and.not.match(/privilegd|apiserverrr/);
  });

  it("does not adopt a mistyped, higher image tag", async () => {
    const { adopted, keptPods } = await updateAfter([edit("cp-0", "kube-scheduler", "v1.33.0", "v1.43.0")]);
    expect([adopted, keptPods]).to.deep.equal([[], ["cp-0 kube-scheduler faulty"]]);
  });
});
