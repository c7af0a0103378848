// Makes the etcd steps refuse, in a real shell on a temporary directory. etcd's tools are fake. Shell functions stand in for what needs
// root or time: a full disk, another user's link, signals and the clock.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { reservedDiskBytes } from "../../../../src/etcd/database-size";
import { resolveMember } from "../../../../src/etcd/settings";
import type { EtcdStep } from "../../../../src/etcd/steps";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { foreignLinks } from "../../../control-plane/text/scratch-node";
import { declare, id } from "../../../etcd/plan/builders";

const snapshot = "snapshot";
const sha256 = createHash("sha256").update(snapshot).digest("hex");

const tool = `#!/bin/sh
case "$*" in
*"snapshot restore"*) mkdir -p data/member/wal ;;
*"snapshot status"*) ! grep -q damaged snapshots/*.db.part && echo '{"revision":7}' ;;
*"endpoint status"*) echo '"DBSize" : 100' ;;
*defrag*) echo defragmented ;;
summary) echo "Process 'etcd'  running" ;;
esac`;

const etcdRuns = "exec 5<>disk/etcd/member/snap/db";
const spareBytes = (bytes: number) => `df() { echo ${reservedDiskBytes + bytes}; }`;

/** Signals and service commands are only printed. Each pause takes 20 s on the clock, and a wait that never ends exits with 99. */
const node = `${spareBytes(1000)}
kill() { echo kill "$@"; }
systemctl() { echo systemctl "$@"; }
clock=0
date() { echo "$clock"; }
sleep() { clock=$((clock + 20)); [ "$clock" -le 200 ] || exit 99; }`;

