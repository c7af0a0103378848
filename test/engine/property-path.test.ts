import { expect } from "chai";
import { parsePath } from "../../src/core/property-path";
import { findAtPath, resetPaths } from "../../src/engine/property-path";
import { SecretValue } from "../../src/engine/property-value";
import { expectError } from "../wording";

describe("parsePath", () => {
  const cases = [
    { path: "spec", want: ["spec"] },
    {
      path: 'spec.nodes["cp-0"]["kube-scheduler"].command[0]',
      want: ["spec", "nodes", "cp-0", "kube-scheduler", "command", 0],
    },
    { path: "containers[*].image", want: ["containers", "*", "image"] },
    { path: 'a["with \\"quotes\\" and . dots"]', want: ["a", 'with "quotes" and . dots'] },
    { path: "kube-scheduler.x", want: ["kube-scheduler", "x"] },
  ];
  for (const { path, want } of cases) {
    it(`reads ${path}`, () => {
      expect(parsePath(path)).to.deep.equal(want);
    });
  }

  it("rejects an invalid path", () => {
    for (const path of ["a[", 'a["x]', "a]", "a[1"]) expectError(() => parsePath(path), "input");
  });
});

describe("findAtPath", () => {
  it("descends into lists, maps and secrets, keeps a part of a secret secret, and returns undefined for a missing path", () => {
    const value = { a: [new SecretValue({ b: "x" })] };
    expect(findAtPath(value, ["a", 0, "b"])).to.deep.equal(new SecretValue("x"));
    expect(findAtPath(value, ["a", 1, "b"])).to.equal(undefined);
    expect(findAtPath(value, ["a", "b"])).to.equal(undefined);
  });
});

describe("resetPaths", () => {
  it("restores old values at keys, indices and wildcards", () => {
    const old = { note: "a", list: [{ image: "1", x: 1 }, { image: "2" }] };
    const now = { note: "b", list: [{ image: "9", x: 2 }, { image: "8" }, { image: "7" }] };
    expect(resetPaths(now, old, ["note", "list[*].image"])).to.deep.equal({
      note: "a",
      list: [{ image: "1", x: 2 }, { image: "2" }, { image: "7" }],
    });
  });

  it("removes added values and restores removed ones", () => {
    expect(resetPaths({ added: 1 }, { gone: 2 }, ["added", "gone"])).to.deep.equal({ gone: 2 });
  });
});
