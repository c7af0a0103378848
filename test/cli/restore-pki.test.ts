// Tests which backups `quorate restore-pki` accepts. --preview-only contacts no node; the restore itself is tested in the lab.

import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { Command } from "commander";
import type { BackupRecord } from "../../src/backup/backup";
import { localBackupStore } from "../../src/backup/repository/local-backup-store";
import { register } from "../../src/cli/restore-pki";
import { expectWording } from "../wording";
import { TestContext } from "./test-context";

const passphrase = "correct horse battery";
const record: BackupRecord = {
  version: 1,
  takenAt: "2026-11-21T10:15:00.000Z",
  clusterId: "cluster",
  revision: 7,
  isEncrypted: true,
  files: [
    {
      name: "pki-cp-0.tar.gz.enc",
      role: "pki",
      node: "cp-0",
      sha256: "a".repeat(64),
      dataSha256: "b".repeat(64),
      bytes: 1,
    },
  ],
  missingNodes: [],
};

describe("quorate restore-pki", function () {
  // Deriving a key from a passphrase is meant to be slow.
  this.timeout(5 * 60_000);
  let root: string;
  let answer: string;

  const store = async (stored: BackupRecord, secret: string | undefined) => {
    const draft = await localBackupStore(join(root, "backups")).begin();
    return draft.store(stored, secret);
  };
  const restore = async (folder: string, ...more: readonly string[]): Promise<void> => {
    const program = new Command().exitOverride();
    register(program, new TestContext());
    const words = ["restore-pki", "--preview-only", "-n", "cp-0=root@10.0.0.1", "--backup", folder, ...more];
    const { write } = process.stdout;
    process.stdout.write = () => true;
    try {
      await program.parseAsync(words, { from: "user" });
    } finally {
      process.stdout.write = write;
    }
  };

  const expectRefusal = async (folder: string, ...more: readonly string[]): Promise<void> => {
    const error = await restore(folder, ...more).then(
      () => expect.fail("the backup was accepted"),
      (thrown: Error) => thrown,
    );
    expect(error).to.have.property("code", "input");
    expectWording(error.message.replace(folder, "<backup>"));
  };

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-restore-"));
    answer = join(root, "answer");
    writeFileSync(answer, `${passphrase}\n`);
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("accepts a backup whose record was sealed with the passphrase", async () => {
    await restore(await store(record, passphrase), "--passphrase-file", answer);
  });

  it("finds the latest backup in --store without a project, and checks its seal", async () => {
    await store(record, passphrase);
    const words = ["--store", join(root, "backups"), "--passphrase-file", answer];
    await restore("latest", ...words);
    await store({ ...record, takenAt: "2026-11-22T10:15:00.000Z" }, "another passphrase");
    await expectRefusal("latest", ...words);
  });

  it("refuses an unencrypted backup when a passphrase is given, because it may have replaced the encrypted one [guard: restore-pki-unencrypted-backup]", async () => {
    const plain = await store({ ...record, isEncrypted: false }, undefined);
    await expectRefusal(plain, "--passphrase-file", answer);
    await expectRefusal(plain, "--passphrase-file", answer, "--unsealed");
    await restore(plain);
  });

  it("refuses a record that was modified, or sealed with another passphrase [guard: restore-pki-wrong-seal]", async () => {
    const changed = await store(record, passphrase);
    const file = join(changed, "backup.json");
    writeFileSync(file, readFileSync(file, "utf8").replace("b".repeat(64), "c".repeat(64)));
    const forged = await store(record, "another passphrase");
    for (const folder of [changed, forged]) await expectRefusal(folder, "--passphrase-file", answer);
  });

  it("accepts an encrypted backup without a seal, as older versions wrote, only with --unsealed [guard: restore-pki-without-seal]", async () => {
    const folder = await store(record, passphrase);
    rmSync(join(folder, "backup.json.seal"));
    await expectRefusal(folder, "--passphrase-file", answer);
    await restore(folder, "--passphrase-file", answer, "--unsealed");
  });

  it("refuses a damaged archive before it contacts the node", async () => {
    const file = { ...record.files[0], name: "pki-cp-0.tar.gz" };
    const folder = await store({ ...record, isEncrypted: false, files: [file] }, undefined);
    writeFileSync(join(folder, file.name), gzipSync("x"));
    writeFileSync(join(root, "ssh"), '#!/bin/sh\n: >"$0.called"\nexit 1\n', { mode: 0o700 });
    const program = new Command().exitOverride();
    register(program, new TestContext());
    const { PATH } = process.env;
    process.env.PATH = root;
    const error = await program
      .parseAsync(["restore-pki", "-n", "cp-0=root@cp-0.invalid", "--backup", folder], { from: "user" })
      .catch((thrown) => thrown);
    process.env.PATH = PATH;
    expect(existsSync(join(root, "ssh.called")), "ssh was called").to.equal(false);
    expect(error.code).to.equal("input");
    expect(error.message).to.contain("does not match its recorded checksum");
  });

  for (const [known, condition] of [
    [{}, "the backup does not record the nodes' CAs"],
    [{ authorities: { "/etc/kubernetes/pki/ca.crt": [] as string[] } }, "the nodes had different CAs"],
  ] as const)
    it(`requires --from to replace the CAs when ${condition} [guard: restore-pki-unshared-cas]`, async () => {
      const files = record.files.flatMap((file) => [file, { ...file, node: "cp-1", name: "pki-cp-1.tar.gz.enc" }]);
      const folder = await store({ ...record, files, ...known }, passphrase);
      await expectRefusal(folder, "--replace-authorities");
      await restore(folder, "--replace-authorities", "--from", "cp-1");
    });
});
