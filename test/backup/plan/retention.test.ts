import { expect } from "chai";
import * as fc from "fast-check";
import { expiredBackups } from "../../../src/backup/plan/retention";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { defaultRetention } from "../../../src/control-plane/backup-policy";
import { propertyParameters } from "../../property/parameters";
import { recordAt } from "../repository/stored-backups";

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;
const startMs = Date.parse("2026-01-05T00:00:00Z");
const timeOf = ({ takenAt }: PolicyRecord) => Date.parse(takenAt);

/** Adds a backup and prunes, as `backup create` does. */
function afterTaking(records: readonly PolicyRecord[], added: PolicyRecord, retention = defaultRetention) {
  const all = [...records, added];
  const expired = expiredBackups(all, added, retention, timeOf(added));
  return all.filter((record) => !expired.includes(record));
}

function hourly(hours: number): readonly PolicyRecord[] {
  let records: readonly PolicyRecord[] = [];
  for (let hour = 0; hour <= hours; hour++) records = afterTaking(records, recordAt(startMs + hour * hourMs));
  return records;
}

describe("expiredBackups", () => {
  it("thins hourly backups out to 24 hours, 7 days and 4 weeks [guard: prune-first-backup-of-period]", () => {
    const kept = hourly(59 * 24 + 12).map(({ id }) => id.slice(4, 11));
    const mondays = ["0202T00", "0209T00", "0216T00", "0223T00"];
    const days = ["0226T00", "0227T00", "0228T00", "0301T00", "0302T00", "0303T00", "0304T00"];
    expect(kept.slice(0, 12)).to.deep.equal([...mondays, ...days, "0304T12"]);
    expect(kept).to.have.length(11 + 25);
  });

  it("keeps a burst of backups for an hour, and does not let it displace older ones [guard: prune-backup-of-last-hour]", () => {
    const before = hourly(30);
    let records = before;
    for (let minute = 1; minute < 60; minute++)
      records = afterTaking(records, recordAt(startMs + 30 * hourMs + minute * 60_000));
    expect(records).to.include.members([...before]);
    expect(records).to.have.length(before.length + 59);
  });

  it("keeps the last backup that another member has confirmed, however old [guard: prune-last-compared-backup]", () => {
    let records = hourly(3);
    const confirmed = records.at(-1);
    for (let day = 1; day < 60; day++)
      records = afterTaking(records, recordAt(startMs + day * dayMs, { hashDoubt: "uncompared" }));
    expect(records.filter(({ hashDoubt }) => hashDoubt === undefined)).to.deep.equal([confirmed]);
    expect(afterTaking(records, recordAt(startMs + 60 * dayMs))).to.not.include(confirmed);
  });

  it("prefers a complete backup to an earlier incomplete one", () => {
    const records = [recordAt(startMs, { missingNodes: ["cp-1"] }), recordAt(startMs + 60_000)];
    expect(afterTaking(records, recordAt(startMs + 5 * hourMs)))
      .to.include(records[1])
      .and.not.include(records[0]);
  });

  it("keeps the last backup before a restore [guard: prune-backup-before-restore]", () => {
    const records = [0, 10, 20].map((minute) => recordAt(startMs + minute * 60_000, { clusterId: "old" }));
    const restored = recordAt(startMs + 3 * dayMs, { clusterId: "new" });
    expect(afterTaking(records, restored)).to.deep.equal([records[0], records[2], restored]);
  });

  it("keeps the last backup before a long pause for the longest period [guard: prune-backup-before-pause]", () => {
    const before = hourly(48);
    let records = before;
    for (let day = 365; day <= 365 + 28; day++) records = afterTaking(records, recordAt(startMs + day * dayMs));
    expect(records[0]).to.equal(before.at(-1));
    expect(afterTaking(records, recordAt(startMs + 430 * dayMs))).to.not.include(before.at(-1));
  });

  it("never removes the verified backup, a later one, or the only backup of a covered hour or day [guard: prune-verified-or-later-backup]", async () => {
    const count = fc.integer({ min: 0, max: 30 });
    const ages = fc.uniqueArray(fc.integer({ min: -100, max: 20_000 }), { minLength: 1, maxLength: 40 });
    const retentions = fc.record({ hours: count, days: count, weeks: count });
    const property = fc.property(ages, retentions, (minutes, retention) => {
      const records = minutes.map((age) => recordAt(startMs - age * 60_000));
      const verified = records[0] as PolicyRecord;
      const expired = expiredBackups(records, verified, retention, startMs);
      const kept = records.filter((record) => !expired.includes(record));
      for (const record of expired) {
        expect(timeOf(record)).to.be.below(timeOf(verified));
        const ageMs = startMs - timeOf(record);
        const hasKeptIn = (length: number) => kept.some(({ id }) => id.startsWith(record.id.slice(0, length)));
        if (ageMs <= retention.hours * hourMs) expect(hasKeptIn("20260105T00".length)).to.equal(true);
        if (ageMs <= retention.days * dayMs) expect(hasKeptIn("20260105".length)).to.equal(true);
      }
    });
    await fc.assert(property, propertyParameters("retention"));
  });
});
