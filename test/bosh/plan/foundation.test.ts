import { expect } from "chai";
import type {
  CellCapacity,
  FoundationDeclaration,
  FoundationObservation,
  FoundationRule,
} from "../../../src/bosh/foundation";
import { checkFoundation, foundationLevel } from "../../../src/bosh/plan/foundation";
import { instanceCountRules } from "../../../src/bosh/plan/foundation/counts";
import { expectWording } from "../../wording";

const resurrecting = (verdict: Partial<FoundationObservation["resurrection"]> = {}) => ({
  resurrection: { isOff: false, isSwitchOn: true, disabledBy: [], unreadable: [], ...verdict },
});

const zones = ["az1", "az2", "az3"];

function cells(
  perZone: readonly number[],
  allocatedMb: number,
  totalMb = 32_768,
  largestInstanceMb = 1_024,
): CellCapacity {
  const all = perZone.flatMap((count, zone) =>
    Array.from({ length: count }, () => ({ zone: `az${zone + 1}`, totalMb, allocatedMb })),
  );
  return { cells: all, largestInstanceMb };
}

function declare(overrides: Partial<FoundationDeclaration> = {}): FoundationDeclaration {
  return {
    deployment: "cf",
    zones,
    hasExternalLoadBalancer: true,
    blobstore: { kind: "external" },
    hasExternalDatabase: false,
    release: "2.4",
    cells: undefined,
    mandatory: [],
    ...overrides,
  };
}

/** Returns the instances of a group, spread evenly across the zones. */
function group(name: string, count: number, over: readonly string[] = zones) {
  return Array.from({ length: count }, (_, index) => ({ group: name, zone: over[index % over.length] }));
}

const good = [
  ...group("diego_cell", 3),
  ...group("diego_brain", 3),
  ...group("diego_database", 3),
  ...group("mysql", 3),
  ...group("mysql_proxy", 2),
  ...group("router", 3),
  ...group("doppler", 6),
];

function check(
  declaration: Partial<FoundationDeclaration> = {},
  observation: Partial<FoundationObservation> = {},
): readonly (readonly [FoundationRule, string, string])[] {
  const observed = { instances: good, ...resurrecting(), ...observation };
  return checkFoundation(declare(declaration), observed).map((finding) => [
    finding.about as FoundationRule,
    foundationLevel(finding),
    finding.cause,
  ]);
}

/** Checks the rule and level of each finding, and compares the messages with the golden file. */
function expectFindings(found: ReturnType<typeof check>, ...expected: (readonly [FoundationRule, string])[]): void {
  expect(found.map(([rule, level]) => [rule, level])).to.deep.equal(expected);
  if (found.length > 0) expectWording(found.map(([, , message]) => message));
}

