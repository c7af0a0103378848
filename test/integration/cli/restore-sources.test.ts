// Tests each kind of source that `quorate restore` opens, without a stack or a node. The other commands use the same reader.

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { readArchive } from "../../../src/backup/repository/file-archive";
import { directoryStore } from "../../../src/backup/stores/directory";
import type { RestoreOptions } from "../../../src/cli/restore/options";
import { verifySnapshotHash } from "../../../src/etcd-data/snapshot";
import { writeSnapshot } from "../../../src/etcd-data/write-snapshot";
import { openDeclaredBackup } from "../../../src/provider/control-plane/declared-backup";
import { openSnapshotData, requestedPoint, type SourceSession } from "../../../src/runs/restore/source";
import { storeBackup, storeStackBackup, useDirectory } from "../../backup/repository/stored-backups";
import { TestContext } from "../../cli/test-context";
import { keySpaceOf, keyValue, putEvent, writeHistory } from "../../etcd-data/key-spaces";
import { expectRejection } from "../../wording";

describe("the source of a restore", () => {
  const directory = useDirectory();
  const at = (name: string) => join(directory(), name);
  const passphrase = "correct horse";

  function snapshotOf(value: string): Buffer {
    writeSnapshot(at("plain.db"), keySpaceOf([keyValue("/a", value)], 7));
    return readFileSync(at("plain.db"));
  }

  function archive(): Buffer {
    mkdirSync(at("etc"), { recursive: true });
    writeFileSync(at("etc/ca.key"), "the key");
    return execFileSync("tar", ["-czf", "-", "etc"], { cwd: directory() });
  }

  /** Also checks that etcd would accept the file. */
  async function open(given: Partial<RestoreOptions>, declared?: SourceSession["declared"]) {
    const context = Object.assign(new TestContext(), { cwd: directory(), env: {} });
    const options: RestoreOptions = { files: "missing", ...given };
    const session = { context, options, declared, directory: mkdtempSync(at("session-")) };
    const data = await openSnapshotData(session, requestedPoint(options, Date.now()));
    const value = String(data.keys.get("/a")?.value);
    data.keys.close();
    expect(verifySnapshotHash(data.file).sha256).to.equal(data.sha256);
    return { ...data, value };
  }

  it("is the same data whether or not the snapshot is gzipped", async () => {
    writeFileSync(at("etcd-2026-03-01T14:02.gz"), gzipSync(snapshotOf("1")));
    const plain = await open({ snapshot: "plain.db" });
    expect(plain.file).to.equal(at("plain.db"));
    expect(await open({ backup: "etcd-2026-03-01T14:02.gz" })).to.include({ value: "1", key: plain.key });
  });

  it("needs consent if another member had other data, and names a confirmed backup [guard: restore-disputed-backup]", async () => {
    const store = directoryStore(at("store"));
    const confirmed = await storeBackup(store, "2026-03-01T10:00:00Z", { revision: 7 }, snapshotOf("good"));
    await storeBackup(store, "2026-03-01T11:00:00Z", { revision: 7, hashDoubt: "disputed" }, snapshotOf("bad"));
    const refusal = await open({ store: "store" }).catch((error) => error);
    expect([refusal.code, refusal.risks.map(({ kind }) => kind)]).to.deep.equal(["blocked", ["disputed-backup"]]);
    expect(String(refusal.hint)).to.contain(confirmed.id);
    const declared = { backupPolicy: { store: { kind: "directory", path: at("store") } }, nodes: {} };
    const ofProgram = await openDeclaredBackup(declared, { kind: "backup", id: "latest" }).catch((error) => error);
    expect(ofProgram.risks).to.deep.equal(refusal.risks);
    expect(await open({ store: "store", backup: confirmed.id })).to.include({ value: "good" });
    expect(await open({ store: "store", accept: [refusal.risks[0].id] })).to.include({ value: "bad" });
  });

  it("names the given file if it is damaged, packed or encrypted", async () => {
    const snapshot = snapshotOf("1");
    for (const [index, content] of [
      gzipSync(snapshot).subarray(0, 60),
      gzipSync(snapshot.subarray(0, 5000)),
      snapshot.subarray(0, 8192),
      archive(),
      Buffer.from("fd377a585a00", "hex"),
      Buffer.from("28b52ffd", "hex"),
      "BZh9",
      "Salted__",
      "age-encryption.org/v1",
    ].entries()) {
      writeFileSync(at("given"), content);
      await expectRejection(open({ snapshot: "given" }), index < 3 || index === 8 ? "input" : "unsupported");
    }
  });

  it("can be a copy of snap/db, unless a page is damaged [guard: open-inconsistent-database]", async () => {
    const puts = (revisions: number[]) => revisions.map((revision) => putEvent(keyValue("/a", "1", revision)));
    writeHistory(at("db"), puts([2, 3, 4]));
    const { value, warnings } = await open({ snapshot: "db" });
    expect(value).to.equal("1");
    expect(warnings?.join()).to.include("may lack the newest writes");
    writeHistory(at("db"), puts([2, 4, 5]));
    await expectRejection(open({ snapshot: "db" }), "input");
  });

  it("can be a backup stack's backup, with its files", async () => {
    const content = { snapshot: snapshotOf("1"), archives: { "cp-0": archive() }, passphrase };
    const folder = await storeStackBackup(at("stack"), "2026-03-01", content);
    writeFileSync(at("passphrase"), `${passphrase}\n`);
    const { value, backup } = await open({ store: "stack", passphraseFile: "passphrase" });
    expect([value, backup?.id, backup?.nodes]).to.deep.equal(["1", "20260301T000000Z", ["cp-0"]]);
    await backup?.fetchArchive("cp-0", at("files.tar"));
    expect(String((await readArchive(at("files.tar"))).get("/etc/ca.key"))).to.equal("the key");
    await expectRejection(open({ backup: folder }), "input");
    rmSync(join(folder, "backup.json.seal"));
    await expectRejection(open({ backup: folder, passphraseFile: "passphrase" }), "input");
  });

  it("is refused if the backup stack's snapshot was replaced [guard: fetch-wrong-stack-file]", async () => {
    const folder = await storeStackBackup(at("stack"), "2026-03-01", { snapshot: snapshotOf("1") });
    writeFileSync(join(folder, "snapshot.db"), snapshotOf("2"));
    await expectRejection(open({ backup: folder }), "input");
  });

  it("can be a policy's backup that was copied out of its store [guard: passphrase-for-policy-backup]", async () => {
    const { id } = await storeBackup(directoryStore(at("store")), "2026-03-01", {}, snapshotOf("1"));
    cpSync(at(`store/snapshots/${id}`), at("copy"), { recursive: true });
    for (const options of [{ backup: "copy" }, { snapshot: `store/snapshots/${id}` }, { backup: id, store: "store" }])
      expect((await open(options)).backup?.id).to.equal(id);
    writeFileSync(at("passphrase"), passphrase);
    await expectRejection(open({ backup: "copy", passphraseFile: "passphrase" }), "input");
    await expectRejection(open({ backup: "store" }), "input");
  });

  it("is the newest backup of either format by default", async () => {
    const store = { kind: "directory", path: at("store") } as const;
    const declared = { backups: at("stack"), backupPolicy: { store, recipients: [] } };
    await storeBackup(directoryStore(store.path), "2026-03-01", {}, snapshotOf("1"));
    await storeStackBackup(at("stack"), "2026-03-02", { snapshot: snapshotOf("2") });
    expect((await open({}, declared)).value).to.equal("2");
    await storeBackup(directoryStore(store.path), "2026-03-03", {}, snapshotOf("3"));
    expect((await open({}, declared)).value).to.equal("3");
    expect((await open({ at: "2026-03-02T00:00Z" }, declared)).value).to.equal("2");
    expect((await open({ snapshot: "plain.db", filesFrom: "20260302T000000Z" }, declared)).backup?.id).to.equal(
      "20260302T000000Z",
    );
  });

  it("has a warning if an old release may have backed up an emptied member", async () => {
    await storeStackBackup(at("stack"), "2026-03-01", { snapshot: snapshotOf("1"), fields: { revision: 9000 } });
    await storeStackBackup(at("stack"), "2026-03-02", { snapshot: snapshotOf("2") });
    expect((await open({ store: "stack" })).warnings?.join()).to.include("use 20260301T000000Z");
    await expectRejection(open({ store: "stack", at: "2026-03-01T12:00Z" }), "input");
  });

  it("needs a store for the latest backup", async () => {
    for (const store of [undefined, "missing", "s3://", "https://user:secret@127.0.0.1/bucket"])
      await expectRejection(open({ store }), "input");
  });
});
