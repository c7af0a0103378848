// Opens the backups that the releases wrote, as `quorate restore` does. test/real/lab/restore-released.test.ts restores the real ones.

import { readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { verifyJournal } from "../../../src/backup/journal/verify";
import { listPolicyBackups } from "../../../src/backup/repository";
import { readArchive } from "../../../src/backup/repository/file-archive";
import { fetchPart, readNodeFiles } from "../../../src/backup/repository/node-backups";
import { type DataRequest, findBackup, openData } from "../../../src/backup/repository/open-data";
import { openStore } from "../../../src/backup/repository/open-store";
import { CommandConsents } from "../../../src/core/consent";
import { verifySnapshotHash } from "../../../src/etcd-data/snapshot";
import { openSnapshotData } from "../../../src/runs/restore/source";
import { leaseTimesIn } from "../../backup/journal/fixtures";
import { useDirectory } from "../../backup/repository/stored-backups";
import { TestContext } from "../../cli/test-context";
import { releasedPassphrase, releasedStores, releasesDirectory, releasesWith } from "../../compat/site";
import { givenKinds } from "../../consents";

describe("the source of a restore", () => {
  const directory = useDirectory();
  // The first release sealed no backup.
  const consents = new CommandConsents(givenKinds("unsealed-backup"));

  for (const release of releasesWith("site/backups")) {
    it(`can be the backup that ${release} wrote, up to its placeholder snapshot`, async () => {
      const secrets = { identities: [], passphrase: releasedPassphrase, consents };
      const places = async () => ({ directory: join(releasesDirectory, release, "site/backups") });
      const { backup } = await findBackup({ kind: "latest" }, { secrets, places });
      const snapshot = join(directory(), "snapshot.db");
      await fetchPart(backup, undefined, secrets, snapshot);
      expect(statSync(snapshot).size).to.equal(backup.record.files.find(({ role }) => role === "snapshot")?.bytes);
      expect((await readNodeFiles(backup, secrets)).get("cp-0")?.size).to.be.above(0);
    });
  }

  for (const { release, format, path } of releasedStores) {
    it(`can be a ${format}'s backup that ${release} wrote`, async () => {
      const context = Object.assign(new TestContext(), { cwd: directory(), env: {} });
      writeFileSync(join(directory(), "passphrase"), releasedPassphrase);
      const passphraseFile = format === "stack" ? "passphrase" : undefined;
      const options = { files: "missing", store: path, passphraseFile, consents } as const;
      const data = await openSnapshotData({ context, options, directory: directory() }, { kind: "latest" });
      const value = String(data.keys.get("/fixture")?.value);
      data.keys.close();
      expect([value, verifySnapshotHash(data.file).sha256]).to.deep.equal(["from the backup", data.sha256]);
      const archive = join(directory(), "files.tar");
      await data.backup?.fetchArchive(data.backup.nodes[0], archive);
      expect(String((await readArchive(archive)).get("/tmp/site/pki/ca.key"))).to.equal("a placeholder\n");
    });
  }

  it("can be a journal without lease times, as 0.4.0 wrote it, whose keys then do not expire", async () => {
    const context = Object.assign(new TestContext(), { cwd: directory(), env: {} });
    const options = { files: "missing", store: join(releasesDirectory, "0.4.0/real-backups/leases") } as const;
    const data = await openSnapshotData({ context, options, directory: directory() }, { kind: "latest" });
    data.keys.close();
    expect(leaseTimesIn(data.file)).to.deep.equal({
      "/in-backup": 7200,
      "/in-journal": 3_153_600_000,
      "/registry/masterleases/10.0.0.10": 60,
    });
    expect(data.warnings?.join()).to.contain("1 key is unknown (/in-journal)");
  });

  for (const release of releasesWith("real-backups/stream")) {
    it(`can be the encrypted backup and the journal that ${release} wrote`, async () => {
      const path = join(releasesDirectory, release, "real-backups/stream");
      const secrets = { identities: [readFileSync(`${path}-key.txt`, "utf8").trim()] };
      const store = openStore({ kind: "directory", path }, {});
      const { records } = await listPolicyBackups(store);
      const valueAt = async (request: DataRequest) => {
        const data = await openData(request, { secrets, places: async () => ({ store }) });
        const value = String(data.keys.get("/fixture")?.value);
        data.close();
        return value;
      };
      expect(await valueAt({ kind: "backup", id: records[0].id })).to.equal("from the backup");
      expect(await valueAt({ kind: "latest" })).to.equal("from the journal");
      const { isGood, summary } = await verifyJournal(store, records, secrets.identities, true);
      expect(isGood, summary).to.equal(true);
    });
  }
});
