// Rehearsal of live nodes: the simulated copy must match the observed nodes for every fault.

import { expect } from "chai";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import { etcdRunnerNames } from "../../../../src/etcd/runners";
import { seen } from "../../../../src/nodes/observation";
import { observeNode } from "../../../../src/simulator";
import { advance } from "../../../../src/simulator/advance";
import { injectFault } from "../../../../src/simulator/faults";
import { rehearseLive, summariseLive } from "../../../../src/simulator/rehearsal/live-subject";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { type Scenario, scenarioSchema } from "../../../../src/simulator/scenario";
import { etcdDeclaration, kubeadmDeclaration, kubeadmWorld } from "../../../simulator/worlds";
import { expectWording } from "../../../wording";

const wrong: readonly object[] = [
  ...[
    "power-lost",
    "unreachable",
    "disk-lost",
    "disk-full",
    "disk-slow",
    "etcd-data-wiped",
    "etcd-data-damaged",
    "etcd-data-corrupt",
    "etcd-stopped",
    "etcd-full",
    "etcd-flag-wins",
    "etcd-data-stays",
    "etcd-data-mounted",
  ].map((kind) => ({ kind })),
  { kind: "links-cut", peers: ["cp-1", "cp-2"] },
  { kind: "certificates", state: "expired" },
  { kind: "tools", state: "missing" },
  { kind: "certificates", state: "lapsed" },
  { kind: "disk-tight" },
  { kind: "etcd-moved" },
  { kind: "address-misrouted", to: "cp-1" },
  ...["data", "alarms", "keyCount", "hash", "service", "definition"].map((part) => ({
    kind: "parts-late",
    parts: [part],
  })),
];

/** Link cuts, misrouted addresses and moved members need more than one member. */
const needsPeers = (fault: object) => /"peers"|"to"|etcd-moved/.test(JSON.stringify(fault));

const scenarioWith = (runner: string, members: number, fault: object): Scenario =>
  scenarioSchema.parse({
    version: 1,
    name: "copied",
    title: "One fault.",
    topology: { kind: "etcd", runner, members, version: "3.5.21" },
    faults: [{ at: "0s", fault: { ...fault, node: "cp-0" } }],
  });

function observeScenario(scenario: Scenario) {
  const { subject, world } = setUpScenario(scenario);
  const { controlPlane, lastRevision } = subject;
  const observations = Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
  return { controlPlane, observations, history: { lastRevision, backups: world.etcd?.backups ?? [] } };
}

describe("the copy of observed nodes", function () {
  this.timeout(60_000);

  for (const runner of etcdRunnerNames)
    for (const members of [1, 3])
      for (const fault of wrong.filter((one) => members > 1 || !needsPeers(one)))
        it(`matches the nodes and passes the rehearsal: ${members} with ${runner}, ${JSON.stringify(fault)}`, async () => {
          const sample = { casesMax: 8, seed: `${runner} ${members}` };
          const { controlPlane, observations, history } = observeScenario(scenarioWith(runner, members, fault));
          const live = await rehearseLive({ controlPlane, observations, history }, { sample });
          if (live.kind !== "rehearsed") throw new Error(JSON.stringify(live));
          const texts = live.rehearsal.failures.flatMap(({ violations }) => violations.map(({ text }) => text));
          expect(texts).to.deep.equal([]);
        });

  it("passes every case of a member whose separate log was deleted under its process", async () => {
    const wiped = observeScenario(scenarioWith("systemd", 3, { kind: "etcd-data-wiped" }));
    const etcd = { ...wiped.controlPlane.etcd, walDirectory: "/wal/etcd" };
    const observations = wiped.observations.map((node) => {
      if (node.kind !== "observed" || node.node !== "cp-0" || node.etcd?.kind !== "seen") return node;
      const data = { ...node.etcd.value.data, state: "incomplete" as const };
      return { ...node, etcd: seen({ ...node.etcd.value, data }) };
    });
    const controlPlane = controlPlaneSchema.parse({ ...wiped.controlPlane, etcd });
    const live = await rehearseLive({ ...wiped, controlPlane, observations });
    const { kind, words, effects } = summariseLive("wal", "wal", live);
    expect(kind, words.join("\n")).to.equal("proved");
    expect(effects).to.include.members(["archiveEtcdWal on cp-0", "archiveEtcdData on cp-0"]);
  });

  it("is rejected when the planner assesses it differently from the real nodes", async () => {
    const { controlPlane, observations, history } = observeScenario(scenarioWith("systemd", 3, { kind: "disk-lost" }));
    // The simulator cannot model a member that responds but denies access.
    const doubtful = observations.map((one) => {
      if (one.kind !== "observed" || one.node !== "cp-0" || one.etcd?.kind !== "seen") return one;
      const status = { kind: "failed", failure: "denied", message: "permission denied" } as const;
      return { ...one, etcd: seen({ ...one.etcd.value, status }) };
    });
    const live = await rehearseLive({ controlPlane, observations: doubtful, history });
    const differences = live.kind === "not-copied" ? live.differences : expect.fail(live.kind);
    expect(differences.join()).to.contain("etcd-tool-failure");
    expectWording(differences);
  });

  it("includes the certificates, so expired ones are also renewed in the simulation", async () => {
    const controlPlane = controlPlaneSchema.parse({ ...etcdDeclaration(), certificates: {} });
    const world = advance(injectFault(kubeadmWorld(), { kind: "certificates-expired", node: "cp-1" }), 60);
    const observations = Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
    const sample = { casesMax: 4, seed: "certificates" };
    const live = await rehearseLive(
      { controlPlane, observations, history: noHistory },
      { sample, kinds: ["operator-killed"] },
    );
    expect(live.kind === "not-copied" ? live.differences : []).to.deep.equal([]);
  });

  it("passes without a declared etcd, and explains how to enable the replacement of lost members", async () => {
    const typo = {
      kind: "manifest-set",
      path: ["spec", "containers", 0, "command", 0],
      value: "kube-schedulerrr",
    } as const;
    const world = injectFault(kubeadmWorld(), { ...typo, node: "cp-0", fileName: "kube-scheduler.yaml" });
    const controlPlane = kubeadmDeclaration();
    const observations = Object.keys(controlPlane.nodes).map((node) =>
      observeNode(advance(world, 60), node, controlPlane),
    );
    const sample = { casesMax: 12, seed: "undeclared" };
    const live = await rehearseLive(
      { controlPlane, observations, history: noHistory },
      {
        sample,
        kinds: ["disk-lost", "data-lost"],
      },
    );
    const { kind, words, ends } = summariseLive("live", "Live nodes", live);
    expect([kind, ends.stuck !== undefined], words.join("\n")).to.deep.equal(["proved", true]);
    expectWording(words.filter((line) => line.includes("quorate:etcd")));
  });
});
