// Opens the backups that the releases wrote, as `quorate restore` does. test/real/lab/restore-released.test.ts restores the real ones.

import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { readArchive } from "../../src/backup/repository/file-archive";
import { fetchPart, readNodeFiles } from "../../src/backup/repository/node-backups";
import { findBackup } from "../../src/backup/repository/open-data";
import { verifySnapshotHash } from "../../src/etcd-data/snapshot";
import { openSnapshotData } from "../../src/runs/restore/source";
import { useDirectory } from "../backup/repository/stored-backups";
import { TestContext } from "../cli/test-context";
import { releasedPassphrase, releasedStores, releases, releasesDirectory } from "./site";

describe("the source of a restore", () => {
  const directory = useDirectory();

  for (const release of releases) {
    it(`can be the backup that ${release} wrote, up to its placeholder snapshot`, async () => {
      const secrets = { identities: [], passphrase: releasedPassphrase, isUnsealed: release === "2c9218c" };
      const places = async () => ({ directory: join(releasesDirectory, release, "site/backups") });
      const { backup } = await findBackup({ kind: "latest" }, { secrets, places });
      const snapshot = join(directory(), "snapshot.db");
      await fetchPart(backup, undefined, secrets, snapshot);
      expect(statSync(snapshot).size).to.equal(backup.record.files.find(({ role }) => role === "snapshot")?.bytes);
      expect((await readNodeFiles(backup, secrets)).get("cp-0")?.size).to.be.above(0);
    });
  }

  for (const { release, format, path, isUnsealed } of releasedStores) {
    it(`can be a ${format}'s backup that ${release} wrote`, async () => {
      const context = Object.assign(new TestContext(), { cwd: directory(), env: {} });
      writeFileSync(join(directory(), "passphrase"), releasedPassphrase);
      const passphraseFile = format === "stack" ? "passphrase" : undefined;
      const options = { files: "missing", store: path, passphraseFile, unsealed: isUnsealed } as const;
      const data = await openSnapshotData({ context, options, directory: directory() }, { kind: "latest" });
      const value = String(data.keys.get("/fixture")?.value);
      data.keys.close();
      expect([value, verifySnapshotHash(data.file).sha256]).to.deep.equal(["from the backup", data.sha256]);
      const archive = join(directory(), "files.tar");
      await data.backup?.fetchArchive(data.backup.nodes[0], archive);
      expect(String((await readArchive(archive)).get("/tmp/site/pki/ca.key"))).to.equal("a placeholder\n");
    });
  }
});
