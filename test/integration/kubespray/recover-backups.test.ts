// recover.sh checks the snapshot and the certificate backup before it runs a playbook.

import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { recoveryOf } from "../../kubespray/derived-situation";
import { runRecover } from "../../kubespray/run-recover";
import { writeFiles } from "../../kubespray/source-cases";
import { expectWording } from "../../wording";

describe("recover.sh with a backup", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "quorate-recover-"));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  const recover = (situation: string) => runRecover(folder, situation);

  it("refuses to start if the snapshot is missing [guard: recover-missing-snapshot]", async () => {
    const { code, error, calls } = await recover("lost-quorum-etcd-3.5-snapshot");
    expect(code).to.equal(1);
    expect(error).to.contain("/backup/etcd.db").and.to.contain("missing or empty");
    expectWording(error);
    expect(calls).to.deep.equal([]);
  });

  /** Points the script at a temporary directory instead of /backup. */
  function moveBackup(situation: string): string {
    writeFiles(join(folder, "out"), recoveryOf(situation).files);
    const script = join(folder, "out", "recover.sh");
    const backup = join(folder, "backup");
    mkdirSync(backup);
    writeFileSync(script, readFileSync(script, "utf8").replaceAll("/backup/", `${backup}/`));
    return backup;
  }

  function snapshotOf(data: Buffer): Buffer {
    return Buffer.concat([data, createHash("sha256").update(data).digest()]);
  }

  it("refuses a truncated snapshot, and accepts a complete one [guard: recover-corrupt-snapshot]", async () => {
    const situation = "lost-quorum-etcd-3.5-snapshot";
    const backup = moveBackup(situation);
    const complete = snapshotOf(Buffer.alloc(8192, "a page"));
    for (const truncated of [complete.subarray(0, 5000), complete.subarray(0, -32), Buffer.from("no snapshot")]) {
      writeFileSync(join(backup, "etcd.db"), truncated);
      const { code, error, calls } = await recover(situation);
      expect(code).to.equal(1);
      expect(error).to.contain(join(backup, "etcd.db"));
      expectWording(error);
      expect(calls).to.deep.equal([]);
    }
    writeFileSync(join(backup, "etcd.db"), complete);
    const { code, error, calls } = await recover(situation);
    expect(code, error).to.equal(0);
    expect(calls).to.have.length(3);
  });

  it("refuses a certificate backup that is missing or unreadable [guard: recover-unreadable-pki]", async () => {
    const situation = "all-etcd-lost-with-snapshot-and-pki";
    const backup = moveBackup(situation);
    const pki = join(backup, "pki.tar.gz");
    writeFileSync(join(backup, "etcd.db"), snapshotOf(Buffer.from("data")));
    const expectRefused = async (): Promise<void> => {
      const { code, error, calls } = await recover(situation);
      expect(code).to.equal(1);
      expect(calls).to.deep.equal([]);
      expect(error).to.contain(pki);
      expectWording(error);
    };
    await expectRefused();
    writeFileSync(pki, "Salted__and so on");
    await expectRefused();
    // The preflight checks the content: see scripts/inspect.test.ts and test/kubespray/scripts/assessments.ts.
    execFileSync("tar", ["-czf", pki, "-C", backup, "etcd.db"]);
    const { code, error } = await recover(situation);
    expect(code, error).to.equal(0);
  });
});
