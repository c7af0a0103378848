// Runs the engine on small programs, with a plugin whose responses the program controls.

import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { isCliOnly } from "../../../src/engine/errors";
import { DemoProject } from "../../engine/fixture/demo-project";
import { expectWording } from "../../wording";

describe("runDeployment", function () {
  this.timeout(120_000);
  let demo: DemoProject;
  const start = (program: string) => {
    demo = new DemoProject(program);
    return demo;
  };
  afterEach(() => demo.remove());

  it("creates resources, is idempotent, updates changed resources and deletes undeclared ones", async () => {
    start(`new Thing("a", { spec: 1 }); new Thing("b", { spec: 1 });`);
    const first = await demo.run("up");
    expect(first.result).to.include({ succeeded: true, hasChanges: true });
    expect(demo.resources()).to.have.keys("demo-prod", "default", "a", "b");
    const second = await demo.run("up");
    expect(second.result.hasChanges).to.equal(false);
    demo.program(`new Thing("a", { spec: 2 });`);
    demo.takeCalls();
    const third = await demo.run("up");
    expect(third.result.counts).to.include({ update: 1, delete: 1 });
    expect(demo.takeCalls()).to.include.members(["update a", "delete b"]);
    expect(demo.resources().a?.inputs).to.deep.equal({ spec: 2 });
    expect(demo.resources().b).to.equal(undefined);
  });

  describe("with targets", () => {
    const all = (spec: number) =>
      `const a = new Thing("a", { spec: ${spec} });
      new Thing("b", { spec: ${spec} }, { dependsOn: a });
      new Thing("c", { spec: ${spec} });`;

    it("reads and changes only the targets, and keeps the state of other resources", async () => {
      start(all(1));
      await demo.run("up");
      demo.program(`${all(2)} new Thing("d", { spec: 1 });`);
      demo.takeCalls();
      const { result, problems } = await demo.run("up", { targets: ["b"], refresh: true });
      expect(result.succeeded, problems.join()).to.equal(true);
      expect(demo.takeCalls().filter((call) => /^(read|create|update|delete) \w+$/.test(call))).to.deep.equal([
        "read b",
        "update b",
      ]);
      const { a, b, c, d } = demo.resources();
      expect([a?.inputs, b?.inputs, c?.inputs, d]).to.deep.equal([{ spec: 1 }, { spec: 2 }, { spec: 1 }, undefined]);
      demo.program(`new Thing("c", { spec: 1 });`);
      const left = await demo.run("up", { targets: ["c"] });
      expect(left.result.succeeded).to.equal(true);
      expect(demo.resources()).to.include.keys("a", "b", "c");
    });

    it("rejects an unknown target, and a target whose dependency does not exist yet", async () => {
      start(all(1));
      const { result, problems } = await demo.run("up", { targets: ["b"] });
      expect(result.succeeded).to.equal(false);
      expect(problems.join()).to.contain("--target a");
      expectWording(problems);
      const unknown = await demo.run("up", { targets: ["x"] });
      expect(unknown.result.succeeded).to.equal(false);
      expect(unknown.problems.join()).to.match(/\bx\b.*\n.*a, c, b$/);
      expectWording(unknown.problems);
    });

    it("does not delete a resource that others depend on", async () => {
      start(all(1));
      await demo.run("up");
      const { result, problems } = await demo.run("destroy", { targets: ["a"] });
      expect(result.succeeded).to.equal(false);
      expectWording(problems);
      expect((await demo.run("destroy", { targets: ["a", "b"] })).result.succeeded).to.equal(true);
      expect(demo.resources()).to.have.keys("demo-prod", "default", "c");
    });
  });

  it("listens for the program and plugins on a socket in a private directory, not on a port", async () => {
    start(`const address = require("@pulumi/pulumi/runtime/state").getStore().settings.options.monitorAddr;
      const folder = require("node:path").dirname(address.slice("unix:".length));
      pulumi.log.warn(address + " " + (require("node:fs").statSync(folder).mode & 0o777).toString(8));
      new Thing("a", { spec: 1, log: "logged by the plugin" });`);
    const { result, problems } = await demo.run("up");
    expect(result.succeeded, problems.join()).to.equal(true);
    const [, folder = ""] = /^unix:(\S+)\/engine 700$/.exec(problems[0] ?? "") ?? [];
    expect(folder).to.not.equal("");
    expect(existsSync(folder)).to.equal(false);
  });

  it("continues after a failure, but skips the dependents of the failed resource", async () => {
    start(`const a = new Thing("a", { failOn: "create" });
      new Thing("needs-a", { spec: 1 }, { dependsOn: a });
      new Thing("other", { spec: 1 });`);
    const { result, problems } = await demo.run("up");
    expect(result.succeeded).to.equal(false);
    expect(problems.join("\n")).to.include("node a refused: disk full");
    expect(demo.resources()).to.have.property("other");
    expect(demo.takeCalls()).to.not.include("create needs-a");
    expect(demo.resources()).to.not.have.property("a");
  });

  it("sends no provider the inputs of a resource that lacks the outputs of a failed one", async () => {
    start(`const a = new Thing("a", { failOn: "create" });
      new Thing("needs-a", { bad: a.health });
      new Thing("via-a", { spec: 1 }, { provider: new Demo("of-a", { region: a.health }) });`);
    const { problems } = await demo.run("up");
    expect(demo.takeCalls().filter((call) => /-a\b/.test(call))).to.deep.equal([]);
    expect(problems).to.have.members([
      "node a refused: disk full",
      "not started: its dependency a failed",
      "not started: its dependency a failed",
      "not started: its dependency of-a failed",
    ]);
  });

  it("passes a program with state migrations to the Pulumi CLI", async () => {
    start(`new Group("g", { stateMigrations: [() => undefined] });`);
    const error = await demo.run("preview").catch((thrown: unknown) => thrown);
    expect(isCliOnly(error) && error.message).to.contain("uses stateMigrations");
  });

  it("sends its token to a plugin that requires one", async () => {
    start(`new Thing("a", { spec: 1 });`);
    const { result, problems } = await demo.run("up", { env: { ...demo.env, PULUMI_GRPC_AUTH: "require" } });
    expect(result.succeeded, problems.join()).to.equal(true);
  });

  it("still creates the dependents of a resource for which the program reports an error, and then fails", async () => {
    start(`const a = new Thing("a", { spec: 1 });
      a.id.apply(() => {
        throw Object.assign(new pulumi.ResourceError("the rest of a is deferred", a, true), { stack: "" });
      });
      new Thing("needs-a", { spec: 1 }, { dependsOn: a });`);
    const { result, problems } = await demo.run("up");
    expect(result.succeeded).to.equal(false);
    expect(problems).to.deep.equal(["the rest of a is deferred"]);
    expect(demo.resources()).to.have.keys("demo-prod", "default", "a", "needs-a");
  });

  it("records a partial update with its reasons, and retries it in the next run", async () => {
    start(`new Thing("a", { spec: 1 });`);
    await demo.run("up");
    demo.program(`new Thing("a", { spec: 2, halfDone: true });`);
    const { result, problems } = await demo.run("up");
    expect(result.succeeded).to.equal(false);
    expect(problems).to.include("step 2 of 3 failed\nnode m2 was not changed");
    const half = demo.resources().a;
    expect(half?.initErrors).to.deep.equal(["step 2 of 3 failed", "node m2 was not changed"]);
    expect(half?.inputs).to.deep.equal({ spec: 1 });
    expect(half?.outputs).to.include({ health: "half" });
    demo.program(`new Thing("a", { spec: 1 });`);
    const healed = await demo.run("up");
    expect(healed.result.counts).to.include({ update: 1 });
    expect(demo.resources().a).to.not.have.property("initErrors");
  });

  it("stops before the program when a read fails, and leaves the state unchanged", async () => {
    start(`new Thing("a", { spec: 1 });`);
    await demo.run("up");
    const before = readFileSync(demo.stateFile(), "utf8");
    writeFileSync(join(demo.live, "a.json"), JSON.stringify({ spec: 1, failOn: "read" }));
    const { result, problems } = await demo.run("preview", { refresh: true });
    expect(result.succeeded).to.equal(false);
    expect(problems).to.include("boom");
    expect(readFileSync(demo.stateFile(), "utf8")).to.equal(before);
  });

  it("reports every invalid input and continues with the other resources", async () => {
    start(`new Thing("a", { bad: true }); new Thing("b", { spec: 1 });`);
    const { result, problems } = await demo.run("preview");
    expect(result).to.include({ succeeded: false, failedCount: 1 });
    expect(problems.join()).to.include("spec.nodes: at least one node is needed");
    expectWording(problems);
    expect(result.counts.create).to.equal(2);
  });

  it("attaches the plugin's log messages to the resource in a preview, and creates nothing", async () => {
    start(`new Thing("a", { plan: "would replace member m2" });`);
    const { events, result } = await demo.run("preview");
    const logged = events.find((event) => event.kind === "message" && event.text === "would replace member m2");
    expect(logged).to.include({ severity: "warning", urn: "urn:pulumi:prod::demo::demo:index:Thing::a" });
    expect(result.hasChanges).to.equal(true);
    expect(demo.resources()).to.not.have.property("a");
  });

  it("creates the replacement before it deletes the old resource", async () => {
    start(`new Thing("a", { identity: "one" });`);
    await demo.run("up");
    demo.takeCalls();
    demo.program(`new Thing("a", { identity: "two" });`);
    const { result } = await demo.run("up");
    expect(result.succeeded).to.equal(true);
    const calls = demo.takeCalls().filter((call) => /^(create|delete)/.test(call));
    expect(calls).to.deep.equal(["create a-two", "create ended a-two", "delete a-one"]);
    expect(demo.resources().a?.id).to.equal("a-two");
  });

  it("deletes dependents first, and keeps the dependencies of a resource whose delete failed", async () => {
    start(`const a = new Thing("a", { spec: 1 });
      const b = new Thing("b", { spec: 1 }, { dependsOn: a });
      new Thing("c", { failOn: "delete" }, { dependsOn: b });
      new Thing("d", { spec: 1 });`);
    await demo.run("up");
    demo.takeCalls();
    const { result } = await demo.run("destroy");
    expect(result.succeeded).to.equal(false);
    expect(demo.takeCalls().filter((call) => call.startsWith("delete"))).to.have.members(["delete c", "delete d"]);
    expect(demo.resources()).to.have.keys("demo-prod", "default", "a", "b", "c");
  });

  it("forgets a resource with retainOnDelete without a call, and does not delete a protected one", async () => {
    start(
      `new Thing("kept", { spec: 1 }, { retainOnDelete: true }); new Thing("guarded", { spec: 1 }, { protect: true });`,
    );
    await demo.run("up");
    demo.takeCalls();
    const { result, problems } = await demo.run("destroy");
    expect(result.succeeded).to.equal(false);
    expect(problems.join("\n")).to.include("::guarded").and.include("`protect`");
    expectWording(problems);
    expect(demo.takeCalls().filter((call) => call.startsWith("delete"))).to.deep.equal([]);
    expect(demo.resources()).to.not.have.property("kept");
    expect(demo.resources()).to.have.property("guarded");
  });

  it("gives an explicit provider its own process and configuration", async () => {
    start(`const provider = new Demo("mine", { region: "there" });
      const group = new Group("group", { providers: [provider] });
      new Thing("a", { spec: 1 }, { parent: group }); new Thing("b", { spec: 1 });`);
    expect((await demo.run("up")).result.succeeded).to.equal(true);
    const calls = demo.takeCalls();
    expect(calls).to.include('configure mine {"region":"there"}');
    expect(calls).to.include('configure default {"region":"here"}');
    const { checkpoint } = JSON.parse(readFileSync(demo.stateFile(), "utf8")) as {
      checkpoint: { latest: { resources: { urn: string; provider?: string }[] } };
    };
    const provider = checkpoint.latest.resources.find(({ urn }) => urn.endsWith("::a"))?.provider;
    expect(provider).to.match(/pulumi:providers:demo::mine::/);
  });

  it("keeps secrets encrypted in state: inputs, outputs with a secret input, additionalSecretOutputs", async () => {
    start(`new Thing("a", { password: pulumi.secret("hunter2hunter2"), spec: "open" }, { additionalSecretOutputs: ["health"] });
      export const again = pulumi.secret("hunter2hunter2");`);
    await demo.run("up");
    expect(readFileSync(demo.stateFile(), "utf8")).to.not.include("hunter2hunter2");
    const state = demo.resources().a;
    expect(state?.outputs?.password).to.have.property("ciphertext");
    expect(state?.outputs?.health).to.have.property("ciphertext");
    expect(state?.outputs?.spec).to.equal("open");
  });

  it("keeps a provider's secret config encrypted in state, although the plugin returns it in plain text", async () => {
    start(`const mine = new Demo("mine", { token: pulumi.secret("hunter2hunter2"), region: "here" });
      new Thing("a", { spec: 1 }, { provider: mine });`);
    await demo.run("up");
    expect(readFileSync(demo.stateFile(), "utf8")).to.not.include("hunter2hunter2");
    expect(demo.resources().mine?.inputs?.token).to.have.property("ciphertext");
    expect(demo.resources().mine?.inputs?.region).to.equal("here");
    expect(demo.takeCalls().join()).to.include("hunter2hunter2");
    expect((await demo.run("up")).result.hasChanges).to.equal(false);
  });

  const refusals = [
    { name: "an import", program: `new Thing("a", {}, { import: "x" });`, value: "import" },
    { name: "an invoke", program: `pulumi.runtime.invoke("demo:index:find", {});`, value: "invoke" },
    {
      name: "a stack reference",
      program: `export const x = new pulumi.StackReference("organization/other/prod").getOutput("y");`,
      value: "StackReference",
    },
    {
      name: "another provider",
      program: `class Other extends pulumi.CustomResource { constructor() { super("aws:s3:Bucket", "b", {}); } } new Other();`,
      value: "provider aws",
    },
  ];
  for (const { name, program, value } of refusals) {
    it(`refuses ${name} by name`, async () => {
      start(program);
      const error = await demo.run("preview").catch((thrown) => thrown);
      expect(error).to.satisfy(isCliOnly);
      expect(error.message).to.include(value);
      expectWording(error.message);
    });
  }

  it("rejects two resources with the same name", async () => {
    start(`new Thing("a", { spec: 1 }); new Thing("a", { spec: 2 });`);
    const { result, problems } = await demo.run("preview");
    expect(result.succeeded).to.equal(false);
    expect(problems[0]).to.include("urn:pulumi:prod::demo::demo:index:Thing::a");
    expectWording(problems[0]);
  });

  it("shows a thrown error with the program's line and without the SDK's stack frames", async () => {
    start(`throw new Error("nodes: at least one is needed");`);
    const { result, problems } = await demo.run("preview");
    expect(result.succeeded).to.equal(false);
    const text = problems.join("\n");
    expect(text).to.include("nodes: at least one is needed").and.include("stacks/index.ts");
    expect(text).to.not.include("node_modules");
  });

  it("uses the SDK's runner for a plugin directory that has no executable", async () => {
    start(`new Thing("a", { spec: 1 });`);
    rmSync(demo.pluginProgram());
    expect((await demo.run("preview")).result).to.include({ succeeded: true, hasChanges: true });
    writeFileSync(join(demo.root, "plugin/main.js"), 'throw new Error("no such module: etcd");');
    expect((await demo.run("preview")).problems.join("\n"))
      .to.include("plugin demo")
      .and.include("no such module: etcd");
  });

  it("rejects a plugin that is not a Node.js script, and starts nothing", async () => {
    start(`new Thing("a", { spec: 1 });`);
    writeFileSync(demo.pluginProgram(), "#!/bin/sh\ntouch started\n");
    const error = await demo.run("preview").catch((thrown) => thrown);
    expect(error).to.satisfy(isCliOnly);
    expect(error.message).to.include(demo.pluginProgram());
    expectWording(error.message);
  });

  it("reports why a plugin failed to start", async () => {
    start(`new Thing("a", { spec: 1 });`);
    writeFileSync(demo.pluginProgram(), '#!/usr/bin/env node\nthrow new Error("no such module: etcd");');
    const { result, problems } = await demo.run("preview");
    expect(result.succeeded).to.equal(false);
    expect(problems.join("\n")).to.include("plugin demo").and.include("no such module: etcd");
  });
});
