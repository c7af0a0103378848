// Runs a hand-written program under the real Pulumi CLI: its previews, and the resource options.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { openWorldFile } from "../../../src/simulator";
import { previewCases, programOf, recordingOf, worldAfter } from "../../conformance/previews/cases";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectExit } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

const urnOf = (name) => `urn:pulumi:own::quorate::quorate:index:ControlPlane::${name}`;

describe("a hand-written program under the Pulumi CLI", function () {
  this.timeout(900_000);
  let site: SimulatedControlPlane;
  const inProject = (name) => path.join(site.project.folder, name);
  const pulumi = (...args) => site.project.startPulumi(args).ended;
  const write = (settings) => fs.writeFileSync(inProject("stacks/index.ts"), programOf(site.world, settings));
  const startFrom = (faults) =>
    openWorldFile(site.world).change(() => ({ world: worldAfter(faults), result: undefined }));
  const state = () => JSON.parse(fs.readFileSync(inProject("state/.pulumi/stacks/quorate/own.json"), "utf8"));
  const controlPlane = () => state().checkpoint.latest.resources.find(({ type }) => type.endsWith(":ControlPlane"));

  before(async function () {
    needPulumi(this);
    site = createSimulatedControlPlane("own");
    fs.rmSync(inProject("stacks/Pulumi.own.yaml"));
    Object.assign(site.project.environment, { PULUMI_DEBUG_GRPC: inProject("calls.jsonl") });
    write({});
    await site.project.initStack("own");
    expectExit(await site.project.up(), 0);
  });
  after(() => site?.project.remove());

  /** Keeps the last request of each method, without the values that differ in each run. */
  function record(name) {
    const calls = fs
      .readFileSync(inProject("calls.jsonl"), "utf8")
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
    const lines = ["Read", "Check", "Diff", "Update"].flatMap((method) => {
      const call = calls.findLast((each) => each.method.endsWith(`/${method}`));
      if (call === undefined) return [];
      const { resourceStatusAddress: _a, resourceStatusToken: _b, randomSeed: _d, ...request } = call.request;
      return `${JSON.stringify({ method, request }).replaceAll(site.project.folder, "/srv/site")}\n`;
    });
    fs.writeFileSync(recordingOf(name), lines.join(""));
  }

  for (const { name, program, faults, paths } of previewCases) {
    it(`shows only the real differences (${name})`, async () => {
      write(program);
      await startFrom(faults);
      fs.rmSync(inProject("calls.jsonl"), { force: true });
      const updates = JSON.parse(expectExit(await pulumi("preview", "--json"), 0)).steps.filter(
        ({ op }) => op === "update",
      );
      expect(updates.map(({ urn }) => urn)).to.deep.equal([urnOf("prod")]);
      expect(Object.keys(updates[0].detailedDiff)).to.have.members(paths);
      if (process.env.QUORATE_TEST_GOLDEN === "update") record(name);
    });
  }

  it("shows and repairs drift although the state does not ask for a refresh, as an older CLI leaves it", async () => {
    write({});
    const { checkpoint } = state();
    for (const resource of checkpoint.latest.resources) delete resource.refreshBeforeUpdate;
    fs.writeFileSync(inProject("state/.pulumi/stacks/quorate/own.json"), JSON.stringify({ version: 3, checkpoint }));
    await startFrom([]);
    expectExit(await pulumi("preview", "--expect-no-changes"), 0);
    await startFrom(previewCases[0].faults);
    expect(expectExit(await pulumi("preview", "--expect-no-changes"), 7)).to.contain("cp-0: kube-scheduler");
    expectExit(await pulumi("config", "set", "quorate:unrelated", "1"), 0);
    expectExit(await pulumi("up", "--yes", "--skip-preview"), 0);
    expectExit(await site.project.preview("--expect-no-changes"), 0);
  });

  const ignored = `ignoreChanges: ['nodes["cp-2"].services']`;
  const renamed = `aliases: [{ name: "prod" }]`;

  it("renames the targeted control plane, leaves its ignored kubelet stopped, and repairs the rest", async () => {
    await startFrom(previewCases[0].faults);
    const more = `new quorate.NodeService("other", { node: "cp-1", access: { kind: "simulated", world }, service: "containerd" });`;
    write({ name: "main", options: `{ ${ignored}, ${renamed}, protect: true }`, more });
    const { created } = controlPlane();
    expectExit(await pulumi("up", "--yes", "--target", "**:ControlPlane::*"), 0);
    const { status } = controlPlane().outputs;
    expect([status["cp-0"].pods["kube-scheduler"], status["cp-2"].services.kubelet]).to.deep.equal([
      "running",
      "stopped",
    ]);
    expect(controlPlane()).to.include({ urn: urnOf("main"), created, protect: true });
    expect(state().checkpoint.latest.resources).to.have.length(3);
    expect(state().features).to.deep.equal(["refreshBeforeUpdate"]);
  });

  it("expects no changes in either engine while only an ignored part is broken", async () => {
    write({ name: "main", options: `{ ${ignored}, protect: true }` });
    for (const run of [
      () => pulumi("preview", "--expect-no-changes"),
      () => site.project.preview("--expect-no-changes"),
    ])
      expect(expectExit(await run(), 0)).to.contain("left alone because of ignoreChanges: kubelet is stopped");
  });

  it("does not destroy a protected control plane", async () => {
    expect(expectExit(await pulumi("destroy", "--yes"), 1)).to.contain("because it is protected");
  });

  it("repairs that part once it is no longer ignored, while the embedded engine renames the control plane", async () => {
    write({ name: "last", options: `{ aliases: [{ name: "main" }] }` });
    expect(expectExit(await site.project.up(), 0)).to.contain("All 3 nodes are in sync; repaired cp-2");
    expectExit(await pulumi("destroy", "--yes", "--skip-preview"), 0);
  });
});
