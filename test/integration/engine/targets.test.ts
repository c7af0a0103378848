// Runs with --target after the program's dependencies have changed, and runs whose state cannot be written.

import { existsSync } from "node:fs";
import { expect } from "chai";
import { PluginHost } from "../../../src/engine/plugin/host";
import { SnapshotStore } from "../../../src/engine/snapshot-store";
import { DemoProject } from "../../engine/fixture/demo-project";

describe("an up with targets", function () {
  this.timeout(120_000);
  let demo: DemoProject;
  beforeEach(async () => {
    demo = new DemoProject(`new Thing("b", { spec: 1 }, { dependsOn: new Thing("a", { spec: 1 }) });`);
    await demo.run("up");
    demo.takeCalls();
  });
  afterEach(() => demo.remove());

  const programs = {
    "an untargeted resource has a recorded dependency that is no longer declared": `new Thing("b", { spec: 1 });`,
    "a component depends on a new resource that is not targeted": `
      const added = new Thing("added", { spec: 1 });
      new Group("dependent", { dependsOn: added });
      new Group("child", { parent: added });`,
  };
  for (const [condition, program] of Object.entries(programs)) {
    it(`changes the target when ${condition}`, async () => {
      demo.program(`${program} new Thing("c", { spec: 1 });`);
      const { result, problems } = await demo.run("up", { targets: ["c"] });
      expect(result.succeeded, problems.join()).to.equal(true);
      expect(demo.resources()).to.include.keys("a", "b", "c").and.not.have.property("added");
    });
  }

  it("refuses before any change when a dependency on an untargeted resource was reversed", async () => {
    demo.program(`new Thing("a", { spec: 2 }, { dependsOn: new Thing("b", { spec: 1 }) });`);
    const { result, problems } = await demo.run("up", { targets: ["a"] });
    expect(result.succeeded).to.equal(false);
    expect(problems.join()).to.contain("--target b");
    expect(demo.takeCalls()).to.not.include("update a");
    expect((await demo.run("up", { targets: ["a", "b"] })).result.succeeded).to.equal(true);
  });

  it("closes its server when the last write of the state fails, so that the process can exit", async () => {
    const { flush } = SnapshotStore.prototype;
    const plugins = new PluginHost();
    const failure = new Error("no space left on device");
    SnapshotStore.prototype.flush = () => {
      throw failure;
    };
    try {
      expect(await demo.run("up", { targets: ["a"], plugins }).catch((error: unknown) => error)).to.equal(failure);
      expect(existsSync(plugins.engineSocket)).to.equal(false);
    } finally {
      SnapshotStore.prototype.flush = flush;
      await plugins.close();
    }
  });
});
