// Runs the snapshot steps and the probe in a real shell on a temporary directory, with a fake etcdctl.

import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { parseSnapshots } from "../../../../src/etcd/probe/snapshots";
import { resolveMember } from "../../../../src/etcd/settings";
import type { EtcdSaveSnapshotStep } from "../../../../src/etcd/steps/save-snapshot";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { declare } from "../../../etcd/plan/builders";
import { expectWording } from "../../../wording";

describe("snapshots on a node", () => {
  let directory: string;
  let snapshots: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), "quorate-snapshots-"));
    snapshots = join(directory, "etcd-snapshots");
    // A fake snapshot contains only its revision. Each call of the tool is logged.
    const tool = `#!/bin/sh
echo "$*" >> ${directory}/used
for word do case $word in */*.db*) file=$word ;; esac; done
case "$*" in
*"snapshot save"*) cat ${directory}/revision > "$file"; [ ! -e ${directory}/fails ] ;;
*) echo "{\\"hash\\":1,\\"revision\\":$(cat "$file"),\\"totalKey\\":5,\\"totalSize\\":9}" ;;
esac
`;
    writeFileSync(join(directory, "etcdctl"), tool, { mode: 0o755 });
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  function save(name: string, revision: number, databaseBytes = 1000) {
    writeFileSync(join(directory, "revision"), `${revision}`);
    const command = [join(directory, "etcdctl")];
    const etcd = declare(1, "systemd", { snapshotDirectory: snapshots, client: { command, fileCommand: command } });
    const at = resolveMember(etcd, "cp-0");
    if (at === undefined) throw new Error("no member");
    const path = join(snapshots, name);
    const base = { node: "cp-0", reason: "test", subject: "snapshot", at } as const;
    const step: EtcdSaveSnapshotStep = { kind: "etcdSaveSnapshot", ...base, path, databaseBytes, fileTool: "etcdctl" };
    return spawnSync("sh", ["-c", renderEtcdStep(step)], { encoding: "utf8" });
  }

  function observe() {
    const script = renderTemplate("etcd/probe/snapshots", { snapshotDirectory: snapshots });
    const { status, stdout, stderr } = spawnSync("sh", ["-c", script], { encoding: "utf8" });
    const output = parseSnapshots({ stdout, stderr, exitCode: status ?? undefined, timedOut: false });
    if (output.kind !== "seen") throw new Error(output.message);
    return output.value.files.map(({ path, revision, isVerified }) => [
      path.slice(snapshots.length + 1),
      revision,
      isVerified,
    ]);
  }

  const put = (name: string, ageSeconds: number) => {
    mkdirSync(snapshots, { recursive: true });
    writeFileSync(join(snapshots, name), "900");
    const time = Date.now() / 1000 - ageSeconds;
    utimesSync(join(snapshots, name), time, time);
  };

  it("are verified once, and later recognized by size and modification time [guard: prune-new-snapshot]", () => {
    expect(observe()).to.deep.equal([]);
    expect(save("abc-r1000.db", 1000).stderr).to.equal("");
    const { length } = readdirSync(directory);
    rmSync(join(directory, "etcdctl"));
    expect(observe()).to.deep.equal([["abc-r1000.db", 1000, true]]);
    expect(readdirSync(directory)).to.have.length(length - 1);
    put("abc-r1000.db", 5);
    expect(observe(), "a file that was changed since").to.deep.equal([]);
  });

  it("are found even if many other files are dated in the future", () => {
    for (let other = 0; other < 9; other += 1) put(`mine-${other}.db`, -86_400);
    expect(save("abc-r1000.db", 1000).status).to.equal(0);
    expect(observe()).to.deep.equal([["abc-r1000.db", 1000, true]]);
  });

  it("do not accumulate: a new snapshot replaces older ones and no other files [guard: prune-later-snapshot, prune-restore-snapshot, prune-last-snapshot-of-other-cluster]", () => {
    put("abc-r900.db", 500);
    put("abc-r1200.db", 400);
    put("abc-routine.db", 300);
    put("def-r70.db", 200);
    put("def-r80.db", 100);
    put("restore-night-one.db", 600);
    put("mine.db", 700);
    put("abc-r950.db.part", 50);
    put("abc-r950.db.part.part", 50);
    expect(save("abc-r1000.db", 1000).stderr).to.equal("");
    expect(readdirSync(snapshots).sort()).to.deep.equal([
      "abc-r1000.db",
      "abc-r1000.db.verified",
      "abc-r1200.db",
      "def-r80.db",
      "mine.db",
      "restore-night-one.db",
    ]);
  });

  it("are refused without disk space for the database plus a margin [guard: save-snapshot-without-space]", () => {
    const { status, stderr } = save("abc-r1000.db", 1000, 10 ** 15);
    expect([status, existsSync(join(directory, "used"))]).to.deep.equal([65, false]);
    expect(stderr)
      .to.match(/^refused: .*\b1000000536870912\b/m)
      .and.to.contain(snapshots);
    expectWording(stderr.replace(/\b(?!1000000536870912\b)\d{4,}\b(?= )/g, "<free>"));
    expect(readdirSync(snapshots)).to.deep.equal([]);
  });

  it("leave nothing on the disk when the save fails half-way [guard: keep-partial-snapshot]", () => {
    writeFileSync(join(directory, "fails"), "");
    expect(save("abc-r1000.db", 1000).status).to.not.equal(0);
    expect(readdirSync(snapshots)).to.deep.equal([]);
  });
});
