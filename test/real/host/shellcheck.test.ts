// The templates listed in test/shell/checked-templates.txt are clean under shellcheck. Add every template that you write or rewrite.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { readTemplate } from "../../../src/core/template";
import { hasShellcheck, shellcheckFindings } from "../../shell/shellcheck";
import { skip } from "../../skip";

const listed = readFileSync(join(__dirname, "../../shell/checked-templates.txt"), "utf8").split("\n");

describe("shellcheck", function () {
  this.timeout(60_000);
  before(function () {
    if (!hasShellcheck()) skip(this, "shellcheck is not on PATH");
  });

  it("finds a fault in either branch of a template", () => {
    const findings = shellcheckFindings("{{#if a}}\nrm $1\n{{else}}\n[[ -e {{sh b}} ]]\n{{/if}}\n", false);
    expect(findings.map((finding) => finding.slice(0, 6))).to.deep.equal(["SC2086", "SC3010"]);
  });

  for (const name of new Set(listed.filter((line) => line !== ""))) {
    it(`accepts ${name}`, () => {
      expect(shellcheckFindings(readTemplate(name), name.includes("/parts/")).join("\n")).to.equal("");
    });
  }
});
