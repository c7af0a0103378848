// The two outages of a Cloud Foundry zone outage test: agreement with the incident log, and the effect of the model parameters.

import { expect } from "chai";
import type { DrillResult } from "../../../../src/reports/drill";
import { findDrills, openDrills, playDrill } from "../../../../src/simulator/drill";
import { figureOf, play, playAll } from "../../../simulator/drill/drills";
import { expectWording } from "../../../wording";

const outages = ["zone-outage-with-singletons", "zone-outage-without-singletons"] as const;

const healthAt = (result: DrillResult, service: string, seconds: number): string | undefined =>
  result.lanes
    .find(({ name }) => name === service)
    ?.spans.find(({ fromSeconds, toSeconds }) => fromSeconds <= seconds && seconds < toSeconds)?.health;

describe("the zone outage drills", () => {
  for (const name of outages) {
    it(`reproduce every line of the incident log in order and within its minute (${name})`, async () => {
      const { comparison, isRecovered, startsAt } = await play(name);
      expect(comparison.filter(({ agrees }) => !agrees)).to.deep.equal([]);
      expect(isRecovered).to.equal(true);
      expect(comparison.map(({ at }) => at)).to.deep.equal([...comparison.map(({ at }) => at)].sort());
      // Only events have an exact time. A logged state may have started earlier.
      const events = comparison.filter(({ says }) =>
        /power|shut|mail|network|servers|cck|everything normal|done/.test(says),
      );
      const moments = events.map(({ simulatedAt }) => simulatedAt ?? "");
      expect(moments)
        .to.deep.equal([...moments].sort())
        .and.have.length.above(3);
      expect(moments[0]).to.equal(`${startsAt}:00`);
    });
  }

  it("mark only events without a modelled cause as given, each with a reason", async () => {
    const [first, second] = await playAll("zone-outage");
    const given = (result: DrillResult | undefined) =>
      result?.comparison.filter(({ origin }) => origin === "given").map(({ at, because }) => [at, because.length > 40]);
    expect(given(first)).to.deep.equal([
      ["10:29", true],
      ["10:33", true],
      ["10:43", true],
    ]);
    expect(given(second)).to.deep.equal([["15:43", true]]);
    expect([first?.assumptions, second?.assumptions].map((one) => (one ?? []).length > 3)).to.deep.equal([true, true]);
  });

  it("lose 16 VMs, which exceeds the resurrector's meltdown threshold, so only cck recovers them", async () => {
    for (const name of outages) {
      const { events, steps } = await play(name);
      expect(events.map(({ id }) => id)).to.include.members(["meltdown", "bosh-cck-done", "recovered"]);
      expect(steps.map(({ outcome }) => outcome)).to.deep.equal(["done"]);
      expect(steps[0]?.message).to.match(/^16 problems, 0 skipped/);
      expectWording(steps[0]?.message);
    }
  });

  it("keep apps and pushes down until cck repairs them when the given events are removed", async () => {
    const [file] = findDrills("zone-outage-with-singletons");
    const text = (file?.text ?? "")
      .split("\n")
      .filter((line) => !line.includes("given:"))
      .join("\n");
    if (file === undefined) throw new Error("no drill");
    const [session] = openDrills({ ...file, text }, { isScripted: true, parameters: {}, seed: undefined });
    if (session === undefined) throw new Error("no session");
    const result = await playDrill(session);
    expect(healthAt(result, "apps", 600)).to.equal("down");
    expect(figureOf(result, "RTO of apps")).to.include({ isMet: false });
    expect(figureOf(result, "RTO of apps").value).to.be.above(1560);
    expect(result.comparison.filter(({ agrees }) => !agrees).map(({ at }) => at)).to.include.members([
      "10:29",
      "10:33",
      "10:43",
    ]);
  });

  it("are deterministic for the same seed, and differ only in random details for another seed", async () => {
    const again = await play("zone-outage-without-singletons");
    expect(await play("zone-outage-without-singletons")).to.deep.equal(again);
    const other = await play("zone-outage-without-singletons", { seed: "another" });
    expect(other.events).not.to.deep.equal(again.events);
    expect(other.comparison.filter(({ agrees }) => !agrees)).to.deep.equal([]);
  });

  it("agree with the incident log for other seeds", async () => {
    for (const seed of ["1", "2", "3", "4", "5"]) {
      for (const result of await playAll("zone-outage", { seed }))
        expect(
          result.comparison.filter(({ agrees }) => !agrees),
          `${result.name} with seed ${seed}`,
        ).to.deep.equal([]);
    }
  }).timeout(60_000);
});

interface Direction {
  readonly parameter: string;
  readonly drill: (typeof outages)[number];
  readonly figure: string;
  readonly low: number;
  readonly high: number;
}

