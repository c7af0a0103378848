// Tests which of a backup stack's backups are accepted with a passphrase.

import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { authenticate, backupAt } from "../../../src/backup/repository/node-backups";
import { CommandConsents } from "../../../src/core/consent";
import { givenKinds } from "../../consents";
import { expectRejection } from "../../wording";
import { storeStackBackup, useDirectory } from "./stored-backups";

const consents = new CommandConsents(givenKinds("unsealed-backup"));
const passphrase = "correct horse battery";

describe("the record of a backup stack's backup", function () {
  // Deriving a key from a passphrase is meant to be slow.
  this.timeout(60_000);
  const directory = useDirectory();
  const store = (secret?: string) => storeStackBackup(directory(), "2026-11-21", { passphrase: secret });
  const open = async (folder: string, secrets: object) =>
    (await authenticate(await backupAt(folder), { identities: [], ...secrets })).record.revision;

  it("is refused if it is not encrypted, because it may have replaced the encrypted one [guard: stack-backup-unencrypted]", async () => {
    const folder = await store();
    await expectRejection(open(folder, { passphrase, consents }), "input");
    expect(await open(folder, {})).to.equal(7);
  });

  it("is refused once it is modified, or with another passphrase [guard: stack-backup-wrong-seal]", async () => {
    const folder = await store(passphrase);
    expect(await open(folder, { passphrase })).to.equal(7);
    await expectRejection(open(folder, { passphrase: "another passphrase" }), "input");
    const file = join(folder, "backup.json");
    writeFileSync(file, readFileSync(file, "utf8").replace('"revision":7', '"revision":8'));
    await expectRejection(open(folder, { passphrase }), "input");
  });

  it("is accepted without a seal, as the first release wrote it, only with consent [guard: stack-backup-without-seal]", async () => {
    const folder = await store(passphrase);
    rmSync(join(folder, "backup.json.seal"));
    await expectRejection(open(folder, { passphrase }), "input");
    expect(await open(folder, { passphrase, consents })).to.equal(7);
  });
});
