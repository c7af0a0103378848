import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { runMocha } from "../../runner/run-mocha";

describe("runMocha", function () {
  this.timeout(120_000);
  let folder: string;

  beforeEach(() => {
    folder = fs.mkdtempSync(path.join(os.tmpdir(), "run-mocha-"));
  });
  afterEach(() => fs.rmSync(folder, { recursive: true }));

  const run = async (jobs: number, ...bodies: readonly string[]) => {
    const files = bodies.map((body, index) => {
      const file = path.join(folder, `${index}.test.cjs`);
      fs.writeFileSync(file, body);
      return file;
    });
    const options = jobs > 1 ? ["--parallel", "--jobs", String(jobs)] : [];
    const { tests } = await runMocha({ files, options, output: "ignore" });
    const lines = tests.filter(({ state }) => state === "failed").map(({ details }) => details[0]);
    return { passed: tests.length - lines.length, failed: lines.length, lines };
  };
  const good = 'it("passes", () => {});';

  it("passes when its tests do", async () => {
    expect(await run(2, good, good)).to.deep.equal({ passed: 2, failed: 0, lines: [] });
  });

  for (const jobs of [1, 2])
    it(`fails on an unhandled rejection, with ${jobs} jobs`, async () => {
      const body = 'it("forgets", () => void Promise.reject(new Error("unheard")));';
      const { passed, failed, lines } = await run(jobs, `${body}\n${good}`);
      expect([passed, failed]).to.deep.equal([2, 1]);
      expect(lines.join()).to.match(
        /unhandled promise rejection in or after "forgets" \(.*0\.test\.cjs\): Error: unheard/,
      );
    });

  it("fails on a rejection that occurs after its file has finished", async () => {
    // The second file keeps the first file's worker alive until the rejection.
    const mark = 'const fs = require("node:fs"); const mark = require("node:path").join(__dirname, "rejected");';
    const reject = 'Promise.reject(new Error("unheard")); setImmediate(() => fs.writeFileSync(mark, ""));';
    const late = `${mark} it("forgets", () => void setTimeout(() => { ${reject} }, 50));`;
    const poll = "const poll = () => fs.existsSync(mark) ? done() : setTimeout(poll, 20); poll();";
    const waits = `${mark} it("waits", function (done) { this.timeout(60000); ${poll} });`;
    const { failed, lines } = await run(2, late, waits);
    expect(failed).to.equal(1);
    expect(lines.join()).to.match(/^.* in or after "forgets" \(.*0\.test\.cjs\): Error: unheard/);
  });

  it("fails if mocha crashes after it reports success", async () => {
    const { passed, failed, lines } = await run(
      1,
      `${good}\nprocess.on("exit", () => process.kill(process.pid, "SIGKILL"));`,
    );
    expect([passed, failed]).to.deep.equal([1, 1]);
    expect(lines).to.deep.equal(["no test failed, but mocha exited with SIGKILL"]);
  });

  it("fails if mocha exits without a result", async () => {
    expect((await run(1, 'it("leaves", () => process.exit(0));')).lines).to.deep.equal([
      "mocha exited with 0 and reported no result",
    ]);
  });

  it("fails if there are no tests", async () => {
    expect((await run(1, "")).lines).to.deep.equal(["no tests found"]);
  });
});
