// Rehearses the rollback of a healthy cluster on a copy of its observed nodes.

import { expect } from "chai";
import { withRestore } from "../../../../src/control-plane/plan/restore/request";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { observeNode } from "../../../../src/simulator";
import { trueCluster } from "../../../../src/simulator/checkers/truth";
import { rehearseLive, summariseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { scenarioSchema } from "../../../../src/simulator/scenario";

describe("the rehearsal of a rollback", () => {
  for (const runner of etcdRunnerNames)
    for (const version of ["3.4.23", "3.5.21"])
      it(`passes for three healthy members of etcd ${version} with ${runner}`, async () => {
        const topology = { kind: "etcd", runner, members: 3, version };
        const scenario = scenarioSchema.parse({
          version: 1,
          name: "healthy",
          title: "No fault.",
          topology,
          faults: [],
        });
        const { subject, world } = setUpScenario(scenario);
        const lastClusterId = trueCluster(world.etcd).clusterId;
        const source = { kind: "snapshot", file: "kept.db", sha256: "a".repeat(64), revision: 900 };
        const restore = { name: "back", source: { ...source, replacesClusters: [lastClusterId] } };
        const controlPlane = withRestore(subject.controlPlane, restore);
        const observations = Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
        const history = { lastRevision: subject.lastRevision, lastClusterId, backups: [] };
        const sample = { casesMax: 20, seed: runner };
        const live = await rehearseLive({ controlPlane, observations, history }, { sample });
        const { failures, steps, words } = summariseLive("back", "A rollback.", live);
        expect(failures.length, words.join("\n")).to.equal(0);
        expect(JSON.stringify(steps)).to.match(/restore/i);
      });
});
