import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { Cases } from "../../../../src/simulator/rehearsal/play-case";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { planOf } from "../../../../src/simulator/rehearsal/subject";
import { describeRehearsal } from "../../../../src/simulator/rehearsal/summary";
import { parseScenario, type Scenario, scenarioSchema } from "../../../../src/simulator/scenario";
import { chooseCases } from "../../../matrix";
import { expectWording } from "../../../wording";

const folder = path.join(__dirname, "../../../scenarios/rehearse");
const saved = fs
  .readdirSync(folder)
  .sort()
  .map((file) => parseScenario(fs.readFileSync(path.join(folder, file), "utf8"), file));

function rehearsed(scenario: Scenario) {
  const { subject, world } = setUpScenario(scenario);
  return rehearse(subject, world);
}

describe("rehearse, on the saved scenarios", function () {
  this.timeout(120_000);

  for (const scenario of saved) {
    it(`${scenario.name}: has the expected outcome, and one more fault at any point violates no rule`, async () => {
      const { subject, world } = setUpScenario(scenario);
      const end = await new Cases(subject, world).up(world);
      expect(end.kind, JSON.stringify(end.reasons)).to.equal(scenario.end?.kind);
      if (scenario.end?.kind === "refused") expect(end.reasons).to.deep.equal(scenario.end.reasons);
      const rehearsal = await rehearse(subject, world);
      expect(rehearsal.failures.length, describeRehearsal(rehearsal).join("\n")).to.equal(0);
      expect(rehearsal.cases).to.be.above(rehearsal.moments.length);
    });
  }

  it("quarantines corrupt data first while another member is down", () => {
    const scenario = saved.find((one) => one.name === "corrupt-beside-wiped");
    if (scenario === undefined) throw new Error("no such scenario");
    const { subject, world } = setUpScenario(scenario);
    const [first] = planOf(subject, world).steps;
    expect([first?.kind, first?.node]).to.deep.equal(["etcdQuarantineData", "cp-3"]);
  });

  it("reports how many acknowledged writes a restore from a backup discards", async () => {
    const scenario = saved.find((one) => one.name === "all-lost");
    if (scenario === undefined) throw new Error("no such scenario");
    const rehearsal = await rehearsed(scenario);
    expect(rehearsal.lostRevisions).to.be.at.least(60);
    const line = describeRehearsal(rehearsal).at(-1);
    expect(line).to.contain(String(rehearsal.lostRevisions));
    expectWording(line);
  });
});

interface Case {
  readonly name: string;
  readonly kind: string;
  readonly scenario: Scenario;
}

const matrix: readonly Case[] = etcdRunnerNames.flatMap((runner) =>
  ["3.3.27", "3.4.23", "3.5.21", "3.6.5"].flatMap((version) =>
    [1, 3, 5, 7].flatMap((members) =>
      [
        "etcd-data-wiped",
        "disk-lost",
        "etcd-data-damaged",
        "etcd-data-corrupt",
        "etcd-stopped",
        "etcd-full",
        "power-lost",
      ].map(
        (fault): Case => ({
          name: `${members} members, ${runner}, etcd ${version}, ${fault}`,
          kind: `${members} ${fault}`,
          scenario: scenarioSchema.parse({
            version: 1,
            name: "matrix",
            title: "One fault.",
            topology: { kind: "etcd", runner, members, version },
            faults: [{ at: "0s", fault: { kind: fault, node: "cp-0" } }],
          }),
        }),
      ),
    ),
  ),
);

describe("rehearse, on one fault of each kind and size", function () {
  this.timeout(300_000);

  for (const { name, scenario } of chooseCases("rehearsals", matrix, (one) => one.kind))
    it(name, async () => {
      const rehearsal = await rehearsed(scenario);
      expect(rehearsal.failures.length, describeRehearsal(rehearsal).join("\n")).to.equal(0);
    });
});

describe("rehearse", function () {
  this.timeout(300_000);

  it("gives the same result for the same scenario", async () => {
    const [scenario] = saved;
    if (scenario === undefined) throw new Error("no saved scenarios");
    const [a, b] = [await rehearsed(scenario), await rehearsed(scenario)];
    expect([a.cases, a.plans, [...a.ends]]).to.deep.equal([b.cases, b.plans, [...b.ends]]);
  });
});
