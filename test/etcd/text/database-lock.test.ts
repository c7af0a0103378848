// Runs the probe's data section on a stopped member. The tool that reads the database waits forever if etcd locks the file first.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { etcdSections } from "../../../src/etcd/probe/script";
import { declare } from "../plan/builders";

describe("the check of a stopped member's database", () => {
  it("keeps an etcd that starts meanwhile from locking the file before the tool", () => {
    const root = mkdtempSync(join(tmpdir(), "quorate-database-lock-"));
    try {
      const dataDirectory = join(root, "etcd");
      for (const part of ["wal", "snap"]) mkdirSync(join(dataDirectory, "member", part), { recursive: true });
      for (const file of ["wal/0.wal", "snap/db"]) writeFileSync(join(dataDirectory, "member", file), "data");
      const command = [join(root, "tool")];
      // The first flock stands for etcd, and the second for the tool's own lock.
      const tool = `#!/bin/sh
! flock -x -n "$3" true && flock -s -n "$3" echo '{"hash":1,"revision":7,"totalKey":5,"totalSize":9}'`;
      writeFileSync(join(root, "tool"), tool, { mode: 0o755 });
      const etcd = declare(1, "systemd", { dataDirectory, client: { command, fileCommand: command } });
      const sections = etcdSections({ etcd, manifestDirectory: root, archiveDirectory: root, nodes: {} }, "cp-0");
      const input = sections.find(({ name }) => name === "etcd-data")?.text;
      const { status, stdout, stderr } = spawnSync("sh", ["-s"], { input, encoding: "utf8" });
      const { offline } = parseMemberData({ stdout, stderr, exitCode: status ?? undefined, timedOut: false });
      expect(offline?.revision).to.equal(7);
    } finally {
      rmSync(root, { recursive: true });
    }
  });
});
