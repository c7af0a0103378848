// Tests that a RecoveryInventory does not depend on where its project is.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import { recoveryInventoryResource } from "../../src/provider/kubespray/inventory";
import { relocateOldInputs } from "../../src/provider/kubespray/location";
import type { ResourceContext } from "../../src/provider/resource";
import { three } from "../kubespray/situation-case";

const restore = { brokenEtcd: ["cp1", "cp2"], snapshot: "../it's.db", pkiBackup: "pki.tgz", extraVars: ["../v.yml"] };
const cases: Readonly<Record<string, JsonObject>> = {
  "one broken host": {},
  "a replaced host": { replacements: [{ oldHost: "cp1", newHost: "cp4", address: "192.0.2.4" }] },
  "a restore from files outside the program": { ...restore, inventory: "../hosts.ini", output: "../out/recovery" },
  "a tacoplay restore": { ...restore, flavor: "taco" },
};

describe("a RecoveryInventory in a moved project", () => {
  let root: string;
  beforeEach(() => {
    root = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "quorate-moved-")));
    fs.mkdirSync(join(root, "old_site/stacks"), { recursive: true });
    const files = { "hosts.ini": three, "stacks/hosts.ini": three, "v.yml": "dns_mode: coredns\n" };
    for (const [name, text] of Object.entries(files)) fs.writeFileSync(join(root, "old_site", name), text);
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  const context = (recorded: JsonObject) => ({ recorded, log: async () => undefined }) as unknown as ResourceContext;
  function declare(site: string, more: JsonObject) {
    const programFolder = join(root, site, "stacks");
    const resource = recoveryInventoryResource(() => expect.fail("no host is observed"), programFolder);
    const usual = { inventory: "hosts.ini", output: "recovery", kubesprayVersion: "v2.28.1", brokenEtcd: ["cp1"] };
    const checked = resource.check({ programFolder, ...usual, brokenControlPlane: ["cp1"], ...more });
    return { resource, inputs: checked.kind === "valid" ? checked.inputs : expect.fail(checked.problems.join()) };
  }

  for (const [name, more] of Object.entries(cases))
    it(`has the same inputs and files for ${name}`, async () => {
      const original = declare("old_site", more);
      const state = await original.resource.converge(original.inputs, context({}));
      fs.renameSync(join(root, "old_site"), join(root, "new (site)"));
      const { resource, inputs } = declare("new (site)", more);
      const read = await resource.read(state.inputs, context(state.outputs));
      expect([read.reasons, read.inputs]).to.deep.equal([[], inputs]);
      expect(JSON.stringify({ ...read.outputs, firstProgramFolder: "" })).not.to.contain("old_site");
      expect((await resource.converge(inputs, context(read.outputs))).outputs).to.deep.equal(read.outputs);
    });

  it("keeps the directory that an earlier release recorded if the inventory is not next to the program", () => {
    const inputs = { programFolder: join(root, "old_site"), inventory: "hosts.ini" };
    expect(relocateOldInputs(inputs, root)).to.deep.equal(inputs);
  });
});
