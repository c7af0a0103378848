// Compares the scan that runs before parsing with the real parsers. If the scan counted more, it would reject a valid inventory.

import { expect } from "chai";
import { isRecoveryError } from "../../src/core/errors";
import { exceeds, type Limit, limits } from "../../src/core/limits";
import { createPrng, type Prng } from "../../src/core/prng";
import { NameTable } from "../../src/core/read/name-table";
import type { YamlOutline } from "../../src/core/read/yaml-outline";
import { scanYaml } from "../../src/core/read/yaml-scanner";
import { type HostPattern, parseHostPattern } from "../../src/kubespray/read/host-pattern";
import { InventoryBuilder } from "../../src/kubespray/read/inventory-builder";
import { InventoryScan } from "../../src/kubespray/read/inventory-scan";
import type { InventoryCounter } from "../../src/kubespray/read/inventory-size";
import { addIniInventory, parseIniInventory } from "../../src/kubespray/read/parse-ini";
import { addYamlInventory, parseYamlInventory } from "../../src/kubespray/read/parse-yaml";
import { readInventory, readSite } from "../../src/kubespray/read/read-site";
import { scanIniInventory } from "../../src/kubespray/read/scan-ini";
import { scanYamlInventory } from "../../src/kubespray/read/scan-yaml";
import { parseYamlNodes, type YamlNode } from "../../src/kubespray/read/yaml-nodes";
import { refusalOf, saved } from "./file-kinds";
import { mistyped, randomIni, randomYaml } from "./random-inventory";

const runs = 1500;
const lines = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");

/** Compares the results for every generated text that the parser accepts. */
function compare(generate: (prng: Prng) => string, parse: (text: string) => unknown, scan: (text: string) => unknown) {
  const prng = createPrng("inventory scan");
  let accepted = 0;
  for (let run = 0; run < runs; run += 1) {
    const text = run % 2 === 0 ? generate(prng) : mistyped(prng, generate(prng));
    let parsed: unknown;
    try {
      parsed = parse(text);
    } catch (error) {
      if (!isRecoveryError(error)) throw error;
      // The scan must not crash or hang on invalid input.
      scan(text);
      continue;
    }
    accepted += 1;
    expect(JSON.stringify(scan(text)), JSON.stringify(text)).to.equal(JSON.stringify(parsed));
  }
  expect(accepted).to.be.above(runs / 5);
}

function treeOfNode(node: YamlNode): unknown {
  if (node.kind === "scalar") return [node.text, node.isPlain];
  const children = node.kind === "list" ? node.items : node.pairs.flatMap(({ key, value }) => [key, value]);
  return [node.kind, ...children.map(treeOfNode)];
}

function treeOfOutline(outline: YamlOutline, position: number): unknown {
  const node = outline.resolve(position);
  if (outline.kindOf(node) === "scalar") return [outline.textOf(node), outline.isPlain(node)];
  const tree: unknown[] = [outline.kindOf(node)];
  for (let at = outline.firstIn(node); at < outline.after(node); at = outline.after(at))
    tree.push(treeOfOutline(outline, at));
  return tree;
}

