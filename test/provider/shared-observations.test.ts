// Tests how often the plugin observes nodes. Read-only calls share an observation, but a repair always makes its own.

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

describe("the observations after a read", () => {
  const inputs = kubeadmDeclaration(3) as unknown as JsonObject;
  let world: WorldHolder;
  let provider: Awaited<ReturnType<typeof openProvider>>;
  let outputs: JsonObject;
  let observed: string[] = [];
  const inject = (...faults: readonly Fault[]) =>
    world.change((before) => ({ world: faults.reduce(injectFault, before), result: undefined }));
  const read = async () => {
    await provider
      .read("ControlPlane", inputs, outputs)
      .catch((error: unknown) => initFailureOf(error) ?? Promise.reject(error));
    observed = [];
  };

  beforeEach(async () => {
    world = memoryWorld(kubeadmWorld(3));
    const nodes = simulatedNodes(world);
    const observe: typeof nodes.observe = (node, wish) => {
      observed.push(wish?.withClues ? `causes of ${node}` : node);
      return nodes.observe(node, wish);
    };
    provider = await openProvider(async () => ({ nodes: { ...nodes, observe }, clock: simulatedClock(world) }));
    outputs = (await provider.create("ControlPlane", inputs, false)).properties;
  });
  afterEach(() => provider.close());

  it("only collect diagnostics in a preview, and skip an unreachable node", async () => {
    await inject(misspeltScheduler("cp-0"), { kind: "power-lost", node: "cp-2" });
    await read();
    expect(await provider.previewUpdate("ControlPlane", outputs, inputs)).to.contain("kube-schedulerrrr");
    expect(observed).to.deep.equal(["causes of cp-0", "causes of cp-1"]);
  });

  it("are repeated for a different declaration, and after a minute", async () => {
    await inject(misspeltScheduler("cp-1"));
    await read();
    await provider.previewUpdate("ControlPlane", outputs, { ...inputs, archiveDirectory: "/var/lib/other" });
    await simulatedClock(world).sleep(60_000);
    await provider.previewUpdate("ControlPlane", outputs, inputs);
    expect(observed.filter((node) => node === "cp-0")).to.have.length(2);
  });

  it("are not reused by a repair, which also fixes faults that appeared after the read", async () => {
    await read();
    await inject(misspeltScheduler("cp-0"));
    await provider.create("ControlPlane", inputs, false);
    expect(JSON.stringify(world.read().nodes["cp-0"]?.manifests)).not.to.contain("kube-schedulerrrr");
  });
});
