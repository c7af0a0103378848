// Runs the steps that retry, or that run two commands at once, in a real shell with a fake etcdctl.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { resolveMember } from "../../../../src/etcd/settings";
import type { EtcdStep } from "../../../../src/etcd/steps";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { declare, id } from "../../../etcd/plan/builders";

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

    /** What a member does for `endpoint status`, and for `endpoint hashkv --rev $rev`. */
    interface Member {
      readonly status?: string;
      readonly hash: string;
    }
    const status = (revision: number | string, isLearner = false) =>
      `echo '"Revision" :' ${revision}; echo '"IsLearner" : ${isLearner}'`;
    const hash = (value: number | string, compacted = -1) =>
      `echo '[{"HashKV":{"header":{"revision":'$((rev ? $$ : 7))'},"hash":'${value}',"compact_revision":${compacted}}}]'`;
    const fails = (message: string) => `echo 'Error: ${message}' >&2; exit 1`;
    const timesOut = fails("context deadline exceeded");
    /** A hash that takes this long. Without a flag, etcdctl gives up after 5 s. */
    const slowHash = (seconds: number) =>
      `limit=$(echo "$*" | sed -n 's/.*--command-timeout=\\([0-9]*\\)s.*/\\1/p'); [ "\${limit:-5}" -ge ${seconds} ] || { ${timesOut}; }; ${hash(11)}`;

    /** Promotes a learner. `scans` has the requested revision of each hash, sorted by member. */
    function promote(own: Member, promoted: Member, more = {}) {
      const log = join(directory, "scans");
      writeFileSync(log, "");
      const answer = (name: string, member: Member) =>
        `case "$*" in *status*) ${member.status ?? status(7)} ;; *hashkv*) echo "${name} $rev" >>${log}; ${member.hash} ;; esac`;
      const result = run(
        { kind: "etcdPromoteMember", memberId: id(1), promotedClientUrl: "https://promoted:2379", ...more },
        `rev=$(echo "$*" | sed -n 's/.*--rev \\([0-9]*\\).*/\\1/p')
case "$*" in *//promoted*) ${answer("new", promoted)} ;; *) ${answer("own", own)} ;; esac`,
        60,
      );
      return { ...result, scans: readFileSync(log, "utf8").split("\n").filter(Boolean).sort() };
    }

    it("compare the hashes of both members at one revision [guard: promoted-voter-has-other-hash]", () => {
      const equal = promote({ hash: hash(11) }, { hash: hash(11) });
      expect(equal).to.include({ status: 0, stdout: "equal hashes at revision 7\n" });
      const { status, stderr } = promote({ hash: hash(11) }, { hash: hash(12) });
      expect(status).to.equal(1);
      expect(stderr).to.contain("7 -1 11, 7 -1 12");
    });

    it("hash each member once if a hash is slow, and allow more time for a larger database", () => {
      for (const [seconds, more] of [
        [6, {}],
        [600, { databaseBytes: 8e9 }],
      ] as const) {
        const result = promote({ hash: slowHash(seconds) }, { hash: slowHash(seconds) }, more);
        expect(result).to.deep.include({ status: 0, scans: ["new 7", "own 7"] });
      }
    });

    it("hash each member once while clients write, after the new one has become a voter and caught up", () => {
      const polls = `echo >>${directory}/polls; n=$(wc -l <${directory}/polls)`;
      const promoted = `${polls}; if [ $n = 1 ]; then ${status(1, true)}; else ${status("$((n * 30))")}; fi`;
      const result = promote({ status: status(100), hash: hash("$rev") }, { status: promoted, hash: hash("$rev") });
      expect(result).to.deep.include({ status: 0, scans: ["new 100", "own 100"] });
      expect(readFileSync(join(directory, "polls"), "utf8")).to.have.length(4);
    });

    it("hash the newest revision if it is the one of the last compaction", () => {
      const compacted = fails("etcdserver: mvcc: required revision has been compacted");
      const member = { hash: `[ $rev = 0 ] || { ${compacted}; }; ${hash(11, 7)}` };
      expect(promote(member, member)).to.include({ status: 0, stdout: "equal hashes at revision 7\n" });
    });

    it("fail if the hashes could not be compared [guard: promoted-voter-not-compared]", () => {
      const sound = { hash: hash(11) };
      for (const [own, promoted, scanCount] of [
        [sound, { hash: timesOut }, 2],
        [{ hash: timesOut }, { hash: timesOut }, 2],
        [{ hash: "exit 1" }, { hash: "exit 1" }, 6],
        [sound, { hash: hash(11, 5) }, 6],
        [sound, { ...sound, status: status(6) }, 0],
      ] as const) {
        const { status, stderr, scans } = promote(own, promoted);
        expect([status, scans.length], stderr).to.deep.equal([1, scanCount]);
        expect(stderr).to.contain("could not be compared");
      }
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
