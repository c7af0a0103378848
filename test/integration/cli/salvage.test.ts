// Tests `quorate salvage` with the recorded files of a killed etcd member.

import { existsSync, readdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { Command } from "commander";
import { runCommandLine } from "../../../src/cli/program";
import { watchForChanges } from "../../../src/etcd-data/salvage/member-files";
import { openSnapshot, verifySnapshotHash } from "../../../src/etcd-data/snapshot";
import { runResultSchema } from "../../../src/reports/run-result";
import { BackedUpProject } from "../../cli/backup/backed-up-project";
import { TestContext } from "../../cli/test-context";
import { sortedEntries } from "../../etcd-data/key-spaces";
import { recordedMember, writeMember } from "../../etcd-data/salvage/crashed-member";
import { pageBytes, zeroed } from "../../etcd-data/salvage/damage";
import { useScratchDirectory } from "../../etcd-data/scratch-directory";
import { swap, WalWriter } from "../../etcd-data/wal/wal-files";
import { expectExit } from "../../real/lab/project";
import { expectError, expectWording } from "../../wording";

describe("quorate salvage", () => {
  const pathOf = useScratchDirectory();
  const member = recordedMember();
  const damaged = zeroed(member.database, 8 * pageBytes, 6 * pageBytes);

  async function run(...args: readonly string[]): Promise<TestContext> {
    const context = Object.assign(new TestContext(), { cwd: pathOf("."), env: {} });
    await runCommandLine(["salvage", ...args], context, new Command().exitOverride());
    return context;
  }

  it("writes a private snapshot with every key, and leaves the files as they were", async () => {
    const { databaseFile, walDirectory } = writeMember(pathOf("copy"), member, {
      database: damaged,
      backup: member.recentBackup,
    });
    const { code, out } = await run("copy", "--backup", "copy.db", "--output", "salvaged.db", "--stack", "prod");
    expect(code).to.equal(0);
    expectWording(out.replace(verifySnapshotHash(pathOf("salvaged.db")).sha256, "<hash>"));
    expect(statSync(pathOf("salvaged.db")).mode & 0o777).to.equal(0o600);
    const snapshot = openSnapshot(pathOf("salvaged.db"));
    expect(sortedEntries(snapshot.entries())).to.deep.equal(member.entries);
    snapshot.close();
    expect(readFileSync(databaseFile).equals(damaged)).to.equal(true);
    expect(readFileSync(`${walDirectory}/${member.walName}`).equals(member.wal)).to.equal(true);
    expect(readdirSync(pathOf("copy"), { recursive: true })).to.have.length(5);
  });

  it("lists what is lost or uncertain, exits with 2, and writes nothing without --output", async () => {
    writeMember(pathOf("copy"), member, { database: damaged, backup: member.oldBackup });
    const { code, out } = await run("copy/member", "--backup", "copy.db");
    expect(code).to.equal(2);
    expectWording(out);
    expect(readdirSync(pathOf("."))).to.deep.equal(["copy", "copy.db"]);
  });

  it("lists every doubtful key in JSON, and no value", async () => {
    writeMember(pathOf("copy"), member, { database: null, backup: member.oldBackup });
    const { out } = await run("copy", "--backup", "copy.db", "--json");
    const { exitCode, details, findings } = runResultSchema.parse(JSON.parse(out));
    expect(exitCode).to.equal(2);
    expect(details?.doubtfulKeys).to.have.length.above(100);
    expect(findings.map(({ kind }) => kind)).to.include.members(["salvage-lost-revisions", "salvage-doubtful-keys"]);
    expect(out).not.to.include("filler");
  });

  it("reads a separate WAL directory, and escapes control characters in keys", async () => {
    writeMember(pathOf("copy"), member, { database: null, wal: null });
    new WalWriter(100).add([swap("/a\u001b[2J\nb", 50, "value")]).save(pathOf("log"));
    const { out } = await run("copy", "--wal-dir", "log");
    expect(out).to.include("  /a\\u001b[2J\\u000ab\n");
  });

  it("finds the log next to `member`, where an archive has it", async () => {
    writeMember(pathOf("copy"), member, { database: null, wal: null });
    new WalWriter(100).add([swap("/from-the-log", 50, "value")]).save(pathOf("copy/wal"));
    expect((await run("copy")).out).to.include("/from-the-log");
  });

  it("does not offer to restore the few keys of a WAL, and lists Events last", async () => {
    writeMember(pathOf("copy"), member, { database: null, wal: null });
    const keys = ["/registry/events/kube-system/a", "/registry/secrets/shop/db"];
    new WalWriter(100).add(keys.map((key, index) => swap(key, 50 + index, "value"))).save(pathOf("log"));
    const { code, out } = await run("copy", "--wal-dir", "log", "--output", "few.db");
    expect(code).to.equal(2);
    expectWording(out.replace(verifySnapshotHash(pathOf("few.db")).sha256, "<hash>"));
    expect(out).not.to.contain("To restore it");
  });

  it("decrypts the newest backup from the stack's store, and needs the key for that", async () => {
    writeMember(pathOf("copy"), member, { database: null, backup: member.recentBackup });
    const project = await BackedUpProject.create();
    try {
      const id = await project.store(1, pathOf("copy.db"), {});
      const args = ["salvage", pathOf("copy"), "--backup", "latest", "--stack", "prod", "--json"];
      expect(JSON.parse(expectExit(await project.run(...args), 1)).error.code).to.equal("input");
      const { details } = JSON.parse(expectExit(await project.run(...args, "--identity", project.identityFile), 0));
      expect(details).to.include({ backup: id, method: "replay-from-backup", revision: member.revision });
    } finally {
      project.remove();
    }
  });

  it("notices a database that changes while it is read [guard: salvage-changing-files]", () => {
    writeMember(pathOf("copy"), member, {});
    const databaseFile = pathOf("copy/member/snap/db");
    const check = watchForChanges({ databaseFile, walDirectory: pathOf("copy/member/wal") });
    check();
    writeFileSync(databaseFile, "more", { flag: "a" });
    expectError(check, "input");
  });

  const refusals: Readonly<Record<string, readonly string[]>> = {
    "a missing directory": ["none", "--output", "out.db"],
    "a file instead of the directory": ["copy/member/snap/db", "--output", "out.db"],
    "a directory without etcd's files": ["copy/member/snap", "--output", "out.db"],
    "a WAL directory without WAL files": ["copy", "--wal-dir", "copy", "--output", "out.db"],
    "an existing output [guard: salvage-over-existing-file]": ["copy", "--output", "copy.db"],
    "an output inside the data directory, also through a link [guard: salvage-into-data-directory]": [
      "copy",
      "--output",
      "link/out.db",
    ],
    "an output in a missing directory": ["copy", "--output", "none/out.db"],
    "a missing backup": ["copy", "--backup", "none.db", "--output", "out.db"],
    "a damaged backup": ["copy", "--backup", "damaged.db", "--output", "out.db"],
    "--keep-missing without a backup": ["copy", "--keep-missing", "--output", "out.db"],
  };
  for (const [title, args] of Object.entries(refusals))
    it(`refuses ${title}`, async () => {
      writeMember(pathOf("copy"), member, { backup: member.oldBackup });
      symlinkSync(pathOf("copy/member"), pathOf("link"));
      writeFileSync(pathOf("damaged.db"), zeroed(member.oldBackup, member.oldBackup.length - 8, 8));
      const { code, err } = await run(...args);
      expect(code).to.equal(1);
      expectWording(err);
      expect([pathOf("out.db"), pathOf("link/out.db")].filter(existsSync)).to.deep.equal([]);
      expect(readFileSync(pathOf("copy.db")).equals(member.oldBackup)).to.equal(true);
    });
});
