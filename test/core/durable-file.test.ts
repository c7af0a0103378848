import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { replaceFile } from "../../src/core/durable-file";
import { skip } from "../skip";

describe("replaceFile", () => {
  it("leaves the old file intact when the disk fills up during the write", function () {
    if (process.getuid?.() !== 0) return skip(this, "only root can mount a file system");
    const directory = mkdtempSync(join(tmpdir(), "quorate-small-disk-"));
    try {
      execFileSync("mount", ["-t", "tmpfs", "-o", "size=64k", "none", directory], { stdio: "ignore" });
    } catch {
      rmSync(directory, { recursive: true });
      return skip(this, "could not mount a tmpfs");
    }
    try {
      const file = join(directory, "state.json");
      writeFileSync(file, "old");
      writeFileSync(join(directory, "other"), "x".repeat(40 * 1024));
      expect(() => replaceFile(file, "n".repeat(30_000), { backup: true })).to.throw(/ENOSPC/);
      expect(readFileSync(file, "utf8")).to.equal("old");
      expect(readdirSync(directory).sort()).to.deep.equal(["other", "state.json"]);
    } finally {
      execFileSync("umount", [directory]);
      rmSync(directory, { recursive: true });
    }
  });
});