describe("the refusals of the etcd scripts", () => {
  let root: string;
  const inRoot = (path: string) => join(root, path);
  const remove = (path: string) => rmSync(inRoot(path), { recursive: true });

  function put(path: string, text: string): void {
    mkdirSync(dirname(inRoot(path)), { recursive: true, mode: 0o700 });
    writeFileSync(inRoot(path), text, { mode: 0o700 });
  }

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-refusals-"));
    put("tool", tool);
    put("disk/etcd/member/wal/0.wal", "log");
    put("disk/etcd/member/snap/db", "database");
    put("snapshots/abc-r1.db", snapshot);
    for (const name of ["manifests", "paused"]) mkdirSync(inRoot(name));
    symlinkSync("disk", inRoot("link"));
  });
  afterEach(() => remove("."));

  function render(step: object, declared: object = {}): string {
    const { uid, gid } = userInfo();
    const etcd = declare(1, "monit", {
      runner: { kind: "monit", monit: inRoot("tool") },
      client: { command: [inRoot("tool")], fileCommand: [inRoot("tool")] },
      dataDirectory: inRoot("disk/etcd"),
      archiveDirectory: inRoot("archive"),
      owner: `${uid}:${gid}`,
      ...declared,
    });
    const base = { node: "cp-0", reason: "test", subject: "cp-0", fileTool: "etcdutl", databaseBytes: 8 };
    return renderEtcdStep({ ...base, at: resolveMember(etcd, "cp-0"), ...step } as EtcdStep);
  }

  const run = (...lines: string[]) =>
    spawnSync("sh", ["-c", [node, ...lines].join("\n")], { cwd: root, input: snapshot, encoding: "utf8" });

  const contentsOf = (directory: string) =>
    readdirSync(directory, { recursive: true, encoding: "utf8" })
      .sort()
      .map((name) => join(directory, name))
      .map((path) => [path, lstatSync(path).isFile() && readFileSync(path, "utf8")]);

  /** Expects the script to stop with this message, and to change nothing in the directory `kept`. Returns its output. */
  function expectRefusal(lines: readonly string[], message: string, { exitCode = 65, kept = "." } = {}): string {
    const before = contentsOf(inRoot(kept));
    const { status, stdout, stderr } = run(...lines);
    expect(status, stderr).to.equal(exitCode);
    expect(contentsOf(inRoot(kept))).to.deep.equal(before);
    expect(stderr).to.contain(message);
    return stdout;
  }

  const archive = { kind: "etcdArchiveData" };
  const membership = { token: "t", initialCluster: [] };
  const restore = () => ({ kind: "etcdRestoreSnapshot", path: inRoot("snapshots/abc-r1.db"), sha256, ...membership });
  const copy = () => ({ kind: "etcdSaveSnapshot", path: inRoot("snapshots/abc-r7.db"), isOfFiles: true });
  const deliver = () => ({
    kind: "etcdDeliverSnapshot",
    path: inRoot("snapshots/abc-r7.db"),
    sha256,
    localFile: "a.db",
  });
  const place = () => ({ manifestDirectory: inRoot("manifests"), pausedDirectory: inRoot("paused") });

  it("let each step pass on a stopped member with enough space", () => {
    for (const step of [copy(), deliver(), archive, { ...restore(), path: deliver().path }])
      expect(run(render(step)), step.kind).to.include({ status: 0, stderr: "" });
  });

  for (const kind of ["monit", "systemd", "static-pod"])
    describe(`while etcd runs (${kind})`, () => {
      const expectRunning = (step: object) =>
        expectRefusal([etcdRuns, render(step, { runner: { kind } })], "etcd is running");

      it("do not archive its data [guard: archive-while-etcd-runs]", () => {
        expectRunning(archive);
      });

      it("do not copy its database [guard: copy-database-while-etcd-runs]", () => {
        expectRunning(copy());
      });

      it("do not restore, even if its log is gone [guard: restore-while-etcd-runs]", () => {
        remove("disk/etcd/member/wal");
        expectRunning(restore());
      });
    });

  it("do not restore over a member's data [guard: restore-over-existing-data]", () => {
    expectRefusal([render(restore())], "there is data");
  });

  it("do not restore over a database that has no log [guard: restore-over-partial-data]", () => {
    remove("disk/etcd/member/wal");
    expectRefusal([render(restore())], "../member", { exitCode: 1, kept: "disk/etcd/member" });
  });

  it("do not start a member that would form a new cluster [guard: start-etcd-without-data-or-membership]", () => {
    const step = { kind: "etcdStartMember", membershipPlace: { kind: "nowhere" }, ...membership };
    // The step removes drop-ins from /run and /etc.
    const lines = ['rm() { echo rm "$@"; }', render(step, { runner: { kind: "systemd" } })];
    expect(run(...lines).stdout).to.contain("systemctl restart");
    remove("disk/etcd/member/wal/0.wal");
    expect(expectRefusal(lines, "there is no data")).to.equal("");
  });

  it("do not start a member whose unit has lost its membership flags [guard: start-etcd-with-unwritten-membership]", () => {
    const membershipPlace = { kind: "inline", path: inRoot("unit"), addsState: false };
    const initialCluster = [{ name: "a", peerUrl: "https://a:2380" }];
    const step = { kind: "etcdStartMember", membershipPlace, token: "t", initialCluster };
    const lines = [render(step, { runner: { kind: "systemd", unit: "quorate-test-etcd" } })];
    put("unit", "ExecStart=/bin/etcd --initial-cluster old --initial-cluster-state new\n");
    expect(run(...lines).stdout).to.contain("systemctl restart");
    put("unit", "ExecStart=/bin/etcd\n");
    expect(expectRefusal(lines, "no longer has etcd's initial cluster")).to.equal("");
  });

  describe("in a place that another user controls", () => {
    const expectForeign = (step: object, path: string) =>
      expectRefusal([foreignLinks, render(step, { dataDirectory: inRoot(path) })], "owned by another user");

    function withLinkedMember(): string {
      mkdirSync(inRoot("disk/other"));
      symlinkSync(inRoot("paused"), inRoot("disk/other/member"));
      return "disk/other";
    }

    it("do not archive through a link [guard: archive-data-through-foreign-link]", () => {
      expectForeign(archive, "link/etcd");
    });

    it("do not restore through a link [guard: restore-through-foreign-link]", () => {
      expectForeign(restore(), "link/new");
      expectForeign(restore(), withLinkedMember());
    });

    it("do not create the member directory through a link [guard: member-directory-through-foreign-link]", () => {
      expectForeign({ kind: "etcdMakeMemberDirectory" }, "link/new");
      expectForeign({ kind: "etcdMakeMemberDirectory" }, withLinkedMember());
    });

    it("do not archive into a directory that changed after the first check [guard: archive-data-into-unsafe-directory]", () => {
      mkdirSync(inRoot("archive"), { mode: 0o700 });
      expectRefusal(['cd() { command cd "$@"; chmod 0777 .; }', render(archive)], "only root can write");
    });

    it("store nothing in a world-writable directory", () => {
      mkdirSync(inRoot("archive"));
      for (const step of [copy(), deliver(), archive, { kind: "etcdQuarantineData", memberId: id(7) }])
        expectRefusal(["chmod 0777 archive snapshots", render(step)], "only root can write");
    });
  });

  describe("without enough space", () => {
    it("neither defragment nor restore [guard: etcd-database-without-space]", () => {
      remove("disk/etcd/member");
      mkdirSync(inRoot("disk/etcd/member"));
      for (const disk of [spareBytes(0), "df() { return 1; }"]) {
        expect(expectRefusal([disk, render({ kind: "etcdDefragment" })], "bytes are needed")).to.equal("");
        expectRefusal([disk, render(restore())], "bytes are needed", { kept: "disk/etcd/member" });
      }
    });

    it("fail if the database is still too large after defragmentation [guard: defragment-leaves-etcd-full]", () => {
      expect(run(render({ kind: "etcdDefragment", sizeMaxBytes: 100 })).status).to.equal(0);
      expectRefusal([render({ kind: "etcdDefragment", sizeMaxBytes: 99 })], "full of live data", { exitCode: 1 });
    });

    it("do not copy a database that is larger than planned [guard: copy-database-without-space]", () => {
      const isLarge = `stat() { case "$*" in *%s*/snap/db) echo ${2 * reservedDiskBytes} ;; *) command stat "$@" ;; esac; }`;
      expectRefusal([isLarge, render(copy())], "space for a copy");
    });

    it("do not start to receive a snapshot [guard: deliver-snapshot-without-space]", () => {
      const unread = expectRefusal(["trap cat EXIT", spareBytes(-1), render(deliver())], "not enough disk space");
      expect(unread).to.equal(snapshot);
    });

    it("drop a received snapshot that uses up the space [guard: deliver-snapshot-too-large]", () => {
      for (const bytes of [snapshot.length, 1]) expectRefusal([spareBytes(bytes), render(deliver())], "is larger than");
    });
  });

  describe("keep the older snapshot if the new one", () => {
    it("has another checksum [guard: deliver-snapshot-wrong-checksum]", () => {
      expectRefusal([render({ ...deliver(), sha256: "0".repeat(64) })], "checksum mismatch");
    });

    it("is unreadable [guard: keep-unreadable-snapshot]", () => {
      put("disk/etcd/member/snap/db", "damaged");
      expectRefusal([render(copy())], "could not read", { exitCode: 1 });
    });

    it("was copied only in part [guard: keep-partial-database-copy]", () => {
      expectRefusal(["cat() { echo data; echo I/O error >&2; return 1; }", render(copy())], "I/O error", {
        exitCode: 1,
      });
    });
  });

  describe("after a stop", () => {
    const stop = { kind: "etcdStopMember", timeoutSeconds: 20 };

    it("fail if etcd ignores the signal [guard: etcd-runs-after-stop]", () => {
      const text = render(
        { ...stop, place: { ...place(), fileName: "etcd.yaml" } },
        { runner: { kind: "static-pod" } },
      );
      expect(run(text).status).to.equal(0);
      expectRefusal([etcdRuns, text], "etcd is still running", { exitCode: 1 });
    });

    it("does not report a restart while the old etcd is still running [guard: etcd-runs-after-restart]", () => {
      const start = { kind: "etcdStartMember", ...membership, manifest: { kind: "Pod" } };
      const step = { ...start, place: { ...place(), fileName: "etcd.yaml" }, isReload: true };
      const text = `chown() { :; }\n${render(step, { runner: { kind: "static-pod" } })}`;
      expect(run(text).status).to.equal(0);
      const hangs = "timeout() { return 124; }";
      expectRefusal([etcdRuns, hangs, text], "etcd is still running", { exitCode: 1, kept: "manifests" });
      expect(readdirSync(inRoot("paused"))).to.deep.equal([]);
      expect(run([etcdRuns, hangs, text].join("\n")).stderr).to.match(/^etcd is still running.*\n$/);
    });

    it("fail if monit could start etcd again [guard: etcd-not-stopped-by-monit]", () => {
      expectRefusal([render(stop)], "monit does not report", { exitCode: 1 });
    });

    const pod = `writer-${process.pid}`;
    const staticPod = `/kubepods/burstable/pod${"a".repeat(32)}/container`;

    /** The shell itself is the writer, and appears to run as root in this cgroup. Returns the signals that the step sends. */
    function expectWriter(cgroup: string): string {
      const writer = [`printf ${pod} >/proc/self/comm`, "sed() { echo 0; }", `cat() { echo 0::${cgroup}; }`];
      const text = render({ kind: "etcdStopWriters", writers: [{ kind: "static-pod", pod }], ...place() });
      return expectRefusal([...writer, text], `${pod} is still running`, { exitCode: 1 });
    }

    it("fail if the API server ignores the signal [guard: writer-runs-after-stop]", () => {
      expect(expectWriter(staticPod)).to.contain("kill -TERM");
    });

    it("do not signal an API server that another manifest names [guard: signal-writer-with-manifest]", () => {
      put("manifests/other.yaml", pod);
      expect(expectWriter(staticPod)).to.equal("");
    });

    it("do not signal an API server that is not a static pod [guard: signal-writer-outside-static-pod]", () => {
      expect(expectWriter("/system.slice/other.service")).to.equal("");
    });
  });

  describe("when reading the WAL", () => {
    const read = (directory: string, file: string) =>
      run(renderTemplate("etcd/probe/read-wal", { directory: inRoot(directory), file, archives: "" }));

    it("do not list another directory instead of a missing one [guard: read-wal-without-directory]", () => {
      expect(read("missing", "")).to.include({ status: 66, stdout: "" });
    });

    it("do not copy a database that is locked [guard: read-database-in-use]", () => {
      const directory = inRoot("disk/etcd/member/snap");
      const script = renderTemplate("etcd/probe/read-wal", { directory, file: "db", archives: "" });
      expect(run(script).status).to.equal(0);
      expect(run(`exec 7<${directory}/db; flock 7\n${script}`)).to.include({ status: 66, stdout: "" });
    });

    it("fail on a read error [guard: read-wal-cut-short]", () => {
      const script = renderTemplate("etcd/probe/read-wal", {
        directory: inRoot("disk/etcd/member/wal"),
        file: "0.wal",
        archives: "",
      });
      expect(run("dd() { echo half; return 1; }", script).status).to.equal(66);
    });

    it("print only regular files [guard: read-wal-link-or-special-file]", () => {
      symlinkSync("../snap/db", inRoot("disk/etcd/member/wal/1.wal"));
      mkdirSync(inRoot("disk/etcd/member/wal/2.wal"));
      expect(read("disk/etcd/member/wal", "0.wal").status).to.equal(0);
      for (const file of ["1.wal", "2.wal"])
        expect(read("disk/etcd/member/wal", file)).to.include({ status: 66, stdout: "" });
    });
  });
});
