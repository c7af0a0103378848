import { spawnSync } from "node:child_process";
import fs, { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { hostname, tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { type ProcessIdentity, thisProcess } from "../../../src/adapters/process-identity";
import { removeLocks, takeLock } from "../../../src/engine/lock";
import { expectError } from "../../wording";

describe("takeLock", () => {
  let root: string;
  let folder: string;
  const backend = () => ({ url: `file://${root}`, root });
  const hold = (fields: object) => {
    const holder = { username: "ann", hostname: hostname(), timestamp: "2026-11-21T10:00:00Z", ...fields };
    writeFileSync(join(folder, "11111111.json"), JSON.stringify(holder));
  };
  const endedPid = () => spawnSync(process.execPath, ["-e", ""]).pid;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-lock-"));
    folder = join(root, ".pulumi/locks/organization/demo/prod");
    mkdirSync(folder, { recursive: true });
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("writes a lock file in the Pulumi CLI's format and removes it on release", () => {
    const lock = takeLock(backend(), "demo", "prod");
    const [name] = readdirSync(folder);
    expect(name).to.match(/^[0-9a-f-]{36}\.json$/);
    const holder = JSON.parse(readFileSync(join(folder, name ?? ""), "utf8")) as Record<string, unknown>;
    expect(Object.keys(holder)).to.include.members(["pid", "username", "hostname", "timestamp"]);
    expect(holder).to.include({ pid: process.pid, hostname: hostname() });
    lock.release();
    expect(readdirSync(folder)).to.deep.equal([]);
  });

  it("fails while a process on this host holds the lock, and names the holder [guard: take-over-live-state-lock]", () => {
    const status = readFileSync(`/proc/${process.ppid}/stat`, "utf8");
    const started = status.slice(status.lastIndexOf(")") + 2).split(" ")[19];
    hold({ ...thisProcess(), pid: process.ppid, started });
    expect(() => takeLock(backend(), "demo", "prod"))
      .to.throw(`locked by ann@${hostname()} (pid ${process.ppid}) since 2026-11-21T10:00:00Z`)
      .with.property("code", "locked");
    expect(readdirSync(folder)).to.deep.equal(["11111111.json"]);
  });

  it("takes over from an exited process on this host, with a note", () => {
    const pid = endedPid();
    hold({ ...thisProcess(), pid });
    const lock = takeLock(backend(), "demo", "prod");
    expect(lock.notes.join()).to.include(`took over the lock of ann@${hostname()} (pid ${pid})`);
    lock.release();
  });

  it("takes over when the holder's pid was reused by another process", () => {
    hold({ ...thisProcess(), started: "1" });
    takeLock(backend(), "demo", "prod").release();
  });

  const unseen: readonly (readonly [string, Partial<ProcessIdentity>])[] = [
    ["in another container on this machine", { namespace: "pid:[4026539999]" }],
    ["on another machine with the same hostname, or from before a container restart", { boot: "b", machine: "m" }],
    ["of the Pulumi CLI, which records only the pid", { boot: "", machine: "", namespace: "", started: "" }],
  ];
  for (const [where, mark] of unseen) {
    it(`does not take over from a process ${where}, even if its pid is unused here`, () => {
      hold({ ...thisProcess(), pid: endedPid(), ...mark });
      expect(() => takeLock(backend(), "demo", "prod"))
        .to.throw("is locked by ann@")
        .with.property("code", "locked");
    });
  }

  it("does not take over from another host, nor from a file that it cannot read", () => {
    hold({ pid: 999_999_999, username: "ann", hostname: "elsewhere", timestamp: "now" });
    expect(() => takeLock(backend(), "demo", "prod")).to.throw("ann@elsewhere");
    writeFileSync(join(folder, "11111111.json"), "{");
    expectError(() => takeLock(backend(), "demo", "prod"), "locked");
  });

  it("gives way to a process that takes the lock at the same time [guard: state-locked-meanwhile]", () => {
    const { renameSync } = fs;
    fs.renameSync = (from, to) => {
      hold({ pid: 1, hostname: "elsewhere" });
      renameSync(from, to);
    };
    try {
      expectError(() => takeLock(backend(), "demo", "prod"), "locked");
    } finally {
      fs.renameSync = renameSync;
    }
    expect(readdirSync(folder)).to.deep.equal(["11111111.json"]);
  });

  it("ignores the locks of other stacks", () => {
    takeLock(backend(), "demo", "test");
    takeLock(backend(), "demo", "prod").release();
  });

  it("fails for the second of two callers", () => {
    const first = takeLock(backend(), "demo", "prod");
    expect(() => takeLock(backend(), "demo", "prod")).to.throw(`pid ${process.pid}`);
    first.release();
    takeLock(backend(), "demo", "prod").release();
  });
});

describe("removeLocks", () => {
  it("removes every lock of the stack and returns the holders", () => {
    const root = mkdtempSync(join(tmpdir(), "quorate-lock-"));
    const backend = { url: `file://${root}`, root };
    takeLock(backend, "demo", "prod");
    expect(removeLocks(backend, "demo", "prod")).to.have.length(1);
    expect(removeLocks(backend, "demo", "prod")).to.deep.equal([]);
    rmSync(root, { recursive: true });
  });
});
