// Checks that every reader rejects a file over a limit, naming the file and the limit, and still reads the files of large sites.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { type Limit, limits, limitValue } from "../../../src/core/limits";
import { parseFleet } from "../../../src/fleet/declaration";
import { readFleet } from "../../../src/fleet/read-fleet";
import { readInventory } from "../../../src/kubespray/read/read-site";
import { findDrills, openDrills } from "../../../src/simulator/drill";
import { chooseParameters, modelParameter } from "../../../src/simulator/drill/parts";
import { parseScenario } from "../../../src/simulator/scenario";
import { openWorldFile } from "../../../src/simulator/world-file";
import { fileKinds, refusalOf, saved } from "../../inputs/file-kinds";

const lines = (count: number, line: (index: number) => string) =>
  `${Array.from({ length: count }, (_, index) => line(index)).join("\n")}\n`;
const laughs = `a0: &a0 [x]\n${lines(9, (at) => `a${at + 1}: &a${at + 1} [${`*a${at}, `.repeat(10)}]`)}`;
const deep = lines(300, (at) => `${" ".repeat(at)}a:`);

function expectRefused(file: string, read: (file: string) => unknown, limit: Limit): void {
  expect(refusalOf(() => read(file)))
    .to.contain(path.basename(file))
    .and.contain(`exceeds the ${limit.name} limit of ${limitValue(limit)}`);
}

/** A sparse file, which takes no time to write. */
function oversized(name: string, { max }: Limit): string {
  const file = saved(name, "");
  fs.truncateSync(file, max + 1);
  return file;
}

