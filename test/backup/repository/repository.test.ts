import { randomBytes } from "node:crypto";
import * as fs from "node:fs";
import { join } from "node:path";
import { Readable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import * as fc from "fast-check";
import type { PolicyRecord } from "../../../src/backup/policy-record";
import { fetchBackupFile, findStoredDamage, listPolicyBackups } from "../../../src/backup/repository";
import { seal } from "../../../src/backup/repository/envelope";
import { openStore } from "../../../src/backup/repository/open-store";
import { pruneBackups } from "../../../src/backup/repository/prune";
import { propertyParameters } from "../../property/parameters";
import { expectRejection, expectWording } from "../../wording";
import { storeChain } from "../journal/stored-journal";
import { newKey, storeBackup, useDirectory } from "./stored-backups";

describe("the backups in a store", () => {
  /** Another content with the size of a stored snapshot, so that only the checksum shows the change. */
  let sameSize: Buffer;
  before(async () => {
    sameSize = await buffer(seal(Readable.from([Buffer.from("SNAPSHOT")]), []));
  });
  const directory = useDirectory();
  const store = () => openStore({ kind: "directory", path: join(directory(), "store") }, {});
  const pathOf = ({ id }: { id: string }, name: string) => join(directory(), "store/snapshots", id, name);
  const out = () => join(directory(), "out");
  const fetch = (record: PolicyRecord, identities: readonly string[] = []) =>
    fetchBackupFile(store(), record, record.files[0], identities, out());
  const ids = async () => (await listPolicyBackups(store())).records.map(({ id }) => id);
  const nothing = { hours: 0, days: 0, weeks: 0 };
  const nowMs = Date.parse("2026-03-10T00:00Z");

  it("returns an encrypted file in a private file, and stores none of its content in the clear", async () => {
    const { identity, recipient } = await newKey();
    const content = randomBytes(200_000);
    const record = await storeBackup(store(), "2026-03-01", { recipients: [recipient] }, content);
    expect(fs.readFileSync(pathOf(record, "snapshot.db.gz.age")).includes(content.subarray(99, 130))).to.equal(false);
    await fetch(record, [identity]);
    expect(fs.readFileSync(out()).equals(content)).to.equal(true);
    expect(fs.statSync(out()).mode & 0o777).to.equal(0o600);
    const error = await fetch(record, [(await newKey()).identity]).catch((thrown) => thrown);
    expect(error.hint).to.contain(recipient);
  });

  it("never overwrites a backup with the same ID [guard: overwrite-stored-backup]", async () => {
    const record = await storeBackup(store(), "2026-03-01");
    await expectRejection(storeBackup(store(), "2026-03-01", {}, Buffer.from("other")), "locked");
    expect(await findStoredDamage(store(), record)).to.deep.equal([]);
  });

  it("finds a replaced, truncated or missing file, and leaves no output", async () => {
    const record = await storeBackup(store(), "2026-03-01");
    const file = pathOf(record, "snapshot.db.gz");
    const damages = [() => fs.writeFileSync(file, sameSize), () => fs.truncateSync(file, 12), () => fs.rmSync(file)];
    for (const damage of damages) {
      damage();
      expectWording(await findStoredDamage(store(), record));
      await expectRejection(fetch(record), "input");
      expect(fs.existsSync(out())).to.equal(false);
    }
  });

  it("needs both checksums of a file to match [guard: fetch-changed-backup-file, fetch-wrong-backup-content]", async () => {
    const record = await storeBackup(store(), "2026-03-01");
    for (const checksum of ["sha256", "dataSha256"]) {
      await expectRejection(fetch({ ...record, files: [{ ...record.files[0], [checksum]: "0".repeat(64) }] }), "input");
      expect(fs.existsSync(out())).to.equal(false);
    }
  });

  it("lists newest first, and names each record that it cannot use", async () => {
    const records = [];
    for (let day = 1; day <= 6; day++) records.push(await storeBackup(store(), `2026-03-0${day}`));
    const escaping = { ...records[3], files: [{ ...records[3].files[0], name: "../../x" }] };
    const texts = ["{", JSON.stringify({ version: 3 }), JSON.stringify(records[5]), JSON.stringify(escaping)];
    for (const [at, text] of texts.entries()) fs.writeFileSync(pathOf(records[at], "backup.json"), text);
    const listed = await listPolicyBackups(store());
    expect(listed.records).to.deep.equal([records[5], records[4]]);
    expectWording(listed.unreadable.map(({ id, reason }) => `${id}: ${reason}`));
  });

  it("lists any content of a record as either a backup or unreadable", async () => {
    const file = pathOf(await storeBackup(store(), "2026-03-01"), "backup.json");
    const text = fs.readFileSync(file, "utf8");
    const edits = fc.tuple(fc.nat(text.length), fc.string(), fc.nat(9));
    const edited = edits.map(([at, added, cut]) => text.slice(0, at) + added + text.slice(at + cut));
    const property = fc.property(fc.oneof(edited, fc.json()), async (content) => {
      fs.writeFileSync(file, content);
      const { records, unreadable } = await listPolicyBackups(store());
      expect(records.length + unreadable.length).to.equal(1);
    });
    await fc.assert(property, propertyParameters("backup records"));
  });

  it("prunes expired and abandoned backups, but no unreadable, foreign or running one", async () => {
    const [old, unreadable] = [await storeBackup(store(), "2026-03-01"), await storeBackup(store(), "2026-03-02")];
    fs.writeFileSync(pathOf(unreadable, "backup.json"), "{");
    for (const id of ["20260303T000000Z", "20260309T120000Z", "notes"])
      await store().put(`snapshots/${id}/snapshot.db.gz`, Buffer.from("."));
    const newest = await storeBackup(store(), nowMs);
    expect(await pruneBackups(store(), nothing, nowMs)).to.deep.equal({ removed: [old.id], locked: [] });
    const left = fs.readdirSync(join(directory(), "store/snapshots"));
    expect(left).to.deep.equal([unreadable.id, "20260309T120000Z", newest.id, "notes"]);
  });

  it("prunes nothing if the newest complete backup is damaged, even if an intact one is dated in the future [guard: prune-behind-damaged-backup]", async () => {
    await storeBackup(store(), "2026-03-01");
    fs.writeFileSync(pathOf(await storeBackup(store(), nowMs), "snapshot.db.gz"), sameSize);
    await storeBackup(store(), "2030-01-01");
    expectWording((await pruneBackups(store(), nothing, nowMs)).skipped);
    expect(await ids()).to.have.length(3);
  });

  it("keeps the last complete backup while newer ones lack a key", async () => {
    await storeBackup(store(), "2026-03-01");
    const encryption = [{ prefix: "k8s:enc:aescbc:v1:key1", values: 1, key: "missing" as const }];
    await storeBackup(store(), nowMs, { encryption });
    expect((await pruneBackups(store(), nothing, nowMs)).removed).to.deep.equal([]);
  });

  it("keeps the second backup of a day if the first has lost a file [guard: prune-behind-incomplete-backup]", async () => {
    fs.rmSync(pathOf(await storeBackup(store(), "2026-03-08T01:00Z"), "snapshot.db.gz"));
    const [second, third] = [
      await storeBackup(store(), "2026-03-08T02:00Z"),
      await storeBackup(store(), "2026-03-08T03:00Z"),
    ];
    await storeBackup(store(), nowMs);
    expect((await pruneBackups(store(), { ...nothing, days: 7 }, nowMs)).removed).to.deep.equal([third.id]);
    expect(await ids()).to.include(second.id);
  });

  it("keeps the backup that the journal continues from after a gap [guard: prune-journal-base]", async () => {
    await storeChain(store(), 0, "2026-03-09T14:00Z", "2026-03-09T14:10Z", "first");
    await storeChain(store(), 2, "2026-03-09T14:20Z", "2026-03-10T00:00Z", "compacted");
    for (const time of ["14:00", "14:21", "14:40", "23:59"]) await storeBackup(store(), `2026-03-09T${time}Z`);
    expect((await pruneBackups(store(), { ...nothing, hours: 24 }, nowMs)).removed).to.deep.equal(["20260309T144000Z"]);
  });
});
