// Checks the limits that span several files, and the worker that parses large input. The worker needs a build.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "chai";
import { parseInWorker } from "../../../src/core/bounded-parser";
import type { RecoveryError } from "../../../src/core/errors";
import { exceeds, type Limit, limits } from "../../../src/core/limits";
import { fleetParser } from "../../../src/fleet/read-fleet";
import { parseIniInventory } from "../../../src/kubespray/read/parse-ini";
import { parseYamlInventory } from "../../../src/kubespray/read/parse-yaml";
import { inventoryParser, readInventory, variablesParser } from "../../../src/kubespray/read/read-site";
import { refusalOf, saved } from "../../inputs/file-kinds";

const lines = (count: number, line: (index: number) => string) =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join("");

describe("an inventory's parser", () => {
  it("draws the nesting limit at the same level in every form", () => {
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
      parse(textOf(max));
      expect(refusalOf(() => parse(textOf(max + 1)))).to.contain(exceeds(limits.nesting));
    }
  });

  const first = () => saved("first.ini", "h[1:1000]\n[g0]\n[top:children]\ng0\n");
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
      const sources = [first(), saved("second.yml", text)];
      expect(refusalOf(() => readInventory(sources))).to.contain(exceeds(limit));
    });
  }
});

describe("the parser's worker", () => {
  const ample = { heapBytes: 2 ** 30, cpuSeconds: 60 };
  const variables = (text: string) => ({ files: [{ path: "all.yml", text }] });
  const inventory = (text: string) => ({
    sources: ["a.ini"],
    files: [{ path: "a.ini", text, format: "ini" as const }],
  });

  it("returns the same result as the parser", () => {
    const hosts = inventory("# 서울\n[etcd]\nh[1:3] ip=1 list=[1,2]\nh1 ip=2\n");
    expect(parseInWorker(inventoryParser, hosts, ample)).to.deep.equal(inventoryParser.parse(hosts));
    const values = variables("a: &a {__proto__: 99999999999999999999, b: .nan}\nc: *a\nc: !vault x\n");
    expect(parseInWorker(variablesParser, values, ample)).to.deep.equal(variablesParser.parse(values));
    const fleet = { files: [{ path: "fleet.yaml", text: "clusters: {seoul: {topology: kubeadm}}" }] } as const;
    expect(parseInWorker(fleetParser, fleet, ample)).to.deep.equal(fleetParser.parse(fleet));
  });

  it("throws the same error as the parser", () => {
    const input = inventory("[a b]\nh[1:\n");
    const [own, copied] = [() => inventoryParser.parse(input), () => parseInWorker(inventoryParser, input, ample)].map(
      (parse) => {
        try {
          parse();
        } catch (error) {
          return { ...(error as RecoveryError), message: (error as Error).message };
        }
        return expect.fail("expected an error");
      },
    );
    expect(own?.problems).to.have.length(2);
    expect(copied).to.deep.equal(own);
  });

  it("stops at its deadline", () => {
    const text = `clusters:\n${lines(120_000, (at) => `  c${at}:\n    topology: kubeadm`)}`;
    const input = { files: [{ path: "fleet.yaml", text }] } as const;
    const refusal = refusalOf(() => parseInWorker(fleetParser, input, { ...ample, cpuSeconds: 1 }));
    expect(refusal).to.equal("could not read fleet.yaml within 1 second of CPU time");
  });

  it("keeps a command from running out of memory", () => {
    const file = saved("hosts.yml", `all: {vars: {a: [${"[],".repeat(900_000)}]}}`);
    const command = [join(__dirname, "../../../bin/quorate.js"), "doctor", "--inventory", file];
    const { status, stderr } = spawnSync(process.execPath, ["--max-old-space-size=64", ...command], {
      encoding: "utf8",
    });
    expect(stderr).to.match(/could not read \S+hosts.yml with \d+ MiB of memory/);
    expect(status).to.equal(1);
  });
});
