import { expect } from "chai";
import fc from "fast-check";
import { fittedLines, wrappedLines } from "../../src/core/wrapped-text";
import { propertyParameters } from "../property/parameters";

describe("wrappedLines", () => {
  it("indents continuation lines, and does not split a long word", () => {
    expect(wrappedLines("  1. cp-0: write /etc/kubernetes/manifests/x.yaml now\nat once", 20, 5)).to.deep.equal([
      "  1. cp-0: write",
      "     /etc/kubernetes/manifests/x.yaml",
      "     now",
      "     at once",
    ]);
  });

  it("keeps every word, and exceeds the width only for a single long word", async () => {
    const words = fc.array(fc.stringMatching(/^[a-z]{1,12}$/), { minLength: 1, maxLength: 30 });
    await fc.assert(
      fc.property(words, fc.integer({ min: 10, max: 60 }), fc.integer({ min: 0, max: 8 }), (all, width, hang) => {
        const lines = wrappedLines(all.join(" "), width, hang);
        expect(lines.flatMap((line) => line.trim().split(" "))).to.deep.equal(all);
        for (const line of lines) if (line.trim().includes(" ")) expect(line.length).to.be.at.most(width);
      }),
      propertyParameters("wrapped words"),
    );
  });
});

describe("fittedLines", () => {
  it("wrap a table's last column in place, or move it to the next line if it starts too far right", () => {
    const row = ["  15:41  part  2 of 43 VMs do not answer"];
    expect(fittedLines(row, 30)).to.deep.equal(["  15:41  part  2 of 43 VMs do", "               not answer"]);
    expect(fittedLines(row, 22)).to.deep.equal(["  15:41  part", "        2 of 43 VMs do", "        not answer"]);
    expect(fittedLines(["  - two words"], 9)).to.deep.equal(["  - two", "    words"]);
    expect(fittedLines(row)).to.deep.equal(row);
  });

  it("never split a command, whether on its own line or in backquotes", () => {
    const command = "    $ bosh -d cf cck --report";
    expect(fittedLines([command], 10)).to.deep.equal([command]);
    expect(wrappedLines("run `bosh cck --report` now", 12, 0)).to.deep.equal(["run", "`bosh cck --report`", "now"]);
  });
});
