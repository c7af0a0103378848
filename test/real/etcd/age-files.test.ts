// Backups open with the real age and gunzip programs, and Quorate opens what they write.

import { execFileSync } from "node:child_process";
import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { expect } from "chai";
import { seal, unseal } from "../../../src/backup/repository/envelope";
import { readIdentities } from "../../../src/runs/backup/identity";
import { useDirectory } from "../../backup/repository/stored-backups";
import { streamOf } from "../../backup/stores/store-contract";
import { installBackupTool } from "../lab/binaries";
import { labOrSkip, openTimeoutMs } from "../lab/lab";

describe("the envelope and the age program", () => {
  const directory = useDirectory();
  let programs: string;
  before(async function () {
    this.timeout(openTimeoutMs);
    programs = join(labOrSkip(this, await installBackupTool("age")).directory, "bin");
  });
  const shell = (command: string, input?: Buffer) => {
    const env = { PATH: `${programs}:${process.env.PATH}` };
    const options = { cwd: directory(), env, input, maxBuffer: 2 ** 26, stdio: "pipe" } as const;
    return execFileSync("bash", ["-o", "pipefail", "-c", command], options);
  };

  for (const keygen of ["age-keygen", "age-keygen -pq"]) {
    it(`open each other's files with a key from ${keygen}`, async () => {
      const recipient = String(shell(`${keygen} -o key.txt && age-keygen -y key.txt`)).trim();
      const identities = readIdentities({ cwd: directory(), env: {} }, { identity: "key.txt" });
      for (const plain of [0, 1, 65_536, 20_000_000].map((bytes) => randomBytes(bytes))) {
        const ours = await buffer(seal(streamOf(plain), [recipient]));
        expect(shell("age --decrypt -i key.txt | gunzip", ours).equals(plain)).to.equal(true);
        const theirs = shell(`gzip | age -r ${recipient}`, plain);
        expect((await buffer(unseal(streamOf(theirs), "db.gz.age", identities))).equals(plain)).to.equal(true);
      }
    });
  }
});
