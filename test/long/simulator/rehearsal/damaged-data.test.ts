import { expect } from "chai";
import type { EtcdFault } from "../../../../src/etcd/simulated/etcd-fault";
import { justifiedRefusals } from "../../../../src/simulator/checkers/oracle";
import { rehearse } from "../../../../src/simulator/rehearsal/node-rehearsal";
import { Cases } from "../../../../src/simulator/rehearsal/play-case";
import { setUpScenario } from "../../../../src/simulator/rehearsal/scenario-subject";
import { clusterOf } from "../../../../src/simulator/rehearsal/subject";
import { scenarioSchema } from "../../../../src/simulator/scenario";

function setUp(faults: readonly EtcdFault[], declaration: object = {}) {
  return setUpScenario(
    scenarioSchema.parse({
      version: 1,
      name: "damaged-data",
      title: "A member has damaged data.",
      topology: { kind: "etcd", runner: "static-pod", members: 3, version: "3.5.21" },
      declaration,
      faults: faults.map((fault) => ({ at: "0s", fault })),
    }),
  );
}

function refusalsAfter(...faults: readonly EtcdFault[]) {
  const { subject, world } = setUp(faults);
  const cluster = clusterOf(subject);
  if (cluster === undefined || world.etcd === undefined) throw new Error("the scenario has no etcd cluster");
  return justifiedRefusals(cluster, world.etcd);
}

for (const kind of ["etcd-data-damaged", "etcd-database-damaged", "etcd-log-damaged"] as const) {
  describe(`rehearsal of three members, with ${kind} on one`, () => {
    const damaged: EtcdFault = { kind, node: "cp-2" };

    it("passes if a second member loses its disk, which loses quorum", async () => {
      const { subject, world } = setUp([damaged]);
      const { failures, ends } = await rehearse(subject, world, { kinds: ["disk-lost"] });
      expect(failures).to.deep.equal([]);
      expect([...ends.keys()]).to.include.members(["restored", "refused: etcd-quorum-lost"]);
    });

    it("accepts no refusal while two members have intact data", () => {
      expect(refusalsAfter(damaged)).to.deep.equal([]);
      expect(refusalsAfter(damaged, { kind: "etcd-stopped", node: "cp-1" })).to.deep.equal([]);
    });

    it("restores a declared backup if a second member is damaged too", async () => {
      const declaration = { backupAge: "1m", restore: { name: "again", source: { kind: "backup" } } };
      const { subject, world } = setUp([damaged, { kind, node: "cp-1" }], declaration);
      const end = await new Cases(subject, world).up(world);
      expect(end).to.deep.include({ kind: "restored", reasons: [], violations: [] });
    });
  });
}

describe("rehearsal of three members, with little disk space on the only one that is not corrupt", () => {
  const corrupt = (node: string): EtcdFault => ({ kind: "etcd-data-corrupt", node });
  const tight: EtcdFault = { kind: "disk-tight", node: "cp-2" };

  it("accepts a refusal for lack of space only if the corrupt members are the majority", () => {
    expect(refusalsAfter(corrupt("cp-0"), corrupt("cp-1"), tight)).to.include("etcd-disk-full");
    expect(refusalsAfter(corrupt("cp-0"), tight)).not.to.include("etcd-disk-full");
  });
});
