// Renames resources with the `aliases` option.

import { expect } from "chai";
import { DemoProject } from "../../engine/fixture/demo-project";

const tree = (name, options = "{}", spec = 1) => `
  const top = new Group("${name}", ${options});
  const inner = new Group("${name}-inner", { parent: top });
  const leaf = new Thing("${name}-inner-leaf", { spec: ${spec} }, { parent: inner, protect: true });
  new Thing("user", { spec: 1 }, { dependsOn: leaf });`;

describe("a resource with an alias", function () {
  this.timeout(120_000);
  let demo: DemoProject;
  afterEach(() => demo.remove());

  async function change(before, after, options = {}) {
    demo = new DemoProject(before);
    await demo.run("up");
    demo.takeCalls();
    demo.program(after);
    const { result, problems } = await demo.run("up", options);
    return { result, problems, changes: demo.takeCalls().filter((call) => /^(create|update|delete) \S+$/.test(call)) };
  }

  it("keeps the state of its descendants, and the references of an untargeted resource follow", async () => {
    const renamed = tree("new", `{ aliases: [{ name: "old" }] }`, 2);
    const { result, problems, changes } = await change(tree("old"), renamed, { targets: ["new-inner-leaf"] });
    expect(result.succeeded, problems.join()).to.equal(true);
    // The plugin logs the ID, which a rename keeps.
    expect(changes).to.deep.equal(["update old-inner-leaf"]);
    const resources = demo.resources();
    expect(Object.keys(resources).filter((name) => name.startsWith("old"))).to.deep.equal([]);
    expect(resources.user.dependencies).to.deep.equal([resources["new-inner-leaf"].urn]);
  });

  it("moves under a component without a change, while its provider is renamed", async () => {
    const { result, problems, changes } = await change(
      `new Thing("a", { spec: 1 }, { provider: new Demo("p", {}) });`,
      `const provider = new (pulumi.ProviderResource as any)("demo", "q", {}, { aliases: [{ name: "p" }] });
       new Thing("a", { spec: 1 }, { provider, parent: new Group("g"), aliases: [{ parent: pulumi.rootStackResource }] });`,
    );
    expect(result.succeeded, problems.join()).to.equal(true);
    expect(changes).to.deep.equal([]);
    expect(demo.resources().a.urn).to.contain("demo:index:Group$demo:index:Thing");
    expect(demo.resources()).to.have.property("q");
    expect(demo.resources()).not.to.have.property("p");
  });

  it("is refused if another resource still has that name", async () => {
    const { result, problems, changes } = await change(
      `new Thing("a", { spec: 1 });`,
      `new Thing("b", { spec: 2 }, { aliases: [{ name: "a" }], dependsOn: new Thing("a", { spec: 1 }) });`,
    );
    expect([result.succeeded, changes]).to.deep.equal([false, []]);
    expect(problems.join()).to.contain("remove this alias");
    expect(demo.resources()).not.to.have.property("b");
  });
});