describe("checkFoundation", () => {
  it("finds nothing in a foundation that follows every rule", () => expect(check()).to.deep.equal([]));

  it("warns without an external load balancer, and names the zone of a single HAProxy", () => {
    const instances = [...good, { group: "ha_proxy", zone: "az1" }];
    const found = check({ hasExternalLoadBalancer: false }, { instances });
    expectFindings(found, ["external-load-balancer", "warning"]);
    expect(found[0]?.[2]).to.contain("az1");
  });

  it("reports an internal blobstore as a notice with a restore plan, and as a violation without one", () => {
    expect(check({ blobstore: { kind: "internal-with-restore-plan", plan: "wiki/blobstore" } })[0]?.[1]).to.equal(
      "notice",
    );
    expect(check({ blobstore: { kind: "internal" }, mandatory: ["blobstore"] })[0]?.slice(0, 2)).to.deep.equal([
      "blobstore",
      "mandatory",
    ]);
  });

  for (const [count, isFine] of [
    [1, false],
    [2, false],
    [3, true],
    [4, false],
    [5, true],
  ] as const) {
    it(`${isFine ? "accepts" : "refuses"} ${count} availability zones`, () => {
      const names = Array.from({ length: count }, (_, index) => `az${index + 1}`);
      const found = check({ zones: names }, { instances: [] }).some(([rule]) => rule === "zone-count");
      expect(found).to.equal(!isFine);
    });
  }

  const counts: readonly (readonly [
    name: string,
    group: string,
    count: number,
    release: string,
    isAccepted: boolean,
  ])[] = [
    ["two cells in 2.4", "diego_cell", 2, "2.4", false],
    ["five MySQL servers", "mysql", 5, "2.4", false],
    ["two BBS in 2.0", "diego_database", 2, "2.0", false],
    ["four Consul servers in 2.2", "consul_server", 4, "2.2", false],
    ["four Consul servers in 2.4, which has none in its table", "consul_server", 4, "2.4", true],
    ["two CredHubs in 2.8", "credhub", 2, "2.8", false],
    ["two CredHubs in 2.6", "credhub", 2, "2.6", true],
    ["two blobstores in 2.0", "nfs_server", 2, "2.0", false],
  ];
  for (const [name, groupName, count, release, isAccepted] of counts) {
    it(`${isAccepted ? "accepts" : "warns about"} ${name}`, () => {
      const found = check({ release }, { instances: group(groupName, count) }).filter(
        ([rule]) => rule === "instance-counts",
      );
      if (isAccepted) expectFindings(found);
      else expectFindings(found, ["instance-counts", "warning"]);
    });
  }

  it("warns about MySQL instances when an external database is declared", () => {
    expectFindings(
      check({ hasExternalDatabase: true }),
      ["instance-counts", "warning"],
      ["instance-counts", "warning"],
    );
  });

  it("warns about a zone without a BBS, and about routers that are all in one zone", () => {
    const instances = [...group("diego_database", 3, ["az1", "az2"]), ...group("router", 3, ["az1"])];
    expectFindings(check({}, { instances }), ["zone-spread", "warning"], ["zone-spread", "warning"]);
  });

  it("reports a release without known instance counts, instead of using those of another release", () => {
    expectFindings(check({ release: "1.12" }).slice(0, 1), ["instance-counts", "notice"]);
  });

  // Three equal zones survive the loss of one with at most two thirds allocated.
  for (const [allocatedMb, isFine] of [
    [20_000, true],
    [21_845, true],
    [22_000, false],
  ] as const) {
    it(`${isFine ? "accepts" : "refuses"} ${allocatedMb} of 32768 MB allocated on each of nine cells in three zones`, () => {
      const found = check({ cells: cells([3, 3, 3], allocatedMb) }).some(([rule]) => rule === "cell-capacity");
      expect(found).to.equal(!isFine);
    });
  }

  it("checks the loss of the most loaded zone when zones differ", () => {
    const found = check({ cells: cells([4, 1, 1], 20_000), mandatory: ["cell-capacity"] }).slice(0, 1);
    expectFindings(found, ["cell-capacity", "mandatory"]);
    expect(found[0]?.[2]).to.match(/az1.*80000 MB.*25536 MB/);
  });

  it("refuses to scale a cell up when the others cannot take its apps", () => {
    expect(check({ cells: cells([1, 1, 0], 20_000) }).map(([rule]) => rule)).to.include("cell-scale-up");
    expect(check({ cells: cells([2, 2, 2], 10_000) })).to.deep.equal([]);
  });

  it("requires the largest app instance to fit on a single cell", () => {
    const [finding] = check({ cells: cells([3, 3, 3], 20_000, 32_768, 16_000) });
    expect(finding?.[2]).to.match(/az1.*16000 MB.*12768 MB/);
    expectWording(finding?.[2]);
  });

  it("neither passes nor fails the resurrector rule if the setting cannot be read", () => {
    const severities = (mandatory: readonly FoundationRule[]) =>
      check({ mandatory: [...mandatory] }, resurrecting({ isSwitchOn: undefined })).map((finding) =>
        finding.slice(0, 2),
      );
    expect(severities([])).to.deep.equal([["resurrector", "notice"]]);
    expect(severities(["resurrector"])).to.deep.equal([["resurrector", "warning"]]);
  });

  it("requires the resurrector to be on for every group", () => {
    expect(check({ mandatory: ["resurrector"] }, resurrecting({ isSwitchOn: false }))[0]?.slice(0, 2)).to.deep.equal([
      "resurrector",
      "mandatory",
    ]);
    const disabledBy = [{ config: "ops", groups: ["mysql"] }];
    expectFindings(check({}, resurrecting({ disabledBy })), ["resurrector", "warning"]);
  });

  it("does not count the resurrector's rule as met while a config cannot be read", () => {
    const unreadable = [{ config: "ops", reason: "it is not valid YAML" }];
    expectFindings(check({ mandatory: ["resurrector"] }, resurrecting({ unreadable })), ["resurrector", "warning"]);
  });

  it("lists mandatory findings first", () => {
    const found = check(
      { hasExternalLoadBalancer: false, zones: ["az1", "az2"], mandatory: ["zone-count"] },
      { instances: [] },
    );
    expect(found.map(([rule]) => rule)).to.deep.equal(["zone-count", "external-load-balancer"]);
  });
});

describe("instanceCountRules", () => {
  it("treats 2.4.11 as 2.4, and 2.13 as the newest release", () => {
    expect(instanceCountRules("2.4.11")).to.equal(instanceCountRules("2.4"));
    expect(instanceCountRules("2.13")).to.equal(instanceCountRules(undefined));
    expect(instanceCountRules("two")).to.equal(undefined);
  });
});
