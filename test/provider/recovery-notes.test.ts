// Checks what the plugin logs for `pulumi preview` if a healthy cluster could not be recovered.

import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import { injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../simulator/worlds";
import { openProvider } from "./provider-client";

describe("an obstacle to a recovery under Pulumi", () => {
  it("is logged once, and changes neither the inputs nor the outputs", async () => {
    const world = memoryWorld(kubeadmWorld());
    const provider = await openProvider(async (controlPlane) => ({
      nodes: simulatedNodes(world, { controlPlane }),
      clock: simulatedClock(world),
    }));
    try {
      const inputs = etcdDeclaration() as unknown as JsonObject;
      const { properties } = await provider.create("ControlPlane", inputs, false);
      const healthy = await provider.read("ControlPlane", inputs, properties);
      expect(provider.logged).to.deep.equal([]);

      const fault = { kind: "member-fault", node: "cp-1", fault: { kind: "etcd-data-stays", node: "cp-1" } } as const;
      await world.change((before) => ({ world: injectFault(before, fault), result: undefined }));
      expect(await provider.read("ControlPlane", inputs, properties)).to.deep.equal(healthy);
      await provider.previewUpdate("ControlPlane", properties, inputs);
      expect(provider.logged).to.have.length(1);
      expect(provider.logged[0]?.message).to.match(/^1 note:\n {2}cp-1: .*\(etcd-node-unready\)/);

      const changed = etcdDeclaration({ dataDirectory: "/data/etcd" }) as unknown as JsonObject;
      expect(await provider.previewUpdate("ControlPlane", properties, changed)).to.contain("/data/etcd");
    } finally {
      await provider.close();
    }
  });
});
