import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { readIdentities } from "../../../src/runs/backup/identity";
import { newKey, useDirectory } from "../../backup/repository/stored-backups";
import { expectError } from "../../wording";

describe("--identity", () => {
  const directory = useDirectory();
  const read = (text: string) => {
    writeFileSync(join(directory(), "key.txt"), text);
    return readIdentities({ cwd: directory(), env: { QUORATE_AGE_IDENTITY_FILE: "key.txt" } }, {});
  };

  it("reads every key of a file with comments and Windows line ends, and none without a file", async () => {
    const [first, second] = [await newKey(), await newKey()];
    const text = `# public key: ${first.recipient}\r\n${first.identity}\r\n\r\n${second.identity}`;
    expect(read(text)).to.deep.equal([first.identity, second.identity]);
    expect(readIdentities({ cwd: directory(), env: {} }, {})).to.deep.equal([]);
  });

  it("says what a file contains instead of a key, and never quotes it", async () => {
    const { identity, recipient } = await newKey();
    for (const text of ["", recipient, "age-encryption.org/v1\n", "AGE-PLUGIN-YUBIKEY-1ABC", identity.slice(0, -1)])
      expectError(() => read(text), "input");
    expectError(() => readIdentities({ cwd: directory(), env: {} }, { identity }), "input");
  });
});
