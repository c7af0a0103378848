// Checks that a run with a time limit starts no build that would end after the limit.

import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { setTimeLimit } from "../../runner/time-limit";
import { buildRelease } from "./kubeadm-releases";

describe("a kubeadm lab that is not cached", function () {
  this.timeout(60_000);
  const environment = process.env;
  afterEach(() => {
    process.env = environment;
  });

  it("is skipped, and nothing is built, if the build would end after the run's time limit", async () => {
    const cache = mkdtempSync(join(tmpdir(), "quorate-cold-cache-"));
    try {
      process.env = { ...environment, XDG_CACHE_HOME: cache };
      setTimeLimit(Date.now() + 10 * 60_000);
      expect(await buildRelease("1.37"))
        .to.have.property("reason")
        .that.contains("no time to build");
      expect(readdirSync(cache)).not.to.include("quorate");
    } finally {
      rmSync(cache, { recursive: true, force: true });
    }
  });
});
