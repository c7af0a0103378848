import { expect } from "chai";
import { controlPlaneOfNodes } from "../../src/cli/options/nodes";

describe("controlPlaneOfNodes", () => {
  const cases = [
    ["cp-0=root@10.0.0.10", { host: "10.0.0.10", user: "root" }],
    ["cp-0=10.0.0.11:2222", { host: "10.0.0.11", port: 2222 }],
    ["cp-0=ops@[2001:db8::1]:22", { host: "2001:db8::1", user: "ops", port: 22 }],
  ] as const;
  for (const [option, access] of cases)
    it(`reads ${option}`, () => {
      expect(controlPlaneOfNodes([option], [], undefined).nodes["cp-0"]?.access).to.deep.equal({
        kind: "ssh",
        ...access,
      });
    });
});
