// When an update repeats the registrations of its preview, and when the program runs again.

import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { stringify } from "yaml";
import { runCommandLine } from "../../../src/cli/program";
import { packageRoot } from "../../../src/core/package-root";
import type { Goal } from "../../../src/engine/goal";
import { ProgramRecord } from "../../../src/engine/program-record";
import { emptyState } from "../../../src/engine/resource-state";
import { findStack } from "../../../src/engine/stack";
import { createWorldFile } from "../../../src/simulator";
import { EmbeddedEngine } from "../../../src/stack/embedded-engine";
import { runInProcess } from "../../cli/in-process";
import { emptyProject } from "../../cli/simulated-fleet";
import { terminalUser } from "../../cli/terminal-user";
import { TestContext } from "../../cli/test-context";
import { expectExit } from "../../real/lab/project";
import { kubeadmWorld } from "../../simulator/worlds";
import { testPassphrase, testSalt } from "../../stack-secrets";

describe("the program of an up with a preview", function () {
  this.timeout(120_000);
  let folder: string;
  let cwd: string;
  let env: NodeJS.ProcessEnv;
  const run = async (line: string) => expectExit(await runInProcess(cwd, env, line.split(" ")), 0);
  const starts = () => fs.readFileSync(join(folder, "starts"), "utf8").length;
  const manifest = () => join(cwd, "stacks/manifests/kube-scheduler.yaml");

  beforeEach(async () => {
    folder = fs.mkdtempSync(join(tmpdir(), "quorate-once-"));
    const project = emptyProject(folder);
    const counter = join(folder, "count.js");
    const note = `require("fs").appendFileSync(${JSON.stringify(join(folder, "starts"))}, "x")`;
    fs.writeFileSync(counter, `if (process.argv.includes("--monitor")) ${note}`);
    cwd = project.cwd;
    const own = { PULUMI_CONFIG_PASSPHRASE: testPassphrase, PULUMI_STACK: "prod" };
    env = { ...process.env, ...project.env, ...own, NODE_OPTIONS: `--require ${counter}` };
    const world = join(folder, "world.json");
    createWorldFile(world, kubeadmWorld(1));
    fs.mkdirSync(join(cwd, "stacks/manifests"));
    fs.copyFileSync(join(packageRoot, "stacks/demo/manifests/kube-scheduler.yaml"), manifest());
    const nodes = { "cp-0": { access: { kind: "simulated", world }, values: { address: "10.0.0.10" } } };
    const config = { "quorate:topology": "kubeadm", "quorate:manifests": "manifests", "quorate:nodes": nodes };
    fs.writeFileSync(join(cwd, "stacks/Pulumi.prod.yaml"), stringify({ encryptionsalt: testSalt, config }));
    await run("stack init prod");
  });
  afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

  it("runs once if it is the generated one, and records what a second run would", async () => {
    await run("up --yes");
    expect(starts()).to.equal(1);
    const { resources } = JSON.parse(await run("stack export")).deployment;
    await run("up --yes --skip-preview --refresh=false --expect-no-changes");
    expect(JSON.parse(await run("stack export")).deployment.resources).to.deep.equal(resources);
  });

  it("runs again after a prompt, and so sees a manifest that was edited meanwhile", async () => {
    // A plan without steps has no prompt.
    fs.writeFileSync(
      manifest(),
      fs.readFileSync(manifest(), "utf8").replace("- kube-scheduler\n", "$&        - --v=2\n"),
    );
    const edit = async () => fs.writeFileSync(manifest(), "{");
    const { isTTY, stdin, read } = terminalUser("yes", edit);
    const context = Object.assign(new TestContext(), { cwd, env, stdin, stdout: { isTTY, write: read } });
    await runCommandLine(["up"], context, new Command().exitOverride());
    expect([starts(), context.code]).to.deep.equal([2, 1]);
  });

  it("runs twice if it has code of its own", async () => {
    fs.appendFileSync(join(cwd, "stacks/index.ts"), "export const answer = 42;\n");
    await run("up --yes");
    expect(starts()).to.equal(2);
  });

  it("runs again after a preview that failed [guard: repeat-incomplete-program]", async () => {
    const location = { cwd, env, stack: "prod" };
    const engine = new EmbeddedEngine(location, findStack(location));
    const options = { parallel: 1, refresh: undefined, continueOnError: true };
    const text = fs.readFileSync(manifest());
    fs.writeFileSync(manifest(), "{");
    try {
      expect((await engine.run({ ...options, kind: "preview", keepsProgram: true }, () => {})).succeeded).to.be.false;
      fs.writeFileSync(manifest(), text);
      await engine.run({ ...options, kind: "up" }, () => {});
    } finally {
      await engine.close();
    }
    expect(await run("stack export")).to.contain("quorate:index:ControlPlane");
  });
});

describe("the record of a program", () => {
  const config = { values: {}, secretKeys: [] };
  const goal = (name: string, state: Partial<Goal["state"]> = {}, provider = ""): Goal => ({
    ...{ name, provider, version: "", providers: {} },
    state: { ...emptyState, ...state },
  });
  const calls = (log: string[] = []) => ({
    stop: () => {},
    registerOutputs: (urn: string) => void log.push(`outputs ${urn}`),
    register: async ({ name }: Goal) => {
      log.push(`start ${name}`);
      await new Promise(setImmediate);
      log.push(`end ${name}`);
      return { urn: name, id: "", outputs: {}, succeeded: true };
    },
  });
  const recordOf = async (...goals: Goal[]) => {
    const record = new ProgramRecord(config);
    for (const one of goals) await record.watch(calls()).register(one);
    return record;
  };

  it("starts a resource after its dependencies, and independent ones together", async () => {
    const record = await recordOf(goal("a"), goal("b"), goal("c", { dependencies: ["b"] }));
    const log: string[] = [];
    await record.repeat(calls(log));
    expect(log).to.deep.equal(["start a", "start b", "end a", "end b", "start c", "end c"]);
  });

  it("does not replace a program that uses outputs [guard: repeat-program-that-uses-outputs]", async () => {
    for (const one of [goal("a", { propertyDependencies: { input: ["b"] } }), goal("a", {}, "provider::id")])
      expect((await recordOf(one)).canReplace(config)).to.be.false;
    const exporting = await recordOf(goal("a"));
    exporting.watch(calls()).registerOutputs("a", { answer: 42 });
    expect(exporting.canReplace(config)).to.be.false;
  });

  it("does not replace a program whose config has changed", async () => {
    const record = await recordOf(goal("a"));
    expect(record.canReplace(config)).to.be.true;
    expect(record.canReplace({ ...config, values: { "quorate:rehearse": "true" } })).to.be.false;
  });
});
