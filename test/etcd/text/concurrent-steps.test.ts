// Runs the steps that retry, or that run two commands at once, in a real shell with a fake etcdctl.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { resolveMember } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { declare, id } from "../plan/builders";

for (const shell of ["dash", "bash"])
  describe(`etcd steps in ${shell}`, () => {
    let directory: string;
    beforeEach(() => {
      directory = mkdtempSync(join(tmpdir(), "quorate-steps-"));
    });
    afterEach(() => rmSync(directory, { recursive: true, force: true }));

    /** Runs a step with `tool` as etcdctl. The clock does not wait, and advances by `secondsPerAttempt` with each attempt. */
    function run(step: object, tool: string, secondsPerAttempt = 1) {
      const command = [join(directory, "etcdctl")];
      writeFileSync(join(directory, "etcdctl"), `#!/bin/sh\necho >> ${directory}/calls\n${tool}\n`, { mode: 0o755 });
      const { uid, gid } = userInfo();
      const declared = { dataDirectory: join(directory, "data"), owner: `${uid}:${gid}`, client: { command } };
      const at = resolveMember(declare(1, "systemd", declared), "cp-0");
      const text = renderEtcdStep({ node: "cp-0", reason: "test", subject: "cp-1", at, ...step } as EtcdStep);
      const clock = `sleep() { :; }\ndate() { echo $((attempts * ${secondsPerAttempt})); }`;
      return spawnSync(shell, ["-c", `${clock}\n${text}`], { encoding: "utf8" });
    }

    const promote = (own: string, promoted: string) =>
      run(
        { kind: "etcdPromoteMember", memberId: id(1), promotedClientUrl: "https://promoted:2379" },
        `case "$*" in *//promoted*) ${promoted} ;; *hashkv*) ${own} ;; esac`,
      );
    const hash = (revision: number, value: number) =>
      `echo '[{"HashKV":{"header":{"revision":${revision}},"hash":${value},"compact_revision":-1}}]'`;

    it("compare the hashes of both members at one revision [guard: promoted-voter-has-other-hash]", () => {
      expect(promote(hash(7, 11), hash(7, 11))).to.include({ status: 0, stdout: "equal hashes at revision 7\n" });
      const { status, stderr } = promote(hash(7, 11), hash(7, 12));
      expect(status).to.equal(1);
      expect(stderr).to.contain("7 -1 11, 7 -1 12");
    });

    it("do not report equal hashes if only one member responds, or at different revisions", () => {
      for (const [own, promoted] of [
        [hash(7, 11), "exit 1"],
        ["exit 1", hash(7, 11)],
        [hash(7, 11), hash(8, 11)],
      ] as const)
        expect(promote(own, promoted).stdout).to.match(/^could not compare/);
    });

    it("retry until both the attempts and the time are used up, and report the last error", () => {
      const remove = { kind: "etcdRemoveMember", memberId: id(1), memberName: "cp-1" };
      const { status, stderr } = run(remove, "echo unhealthy cluster; exit 1", 60);
      expect([status, stderr]).to.deep.equal([1, "unhealthy cluster\n"]);
      expect(readFileSync(join(directory, "calls"), "utf8")).to.have.length(12);
      rmSync(join(directory, "calls"));
      expect(run(remove, `[ "$(wc -l < ${directory}/calls)" -gt 20 ]`, 0).status).to.equal(0);
    });

    it("install restored data only if the restore succeeds and the checksum matches [guard: install-failed-restore, restore-snapshot-wrong-checksum]", () => {
      const path = join(directory, "snapshot.db");
      writeFileSync(path, "snapshot");
      const sha256 = createHash("sha256").update("snapshot").digest("hex");
      const step = { kind: "etcdRestoreSnapshot", path, databaseBytes: 8, token: "t", initialCluster: [] };
      const restore = (sum: string, exitCode: number) =>
        run({ ...step, sha256: sum, fileTool: "etcdctl" }, `mkdir -p data/member/wal; exit ${exitCode}`).status;
      expect(restore(sha256, 3)).to.equal(3);
      expect(existsSync(join(directory, "data/member"))).to.equal(false);
      expect(restore("0".repeat(64), 0)).to.equal(65);
      expect(readdirSync(join(directory, "data"))).to.deep.equal([]);
      expect(restore(sha256, 0)).to.equal(0);
      expect(readdirSync(join(directory, "data"))).to.deep.equal(["member"]);
    });
  });
