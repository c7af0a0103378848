import * as pulumi from "@pulumi/pulumi";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import type { OpenNodes } from "../../src/runs/open/nodes";
import {
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type WorldHolder,
} from "../../src/simulator";
import { secretSignature, signatureKey, unknownSentinel } from "../../src/wire/signatures";
import { etcdPod } from "../builders";
import { kubeadmDeclaration, kubeadmWorld } from "../simulator/worlds";
import { expectWording } from "../wording";
import { initFailureOf, openProvider } from "./provider-client";

const access = { kind: "simulated", world: "world.json" };
const scheduler = kubeadmDeclaration(1).nodes["cp-0"]?.staticPods["kube-scheduler"] as JsonObject;

describe("resources outside a control plane", () => {
  let world: WorldHolder;
  let provider: Awaited<ReturnType<typeof openProvider>>;
  const openNodes: OpenNodes = async () => ({ nodes: simulatedNodes(world), clock: simulatedClock(world) });
  const inject = (...faults: readonly Fault[]) =>
    world.change((before) => ({ world: faults.reduce(injectFault, before), result: undefined }));
  const readEither = (
    type: string,
    inputs: JsonObject,
    outputs: JsonObject,
  ): Promise<{ inputs: JsonObject; properties: JsonObject }> =>
    provider.read(type, inputs, outputs).catch((error: unknown) => initFailureOf(error) ?? Promise.reject(error));

  beforeEach(async () => {
    world = memoryWorld(kubeadmWorld(1));
    provider = await openProvider(openNodes);
  });
  afterEach(() => provider.close());

  describe("StaticPod", () => {
    const declare = async () => (await provider.check("StaticPod", { node: "cp-0", access, pod: scheduler })).inputs;
    const edit: Fault = {
      kind: "manifest-set",
      node: "cp-0",
      fileName: "kube-scheduler.yaml",
      path: ["spec", "priority"],
      value: 1,
    };

    const output = pulumi.output("192.0.2.1");
    const unresolved: Readonly<Record<string, JsonObject>> = {
      "an Output in a string": { address: `https://${output}` },
      "an Output in JSON": { address: JSON.stringify({ output }) },
      "an Output in a key": { [`${output}`]: "address" },
      "an Output in a secret": { address: { [signatureKey]: secretSignature, value: `${output}` } },
      "an Output next to an unknown": { address: `${output}`, zone: unknownSentinel },
      "an Output in Python": { address: "Calling __str__ on an Output[T] is not supported." },
      "a promise in a string": { address: `${Promise.resolve("192.0.2.1")}` },
    };
    for (const [what, annotations] of Object.entries(unresolved)) {
      it(`rejects the placeholder text of ${what}`, async () => {
        const pod = { ...scheduler, metadata: { ...(scheduler.metadata as JsonObject), annotations } };
        const { failures } = await provider.check("StaticPod", { node: "cp-0", access, pod });
        expect(failures).to.have.length(1);
        expect(failures[0]?.reason).to.match(/^pod\.metadata\.annotations.*pulumi\.interpolate/);
      });
    }

    it("reads no drift when the manifest matches the declaration", async () => {
      const inputs = await declare();
      const { properties } = await provider.create("StaticPod", inputs, false);
      const read = await provider.read("StaticPod", inputs, properties);
      expect((await provider.diff("StaticPod", read.inputs, inputs)).paths).to.deep.equal([]);
    });

    it("names the field that differs, restores it, and then reads no drift", async () => {
      const inputs = await declare();
      const { properties } = await provider.create("StaticPod", inputs, false);
      await inject(edit);
      const drifted = await readEither("StaticPod", inputs, properties);
      expect((await provider.diff("StaticPod", drifted.inputs, inputs)).paths).to.deep.equal(["pod.spec.priority"]);
      await provider.create("StaticPod", inputs, false);
      const read = await readEither("StaticPod", inputs, properties);
      expect((await provider.diff("StaticPod", read.inputs, inputs)).paths).to.deep.equal([]);
    });

    it("shows a missing manifest as a missing pod and writes it", async () => {
      const inputs = await declare();
      const { properties } = await provider.create("StaticPod", inputs, false);
      await inject({ kind: "manifest-removed", node: "cp-0", fileName: "kube-scheduler.yaml" });
      const gone = await readEither("StaticPod", inputs, properties);
      expect((await provider.diff("StaticPod", gone.inputs, inputs)).paths).to.deep.equal(["pod"]);
      await provider.create("StaticPod", inputs, false);
      const read = await readEither("StaticPod", gone.inputs, gone.properties);
      expect((await provider.diff("StaticPod", read.inputs, inputs)).paths).to.deep.equal([]);
    });

    it("does not change other files in the same directory", async () => {
      const inputs = await declare();
      await inject(
        { kind: "manifest-set", node: "cp-0", fileName: "kube-apiserver.yaml", path: ["spec", "priority"], value: 1 },
        { kind: "manifest-content", node: "cp-0", fileName: "note.txt", content: { kind: "empty" } },
      );
      const before = world.read().trace.count;
      await provider.create("StaticPod", inputs, false);
      expect(world.read().trace.count).to.equal(before);
    });

    it("refuses a Pod that runs etcd", async () => {
      const { failures } = await provider.check("StaticPod", { node: "cp-0", access, pod: etcdPod() });
      expect(failures.map((one) => one.reason)).to.have.length(1);
      expect(failures[0]?.reason).to.match(/^pod: .*etcd.*ControlPlane/);
      expectWording(failures[0]?.reason);
    });

    it("refuses an object that is not a Pod", async () => {
      const { failures } = await provider.check("StaticPod", { node: "cp-0", access, pod: { kind: "Service" } });
      expectWording(failures.find(({ reason }) => reason.startsWith("pod.kind: "))?.reason);
    });
  });

  describe("NodeService", () => {
    const inputsOf = (service: string) => provider.check("NodeService", { node: "cp-0", access, service });

    it("starts a stopped unit and reads it as running", async () => {
      const { inputs } = await inputsOf("containerd");
      const { properties } = await provider.create("NodeService", inputs, false);
      await inject({ kind: "service-stopped", node: "cp-0", service: "containerd" });
      const stopped = await readEither("NodeService", inputs, properties);
      expect((await provider.diff("NodeService", stopped.inputs, inputs)).paths).to.deep.equal(["state"]);
      await provider.create("NodeService", inputs, false);
      const read = await readEither("NodeService", stopped.inputs, stopped.properties);
      expect((await provider.diff("NodeService", read.inputs, inputs)).paths).to.deep.equal([]);
    });

    it("reads a disabled unit as a difference, and enables it", async () => {
      const { inputs } = await inputsOf("containerd");
      const { properties } = await provider.create("NodeService", inputs, false);
      await inject({ kind: "service-disabled", node: "cp-0", service: "containerd" });
      const disabled = await readEither("NodeService", inputs, properties);
      expect((await provider.diff("NodeService", disabled.inputs, inputs)).paths).to.deep.equal(["state"]);
      await provider.create("NodeService", inputs, false);
      const read = await readEither("NodeService", disabled.inputs, disabled.properties);
      expect((await provider.diff("NodeService", read.inputs, inputs)).paths).to.deep.equal([]);
    });

    for (const service of ["kubelet", "kubelet.service", "etcd"]) {
      it(`refuses ${service}, which must be declared in a ControlPlane`, async () => {
        const { failures } = await inputsOf(service);
        expect(failures[0]?.reason).to.contain("ControlPlane");
        expectWording(failures[0]?.reason);
      });
    }
  });
});
