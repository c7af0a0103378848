// Runs the test runner in a small repository of its own.

import { execFileSync, spawnSync } from "node:child_process";
import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { reachedFrom } from "../imports";

const root = path.resolve(__dirname, "../..");

describe("the test runner", function () {
  this.timeout(300_000);
  let folder: string;
  const at = (name: string) => path.join(folder, "clone", name);
  function write(name: string, text: string): void {
    fs.mkdirSync(path.dirname(at(name)), { recursive: true });
    fs.writeFileSync(at(name), text);
  }

  /** Each file logs its run, and then does what the variable with its name says. */
  const testFile = (name: string) => `describe("${name}", () => {
    before(function () {
      console.log("ran ${name}");
      if (process.env.${name} === "skip") require("../../skip").skip(this, "no lab");
    });
    it("works", (done) => {
      if (process.env.${name} === "stop") process.kill(process.ppid, "SIGINT");
      else done(process.env.${name} === "fail" ? new Error("broken") : undefined);
    });
  });`;

  before(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "runner-"));
    const loaded = [
      "test/skip.ts",
      "test/runner/reporter.ts",
      "test/runner/stopwatch.ts",
      "test/runner/process-limit.ts",
      "test/runner/shared-keys.js",
      "test/durations.json",
    ];
    for (const name of [...reachedFrom("test/run.ts"), ...loaded]) fs.cpSync(path.join(root, name), at(name));
    for (const name of ["src", "node_modules"]) fs.symlinkSync(path.join(root, name), at(name));
    const hooks = ["./src/engine/typescript.js", "./test/runner/stopwatch.ts", "./test/runner/process-limit.ts"];
    write(".mocharc.json", JSON.stringify({ timeout: 0, require: hooks }));
    write("bin/build.js", "");
    write("test/core-list.ts", 'export const core = [{ name: "the main job", file: "real/lab/a.test.ts" }];');
    for (const name of "ab") write(`test/real/lab/${name}.test.ts`, testFile(name));
    const commit =
      "git init -q && git add . && git -c user.name=a -c user.email=a@b -c commit.gpgsign=false commit -qm a";
    execFileSync("sh", ["-c", commit], { cwd: at("") });
  });
  after(() => fs.rmSync(folder, { recursive: true }));

  function run(words: string, variables = {}) {
    const env = { PATH: process.env.PATH, TMPDIR: os.tmpdir(), XDG_CACHE_HOME: folder, ...variables };
    const args = ["--require", "./src/engine/typescript.js", "test/run.ts", ...words.split(" ")];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { cwd: at(""), env, encoding: "utf8" });
    const ran = (stdout.match(/(?<=^ran )\w/gm) ?? []).join("");
    return { status, ran, last: stdout.trimEnd().split("\n").at(-1), output: stdout + stderr };
  }

  it("resumes a stopped run, keeps a failure until it is retried, and starts again after an edit", () => {
    const stopped = run("all --resume", { a: "fail", b: "stop" });
    expect(stopped).to.include({ status: 130, ran: "ab", last: "0 passed, 1 failed, 0 skipped" });
    expect(stopped.output).to.contain("files left out: 1");
    expect(run("all --resume")).to.include({ status: 1, ran: "b", last: "1 passed, 1 failed, 0 skipped" });
    expect(run("all --resume --retry")).to.include({ status: 0, ran: "a", last: "2 passed, 0 failed, 0 skipped" });
    write("new-file", "");
    expect(run("all --resume --summary")).to.include({ status: 1, last: "0 passed, 0 failed, 0 skipped" });
  });

  it("reports why a core test was skipped, and in CI fails to the last command", () => {
    const skipped = run("core", { a: "skip" });
    expect(skipped.status).to.equal(0);
    expect(skipped.output).to.contain("skipped 1 in real/lab/a.test.ts: no lab");
    const ci = { a: "skip", CI: "1", QUORATE_TEST_RESULTS: path.join(folder, "results") };
    expect(run("core", ci).status).to.equal(1);
    const rest = run("all --within 60", ci);
    expect(rest).to.include({ status: 1, ran: "b", last: "1 passed, 1 failed, 0 skipped" });
    expect(rest.output).to.contain("the main job: 0 passed, 1 failed");
  });

  it("fails a file without tests, also beside one that has tests", () => {
    write("test/empty.test.ts", "");
    write("test/full.test.ts", testFile("c"));
    expect(run("fast").output).to.contain("FAILED empty.test.ts: no tests found\n1 passed, 1 failed");
  });

  it("fails a file of the fast tier that starts too many processes, and says where it belongs", () => {
    const starting = (count: number) => `import { execFileSync, spawn } from "node:child_process";
      it("starts processes", (done) => {
        for (let started = 1; started < ${count}; started += 1) execFileSync("true");
        spawn("true").on("close", () => done());
      });`;
    for (const name of ["limit/many", "integration/limit/many", "smoke/many"])
      write(`test/${name}.test.ts`, starting(6));
    write("test/limit/few.test.ts", starting(5));
    const { output, last } = run("fast integration test/limit test/integration test/smoke");
    expect(output).to.match(/^FAILED limit\/many.test.ts: .* move it to test\/integration\/limit\/many.test.ts$/m);
    expect(last).to.equal("4 passed, 1 failed, 0 skipped");
  });

  it("refuses a path that matches no test", () => {
    expect(run("lab test/real/lab/c")).to.include({ status: 2, ran: "" });
  });
});
