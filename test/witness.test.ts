// The lifelike lab's witness judges the product, so it must share no code with it.

import { readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { expect } from "chai";

/** Returns every module that a file loads, directly or not: packages by name, and files relative to the repository. */
function modulesOf(file: string, seen = new Set<string>()): ReadonlySet<string> {
  for (const [, name = ""] of readFileSync(file, "utf8").matchAll(/\b(?:from|import|require)\s*\(?"([^"]+)"/g)) {
    const path = join(dirname(file), `${name}.ts`);
    const module = name.startsWith(".") ? relative(join(__dirname, ".."), path) : name;
    if (seen.has(module)) continue;
    seen.add(module);
    if (name.startsWith("./") || name.startsWith("../wait-until")) modulesOf(path, seen);
  }
  return seen;
}

describe("the witness", () => {
  it("loads only its own files, the lab's polling loop, and Node.js", () => {
    const modules = [...modulesOf(join(__dirname, "real/lab/witness/witness.ts"))];
    expect(modules).to.include("node:https");
    const foreign = modules.filter((name) => !/^(node:|test\/real\/lab\/witness\/)/.test(name));
    expect(foreign).to.deep.equal(["test/real/lab/wait-until.ts"]);
  });
});