describe("the scan before parsing", () => {
  it("finds the same YAML nodes as the parser", () => {
    compare(
      randomYaml,
      (text) => treeOfNode(parseYamlNodes("a.yml", text)),
      (text) => {
        const { outline } = scanYaml(text);
        return outline && treeOfOutline(outline, 0);
      },
    );
  });

  for (const format of ["yaml", "ini"] as const) {
    it(`finds the same hosts, variables and child groups as the ${format} parser`, () => {
      const names = new NameTable();
      const entry = (pattern: HostPattern, variables: number) => [pattern.nameAt(0), pattern.count, variables];
      const parse = (text: string) => {
        const found: unknown[] = [];
        const builder = new InventoryBuilder(["a"]);
        builder.hostEntry = ({ pattern, listed }) => void found.push(entry(pattern, listed.length));
        builder.child = (group, child) => void found.push([names.numberOf(group), names.numberOf(child)]);
        (format === "ini" ? addIniInventory : addYamlInventory)(builder, "a", text);
        builder.build(format);
        return found;
      };
      const scan = (text: string) => {
        const found: unknown[] = [];
        const counter: InventoryCounter = {
          names,
          child: (group, child) => found.push([group, child]),
          hosts: (host, variables) =>
            new InventoryBuilder([]).read({ file: "a", line: 1 }, () =>
              found.push(entry(parseHostPattern(host), variables)),
            ),
        };
        const outline = format === "yaml" ? scanYaml(text).outline : undefined;
        if (format === "ini") scanIniInventory(text, counter);
        else if (outline !== undefined) scanYamlInventory(outline, counter);
        return found;
      };
      compare(format === "ini" ? randomIni : randomYaml, parse, scan);
    });
  }

  it("draws the nesting limit at the same level as the parsers", () => {
    const { max } = limits.nesting;
    const cases: readonly ["ini" | "yaml", (levels: number) => string][] = [
      ["ini", (levels) => `${lines(levels, (at) => `[g${at}:children]\ng${at + 1}\ng${levels}`)}[g${levels}]`],
      ["yaml", (levels) => lines(levels, (at) => `g${levels - at}: {children: g${levels - at + 1}}`)],
      ["yaml", (levels) => `{all: {vars: {a: ${"[".repeat(levels - 3)}x${"]".repeat(levels - 3)}}}}`],
      ["yaml", (levels) => `all:\n vars:\n${lines(levels - 2, (at) => `${" ".repeat(at + 2)}a:`)}`],
      ["yaml", (levels) => `all:\n vars:\n  a: &a [[x]]\n  b:\n   ${"- ".repeat(levels - 5)}*a`],
    ];
    for (const [format, textOf] of cases) {
      const parse = (text: string) => (format === "ini" ? parseIniInventory : parseYamlInventory)("a", text);
      const scan = (text: string) => {
        const files = new InventoryScan();
        files.add("a", text, format);
        files.finish();
      };
      for (const read of [parse, scan]) {
        read(textOf(max));
        expect(refusalOf(() => read(textOf(max + 1)))).to.contain(exceeds(limits.nesting));
      }
    }
  });

  describe("of long input", () => {
    // The parser would reject this first file, so a limit in the error shows that nothing was parsed.
    const unparsable = () => saved("first.ini", `#${"x".repeat(400_000)}\n[a b]\nh[1:1000]\n[top:children]\ng0\n`);
    const variables = Array.from({ length: 501 }, (_, at) => `v${at}`).join(", ");
    const cases: readonly [Limit, string][] = [
      [limits.hosts, "all: {hosts: 'n[1:199001]'}"],
      [limits.hostEntries, lines(1000, (at) => `g${at}: {hosts: 'h[1:1000]'}`)],
      [limits.hostVariables, `all: {hosts: {'h[1:10000]': {${variables}}}}`],
      [limits.hostPattern, `all: {hosts: '${"h".repeat(300)}[1:2]'}`],
      [limits.nesting, lines(200, (at) => `g${at}: {children: g${at + 1}}`)],
    ];
    for (const [limit, text] of cases) {
      it(`checks the ${limit.name} limit across all files`, () => {
        const sources = [unparsable(), saved("second.yml", text)];
        expect(refusalOf(() => readInventory(sources)))
          .to.contain("second.yml")
          .and.contain(exceeds(limit));
      });
    }

    it("checks variables files before it parses the inventory", () => {
      const paths = [saved("extra.yml", `a: ${"x".repeat(400_000)}\nb: ${"[".repeat(300)}`)];
      expect(refusalOf(() => readSite(unparsable(), { paths, playbookFolder: undefined })))
        .to.contain("extra.yml")
        .and.contain(exceeds(limits.nesting));
    });
  });
});
