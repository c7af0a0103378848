import { spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { PassThrough } from "node:stream";
import { expect } from "chai";
import { createDemoProject } from "../../../src/cli/demo/project";
import { exploreRuns } from "../../../src/cli/rehearse/run";
import { createWorldFile } from "../../../src/simulator";
import { expectLines } from "../../cli/expect-lines";
import { kubeadmWorld } from "../../simulator/worlds";

const root = path.join(__dirname, "../../..");
const kept = path.join(root, "test/scenarios/rehearse");

function quorate(...words: readonly string[]) {
  const run = spawnSync(process.execPath, ["bin/quorate.js", "rehearse", ...words], { cwd: root, encoding: "utf8" });
  return { code: run.status, out: run.stdout, err: run.stderr };
}

describe("quorate rehearse", function () {
  this.timeout(180_000);

  it("lists what it checked in a scenario, and exits with 0", () => {
    const { code, out } = quorate(path.join(kept, "disk-full.yaml"));
    expect(out).to.contain("All passed.");
    expectLines(out, /^- .*quorum/);
    expect(out).to.match(/^ {2}\d+ scenarios: refused to continue \(etcd-disk-full\)$/m);
    expect(code).to.equal(0);
  });

  it("lets the process handle a signal between two episodes", async () => {
    let turns = 0;
    let timer = setImmediate(function count() {
      turns += 1;
      timer = setImmediate(count);
    });
    await exploreRuns({ stdout: new PassThrough(), env: {} }, { episodes: 2 });
    clearImmediate(timer);
    expect(turns).to.be.at.least(2);
  });

  it("prints the results as JSON", () => {
    const { out } = quorate(path.join(kept, "disk-full.yaml"), "--json");
    const { exitCode, details } = JSON.parse(out) as { exitCode: number; details: { rehearsals: { name: string }[] } };
    expect([exitCode, details.rehearsals.map(({ name }) => name)]).to.deep.equal([0, ["disk-full"]]);
  });

  it("writes a report with the checks and the effects of the plan", () => {
    const file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "rehearse-")), "proof.html");
    quorate(path.join(kept, "pks-lost-etcd-data.yaml"), "--report", file);
    expect(fs.readFileSync(file, "utf8"))
      .to.match(/^<!doctype html>/)
      .and.match(/Simulated rehearsal/)
      .and.match(/Checked: the plan never loses quorum/)
      .and.match(/removeEtcdMember/)
      .and.match(/etcd_client .*member remove/)
      // Member addresses appear in the commands as text only; the page loads nothing.
      .and.not.match(/(?:src|href|action)="(?!#|data:)|url\((?!#)|@import/);
  });

  it("rehearses an etcd drill, a node drill and a BOSH drill by name", () => {
    for (const [name, what] of [
      ["pks-lost-etcd-data", /one of \d+ points? in the plan/],
      ["broken-static-pods", /^Control plane with 1 node: .*one of \d+ points? in the plan, which makes \d+ changes/ms],
      ["pks-lost-job-directory", /^Deployment with 4 instances; unhealthy: master\/2\n.*one of \d+ points?/ms],
    ] as const) {
      const { code, out } = quorate(name);
      expect(out).to.match(what).and.contain("All passed.");
      expect(code).to.equal(0);
    }
  });

  it("samples a large foundation with --cases, and shows the plan's bosh commands in the report", () => {
    const file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "rehearse-")), "proof.html");
    const { code, out } = quorate("zone-outage-without-singletons", "--cases", "5", "--seed", "few", "--report", file);
    expect(out).to.match(/Simulated 5 failure scenarios.*sample of \d+ \(seed few\)/s);
    expect(code).to.equal(0);
    expect(fs.readFileSync(file, "utf8"))
      .to.match(/bosh -d \S+ cloud-check/)
      .and.match(/mysql\/1/);
  });

  it("rehearses an etcd drill in its state before any manual repair", () => {
    const { code, out } = quorate("certificates-not-declared", "--cases", "4");
    expectLines(out, /^etcd .*certificate/);
    expect(out).to.match(/^ {2}\d+ scenarios?: refused to continue \(etcd-certificates\)$/m);
    expect(code).to.equal(0);
  });

  it("explores the same runs for the same seed, and reports its coverage", () => {
    const [a, b] = [quorate("--runs", "3", "--seed", "one"), quorate("--runs", "3", "--seed", "one")];
    expect(a.out)
      .to.equal(b.out)
      .and.match(/seed one: 3 runs, \d+ failure scenarios/)
      .and.match(/BOSH deployments: 2 runs, \d+ failure scenarios; .*failed-deploy/)
      .and.match(/verdicts: /);
  });

  it("observes the live nodes of a stack and rehearses what is planned for them", () => {
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), "rehearse-"));
    const project = createDemoProject(folder, root);
    createWorldFile(project.world, kubeadmWorld());
    const run = (...words: readonly string[]) =>
      spawnSync(process.execPath, [path.join(root, "bin/quorate.js"), ...words], {
        cwd: folder,
        env: { ...process.env, ...project.environment },
        encoding: "utf8",
      });
    run("stack", "init", "demo");
    const { stdout, stderr } = run("rehearse", "--stack", "demo", "--json");
    fs.rmSync(folder, { recursive: true });
    expect(stderr).to.equal("");
    const { rehearsals } = JSON.parse(stdout).details as { rehearsals: { name: string; cases: number }[] };
    expect(rehearsals.map(({ name }) => name)).to.deep.equal(["control plane of cp-0, cp-1, cp-2"]);
    expect(rehearsals[0]?.cases).to.be.greaterThan(0);
  });

  it("refuses a missing or invalid scenario file, and invalid options", () => {
    const file = path.join(fs.mkdtempSync(path.join(os.tmpdir(), "rehearse-")), "wrong.yaml");
    fs.writeFileSync(file, "version: 1\nname: x\ntitle: y\ntopology: {kind: etcd, members: 0}\n");
    for (const [words, text] of [
      [["/nonexistent.yaml"], "/nonexistent.yaml"],
      [["no-such-drill"], '"no-such-drill"'],
      [[file], "topology.members"],
      [["--runs", "3", "--cases", "4"], "--cases"],
      [[], /--stack.*--runs/],
      [["--runs", "no"], "'no'"],
    ] as const) {
      const { code, err } = quorate(...words);
      expect(code).to.equal(1);
      expectLines(err, text);
    }
  });
});
