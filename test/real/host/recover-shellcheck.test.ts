// Every golden recover.sh is clean under shellcheck.

import { spawnSync } from "node:child_process";
import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";

describe("recover.sh", () => {
  it("is clean under shellcheck", function () {
    this.timeout(120_000);
    const golden = join(__dirname, "../../kubespray/golden");
    const scripts = readdirSync(golden)
      .map((name) => join(golden, name, "recover.sh"))
      .filter(existsSync);
    const { error, status, stdout } = spawnSync("shellcheck", scripts, { encoding: "utf8" });
    if (error !== undefined) {
      console.log("    skipped: shellcheck is not on PATH");
      return this.skip();
    }
    expect(status, stdout).to.equal(0);
  });
});
