import { expect } from "chai";
import { noDiff, type ProviderDiffResult } from "../../../src/engine/provider";
import { applyReplaceOnChanges } from "../../../src/engine/replace-on-changes";
import { DemoProject } from "../../engine/fixture/demo-project";

function changed(key: string, path: string): ProviderDiffResult {
  const detailedDiff = new Map([[path, { kind: "update", inputDiff: true } as const]]);
  return { ...noDiff, changes: "some", changedKeys: [key], detailedDiff };
}

describe("replaceOnChanges", () => {
  const cases = [
    { option: "triggers[*]", key: "triggers", path: "triggers[1]", replaces: true },
    { option: "spec", key: "spec", path: "spec.image", replaces: true },
    { option: "*", key: "spec", path: "spec", replaces: true },
    { option: "spec.image", key: "spec", path: "spec.name", replaces: false },
    { option: "triggers[0]", key: "triggers", path: "triggers[1]", replaces: false },
    { option: "triggers[*]", key: "create", path: "create", replaces: false },
  ];
  for (const { option, key, path, replaces } of cases) {
    it(`${option} ${replaces ? "replaces" : "updates"} a resource whose ${path} changed`, () => {
      const diff = applyReplaceOnChanges(changed(key, path), [option], false);
      expect(diff.replaceKeys).to.deep.equal(replaces ? [key] : []);
      expect(diff.detailedDiff?.get(path)?.kind).to.equal(replaces ? "update-replace" : "update");
    });
  }

  it("replaces an unchanged resource only when it is unhealthy and the option is *", () => {
    expect(applyReplaceOnChanges(noDiff, ["*"], false)).to.equal(noDiff);
    expect(applyReplaceOnChanges(noDiff, ["triggers[*]"], true)).to.equal(noDiff);
    expect(applyReplaceOnChanges(noDiff, ["*"], true)).to.deep.include({
      changes: "some",
      replaceKeys: ["#initerror"],
    });
  });

  it("makes the engine create and delete instead of update", async function () {
    this.timeout(120_000);
    const program = (spec: number) => `new Thing("a", { spec: ${spec} }, { replaceOnChanges: ["spec"] });`;
    const demo = new DemoProject(program(1));
    try {
      await demo.run("up");
      demo.program(program(2));
      demo.takeCalls();
      await demo.run("up");
      const writes = demo.takeCalls().filter((call) => /^(create|update|delete) a$/.test(call));
      expect(writes).to.deep.equal(["create a", "delete a"]);
    } finally {
      demo.remove();
    }
  });
});
