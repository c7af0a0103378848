// The copies of etcd's data on the operator's machine: how they are listed, encrypted and removed.

import { existsSync, mkdirSync, readFileSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { newIdentity, recipientOf } from "../../src/backup/repository/age";
import { writeCopy } from "../../src/backup/snapshot/copies";
import { releaseCopies, removeExpiredCopies } from "../../src/backup/snapshot/expiry";
import { checkSnapshotFile } from "../../src/backup/snapshot/file";
import { type Label, writeLabel } from "../../src/backup/snapshot/label";
import { storedSnapshotsOf } from "../../src/backup/snapshot/stored";
import { backupFileName } from "../../src/etcd/assessment";
import type { Identity } from "../../src/etcd/identity";
import { writeSnapshot } from "../../src/etcd-data/write-snapshot";
import { declare, membership, nodeNames } from "../etcd/plan/builders";
import { keySpaceOf, keyValue } from "../etcd-data/key-spaces";
import { useDirectory } from "./repository/stored-backups";
import { writeSnapshotFile } from "./snapshot-file";

const etcd = declare(3);
const { clusterId, members } = membership(nodeNames(3));
const own = { clusterId, marks: [7] };
const cluster: Identity = { uid: undefined, caKeyIds: [], generations: [own], isRecorded: true };
const nameAt = (revision: number) => backupFileName({ revision, takenAtSeconds: 1, sha256: "a".repeat(64) });
const dayMs = 86_400_000;
const nowMs = 100 * dayMs;

describe("the stored copies", () => {
  const home = useDirectory();
  const root = () => join(home(), "snapshots");

  function store(name: string, ageDays: number, label?: Label): string {
    const file = join(root(), name);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, "data");
    if (label !== undefined) writeLabel(file, label);
    const time = new Date(nowMs - ageDays * dayMs);
    utimesSync(file, time, time);
    return file;
  }

  it("include those of earlier releases, with the identity that their data shows", () => {
    const file = join(root(), "0123456789abcdef", nameAt(5));
    writeSnapshotFile(file, members);
    const [found] = storedSnapshotsOf({ etcd }, home()).backups;
    expect(found?.file).to.equal(file);
    expect(found?.identity?.memberIds).to.have.members(members.map(({ id }) => id));
    expect(storedSnapshotsOf({ etcd: { ...etcd, storedSnapshots: home() } }, home()).backups).to.deep.equal([]);
  });

  it("are listed without a key, and open only with it", async () => {
    const [key, otherKey] = [await newIdentity(), await newIdentity()];
    const recipient = (await recipientOf(key)) ?? "";
    const [plain, file] = [join(home(), "plain.db"), join(root(), `${nameAt(2)}.age`)];
    const { sha256 } = writeSnapshot(plain, keySpaceOf([keyValue("secret", "marked-value")]));
    await writeCopy(plain, file, { identity: own, recipients: [recipient] });
    expect(readFileSync(file).includes("marked-value")).to.equal(false);
    expect([statSync(file).mode & 0o777, statSync(root()).mode & 0o777]).to.deep.equal([0o600, 0o700]);
    expect(storedSnapshotsOf({ etcd }, home()).backups.map(({ identity }) => identity)).to.deep.equal([own]);
    const open = (...keys: string[]) => checkSnapshotFile(file, join(home(), "opened.db"), keys);
    for (const keys of [[], [otherKey]]) expect(await open(...keys).catch(({ hint }) => hint)).to.contain(recipient);
    expect((await open(key)).sha256).to.equal(sha256);
  });

  it("expire in every form that a release has written, and the operator's files stay", () => {
    const variant = `variant-1f-minority-cp-1-r5-1-${"a".repeat(64)}.db`;
    const former = ["before-x/snapshot.db", `before-x/${nameAt(3)}`, variant].map((name) => `0123456789abcdef/${name}`);
    const expired = [...former, "pks/1f-r20.db", ".quorate-part-1"].map((name) => store(name, 15));
    expired.push(store(`${nameAt(4)}.age`, 15, { identity: own }));
    const kept = [store("before-y/snapshot.db", 13), store("snapshot.db", 90), store("before-y/notes.txt", 90)];
    removeExpiredCopies(root(), nowMs);
    expect([...expired, `${expired.at(-1)}.json`, ...kept].filter(existsSync)).to.deep.equal(kept);
  });

  it("do not expire until their cluster has a quorum again [guard: expire-needed-copy]", () => {
    const held = store(nameAt(1), 90, { identity: own, heldFor: "night" });
    const ofTwin = store(nameAt(2), 90, { identity: { clusterId, marks: [8] }, heldFor: "night" });
    const files = [held, ofTwin, store(`0123456789abcdef/${nameAt(3)}`, 90)];
    const leftAt = (timeMs: number) => {
      removeExpiredCopies(root(), timeMs);
      return files.filter(existsSync);
    };
    expect(leftAt(nowMs)).to.deep.equal(files);
    releaseCopies(root(), etcd, cluster, nowMs);
    expect(leftAt(nowMs + 13 * dayMs)).to.deep.equal([held, ofTwin]);
    expect(leftAt(nowMs + 15 * dayMs)).to.deep.equal([ofTwin]);
  });
});
