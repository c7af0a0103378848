// Times on the command line, in a zone with daylight saving time.

import { expect } from "chai";
import * as fc from "fast-check";
import { parsePoint, parseTime, zonedTimeText } from "../../src/runs/backup/point";
import { propertyParameters } from "../property/parameters";
import { expectError } from "../wording";

describe("a point in time on the command line", () => {
  const { env } = process;
  const zone = env.TZ;
  const nowMs = Date.parse("2026-11-02T15:00:00+01:00");
  before(() => {
    env.TZ = "Europe/Berlin";
  });
  after(() => {
    if (zone === undefined) delete env.TZ;
    else env.TZ = zone;
  });

  for (const [text, expected] of [
    ["14:02", "2026-11-02T14:02:00+01:00"],
    ["9:05:30", "2026-11-02T09:05:30+01:00"],
    ["23:50", "2026-11-01T23:50:00+01:00"],
    ["13:30Z", "2026-11-02T14:30:00+01:00"],
    ["2026-07-01 14:02", "2026-07-01T14:02:00+02:00"],
    ["2026-07-01T14:02:00.25-05:30", "2026-07-01T21:32:00.250+02:00"],
    ["10m ago", "2026-11-02T14:50:00+01:00"],
    ["1h30m ago", "2026-11-02T13:30:00+01:00"],
  ] as const)
    it(`reads ${text}`, () => expect(zonedTimeText(parseTime(text, nowMs))).to.equal(expected));

  for (const text of ["24:00", "2026-02-30 10:00", "2026-03-29 02:30", "2026-10-25 02:30", "2027-01-01 00:00", "noon"])
    it(`refuses ${text}`, () => expectError(() => parsePoint(text, nowMs), "input"));

  it("tells a backup from a time", () => {
    const kinds = ["latest", "20261102T130200Z-ab12", "14:02"].map((text) => parsePoint(text, nowMs).kind);
    expect(kinds).to.deep.equal(["latest", "backup", "time"]);
  });

  it("reads every time that it prints", async () => {
    const property = fc.property(
      fc.integer({ min: 0, max: nowMs }),
      (ms) => parseTime(zonedTimeText(ms), nowMs) === ms,
    );
    await fc.assert(property, propertyParameters("printed times"));
  });
});