const directions: readonly Direction[] = [
  { parameter: "vmReboot", drill: "zone-outage-without-singletons", figure: "RTO of vms", low: 30, high: 120 },
  { parameter: "vmReboot", drill: "zone-outage-with-singletons", figure: "RTO of healthwatch", low: 30, high: 120 },
  { parameter: "diskCheck", drill: "zone-outage-without-singletons", figure: "RTO of vms", low: 1, high: 60 },
  {
    parameter: "presenceTtl",
    drill: "zone-outage-without-singletons",
    figure: "RTO of apps-manager",
    low: 10,
    high: 120,
  },
  {
    parameter: "convergence",
    drill: "zone-outage-without-singletons",
    figure: "RTO of apps-manager",
    low: 5,
    high: 300,
  },
  { parameter: "auction", drill: "zone-outage-without-singletons", figure: "RTO of apps-manager", low: 1, high: 60 },
  {
    parameter: "dropletDownload",
    drill: "zone-outage-without-singletons",
    figure: "RTO of apps-manager",
    low: 5,
    high: 90,
  },
  { parameter: "appStart", drill: "zone-outage-with-singletons", figure: "RTO of apps-manager", low: 5, high: 200 },
];

describe("a foundation parameter", () => {
  for (const { parameter, drill, figure, low, high } of directions) {
    it(`increases ${figure} when ${parameter} increases (${drill})`, async () => {
      const value = async (chosen: number) =>
        figureOf(await play(drill, { parameters: { [parameter]: chosen } }), figure).value ?? Number.POSITIVE_INFINITY;
      expect(await value(high)).to.be.above(await value(low));
    });
  }

  it("makes pushes fail until the lost cells return when the cells are fuller", async () => {
    const why = async (cellsAllocated: number) => {
      const { lanes } = await play("zone-outage-without-singletons", { parameters: { cellsAllocated } });
      return lanes
        .find(({ name }) => name === "push")
        ?.spans.map((span) => span.why)
        .join("; ");
    };
    expect(await why(67)).to.contain("1024 MB");
    expect(await why(50)).not.to.contain("1024 MB");
  });

  it("delays the email alert when the agent timeout is longer", async () => {
    const mail = async (agentTimeout: number) =>
      (await play("zone-outage-without-singletons", { parameters: { agentTimeout } })).events.find(
        ({ id }) => id === "alert",
      )?.atSeconds;
    expect(await mail(300)).to.be.above((await mail(60)) ?? 0);
  });
});

describe("a comparison of two designs", () => {
  it("loses MySQL's quorum with two zones and keeps it with three", async () => {
    const [two, three] = await playAll("zone-outage-with-singletons", {}, "zones");
    const downs = (result: DrillResult | undefined) =>
      result?.lanes.find(({ name }) => name === "database")?.spans.some(({ health }) => health === "down");
    expect([two?.variant, three?.variant]).to.deep.equal(["2 zones", "3 zones"]);
    expect([downs(two), downs(three)]).to.deep.equal([true, false]);
    expect([two?.isRecovered, three?.isRecovered]).to.deep.equal([false, true]);
  });

  it("shows no effect of the resurrector during a meltdown", async () => {
    const [on, off] = await playAll("zone-outage-without-singletons", {}, "resurrector");
    expect([on?.variant, off?.variant]).to.deep.equal(["resurrector on", "resurrector off"]);
    expect(on?.figures).to.deep.equal(off?.figures);
    expect(off?.events.some(({ id }) => id === "meltdown")).to.equal(false);
  });
});

describe("a custom foundation", () => {
  it("recovers from a lost MySQL quorum only after a manual bootstrap", async () => {
    const [file] = findDrills("resurrector-races-the-operator");
    if (file === undefined) throw new Error("no drill");
    const operator = [
      '{at: "09:02", action: {kind: bootstrap-galera}}',
      '{at: "09:30", action: {kind: bosh-cck, resolutions: [recreate_vm]}}',
      '{at: "10:30", action: {kind: bootstrap-galera}}',
    ];
    const text = file.text
      .replace("[diego_cell/0, diego_cell/1]", "[mysql/0, mysql/1]")
      .replace("resurrector: true", "resurrector: false")
      .replace(/operator:\n.*\n/, `operator: [${operator.join(", ")}]\n`);
    const [session] = openDrills({ ...file, text }, { isScripted: true, parameters: {}, seed: undefined });
    const result = session === undefined ? undefined : await playDrill(session);
    expect(result?.steps.map(({ outcome }) => outcome)).to.deep.equal(["failed", "done", "done"]);
    expect([result?.isRecovered, result && figureOf(result, "RPO").value]).to.deep.equal([true, 0]);
    const database = result?.lanes.find(({ name }) => name === "database")?.spans.map(({ health }) => health);
    expect(database).to.deep.equal(["up", "down", "up"]);
  });
});

describe("the drill with the director in the lost zone", () => {
  it("sends no alert, and recovers only after the director is back", async () => {
    const { events, steps, isRecovered } = await play("director-in-the-lost-zone");
    expect(events.filter(({ id, atSeconds }) => id === "alert" && atSeconds < 2400)).to.deep.equal([]);
    expect(steps.map(({ outcome }) => outcome)).to.deep.equal(["done", "failed", "done"]);
    expectWording(steps.map(({ message }) => message));
    expect(isRecovered).to.equal(true);
  });

  it("takes longer by exactly the increase of the director's boot time", async () => {
    const recovered = async (directorBoot: number) =>
      figureOf(await play("director-in-the-lost-zone", { parameters: { directorBoot } }), "RTO of vms").value ?? 0;
    expect((await recovered(900)) - (await recovered(300))).to.equal(600);
  });
});
