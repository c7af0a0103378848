import * as fs from "node:fs";
import * as os from "node:os";
import * as path from "node:path";
import { expect } from "chai";
import { filesBelow } from "../../src/core/files-below";

describe("the files below a directory", () => {
  let root = "";
  const at = (name: string) => path.join(root, name);
  beforeEach(() => {
    root = fs.mkdtempSync(path.join(os.tmpdir(), "quorate-files-"));
    for (const name of ["tree/etc/hosts", "shared/ca.crt"]) {
      fs.mkdirSync(path.dirname(at(name)), { recursive: true });
      fs.writeFileSync(at(name), "");
    }
  });
  afterEach(() => fs.rmSync(root, { recursive: true }));

  it("include those behind each link", () => {
    for (const name of ["a", "b"]) fs.symlinkSync("../shared", at(`tree/${name}`));
    fs.symlinkSync("etc/hosts", at("tree/hosts"));
    expect(filesBelow(at("tree"))).to.deep.equal(["a/ca.crt", "b/ca.crt", "etc/hosts", "hosts"]);
  });

  it("are listed once if links lead back up, to themselves or nowhere", () => {
    for (const [name, target] of Object.entries({ up: "..", here: ".", self: "self", lost: "gone" }))
      fs.symlinkSync(target, at(`tree/etc/${name}`));
    expect(filesBelow(at("tree"))).to.deep.equal(["etc/hosts"]);
  });

  it("are none if it is missing", () => {
    expect(filesBelow(at("gone"))).to.deep.equal([]);
  });
});
