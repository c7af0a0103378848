// Runs `quorate up --report` on the demo stack. The report is written whether or not the run succeeds, and no other file is left.

import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { createDemoProject, type DemoProject } from "../../../src/cli/demo/project";
import { RunLog, writeRunReport } from "../../../src/cli/engine/run-log";
import type { RunResult } from "../../../src/reports/run-result";
import { runDirectoryVariable } from "../../../src/runs/record/recorder";
import { advance, createWorldFile, type Fault, injectFault } from "../../../src/simulator";
import { expectLines } from "../../cli/expect-lines";
import { runInProcess } from "../../cli/in-process";
import { threeFaults } from "../../provider/recorded-run";
import { kubeadmWorld } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const repository = path.resolve(__dirname, "../../..");

async function quorate(project: DemoProject, words: readonly string[]) {
  const { exitCode: code, output } = await runInProcess(project.folder, project.environment, words);
  return { code, output };
}

describe("quorate up --report", function () {
  this.timeout(240_000);
  let folder = "";
  let project: DemoProject;

  async function prepare(faults: readonly Fault[]): Promise<void> {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-up-report-"));
    fs.mkdirSync(path.join(folder, "tmp"));
    project = createDemoProject(folder, repository);
    createWorldFile(project.world, advance(faults.reduce(injectFault, kubeadmWorld()), 60));
    expect((await quorate(project, ["stack", "init", "demo"])).code).to.equal(0);
  }
  afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

  it("reports a full repair, then a run with nothing to do, in a file that only its owner can read", async () => {
    await prepare(threeFaults.slice(0, 2));
    const words = ["up", "--yes", "--skip-preview", "--report", "page.html"];
    const { code, output } = await quorate(project, words);
    expect(code, output).to.equal(0);
    expect(output).to.contain("wrote page.html");
    const file = path.join(folder, "page.html");
    const page = fs.readFileSync(file, "utf8");
    for (const part of [
      "Simulated run",
      "All 3 nodes are in sync; repaired cp-0, cp-1.",
      "# effect: installManifest",
      "Write the manifest of kube-scheduler",
      "<svg",
    ])
      expect(page).to.contain(part);
    expect(fs.statSync(file).mode & 0o777).to.equal(0o600);
    fs.chmodSync(file, 0o644);
    expect((await quorate(project, words)).code).to.equal(0);
    const again = fs.readFileSync(file, "utf8");
    expect(again).to.contain("nothing was changed").and.not.to.contain("# effect:");
    expect(again).to.contain("7/7 healthy");
    expect(fs.statSync(file).mode & 0o777).to.equal(0o600);
  });

  it("reports a failed run, with the refusal and the next step", async () => {
    await prepare(threeFaults);
    const { code, output } = await quorate(project, [
      "up",
      "--yes",
      "--skip-preview",
      "--json",
      "--report",
      "page.html",
    ]);
    expect(code).to.equal(4);
    const result = JSON.parse(output) as RunResult;
    expect(result).to.include({ command: "up", exitCode: 4 });
    const { nextStep } = result.blockers[0] ?? expect.fail("no blocker");
    expectWording([result.verdict, nextStep]);
    const page = fs.readFileSync(path.join(folder, "page.html"), "utf8");
    for (const part of [result.verdict, "node-unreachable", nextStep.split(",")[0] ?? "", "No route to host"])
      expect(page).to.contain(part);
  });

  it("records an up in the history, with its user, steps and refusals, but not a preview", async () => {
    await prepare(threeFaults);
    const { output: none } = await quorate(project, ["history"]);
    expectWording(none);
    await quorate(project, ["preview"]);
    const { code } = await quorate(project, ["up", "--yes", "--skip-preview"]);
    expect(code).to.equal(4);
    const { output: listed } = await quorate(project, ["history"]);
    const [, id = ""] =
      /^(\d{8}T\d{6}Z) +up +\S+@\S+ +2 of 3 nodes are in sync; repaired cp-0, cp-1; cp-2/m.exec(listed) ?? [];
    expect(listed.match(/Z +up /g), listed).to.have.length(1);
    const { output: shown } = await quorate(project, ["show", id]);
    expect(shown).to.match(/cp-0: Write the manifest of kube-scheduler.*: done/);
    expect(shown).to.match(/\(node-unreachable\)\n {4}next: /);
    expectLines(shown, /^next: /);
    const { output: json } = await quorate(project, ["show", id, "--json"]);
    expect(JSON.parse(json)).to.deep.include({ version: 1, id, command: "up", isOver: true });
    expect((await quorate(project, ["show", "yesterday"])).output).to.contain(`the latest is ${id}`);
  });

  it("leaves no file other than the report", () => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-up-report-"));
    const log = new RunLog("demo");
    const records = log.environment[runDirectoryVariable] ?? "";
    expect(fs.statSync(records).mode & 0o777).to.equal(0o700);
    writeRunReport(path.join(folder, "page.html"), log.read({ succeeded: true, isCancelled: false }));
    log.close();
    expect([fs.existsSync(records), fs.readdirSync(folder)]).to.deep.equal([false, ["page.html"]]);
  });

  it("is refused before any change if the report cannot be written, or with --preview-only", async () => {
    await prepare(threeFaults);
    const before = fs.readFileSync(project.world, "utf8");
    const badInputs: readonly (readonly [readonly string[], RegExp])[] = [
      [["--report", "no/such/folder/page.html"], /ENOENT[\s\S]*--report/],
      [["--report", "tmp"], /is a directory/],
      [["--preview-only", "--report", "page.html"], /--preview-only/],
    ];
    for (const [words, value] of badInputs) {
      const { code, output } = await quorate(project, ["up", "--yes", "--skip-preview", ...words]);
      expect(code, output).to.equal(1);
      expect(output).to.match(value);
      expectWording(output);
    }
    expect(fs.readFileSync(project.world, "utf8")).to.equal(before);
  });
});
