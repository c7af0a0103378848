// The etcd drills: their outcomes, their events and their determinism.

import { expect } from "chai";
import { findDrills, listDrills } from "../../../../src/simulator/drill";
import { figureOf, play, playAll } from "../../../simulator/drill/drills";

interface Ending {
  readonly name: string;
  readonly isRecovered: boolean;
  /** The expected event IDs, in order. */
  readonly eventIds: readonly string[];
  readonly missed: readonly string[];
}

const endings: readonly Ending[] = [
  {
    name: "lost-one-master",
    isRecovered: true,
    eventIds: ["looked", "etcdSaveSnapshot", "etcdRemoveMember", "etcdArchiveData", "etcdAddMember", "recovered"],
    missed: [],
  },
  {
    name: "lost-two-masters",
    isRecovered: true,
    eventIds: ["writes-down", "etcdStopWriters", "etcdRestoreSnapshot", "writes-up", "redundancy-up", "recovered"],
    missed: [],
  },
  {
    name: "lost-two-masters-refused",
    isRecovered: false,
    eventIds: ["writes-down", "etcd-quorum-lost", "given-up"],
    missed: ["RTO of writes"],
  },
  {
    name: "lost-all-masters",
    isRecovered: true,
    eventIds: ["writes-down", "looked", "etcdDeliverSnapshot", "etcdRestoreSnapshot", "writes-up", "recovered"],
    missed: [],
  },
  { name: "forked-etcd", isRecovered: true, eventIds: ["looked", "etcdStopMember", "etcdArchiveData"], missed: [] },
  { name: "full-disk", isRecovered: true, eventIds: ["disk-full", "etcd-disk-full", "disk-freed"], missed: [] },
  {
    name: "full-database",
    isRecovered: true,
    eventIds: ["writes-down", "etcdCompact", "etcdDisarmAlarms"],
    missed: [],
  },
  {
    name: "certificates-not-declared",
    isRecovered: true,
    eventIds: ["writes-down", "etcd-certificates", "writes-up", "recovered"],
    missed: [],
  },
  {
    name: "pks-lost-etcd-data",
    isRecovered: true,
    eventIds: ["etcdRemoveMember", "etcdMakeMemberDirectory"],
    missed: [],
  },
  {
    name: "three-of-five-members-lost",
    isRecovered: true,
    eventIds: ["writes-down", "etcdRestoreSnapshot", "writes-up"],
    missed: [],
  },
];

describe("an etcd drill", function () {
  this.timeout(60_000);

  it("shows each step at its start time, and names differences in words", async () => {
    const { events, steps } = await play("pks-lost-etcd-data");
    const actions = events.filter(({ kind }) => kind === "operator");
    expect(actions.map(({ atSeconds }) => atSeconds)).to.deep.equal(steps.map(({ atSeconds }) => atSeconds));
    const times = events.map(({ atSeconds }) => atSeconds);
    expect(times).to.deep.equal([...times].sort((a, b) => a - b));
    expect(events.find(({ id }) => id === "looked")?.text)
      .to.contain("etcd member ")
      .and.not.to.contain("etcd-member");
  });

  for (const { name, isRecovered, eventIds, missed } of endings)
    it(`${name} ${isRecovered ? "recovers" : "is refused"}, and reports ${eventIds.join(", ")}`, async () => {
      const result = await play(name);
      const ids = result.events.flatMap(({ id }) => id ?? []);
      const seen = eventIds.map((id) => ids.indexOf(id));
      expect(seen, ids.join(", ")).to.deep.equal([...seen].sort((a, b) => a - b));
      expect(seen).not.to.include(-1);
      expect(result.isRecovered).to.equal(isRecovered);
      expect(result.figures.filter(({ isMet }) => !isMet).map((figure) => figure.name)).to.deep.equal(missed);
      expect(result.advice).not.to.deep.equal([]);
      expect(result.events.at(-1)?.kind).to.equal("end");
    });

  it("has a test for every etcd scenario", () => {
    const drills = listDrills().filter(({ kind }) => kind === "etcd");
    expect(endings.map(({ name }) => name).sort()).to.deep.equal(drills.map(({ name }) => name).sort());
  });

  it("loses only the writes that are newer than the restored backup", async () => {
    const lost = figureOf(await play("lost-all-masters"), "RPO");
    expect(lost.value).to.be.within(600, 620);
    expect(figureOf(await play("lost-two-masters"), "RPO").value).to.equal(0);
  });

  it("takes longer when steps or the operator take longer", async () => {
    const value = async (parameters: Record<string, number>) =>
      figureOf(await play("lost-two-masters", { parameters }), "RTO of writes").value ?? Number.POSITIVE_INFINITY;
    const usual = await value({});
    for (const parameters of [{ reaction: 900 }, { step: 60 }, { start: 120 }])
      expect(await value(parameters)).to.be.above(usual);
  });

  it("compares three masters with five: five keep their quorum", async () => {
    const results = await playAll("lost-two-masters", {}, "masters");
    expect(results.map(({ variant }) => variant)).to.deep.equal(["3 masters", "5 masters"]);
    expect(results.map(({ isRecovered }) => isRecovered)).to.deep.equal([true, true]);
    const [three, five] = results.map((result) => figureOf(result, "RTO of writes").value ?? Number.POSITIVE_INFINITY);
    expect([five, (three ?? 0) > 300]).to.deep.equal([0, true]);
  });

  it("is deterministic", async () => {
    expect(await play("three-of-five-members-lost")).to.deep.equal(await play("three-of-five-members-lost"));
  });
});

describe("the drill of a race with the resurrector", function () {
  this.timeout(60_000);

  it("rejects the operator's cck while the resurrector holds the lock, and the resurrector repairs both cells", async () => {
    const { events, steps, isRecovered } = await play("resurrector-races-the-operator");
    expect(isRecovered).to.equal(true);
    expect(steps.map(({ outcome, message }) => [outcome, /deployment lock/.test(message)])).to.deep.equal([
      ["failed", true],
    ]);
    expect(events.some(({ text }) => /Scan unresponsive VMs/.test(text))).to.equal(true);
  });
});

describe("an old drill name", () => {
  for (const [oldName, name] of [
    ["seed-004-outage-1", "zone-outage-with-singletons"],
    ["seed-004-outage-2", "zone-outage-without-singletons"],
    ["seed-004", "zone-outage"],
    ["seed-000", "pks-lost-job-directory"],
    ["seed-001", "pks-lost-etcd-data"],
    ["seed-002", "broken-static-pods"],
    ["seed-003", "three-of-five-members-lost"],
  ] as const)
    it(`${oldName} finds the same drills as ${name}, under the old name`, () => {
      for (const found of findDrills(oldName)) expect(found.name).to.contain(oldName);
      const textsOf = (wanted: string) =>
        findDrills(wanted)
          .map(({ text }) => text.replace(/^name: .*$/m, ""))
          .sort();
      expect(textsOf(oldName)).to.deep.equal(textsOf(name)).and.not.be.empty;
    });
});
