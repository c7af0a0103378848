// Runs `quorate undo` on simulated nodes, after `up` has replaced a manifest that was edited by hand.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import type { UndoOptions } from "../../../../src/cli/undo/options";
import { undo } from "../../../../src/cli/undo/run";
import { type Fault, openWorldFile } from "../../../../src/simulator";
import { expectLines } from "../../../cli/expect-lines";
import { terminalUser } from "../../../cli/terminal-user";
import { TestContext } from "../../../cli/test-context";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { expectWording } from "../../../wording";

const fileName = "kube-scheduler.yaml";
const setLevel = (value: string): Fault => ({
  kind: "manifest-set",
  node: "cp-0",
  fileName,
  path: ["spec", "containers", 0, "command", 1],
  value,
});

describe("quorate undo, on simulated nodes", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;
  let kept: string;
  let run: string;

  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.inject(setLevel("--v=4"));
    await site.project.initStack("prod");
    expect((await site.project.up()).exitCode).to.equal(0);
    run = newestRun();
    kept = `${site.project.folder}-kept`;
    fs.cpSync(site.project.folder, kept, { recursive: true });
  });
  beforeEach(() => {
    for (const name of ["world.json", "state"]) {
      fs.rmSync(path.join(site.project.folder, name), { recursive: true });
      fs.cpSync(path.join(kept, name), path.join(site.project.folder, name), { recursive: true });
    }
  });
  after(() => {
    site?.project.remove();
    fs.rmSync(kept, { recursive: true, force: true });
  });

  const runFolder = () => path.join(site.project.folder, "state/.quorate/runs/quorate/prod");
  const newestRun = () => path.basename(fs.readdirSync(runFolder()).sort().at(-1) ?? "", ".json");
  const world = () => openWorldFile(site.world).read();
  const scheduler = () => JSON.stringify(openWorldFile(site.world).read().nodes["cp-0"]?.manifests[fileName]?.content);

  async function undoRun(id: string, options: UndoOptions, answer?: string, meanwhile?: () => Promise<unknown>) {
    const context = new TestContext();
    const { isTTY, stdin, read } = terminalUser(answer, meanwhile);
    const env = { ...process.env, PULUMI_BACKEND_URL: `file://${site.project.folder}/state` };
    const code = await undo(
      {
        ...context,
        cwd: site.project.folder,
        env: { ...env, PULUMI_CONFIG_PASSPHRASE: "correct-horse", PULUMI_STACK: "prod" },
        stdin,
        stdout: {
          isTTY,
          write: (text) => {
            context.out += text;
            read(text);
          },
        },
        stderr: { write: (text) => (context.err += text) },
      },
      id,
      options,
    );
    return { code, out: context.out, err: context.err };
  }

  it("restores the old manifest, archives the current one, and can itself be undone", async () => {
    const { code, out } = await undoRun(run, { yes: true });
    expect(code, out).to.equal(0);
    expectLines(out, '=> "--v=4"', 'scheduler.conf" =>', /^restored 1 /);
    expect(scheduler()).to.contain("--v=4");
    const { output } = await site.project.preview("--expect-no-changes");
    expectLines(output, '"--v=4" =>');
    const own = newestRun();
    expect(out).to.contain(`undo ${own} --stack prod`);
    const { output: listed } = await site.project.run("history", "--stack", "prod");
    expect(listed).to.match(new RegExp(`^${own} +undo +\\S+ +Restored the files`, "m"));
    expect((await undoRun(own, { yes: true })).code).to.equal(0);
    expect(scheduler()).not.to.contain("--v=4");
  });

  it("changes nothing with --preview-only, or when the answer is no", async () => {
    const before = world();
    expect(await undoRun(run, { previewOnly: true })).to.have.property("code", 0);
    const refused = await undoRun(run, {}, "no");
    expect(refused.code).to.equal(1);
    expectWording(refused.err);
    expect([world(), newestRun()]).to.deep.equal([before, run]);
  });

  it("prints as JSON what it would restore, and from where", async () => {
    const { out } = await undoRun(run, { previewOnly: true, json: true });
    const { blockers, details } = JSON.parse(out);
    const { manifests, changes } = details;
    expect(manifests[0]).to.include({ node: "cp-0", path: `/etc/kubernetes/manifests/${fileName}` });
    expect(manifests[0].archived).to.match(/^\/var\/lib\/quorate\/archive\/\d{8}T\d{6}Z-kube-scheduler\.yaml$/);
    expect(changes[0].changes[0]).to.include({ desired: "--v=4" });
    expect(blockers).to.deep.equal([]);
  });

  it("refuses if the file has changed since the run", async () => {
    await site.inject(setLevel("--v=9"));
    const before = world();
    const { code, out } = await undoRun(run, { yes: true });
    expect([code, world()]).to.deep.equal([3, before]);
    expect(out).to.match(/^refused \(undo-changed\): node cp-0: /);
    expectLines(out.replace(/\d{4}-\S+Z/, "<time>"), "undo-changed");
  });

  it("refuses if the file changes during the prompt", async () => {
    const { code, out } = await undoRun(run, {}, "yes", () => site.inject(setLevel("--v=9")));
    expect(code, out).to.equal(3);
    expect(scheduler()).to.contain("--v=9");
    expect(out).to.match(
      / refused \(undo-changed\): node cp-0: .* has changed since that run.*\n.*\nnothing was changed\n$/,
    );
  });

  it("exits with 4 if the node is unreachable", async () => {
    await site.inject({ kind: "power-lost", node: "cp-0" });
    const { code, out } = await undoRun(run, { yes: true });
    expect(code, out).to.equal(4);
    expect(out).to.match(/^refused \(node-unreachable\)/);
  });

  it("has nothing to do if the old manifest is already in place", async () => {
    expect((await undoRun(run, { yes: true })).code).to.equal(0);
    const { code, out } = await undoRun(run, { yes: true });
    expect(code).to.equal(0);
    expectLines(out.replace(run, "<run>"), "<run>");
  });

  it("reports that the restored pod is not running, with the next step", async () => {
    await site.inject({ kind: "service-stopped", node: "cp-0", service: "kubelet" });
    const { code, out } = await undoRun(run, { yes: true });
    expect(code, out).to.equal(1);
    expect(out).to.match(/next: .*show \S+ --stack prod$/m);
    expectLines(out, /not restored/);
  });
});
