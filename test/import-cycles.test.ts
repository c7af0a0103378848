// No file of src or stacks may import itself through other files. Type imports and lazy requires count too.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";

const root = path.resolve(__dirname, "..");

/** File name -> source text. */
type Sources = ReadonlyMap<string, string>;

function readSources(folders: readonly string[]): Sources {
  const names = folders
    .flatMap((folder) =>
      fs.readdirSync(path.join(root, folder), { recursive: true, encoding: "utf8" }).map((name) => `${folder}/${name}`),
    )
    .filter((name) => /\.[jt]s$/.test(name) && !name.includes("node_modules"));
  return new Map(names.sort().map((name) => [name, fs.readFileSync(path.join(root, name), "utf8")]));
}

function importsOf(file: string, sources: Sources): readonly string[] {
  const statements = (sources.get(file) ?? "").matchAll(/\b(?:from|import|require)[\s(]+"(\.[^"]*)"/g);
  const targets = [...statements].flatMap(([, specifier = ""]) => {
    const base = path.join(path.dirname(file), specifier);
    return [base, `${base}.ts`, `${base}.js`, path.join(base, "index.ts")].find((name) => sources.has(name)) ?? [];
  });
  return [...new Set(targets)];
}

/** Returns one cycle for each import that closes one, found by depth-first search. */
function findCycles(sources: Sources): readonly string[] {
  const cycles: string[] = [];
  const visited = new Set<string>();
  const visit = (file: string, trail: readonly string[]): void => {
    if (trail.includes(file)) cycles.push([...trail.slice(trail.indexOf(file)), file].join(" -> "));
    if (visited.has(file)) return;
    visited.add(file);
    for (const target of importsOf(file, sources)) visit(target, [...trail, file]);
  };
  for (const file of sources.keys()) visit(file, []);
  return cycles;
}

describe("import cycles", () => {
  it("do not exist in src and stacks", () => {
    const sources = readSources(["src", "stacks"]);
    expect(importsOf("src/cli/drill/index.ts", sources)).to.include("src/cli/drill/run.ts");
    expect(findCycles(sources), "move what the files share into a file that both import").to.deep.equal([]);
  });

  it("are found through type imports, re-exports, lazy requires and index files", () => {
    const sources = new Map([
      ["x/a.ts", 'import type {\n  B,\n} from "./b";'],
      ["x/b.ts", 'export * from "./c";'],
      ["x/c.ts", 'function run() { return require("."); }'],
      ["x/index.ts", 'import "./a";'],
      ["x/outside.ts", 'import { a } from "./a"; import { b } from "./b";'],
    ]);
    expect(findCycles(sources)).to.deep.equal(["x/a.ts -> x/b.ts -> x/c.ts -> x/index.ts -> x/a.ts"]);
  });
});
