// Compares two whole recovery directories, one with quorum and one without. Their scripts are copies, which the tests in scripts/ run.

import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { recoveryOf } from "./derived-situation";
import { writeFiles } from "./source-cases";

const golden = join(__dirname, "golden");
const names = ["only-etcd1-broken", "tacoplay-survivor-named"];

describe("the golden recovery directories", () => {
  for (const name of names) {
    it(`match the files of ${name} (QUORATE_TEST_GOLDEN=update rewrites them)`, () => {
      const directory = join(golden, name);
      const files = Object.entries(recoveryOf(name).files).filter(([path]) => !path.includes("/"));
      if (process.env.QUORATE_TEST_GOLDEN === "update") {
        rmSync(directory, { recursive: true, force: true });
        writeFiles(directory, Object.fromEntries(files));
      }
      expect(readdirSync(directory)).to.have.members(files.map(([path]) => path));
      for (const [path, text] of files) expect(text, path).to.equal(readFileSync(join(directory, path), "utf8"));
    });
  }

  it("include no other situation", () => {
    expect(readdirSync(golden)).to.have.members(names);
  });
});
