import { expect } from "chai";
import { limits } from "../../src/core/limits";
import { findYamlExcess, parseYamlText } from "../../src/core/yaml-text";

describe("parseYamlText", () => {
  it("reads plain data", () => {
    expect(parseYamlText("a: [1, two]\nb: &b {c: null}\nd: *b\n")).to.deep.equal({
      a: [1, "two"],
      b: { c: null },
      d: { c: null },
    });
  });

  it("says in one line what is wrong first and where, and quotes nothing of the text", () => {
    expect(() => parseYamlText("a: 1\npassword: s3cret: x\n")).to.throw(
      /^Nested mappings are not allowed in compact mappings at line 2, column 11$/,
    );
  });

  it("refuses a text that says more than any such file", () => {
    expect(() => parseYamlText("a: b\n".repeat(50_001))).to.throw(
      /^it exceeds the YAML length limit of 50,000 tokens$/,
    );
  });

  it("refuses what is nested too deeply, in brackets and on one line", () => {
    for (const opening of ["[", '{"a": ', "- ", "? ", "a: {b: "])
      expect(() => parseYamlText(opening.repeat(1000)), opening).to.throw(
        /^it exceeds the nesting limit of 200 levels$/,
      );
  });

  it("refuses a key that is a list or a mapping, which would be written out anew for each level", () => {
    for (const text of [`${"? ".repeat(150)}${"a ".repeat(100)}`, "? [a]\n: b\n", "{{a: b}: c}"])
      expect(() => parseYamlText(text), text).to.throw(/^a key is a list or a mapping at line 1, column \d$/);
  });
});

describe("findYamlExcess", () => {
  it("lets a text be long that is not deep, where much is allowed", () => {
    expect(
      findYamlExcess("a: [1, {b: c}]\n".repeat(50_000), { ...limits.yamlTokens, max: Number.POSITIVE_INFINITY }),
    ).to.equal(undefined);
  });
});
