// Random exploration with a fixed number of seeds.

import { expect } from "chai";
import { stringify } from "yaml";
import type { EtcdPlan } from "../../../../src/etcd/etcd-plan";
import { planEtcd } from "../../../../src/etcd/plan/plan";
import { applyEtcdEffect } from "../../../../src/etcd/simulated/etcd-effects";
import { databaseBytes } from "../../../../src/etcd/world/disk-space";
import { changeNode, worldNode } from "../../../../src/etcd/world/etcd-world";
import { describeExploration, type Exploration, explore } from "../../../../src/simulator/rehearsal/explore";
import { type NodeRehearsal, rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import type { PartsUnderTest } from "../../../../src/simulator/rehearsal/subject";
import { parseScenario } from "../../../../src/simulator/scenario";
import { testSeed } from "../../../matrix";
import { observesOnlyAwaitedNode } from "../../../simulator/rehearsal/broken-loops";
import {
  ignoresDiskSpace,
  ignoresSnapshots,
  ignoresTimeouts,
  skipsPreflight,
  trustsAddresses,
  unconditional,
} from "../../../simulator/rehearsal/credulous-planners";

const runs = 12;
/** Fixed seeds, plus one derived from the commit. */
const seeds = ["2", "3", "4", "5", testSeed];

const explorations = new Map<string, Promise<Exploration>>();
function explored(seed: string): Promise<Exploration> {
  const found = explorations.get(seed) ?? explore({ seed, runs });
  explorations.set(seed, found);
  return found;
}

/** An old archive script that copies the data into the parent directory, even if that is on another disk. */
const copiesAcross: typeof applyEtcdEffect = (world, step, effect) => {
  const result = applyEtcdEffect(world, step, effect);
  const { data, aboveBytes } = worldNode(world, step.node);
  if (effect !== "archiveEtcdData" || result.refusal !== undefined) return result;
  if (data.kind === "none" || aboveBytes === undefined) return result;
  const left = { aboveBytes: aboveBytes - databaseBytes.usual };
  return { ...result, world: changeNode(result.world, step.node, left) };
};

/** Past defects from real nodes, reintroduced. */
const oldDefects: readonly (readonly [string, string, PartsUnderTest])[] = [
  ["saves another snapshot after every observation", "converges", { planEtcd: ignoresSnapshots }],
  ["fills a healthy voter's disk with a snapshot", "room-left", { planEtcd: ignoresDiskSpace }],
  [
    "removes a healthy voter because its address routes to another member",
    "sound-voter-kept",
    { planEtcd: trustsAddresses },
  ],
  ["uses observations from before its last wait", "fresh-look", { converge: observesOnlyAwaitedNode }],
  ["does not recheck quorum in its steps", "quorum-kept", { planEtcd: unconditional }],
  ["starts a unit that ignores its join settings", "member-order", { planEtcd: skipsPreflight }],
  ["removes a member whose data cannot be moved", "place-first", { planEtcd: skipsPreflight }],
  ["treats a timed-out part of an observation as healthy", "one-cluster", { planEtcd: ignoresTimeouts }],
  ["copies old data to the parent directory's disk", "room-left", { applyEtcd: copiesAcross }],
];

/** A planner that adds members directly as voters. */
const hasty = (input: Parameters<typeof planEtcd>[0]): EtcdPlan => {
  const plan = planEtcd(input);
  return {
    ...plan,
    steps: plan.steps.map((step) => (step.kind === "etcdAddMember" ? { ...step, isLearner: false } : step)),
  };
};

describe("random exploration", function () {
  this.timeout(300_000);

  for (const seed of seeds)
    it(`finds no violation in ${runs} runs with seed ${seed}`, async () => {
      const found = await explored(seed);
      expect(found.failures.length, describeExploration(found).join("\n")).to.equal(0);
      expect(found.cases).to.be.above(runs);
    });

  for (const [title, checker, parts] of oldDefects)
    it(`catches an implementation that ${title} (${checker})`, async () => {
      const breaks = ({ failures }: NodeRehearsal) =>
        failures.some(({ violations }) => violations.some((one) => one.checker === checker));
      let isCaught = false;
      for (const seed of seeds) {
        const { failures } = await explore({ seed, runs, parts, until: breaks });
        isCaught = failures.some(({ rehearsal }) => breaks(rehearsal));
        if (isCaught) break;
      }
      expect(isCaught).to.equal(true);
    });

  it("records the verdicts, steps and refusal reasons that it covered", async () => {
    const all = await Promise.all(seeds.map(explored));
    const marks = (of: (one: Exploration["coverage"]) => ReadonlyMap<string, number>) =>
      all.flatMap((one) => [...of(one.coverage).keys()]);
    expect(marks(({ verdicts }) => verdicts)).to.include.members(["healthy", "minority-lost", "quorum-lost"]);
    expect(marks(({ steps }) => steps)).to.include.members(["etcdStartMember", "etcdSaveSnapshot"]);
    expect(marks(({ reasons }) => reasons)).to.include("node-unreachable");
  });

  it("shrinks a failing run to a minimal scenario file that still fails", async () => {
    const { failures } = await explore({ seed: "hasty", runs: 12, parts: { planEtcd: hasty } });
    expect(failures.length).to.be.above(0);
    for (const { scenario, kinds } of failures) {
      const again = setUpScenario(parseScenario(stringify(scenario), scenario.name));
      const subject = { ...again.subject, planEtcd: hasty };
      expect((await rehearse(subject, again.world, { kinds })).failures.length, scenario.name).to.be.above(0);
      for (const [index] of scenario.faults.entries()) {
        const faults = scenario.faults.filter((_, other) => other !== index);
        const smaller = setUpScenario({ ...scenario, faults });
        const found = await rehearse({ ...smaller.subject, planEtcd: hasty }, smaller.world, { kinds, failuresMax: 1 });
        expect(found.failures.length, `${scenario.name} without fault ${index}`).to.equal(0);
      }
    }
  });
});
