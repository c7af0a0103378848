// How often the plugin looks at nodes: what only shows things shares a look, a repair never does.

import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import {
  type Fault,
  injectFault,
  memoryWorld,
  simulatedClock,
  simulatedNodes,
  type WorldHolder,
} from "../../src/simulator";
import { kubeadmDeclaration, kubeadmWorld, misspeltScheduler } from "../simulator/worlds";
import { initFailureOf, openProvider } from "./provider-client";

describe("the looks after a read", () => {
  const inputs = kubeadmDeclaration(3) as unknown as JsonObject;
  let world: WorldHolder;
  let provider: Awaited<ReturnType<typeof openProvider>>;
  let outputs: JsonObject;
  let looks: string[] = [];
  const inject = (...faults: readonly Fault[]) =>
    world.change((before) => ({ world: faults.reduce(injectFault, before), result: undefined }));
  const read = async () => {
    await provider
      .read("ControlPlane", inputs, outputs)
      .catch((error: unknown) => initFailureOf(error) ?? Promise.reject(error));
    looks = [];
  };

  beforeEach(async () => {
    world = memoryWorld(kubeadmWorld(3));
    const nodes = simulatedNodes(world);
    const observe: typeof nodes.observe = (node, wish) => {
      looks.push(wish?.withClues ? `causes of ${node}` : node);
      return nodes.observe(node, wish);
    };
    provider = await openProvider(async () => ({ nodes: { ...nodes, observe }, clock: simulatedClock(world) }));
    outputs = (await provider.create("ControlPlane", inputs, false)).properties;
  });
  afterEach(() => provider.close());

  it("are for causes alone in a preview, and leave a dead node out", async () => {
    await inject(misspeltScheduler("cp-0"), { kind: "power-lost", node: "cp-2" });
    await read();
    expect(await provider.previewUpdate("ControlPlane", outputs, inputs)).to.contain("kube-schedulerrrr");
    expect(looks).to.deep.equal(["causes of cp-0", "causes of cp-1"]);
  });

  it("are taken anew for another declaration, and a minute later", async () => {
    await read();
    await provider.previewUpdate("ControlPlane", outputs, { ...inputs, archiveDirectory: "/var/lib/other" });
    await simulatedClock(world).sleep(60_000);
    await provider.previewUpdate("ControlPlane", outputs, inputs);
    expect(looks.filter((look) => look === "cp-0")).to.have.length(2);
  });

  it("are a repair's own, which mends what has broken since", async () => {
    await read();
    await inject(misspeltScheduler("cp-0"));
    await provider.create("ControlPlane", inputs, false);
    expect(JSON.stringify(world.read().nodes["cp-0"]?.manifests)).not.to.contain("kube-schedulerrrr");
  });
});
