import { expect } from "chai";
import { core } from "../core-list";
import { coreSettings } from "../runner/run-files";
import { runMocha } from "../runner/run-mocha";
import { specOf } from "../tiers";

describe("the core", () => {
  it("has the five incident reports, four of them on real hosts", () => {
    const incidents = core.filter(({ name }) => name.startsWith("incident: "));
    expect(incidents).to.have.length(5);
    expect(incidents.filter(({ file }) => file.startsWith("real/"))).to.have.length(4);
  });

  it("selects a test with each entry", async () => {
    const files = core.map(({ file }) => specOf(file));
    const { tests } = await runMocha({ ...coreSettings(core[0]), files, options: ["--dry-run"], output: "ignore" });
    const empty = core.filter(
      ({ file, only = /./ }) => !tests.some((test) => test.file === file && only.test(test.title)),
    );
    expect(empty).to.deep.equal([]);
  }).timeout(300_000);
});
