import { expect } from "chai";
import { nodesOfStack } from "../../src/cli/doctor/nodes";
import { SecretValue } from "../../src/engine/property-value";
import type { RecordedStack } from "../../src/stack/stack-engine";

describe("nodesOfStack", () => {
  it("reads the revision that the last up recorded, even if the state stores it as a secret", () => {
    for (const etcdLastRevision of [1000, new SecretValue(1000)]) {
      const resource = {
        urn: "urn:pulumi:prod::site::quorate:index:ControlPlane::control-plane",
        type: "quorate:index:ControlPlane",
        inputs: { nodes: { "cp-0": { access: { kind: "local" }, services: { kubelet: {} } } } },
        outputs: { etcdLastRevision },
      };
      const stack = { name: "prod", project: { programDirectory: "/site" }, checkpoint: { resources: [resource] } };
      expect(nodesOfStack(stack as unknown as RecordedStack, []).history?.lastRevision).to.equal(1000);
    }
  });
});
