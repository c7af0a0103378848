// The event log of a report and its timeline chart.

import { expect } from "chai";
import type { Report, ReportEvent, ReportLane } from "../../../src/reports/report";
import { logOf } from "../../../src/reports/text/html/log";
import { drawTimeline } from "../../../src/reports/text/html/report-charts";
import { hostileReport } from "./reports";

/** Returns a report in which two of three services go down at 60 s and recover at 90 s and 120 s. */
function outage(
  events: readonly ReportEvent[] = [{ atSeconds: 60, kind: "fault", text: "the switch is off" }],
): Report {
  const lane = (name: string, backAt?: number): ReportLane => ({
    name,
    spans: [
      { fromSeconds: 0, toSeconds: backAt === undefined ? 130 : 60, health: "up", why: "" },
      ...(backAt === undefined
        ? []
        : ([
            { fromSeconds: 60, toSeconds: backAt, health: "down", why: "no network" },
            { fromSeconds: backAt, toSeconds: 130, health: "up", why: "" },
          ] as const)),
    ],
  });
  const step = {
    title: "Turn it on",
    reason: "it is off",
    where: "switch-1",
    command: "on",
    outcome: "done",
    message: "",
  } as const;
  return {
    ...hostileReport(),
    startsAt: "12:00:00",
    seconds: 130,
    lanes: [lane("api", 90), lane("apps", 120), lane("dns")],
    events,
    steps: [{ ...step, atSeconds: 80, seconds: 5 }],
  };
}

/** Returns the text labels of an SVG. */
function wordsIn(svg = ""): readonly string[] {
  return [...svg.matchAll(/<text[^>]*>([^<]+)/g)].map(([, word = ""]) => word);
}

describe("the log of a report", () => {
  it("lists faults, changes and steps chronologically, with one row for simultaneous changes", () => {
    expect(logOf(outage()).map(({ atSeconds, word, title, text }) => [atSeconds, word, title, text])).to.deep.equal([
      [60, "fault", "", "the switch is off"],
      [60, "down", "api, apps", "no network"],
      [80, "done", "Turn it on", "it is off"],
      [90, "up", "api", ""],
      [120, "up", "apps", ""],
    ]);
  });

  it("does not repeat the cause of an outage when the fault at the same time states it", () => {
    const [fault, turn] = logOf(
      outage([{ atSeconds: 60, kind: "fault", text: "no network since the switch is off", cause: "no network" }]),
    );
    expect([fault?.text, turn?.text]).to.deep.equal(["no network since the switch is off", ""]);
  });
});

describe("the timeline", () => {
  it("leaves room for each time on its axis, whichever second the run starts at", () => {
    for (let second = 10; second < 40; second += 1) {
      const report = { ...outage(), startsAt: `12:00:${second}` };
      for (const { svg, size } of drawTimeline(report, logOf(report), "it")) {
        const places = [...svg.matchAll(/<text[^>]*translate\(([\d.]+)[^>]*>\d\d:\d\d/g)].map(([, x]) => Number(x));
        expect(places.length, size).to.be.above(1);
        const gaps = places.slice(1).map((x, index) => x - places[index]);
        expect(Math.min(...gaps), `${size}, from ${report.startsAt}`).to.be.above(60);
      }
    }
  });

  it("starts at the first event, uses the same clock as the log, and labels its markers", () => {
    const log = logOf(outage());
    const drawings = drawTimeline(outage(), log, "it");
    expect(drawings.map(({ size }) => size)).to.deep.equal(["wide", "middle", "narrow"]);
    for (const { svg } of drawings) {
      const times = wordsIn(svg).filter((word) => /^\d\d:\d\d/.test(word));
      expect(times[0]).to.equal("12:01:00");
      expect(times).to.deep.equal([...times].sort());
    }
    expect(wordsIn(drawings[0]?.svg)).to.include.members(["1", "the switch is off", "2", "Turn it on"]);
    expect(log.flatMap(({ mark, word }) => (mark === undefined ? [] : [[mark, word]]))).to.deep.equal([
      [1, "fault"],
      [2, "done"],
    ]);
  });

  it("merges marker numbers that would overlap", () => {
    const events = [60, 60, 61, 125].map((atSeconds) => ({ atSeconds, kind: "alert", text: `mail at ${atSeconds}` }));
    const [wide] = drawTimeline(outage(events), logOf(outage(events)), "it");
    expect(wordsIn(wide?.svg).filter((word) => /^\d(-\d)?$/.test(word))).to.deep.equal(["1-3", "4", "5"]);
  });

  it("is omitted when every service stays up", () => {
    const healthy = { ...outage(), lanes: outage().lanes.slice(2) };
    expect(drawTimeline(healthy, logOf(healthy), "it")).to.deep.equal([]);
  });
});
