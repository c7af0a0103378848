// Tests how the provider records the last applied state, and how the planner uses it.

import { expect } from "chai";
import { type JsonObject, mapStrings, objectAt } from "../../src/core/json";
import { recordedState } from "../../src/runs/state/etcd-history";
import {
  advance,
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type WorldHolder,
} from "../../src/simulator";
import { printedIds } from "../printed-ids";
import { kubeadmDeclaration, kubeadmWorld } from "../simulator/worlds";
import { initFailureOf, openProvider } from "./provider-client";

const access = { kind: "simulated", world: "world.json" };
const pods = kubeadmDeclaration(1).nodes["cp-0"]?.staticPods ?? {};
const withText = (value: JsonObject, from: string | RegExp, to: string): JsonObject =>
  mapStrings(value, (text) => text.replace(from, to)) as JsonObject;

for (const [type, declared] of [
  ["ControlPlane", { nodes: { "cp-0": { access, staticPods: pods } } }],
  ["StaticPod", { node: "cp-0", access, pod: pods["kube-apiserver"] ?? {} }],
] as const)
  describe(`the last applied state of a ${type}`, () => {
    let world: WorldHolder;
    let provider: Awaited<ReturnType<typeof openProvider>>;
    let inputs: JsonObject;
    let recorded: JsonObject;
    const upgrade: Fault = { kind: "owner-upgraded", node: "cp-0", kubernetes: "v1.33.4" };
    const ownerUpgrades = () =>
      world.change((before) => ({ world: advance(injectFault(before, upgrade), 300), result: undefined }));

    beforeEach(async () => {
      world = memoryWorld(kubeadmWorld(1));
      provider = await openProvider(async () => ({ nodes: simulatedNodes(world), clock: simulatedClock(world) }));
      inputs = (await provider.check(type, declared)).inputs;
      recorded = (await provider.create(type, inputs, false)).properties;
    });
    afterEach(() => provider.close());

    it("contains versions, but no flag values", () => {
      const applied = objectAt(recorded, "lastApplied", "cp-0", "kube-apiserver");
      expect(applied).to.include({ "image kube-apiserver": "1.33.0" });
      expect(applied["--service-account-issuer"]).to.match(/^[0-9a-f]{16}$/);
    });

    it("is preserved by a read, which does not validate the declaration against it", async () => {
      await ownerUpgrades();
      expect((await provider.read(type, inputs, recorded)).properties.lastApplied).to.deep.equal(recorded.lastApplied);
      expect(await provider.previewUpdate(type, recorded, inputs)).to.contain("version-newer-than-declared");
    });

    it("distinguishes a declared rollback from a live upgrade", async () => {
      const older = withText(inputs, "v1.33.0", "v1.32.9");
      expect(await provider.previewUpdate(type, recorded, older)).to.contain("rollback-needs-consent");
    });

    it("may be absent: an older state is read, and a newer live version is still refused", async () => {
      const { lastApplied: _absent, ...old } = recorded;
      await ownerUpgrades();
      const { lastApplied } = recordedState((await provider.read(type, inputs, old)).properties);
      for (const [pod, { declared, live, settings }] of Object.entries(recorded.lastApplied["cp-0"]))
        expect(lastApplied["cp-0"][pod]).to.include({ declared, live, settings });
      expect(await provider.previewUpdate(type, old, inputs)).to.contain("version-newer-than-declared");
    });

    it("records a rollback only with consent", async () => {
      await ownerUpgrades();
      const refused = await provider.create(type, inputs, false).then(() => undefined, initFailureOf);
      expect(objectAt(refused?.properties, "lastApplied", "cp-0")).not.to.have.property("kube-apiserver");
      expect(refused?.reasons.join()).to.contain("quorate capture --update");
      const accept = printedIds(refused?.reasons.join() ?? "");
      const { properties } = await provider.create(type, { ...inputs, accept }, false);
      expect(properties.lastApplied).to.deep.equal(recorded.lastApplied);
    });
  });

describe("a StaticPod of another program", () => {
  it("compares the versions of its image, but not with the image of a different program", async () => {
    const pod = withText(pods["kube-scheduler"] ?? {}, /^kube-scheduler$/, "kube-vip");
    const previewWith = async (image: string): Promise<string> => {
      const first = kubeadmWorld(1);
      const node = first.nodes["cp-0"] ?? expect.fail("the world has no node");
      const images = [...node.images, { name: image, executables: ["/usr/local/bin/kube-vip"] }];
      const content = { kind: "pod", pod: withText(pod, "registry.k8s.io/kube-scheduler:v1.33.0", image) } as const;
      const fault: Fault = { kind: "manifest-content", node: "cp-0", fileName: "kube-vip.yaml", content };
      const world = memoryWorld(advance(injectFault({ ...first, nodes: { "cp-0": { ...node, images } } }, fault), 120));
      const provider = await openProvider(async () => ({ nodes: simulatedNodes(world), clock: simulatedClock(world) }));
      try {
        const declared = withText(pod, "registry.k8s.io/kube-scheduler:v1.33.0", "ghcr.io/kube-vip/kube-vip:v0.8.0");
        const { inputs } = await provider.check("StaticPod", { node: "cp-0", access, pod: declared });
        return await provider.previewUpdate("StaticPod", inputs, inputs);
      } finally {
        await provider.close();
      }
    };
    expect(await previewWith("mirror.example/kube-vip:v0.9.1")).to.contain("version-newer-than-declared");
    expect(await previewWith("mirror.example/haproxy:2.8"))
      .to.contain("revert-needs-consent")
      .and.not.to.contain("version-newer-than-declared");
  });
});
