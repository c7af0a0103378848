// Tests `quorate fleet` on three simulated clusters. Both engines run these tests, so they quote short fragments and use no golden file.

import { spawn } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { createInterface } from "node:readline";
import { expect } from "chai";
import { packageRoot } from "../../src/core/package-root";
import { takeLock } from "../../src/engine/lock";
import { type RunResult, runResultSchema } from "../../src/reports/run-result";
import { advance, createWorldFile, type Fault, injectFault, kubeadmNodes, openWorldFile } from "../../src/simulator";
import { runProcess } from "../real/lab/run-process";
import { etcdDeclaration, kubeadmWorld } from "../simulator/worlds";
import { simulatedFleet } from "./simulated-fleet";

const names = ["a", "b", "c"];
const lostManifest: Fault = { kind: "manifest-removed", node: "cp-0", fileName: "kube-scheduler.yaml" };

export function fleetContract(engine: "embedded" | "pulumi"): void {
  let folder: string;
  let site: ReturnType<typeof simulatedFleet>;
  const place = (...parts: readonly string[]) => path.join(folder, ...parts);
  const run = (...words: readonly string[]) => {
    const variables = Object.entries(site.env).map((pair) => pair.join("="));
    return runProcess("env", [
      ...variables,
      process.execPath,
      path.join(packageRoot, "bin/quorate.js"),
      ...words,
      "-C",
      site.cwd,
    ]);
  };
  const text = async (exitCode: number, ...words: readonly string[]) => {
    const end = await run("fleet", ...words, "--engine", engine);
    expect(end.exitCode, end.stdout + end.stderr).to.equal(exitCode);
    return end.stdout;
  };
  const fleet = async (exitCode: number, ...words: readonly string[]) => {
    const result = runResultSchema.parse(JSON.parse(await text(exitCode, ...words, "--json")));
    return { ...result, stacks: Object.values(result.details?.stacks ?? {}) as RunResult[] };
  };
  const inject = (name: string, fault: Fault = lostManifest) =>
    openWorldFile(site.worldOf(name)).change((world) => ({
      world: advance(injectFault(world, fault), 120),
      result: undefined,
    }));
  const worlds = (...of: readonly string[]) => of.map((name) => fs.readFileSync(site.worldOf(name), "utf8"));
  const lock = (stack: string) => takeLock({ url: "", root: place("now/state") }, "site", stack);

  before(async () => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-fleet-"));
    site = simulatedFleet(place("now"), names, 2);
    await fleet(0, "init");
    await fleet(0, "up", "--yes", "--at-once", "2");
    fs.renameSync(place("now"), place("adopted"));
  });
  beforeEach(() => fs.cpSync(place("adopted"), place("now"), { recursive: true }));
  afterEach(() => fs.rmSync(place("now"), { recursive: true }));
  after(() => folder && fs.rmSync(folder, { recursive: true }));

  it("shows what is broken and changes nothing, then repairs one cluster after the other", async () => {
    await Promise.all([inject("a"), inject("c")]);
    const before = worlds(...names);
    expect((await fleet(2, "doctor")).stacks.map(({ exitCode }) => exitCode)).to.deep.equal([2, 0, 2]);
    const shown = await text(7, "preview", "--expect-no-changes");
    expect(shown).to.match(/^== c\n.*write \S+kube-scheduler.yaml.*^ok +b +2\/2 /ms);
    expect(worlds(...names)).to.deep.equal(before);
    const prefixes = (await text(0, "up", "--yes")).match(/^\w(?= \| )/gm);
    expect(prefixes?.join("")).to.match(/^a+c+$/);
    expect((await fleet(0, "doctor")).verdict).to.equal("No problems found in 3 clusters.");
    expect((await run("preview")).stderr).to.contain("no stack is selected");
  });

  it("writes a shared manifest that fails to start to one node only, even when run again", async () => {
    const shared = path.join(packageRoot, "stacks/demo/manifests");
    fs.cpSync(shared, place("now/manifests"), { recursive: true });
    const edit = (file: string, from: string, to: string) =>
      fs.writeFileSync(file, fs.readFileSync(file, "utf8").replace(from, to));
    edit(place("now/manifests/kube-scheduler.yaml"), "- kube-scheduler", "- kube-schedulerrrr");
    edit(site.file, shared, place("now/manifests"));
    const before = worlds("b", "c");
    for (const _again of [false, true]) {
      const { stdout, exitCode } = await run("fleet", "up", "--yes", "--engine", engine);
      expect(stdout).to.match(/2 clusters skipped because .*\ba\b/);
      expect(exitCode).to.be.above(0);
    }
    const { nodes } = openWorldFile(site.worldOf("a")).read();
    expect(JSON.stringify(nodes["cp-1"]?.manifests)).not.to.contain("kube-schedulerrrr");
    expect((await run("preview", "-s", "a")).stdout).to.contain("(file-rejected)");
    expect((await run("preview", "-s", "a", "--node", "cp-1")).stdout).to.match(/1\. cp-1: write \S+kube-scheduler/);
    await inject("a", { kind: "power-lost", node: "cp-1" });
    expect(await text(4, "up", "--yes")).to.contain("2 clusters skipped");
    expect(worlds("b", "c")).to.deep.equal(before);
  });

  it("repairs a cluster although the previous one is unreachable and another has no stack", async () => {
    await Promise.all([
      inject("a", { kind: "unreachable", node: "cp-0", level: "timeout", message: "no answer" }),
      inject("b"),
    ]);
    fs.appendFileSync(site.file, "  d: {}\n");
    const { stacks } = await fleet(4, "up", "--yes", "a", "b", "d");
    expect(stacks.map(({ exitCode, steps }) => [exitCode, steps.length])).to.deep.equal([
      [4, 0],
      [0, 1],
      [1, 0],
    ]);
  });

  it("starts on no cluster while one of them is locked", async () => {
    await Promise.all([inject("a"), inject("b")]);
    const before = worlds(...names);
    lock("b");
    for (const atOnce of ["1", "2"])
      expect((await fleet(1, "up", "--yes", "--at-once", atOnce, "a", "b")).stacks[0]?.verdict).to.contain("locked");
    expect(worlds(...names)).to.deep.equal(before);
  });

  it("changes nothing without confirmation, for an unknown cluster, or during another fleet up", async () => {
    await inject("a");
    const before = worlds("a");
    expect((await fleet(1, "up")).error?.hint).to.contain("--yes");
    expect((await fleet(1, "up", "--yes", "a", "x")).verdict).to.match(/cluster x not found/i);
    lock("(fleet)");
    expect((await fleet(1, "up", "--yes")).verdict).to.contain("the fleet is locked by");
    expect(worlds("a")).to.deep.equal(before);
  });

  it("starts on no further cluster, and leaves no lock, when the terminal is lost during a repair", async () => {
    await Promise.all([inject("a"), inject("b")]);
    const before = worlds("b");
    const words = [path.join(packageRoot, "bin/quorate.js"), "fleet", "up", "--yes", "a", "b", "--engine", engine];
    const child = spawn(process.execPath, words, {
      cwd: site.cwd,
      env: { ...process.env, ...site.env },
      detached: true,
    });
    const lines: string[] = [];
    for await (const line of createInterface(child.stdout)) {
      if (/^a \| +cp-0: write/.test(line)) process.kill(-Number(child.pid), "SIGHUP");
      lines.push(line);
    }
    expect(lines.join("\n")).to.match(/because the run was cancelled|Stopped by the operator/);
    expect(worlds("b")).to.deep.equal(before);
    expect(lock("a").notes).to.deep.equal([]);
  });

  it("creates no stack with a passphrase that differs from the other stacks'", async () => {
    fs.appendFileSync(site.file, "  d: {}\n");
    const right = site;
    site = { ...site, env: { ...site.env, PULUMI_CONFIG_PASSPHRASE: "mistyped" } };
    const { stacks } = await fleet(1, "init", "d").finally(() => (site = right));
    expect(stacks[0]?.verdict).to.contain("passphrase");
    expect((await fleet(0, "init", "d")).stacks[0]?.verdict).to.equal("Stack created.");
  });

  it("checks the declared nodes when they differ from the recorded ones", async () => {
    await inject("b");
    fs.renameSync(site.worldOf("b"), site.worldOf("other"));
    fs.copyFileSync(site.worldOf("a"), site.worldOf("b"));
    fs.writeFileSync(site.file, fs.readFileSync(site.file, "utf8").replaceAll("b.json", "other.json"));
    expect((await fleet(2, "doctor", "b")).plan.map(({ where }) => where)).to.include("b/cp-0");
  });

  it("detects from the recorded revision that the only member of a cluster has lost its data", async () => {
    const { address } = kubeadmNodes(1)[0] ?? expect.fail("no node");
    createWorldFile(site.worldOf("d"), kubeadmWorld(1));
    const nodes = { "cp-0": { access: { kind: "simulated", world: site.worldOf("d") }, values: { address } } };
    fs.appendFileSync(site.file, `  d: ${JSON.stringify({ nodes, etcd: etcdDeclaration({}, 1).etcd })}\n`);
    await fleet(0, "init", "d");
    await fleet(0, "up", "--yes", "d");
    expect((await fleet(0, "doctor", "d")).findings).to.deep.equal([]);
    await inject("d", { kind: "etcd-data-lost", node: "cp-0", state: "empty" });
    expect((await fleet(2, "doctor", "d")).findings.map(({ cause }) => cause).join()).to.contain("etcd");
  });

  it("keeps each cluster an ordinary stack, whose config file overrides fleet.yaml", async () => {
    expect((await run("preview", "-s", "b", "--expect-no-changes")).exitCode).to.equal(0);
    await run("config", "set", "-s", "b", "--path", "quorate:nodes.cp-0.values.address", "10.9.9.9");
    expect(await text(0, "preview", "b")).to.contain("10.9.9.9");
  });
}
