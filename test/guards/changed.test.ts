import { expect } from "chai";
import { claimingPlaces, isTouched, placeOfGuard } from "./changed";
import { findGuards } from "./markers";

const linesOf = ({ first, last }) => [first, last];

describe("the lines of a guard", () => {
  const cases = [
    ["a.ts", "a();\n// guard: a\nif (b) {\n  throw c;\n}\nd();\n", [2, 5]],
    ["a.sh", 'a\n# guard: a\nb || \\\n  fail "no"\nc\n', [2, 4]],
    ["a.yml.hbs", "  # guard: a\n  - name: Check\n    assert:\n      that: b\n  - name: Next\n", [1, 4]],
  ] as const;
  for (const [file, text, lines] of cases)
    it(`are its marker and the marked code, in ${file}`, () => {
      const [guard] = findGuards(new Map([[file, text]]));
      expect(linesOf(placeOfGuard(guard, text))).to.deep.equal(lines);
    });

  // Put together, so that this file claims no guard.
  const claim = (names: string) => `[${"guard"}: ${names}]`;
  const test = [
    'import { a } from "./a";',
    `it("refuses ${claim("one, two")}", () => {`,
    "  a();",
    "});",
    "const rows = [",
    '  { guard: "three" },',
    '  { guard: "three-more" },',
    "];",
    `for (const { guard } of rows) it(\`refuses ${claim("$" + "{guard}")}\`, a);`,
  ].join("\n");
  const placesOf = claimingPlaces("a.test.ts", test);

  it("include the whole test that claims it", () => {
    expect(placesOf("two").map(linesOf)).to.deep.equal([[2, 4]]);
  });

  it("include its row of a table, and the test that runs the rows", () => {
    expect(placesOf("three").map(linesOf)).to.deep.equal([
      [6, 6],
      [9, 9],
    ]);
  });

  it("are touched by an edit or a deletion among them, and by none beside them", () => {
    const touches = (line: number, file = "a.test.ts") =>
      isTouched(placesOf("one"), new Map([[file, [{ first: line, last: line }]]]));
    expect([1, 1.5, 2, 3.5, 4, 4.5, 5].filter((line) => touches(line))).to.deep.equal([2, 3.5, 4]);
    expect(touches(3, "b.test.ts")).to.equal(false);
  });
});