describe("the limits", () => {
  it("match docs/limits.md", () => {
    const page = fs.readFileSync(path.join(__dirname, "../../../docs/limits.md"), "utf8");
    const rows = [...page.matchAll(/^\| ([\w ]+) \| (\d[\d,]* \w+) \|/gm)].map(([, name, value]) => [name, value]);
    expect(rows).to.deep.equal(Object.values(limits).map((limit) => [limit.name, limitValue(limit)]));
  });

  for (const { title, name, read, isAnsible } of fileKinds) {
    const isManifest = title === "a manifest";
    const sizeLimit = isManifest ? limits.manifestBytes : isAnsible ? limits.inventoryBytes : limits.fileBytes;
    it(`bound the size of ${title}`, () => expectRefused(oversized(name, sizeLimit), read, sizeLimit));
    if (name.endsWith(".ini")) continue;

    it(`bound the nesting and the aliases of ${title}`, () => {
      for (const text of [deep, `a: ${"[".repeat(5000)}`, "a: &a {b: *a}"])
        expectRefused(saved(name, text), read, limits.nesting);
      expectRefused(saved(name, laughs), read, isManifest ? limits.manifestAliasValues : limits.aliasValues);
    });

    it(`bound the length of ${title}`, () => {
      const general = title === "fleet.yaml" ? limits.fleetTokens : limits.yamlTokens;
      const limit = isAnsible ? limits.inventoryTokens : general;
      expectRefused(saved(name, `a: [${",".repeat(limit.max)}]`), read, limit);
    });
  }

  it("bound a file that reports no size", () => {
    expectRefused("/dev/zero", findDrills, limits.fileBytes);
  });

  it("bound a simulated world", () => {
    expectRefused(oversized("world.json", limits.worldBytes), openWorldFile, limits.worldBytes);
  });

  it("count a long string in an alias by its length", () => {
    const text = `a: &a ${"x".repeat(64_000)}\nb: [${"*a,".repeat(600)}]`;
    expectRefused("fleet.yaml", (file) => parseFleet(file, text), limits.aliasValues);
  });

  it("bound the aliases of a long fleet.yaml", () => {
    const text = `clusters:\n${lines(6000, (at) => `  c${at}:\n    topology: kubeadm`)}${laughs}`;
    expectRefused(saved("fleet.yaml", text), readFleet, limits.aliasValues);
  });

  it("let hundreds of clusters share an anchor", () => {
    const text = `clusters:\n  first: &usual {topology: kubeadm}\n${lines(300, (at) => `  c${at}: *usual`)}`;
    expect(parseFleet("fleet.yaml", text).at(-1)).to.deep.equal({ name: "c299", settings: { topology: "kubeadm" } });
  });

  describe("of an inventory", () => {
    const refused = (name: string, text: string, limit: Limit) =>
      expectRefused(saved(name, text), readInventory, limit);

    it("bound hundreds of ranges that are each within the limit", () => {
      expectRefused(path.join(__dirname, "../../inputs/many-ranges.ini"), readInventory, limits.hosts);
    });

    it("bound the hosts of several sources together", () => {
      const first = saved("a.ini", "a[1:150000]\n");
      const second = saved("b.yml", "all:\n  hosts:\n    b[1:60000]:\n");
      expectRefused(second, (file) => readInventory([first, file]), limits.hosts);
    });

    it("bound hosts that are listed one by one", () => {
      const count = limits.hosts.max + 1;
      refused(
        "hosts.ini",
        lines(count, (at) => `h${at}`),
        limits.hosts,
      );
      refused("hosts.yml", `all:\n  hosts:\n${lines(count, (at) => `    h${at}:`)}`, limits.hosts);
      refused("hosts.json", `{"all": {"hosts": {${lines(count, (at) => `"h${at}": {},`)}}}}`, limits.hosts);
    });

    it("bound a long file", () => {
      const value = "x".repeat(1000);
      const yaml = `all:\n  hosts:\n${lines(1100, (at) => `    h${at}:\n      a: ${value}`)}`;
      const json = `{"all":{"hosts":{${lines(1100, (at) => `"h${at}":{"a":"${value}"},`)}`;
      const cases: readonly [name: string, text: string, limit: Limit][] = [
        ["hosts.yml", `${yaml}${deep}`, limits.nesting],
        ["hosts.yml", `${yaml}${laughs}`, limits.aliasValues],
        ["hosts.yml", `${yaml}    z[1:199999]:\n`, limits.hosts],
        ["hosts.json", `${json}"z":${"[".repeat(300)}`, limits.nesting],
        ["hosts.json", `${json}"z[1:199999]":{}}}}`, limits.hosts],
        ["hosts.ini", `${lines(1100, (at) => `h${at} a=${value}`)}z[1:199999]\n`, limits.hosts],
        ["hosts.ini", "h\n".repeat(limits.hostEntries.max + 1), limits.hostEntries],
      ];
      for (const [name, text, limit] of cases) refused(name, text, limit);
      const shared = `${yaml}    a: &a {b: "${"[".repeat(300)}"}\n    c: *a\n    z[1:3]:\n`;
      expect(readInventory(saved("hosts.yml", shared)).hosts).to.have.length(1105);
    });

    it("bound the expansion of ranges", () => {
      refused("hosts.ini", "h[1:1000]\n".repeat(1001), limits.hostEntries);
      refused("hosts.ini", `h[1:99999]${" a=1".repeat(51)}`, limits.hostVariables);
      refused("hosts.ini", `${"h".repeat(300)}[1:2]`, limits.hostPattern);
    });

    it("bound a chain of groups", () => {
      refused("hosts.ini", `${lines(300, (at) => `[g${at}:children]\ng${at + 1}`)}[g300]\n`, limits.nesting);
    });
  });

  describe("of a scenario", () => {
    const file = path.join(__dirname, "../../inputs/far-future-scenario.yaml");
    const text = fs.readFileSync(file, "utf8");
    const open = (name: string) =>
      findDrills(name).flatMap((drill) => openDrills(drill, { parameters: {}, seed: undefined, isScripted: true }));

    it("bound a fault in the far future", () => expectRefused(file, open, limits.simulatedSeconds));

    it("bound delays that add up", () => {
      const later = "  - {after: x, plus: 400h, fault: {kind: zone-power-lost, zone: az2}}\n";
      const head = "version: 1\nname: a\ntitle: A\ntopology: {kind: cloud-foundry, directorZone: az1}\n";
      const chained = `${head}objective: {rto: {}, rpoWrites: 0}\nfaults:\n${later}${later}`;
      expectRefused(saved("chain.yaml", chained), open, limits.simulatedSeconds);
    });

    it("bound its VMs", () => {
      const groups = lines(41, (at) => `    g${at}: [5000]`);
      const scenario = `version: 1\ntopology:\n  kind: cloud-foundry\n  groups:\n${groups}`;
      expectRefused(saved("large.yaml", scenario), open, limits.hosts);
    });

    it("bound a parameter", () => {
      expect(
        refusalOf(() => chooseParameters({ bootSeconds: modelParameter(1, "", "") }, { bootSeconds: 1e12 })),
      ).to.contain("exceeds the simulated time limit of 30 days");
    });

    it("allow the last day, and a backup of any age", () => {
      const plain = text
        .replace("999999999h", "720h")
        .replace("{}", "{backupAge: 9000h}")
        .replace(/objective:.*/s, "");
      expect(parseScenario(plain, "a.yaml").faults[0]?.at).to.equal("720h");
    });
  });
});
