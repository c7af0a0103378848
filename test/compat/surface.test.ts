// The public surface may grow. It fails when something that a release had is removed or changed without an upgrade step.
// test/real/host/compat.test.ts does the same for the commands that start other processes.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { Command } from "commander";
import { commandGroups } from "../../src/cli/command-groups";
import { TestContext } from "../cli/test-context";
import { argumentsOf, inProcessCases } from "./command-cases";
import { commandFacts, documentFacts, schemaFacts } from "./facts";
import { copySite, repository, type Site } from "./site";
import { answerFacts, caseOf, expectNothingLost, lostFacts, removals } from "./snapshot";
import { staticFacts } from "./surface";

describe("the public surface", () => {
  let site: Site;
  before(() => {
    site = copySite("c042a489");
  });
  after(() => site.remove());

  it("keeps every command, flag, exit code, code, config key, input, output, schema field, export and metric", () => {
    expectNothingLost(staticFacts(), (fact) => caseOf(fact) === undefined);
  });

  it("has an upgrade step for each removal", () => {
    for (const page of ["CHANGELOG.md", "docs/upgrading.md"])
      for (const { step } of removals) expect(readFileSync(join(repository, page), "utf8"), page).to.contain(step);
  });

  for (const [name, line] of Object.entries(inProcessCases)) {
    it(`keeps the exit code and the JSON fields of ${name}`, async () => {
      const words = argumentsOf(line, site.directory);
      const context = Object.assign(new TestContext(), { cwd: site.directory, env: site.env, jsonCommand: words[0] });
      const program = new Command("quorate").exitOverride();
      for (const { load } of commandGroups) load()(program, context);
      await program.parseAsync([...words], { from: "user" });
      expectNothingLost(answerFacts(name, context.code, context.out), (fact) => caseOf(fact) === name);
    });
  }
});

describe("the snapshot", () => {
  const isAboutParallel = (fact: string) => /^command preview (--parallel|-p) /.test(fact);
  const lostWith = (flags: string, defaultValue: string, ...more: readonly string[]) => {
    const program = new Command();
    const preview = program.command("preview").option(flags, "", defaultValue);
    for (const added of more) preview.option(added);
    return lostFacts(commandFacts(program), isAboutParallel);
  };

  it("accepts an addition", () => {
    expect(lostWith("-p, --parallel <count>", "8", "--new")).to.deep.equal([]);
  });

  it("reports a removed flag and a changed default", () => {
    expect(lostWith("--parallel <count>", "8")).to.deep.equal(["command preview -p is --parallel"]);
    expect(lostWith("-p, --parallel <count>", "4")).to.deep.equal(["command preview --parallel defaults to 8"]);
  });

  it("detects a changed type, and a key that has become required", () => {
    expect(documentFacts("x", { a: [1] })).to.include("json x .a[]: number");
    expect(documentFacts("x", { a: ["1"] })).to.not.include("json x .a[]: number");
    const schema = { properties: { a: { type: "string" } } };
    expect(schemaFacts("x", schema, "input")).to.include("x .a is optional");
    expect(schemaFacts("x", { ...schema, required: ["a"] }, "input")).to.not.include("x .a is optional");
  });
});
