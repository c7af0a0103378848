// Checks which directories a recovery may replace, and that a failed write leaves nothing behind.

import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import type { Site } from "../../src/kubespray/inventory";
import { checkOutputDirectory, writeRecovery } from "../../src/kubespray/write/write-recovery";
import { useDirectory } from "../backup/repository/stored-backups";
import { expectError } from "../wording";

describe("a recovery directory", () => {
  const folder = useDirectory();

  it("is recognised by its marker, or by the heading that earlier releases wrote", () => {
    writeFileSync(join(folder(), "PROOF.md"), "# Other\n");
    expect(() => checkOutputDirectory(folder())).to.throw(folder());
    for (const text of ["# Any heading\n\n<!-- quorate:recovery -->\n", "# Proof of the recovery inventory\n"]) {
      writeFileSync(join(folder(), "PROOF.md"), text);
      expect(() => checkOutputDirectory(folder())).not.to.throw();
    }
  });

  it("is not replaced once its recovery has started [guard: recovery-over-existing-directory]", () => {
    writeFileSync(join(folder(), "PROOF.md"), "<!-- quorate:recovery -->\n");
    writeFileSync(join(folder(), "started"), "");
    expectError(() => writeRecovery(folder(), [], {} as Site), "input");
    expect(readdirSync(folder())).to.have.members(["PROOF.md", "started"]);
  });

  it("leaves no file behind if adding the decrypted copies fails", () => {
    const addFiles = (temporary: string) => {
      writeFileSync(join(temporary, "snapshot.db"), "part");
      throw new Error("disk full");
    };
    expect(() => writeRecovery(join(folder(), "out"), [], {} as Site, addFiles)).to.throw("disk full");
    expect(readdirSync(folder())).to.deep.equal([]);
  });
});
