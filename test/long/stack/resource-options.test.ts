// Runs the commands on a hand-written program with secret nodes, an alias or ignored pods, and on a state from an older Pulumi CLI.

import * as fs from "node:fs";
import { expect } from "chai";
import { emptyState } from "../../../src/engine/resource-state";
import { advance, injectFault, openWorldFile } from "../../../src/simulator";
import { runOperation } from "../../../src/stack/pulumi/operation";
import { kubeadmDeclaration } from "../../simulator/worlds";
import { OwnStack } from "../../stack/own-stack";

const up = "up --yes --skip-preview";
const file = { node: "cp-0", fileName: "kube-scheduler.yaml" };

describe("a hand-written program", function () {
  this.timeout(240_000);
  let stack: OwnStack;
  beforeEach(async () => {
    stack = new OwnStack();
    await stack.run(0, "stack init prod");
  });
  afterEach(() => stack.remove());

  const inject = (fault) =>
    openWorldFile(stack.file("world.json")).change((world) => ({ world: advance(injectFault(world, fault), 60) }));
  const declare = (body: string) =>
    stack.program(`
      const pod = ${JSON.stringify(kubeadmDeclaration(1).nodes["cp-0"].staticPods["kube-scheduler"])};
      const access = { kind: "simulated", world: root + "/world.json" };
      const nodes = { "cp-0": { access, staticPods: { "kube-scheduler": pod } } };
      ${body}`);

  it("with secret nodes keeps its approved plan, and can be undone after a rename unless the pod is ignored", async () => {
    await inject({ kind: "manifest-set", ...file, path: ["spec", "priority"], value: 1 });
    // These words are parts of codes, of the step's subject and of the archive's path.
    const labels = 'pod.metadata.annotations = { a: "node", b: "write", c: "yaml", d: "/var/lib", e: "hunter2" };';
    declare(`${labels} plane({ nodes: pulumi.secret(nodes) });`);
    const output = await stack.run(0, "up --yes");
    expect(output).not.to.match(/additional steps|hunter2/);
    const [id] = /\d{8}T\d{6}Z/.exec(await stack.run(0, "history"));
    const shown = await stack.json(0, `show ${id}`);
    expect(JSON.stringify(shown)).not.to.contain("hunter2");
    expect(output).to.match(/ok +cp-0/);
    expect((await stack.json(0, `undo ${id} --preview-only`)).plan[0].kind).to.equal("writeManifest");
    declare(
      `${labels} plane({ nodes, name: "renamed" }, { aliases: [{ name: "main" }], ignoreChanges: ["staticPods"] });`,
    );
    await stack.run(0, up);
    expect((await stack.json(3, `undo ${id} --yes`)).blockers[0].reason).to.equal("ignored-part-needed");
  });

  const resources = {
    staticPods: "plane({ nodes }",
    pod: 'new quorate.StaticPod("one", { node: "cp-0", access, pod }',
  };
  for (const [path, call] of Object.entries(resources)) {
    it(`reports a missing manifest while it ignores ${path}, and writes it afterwards`, async () => {
      declare(`${call});`);
      await stack.run(0, up);
      await inject({ kind: "manifest-removed", ...file });
      declare(`${call}, { ignoreChanges: ["${path}"] });`);
      expect((await stack.json(0, up)).steps).to.deep.equal([]);
      const { findings, nodes } = await stack.json(0, "preview --expect-no-changes");
      expect(findings.map(({ kind }) => kind)).to.include("left-alone");
      expect(nodes[0].health).not.to.equal("up");
      declare(`${call});`);
      expect((await stack.json(0, up)).steps).to.have.length(1);
    });
  }

  it("is compared with the nodes after an older Pulumi CLI has written its state", async () => {
    await stack.run(0, up);
    const state = JSON.parse(await stack.run(0, "stack export"), (key, value) =>
      key === "refreshBeforeUpdate" ? undefined : value,
    );
    fs.writeFileSync(stack.file("old.json"), JSON.stringify(state));
    await stack.run(0, `stack import --file ${stack.file("old.json")}`);
    await stack.stopKubelet();
    expect((await stack.json(0, "preview")).plan[0].kind).to.equal("startService");
  });
});

describe("the Pulumi CLI on a state from an older CLI", () => {
  it("is not started without --refresh if that would refresh another provider's resources", async () => {
    const recorded = ["quorate:index:ControlPlane", "cloud:index:Machine"].map((type) => ({
      ...emptyState,
      type,
      custom: true,
    }));
    const error = await runOperation(undefined, recorded, { kind: "preview" }, () => undefined).catch(
      (thrown) => thrown,
    );
    expect(error.code).to.equal("input");
  });
});
