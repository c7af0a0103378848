import { expect } from "chai";
import * as fc from "fast-check";
import { deriveRecovery } from "../../../src/kubespray/prove/recovery";
import { parseIniInventory } from "../../../src/kubespray/read/parse-ini";
import { readsAnyText, readsBackIni, readsBackYaml } from "../../property/inventory-properties";
import { expectHolds, propertyTimeoutMs, searchParameters } from "../../property/parameters";
import { keepsEveryRule, provesAnySize } from "../../property/recovery-properties";

describe("inventories (properties)", function () {
  this.timeout(propertyTimeoutMs);

  it("round-trip through INI with any values", async () => {
    await expectHolds(readsBackIni, { numRuns: 300 });
  });

  it("round-trip through YAML with any values", async () => {
    await expectHolds(readsBackYaml, { numRuns: 300 });
  });

  it("are parsed or rejected with a line number, for any text", async () => {
    await expectHolds(readsAnyText, { numRuns: 1000 });
  });
});

describe("deriveRecovery (properties)", function () {
  this.timeout(propertyTimeoutMs);

  it("meets every rule, checked independently, or refuses with a code and a fix", async () => {
    await expectHolds(keepsEveryRule, { numRuns: 1500 });
    const parameters = searchParameters("deriveRecovery: proven and refused", { numRuns: 300 });
    const troubles = await fc.sample(keepsEveryRule.inputs, parameters);
    const proven = troubles.filter((trouble) => keepsEveryRule.check(trouble) === "proven");
    expect(proven.length, "the generator must reach proofs").to.be.greaterThan(20);
  });

  it("verifies or refuses sites of 1 to 5,000 hosts, and its output round-trips", async () => {
    await expectHolds(provesAnySize, { numRuns: 25 });
  });

  it("derives and proves a site of 5,000 hosts", () => {
    const workers = Array.from(
      { length: 4993 },
      (_, index) => `worker${index} ip=10.1.${index >> 8}.${index & 255} rack=${index % 40}`,
    );
    const masters = Array.from({ length: 7 }, (_, index) => `cp${index} ip=10.0.0.${index}`);
    const text = [
      ...["[all]"],
      ...masters,
      ...workers,
      "[kube_control_plane]",
      "cp[0:6]",
      "[etcd]",
      "cp[0:6]",
      "[kube_node]",
      "worker[0:4992]",
      "[kube_node:vars]",
      "a=1",
      "",
    ].join("\n");
    const inventory = parseIniInventory("hosts.ini", text);
    const result = deriveRecovery(
      { inventory, variablesFiles: [], extraVars: [] },
      {
        brokenEtcd: ["cp0", "cp3"],
        brokenControlPlane: ["cp0"],
        replacements: [],
        source: { kind: "none" },
        flavor: "kubespray",
        tree: { major: 2, minor: 28, patch: 1 },
        inventoryAs: "hosts.ini",
        recoveryVarsAs: "recovery-vars.yml",
        withFollowUp: false,
      },
      undefined,
    );
    expect(result.kind).to.equal("proven");
  });
});
