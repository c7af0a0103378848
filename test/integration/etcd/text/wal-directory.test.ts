// Runs the probe and the steps for a separate WAL directory in a real shell. etcd's restore tool is fake.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir, userInfo } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { recordsOf } from "../../../../src/core/probe-output";
import { renderTemplate } from "../../../../src/core/template";
import { diskObstacle } from "../../../../src/etcd/disks";
import { parseMemberData } from "../../../../src/etcd/probe/data";
import { fileObstacle } from "../../../../src/etcd/probe/disks";
import { etcdSections } from "../../../../src/etcd/probe/script";
import { resolveMember } from "../../../../src/etcd/settings";
import { type EtcdStep, etcdStepKind } from "../../../../src/etcd/steps";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { foreignLinks } from "../../../control-plane/text/scratch-node";
import { declare } from "../../../etcd/plan/builders";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

const tool = `#!/bin/sh
[ "$2" = restore ] || exit 0
mkdir -p data/member/wal data/member/snap
echo new log > data/member/wal/0.wal
echo new database > data/member/snap/db`;

describe("a separate WAL directory on a node", () => {
  let root: string;
  let wal: string;
  let owner: string;
  let shell: readonly [string, ...string[]];
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate wal' $(x) "));
    chmodSync(root, 0o755);
    writeFileSync(join(root, "tool"), tool, { mode: 0o700 });
    wal = "fast/log";
    owner = `${userInfo().uid}:${userInfo().gid}`;
    shell = ["sh"];
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const declared = () =>
    declare(1, "monit", {
      runner: { kind: "monit", monit: "/bin/true", peersFile: join(root, "conf/peers") },
      client: { command: [join(root, "tool")], fileCommand: [join(root, "tool")] },
      dataDirectory: join(root, "data"),
      walDirectory: join(root, wal),
      owner,
    });

  function stepOf(kind: EtcdStep["kind"], fields: object = {}): EtcdStep {
    const snapshot = { path: join(root, "tool"), sha256: createHash("sha256").update(tool).digest("hex") };
    const restore = { ...snapshot, fileTool: "etcdutl", databaseBytes: 8, token: "t", initialCluster: [] };
    const base = { kind, node: "cp-0", reason: "test", subject: "cp-0", at: resolveMember(declared(), "cp-0") };
    return { ...base, ...restore, ...fields } as EtcdStep;
  }
  const archive = () => renderEtcdStep(stepOf("etcdArchiveData"));
  const restore = () => renderEtcdStep(stepOf("etcdRestoreSnapshot"));
  const until = (effect: string, script: string) => script.replace(`# effect: ${effect}`, "exit 0");
  const fill = () => `mkdir -p data/member/snap ${wal}; echo database > data/member/snap/db; echo log > ${wal}/0.wal`;
  const showBoth = (archives: string) => `(cd ${archives}/*/; cat member/snap/db wal/0.wal); ls ${archives} | wc -l`;

  function run(...lines: string[]) {
    const input = ["set -e; umask 022; df() { echo 9000000000; }", ...lines].join("\n");
    return spawnSync(shell[0], shell.slice(1), { cwd: root, input, encoding: "utf8" });
  }

  function output(...lines: string[]): string {
    const { status, stdout, stderr } = run(...lines);
    expect(status, stderr).to.equal(0);
    return stdout;
  }

  function observe(...lines: string[]) {
    const site = { etcd: declared(), manifestDirectory: "/nowhere", archiveDirectory: "/nowhere", nodes: {} };
    const probe = etcdSections(site, "cp-0").find(({ name }) => name === "etcd-data")?.text ?? "";
    const stdout = output(...lines, "set +e", probe.replaceAll("</etc/fstab", "<fstab").replace("-r /etc/", "-r "));
    return parseMemberData({ stdout, stderr: "", exitCode: 0, timedOut: false });
  }

  function expectObstacle(obstacle: { detail: string; nextStep: string } | undefined, path: string): void {
    expect(obstacle?.detail).to.contain(join(root, path));
    expectWording(`${obstacle?.detail}\n${obstacle?.nextStep}`.replaceAll(root, "<root>"));
  }

  it("is blank only if both directories are", () => {
    const faults = [":", "rm -r data", "rm -r data/*", "rm -r fast", "rm -r data/* fast/log/*"];
    const seen = faults.map((fault) => observe(fill(), fault));
    expect(seen.map(({ state }) => state)).to.eql(["present", "incomplete", "incomplete", "incomplete", "empty"]);
    expect(seen.flatMap(({ obstacle }) => obstacle ?? [])).to.eql([]);
  });

  it("marks the move of the log as an effect of its own", () => {
    for (const step of [stepOf("etcdArchiveData"), stepOf("etcdRestoreSnapshot")])
      expect(renderEtcdStep(step).match(/(?<=^# effect: )\w+/gm)).to.eql(etcdStepKind(step).effects);
  });

  for (const path of ["fast/log", "data/wal", "data/member/log"])
    it(`is archived with the data and restored at ${path}, while other files stay`, () => {
      wal = path;
      const shown = `cat data/member/snap/db ${wal}/0.wal data/ca.pem; test ! -e data/member/wal`;
      expect(output(fill(), "echo CA > data/ca.pem", archive(), showBoth("data-archive"), restore(), shown)).to.equal(
        "database\nlog\n1\nnew database\nnew log\nCA\n",
      );
    });

  it("is archived even if the data directory is gone", () => {
    expect(output(fill(), "rm -r data", archive(), "cat data-archive/*/wal/0.wal; ls fast")).to.equal("log\n");
  });

  it("is never left without its database by an interrupted step", () => {
    output(fill(), until("archiveEtcdData", archive()), "test ! -e fast/log; test -s data/member/snap/db");
    expect(output(archive(), showBoth("data-archive"))).to.equal("database\nlog\n1\n");
    expect(observe(until("installEtcdWal", restore()), "test ! -e fast/log").state).to.equal("incomplete");
    expect(observe(archive(), restore()).state).to.equal("present");
  });

  it("has the partial copy of an interrupted restore removed before a new member starts", () => {
    run(restore().replace("sync wal/* wal", "exit 1"));
    expect([output("ls fast"), observe().state]).to.eql(["log.tmp\n", "incomplete"]);
    expect(output(archive(), "ls fast")).to.equal("");
  });

  for (const path of ["data/member", "data/member/wal", "data/member/snap"])
    it(`is advised in place of a link at ${path}, which stays an obstacle without its files`, () => {
      wal = "data/member/wal";
      expectObstacle(observe(fill(), `mv ${path} real; ln -s "$PWD/real" ${path}`).obstacle, path);
      for (const loss of ["rm -r real/*", "rmdir real"])
        expect(observe(loss).obstacle?.detail).to.contain(`${join(root, path)} is a`);
    });

  it("keeps a restore and a join from running over an old log", () => {
    output(fill(), "rm -r data");
    const data = { kind: "blank", directory: join(root, "data"), walDirectory: join(root, wal), isJoining: false };
    const start = renderEtcdStep(stepOf("etcdStartMember", { condition: { data } }));
    expect([run(restore()).status, run(start).status, output("cat fast/log/0.wal")]).to.eql([65, 97, "log\n"]);
  });

  it("is an obstacle, and is not moved, if it is a link [guard: archive-wal-link-or-mount]", () => {
    expectObstacle(observe(fill(), "mv fast/log real; ln -s ../real fast/log").obstacle, wal);
    expect(run(archive()).status).to.equal(65);
    expect(observe().state).to.equal("present");
  });

  it("is not created through another user's link [guard: create-directory-through-foreign-link]", () => {
    wal = "fast/new/log";
    expect(run("mkdir real; ln -s real fast", foreignLinks, restore()).status).to.equal(65);
    expect(output("ls real")).to.equal("");
  });

  it("is an obstacle if it contains the data", () => {
    wal = "data";
    expectObstacle(observe(fill()).obstacle, "data/member");
  });

  it("is an obstacle behind a broken link", () => {
    expectObstacle(observe("ln -s gone fast").obstacle, "fast");
  });

  const fstab = String.raw`printf '/dev/vdb %s/fast ext4 nofail 0 2' "$(pwd | sed 's/ /\\0040/g')" > fstab`;

  it("is an obstacle if its disk is not mounted", () => {
    expectObstacle(observe("mkdir fast", fstab).obstacle, "fast");
  });

  it("is an obstacle if a disk at member/wal is not mounted", () => {
    wal = "data/member/wal";
    const { obstacle } = observe(fill(), `rm ${wal}/*`, fstab.replace("fast", wal));
    expect(obstacle?.detail).to.contain("which is not mounted");
  });

  describe("with mounts and another user", () => {
    before(function () {
      if (spawnSync("unshare", ["--mount", "true"]).status !== 0) skip(this, "only root can create a mount namespace");
    });
    beforeEach(() => {
      shell = ["unshare", "--mount", "sh"];
    });
    const disk = (path: string, options = "") =>
      `mkdir -p ${path}; mount -t tmpfs -o mode=755${options} none ${path}; mkdir ${path}/lost+found`;

    for (const mount of ["fast", "data/fast"])
      it(`stays on its own disk at ${mount}, linked from the archive, and old logs are pruned`, () => {
        wal = `${mount}/log`;
        const old = `for n in 1 2 3; do mkdir -p ${wal}-archive/1T1Z-$n; touch -d 2001-01-01 ${wal}-archive/*; done`;
        const moves = [until("archiveEtcdData", archive()), archive(), showBoth("kept")];
        const shown = `ls ${wal}-archive | wc -l; cat ${wal}/0.wal; ls -A ${mount}`;
        expect(
          output(
            disk("data"),
            disk(mount),
            "ln -s data/.quorate-archive kept",
            fill(),
            old,
            ...moves,
            restore(),
            shown,
          ),
        ).to.equal("database\nlog\n1\n2\nnew log\nlog\nlog-archive\nlost+found\n");
      });

    it("is an obstacle if it is a mount point, but not if its parent is", () => {
      expect(observe(disk("fast"), fstab, fill())).to.not.have.property("obstacle");
      expectObstacle(observe("rm fstab", disk(wal), fill()).obstacle, wal);
    });

    it("gives a new disk to etcd's user before the start, but never a shared directory", () => {
      owner = "65534:65534";
      const { unprepared, obstacle } = observe("mkdir -p fast/lost+found conf; : > conf/peers");
      expect(obstacle).to.equal(undefined);
      const start = renderEtcdStep(stepOf("etcdStartMember", { unprepared }));
      expect(output(start, "stat -c %u data fast fast/lost+found")).to.equal("65534\n65534\n0\n");
      expectObstacle(observe(fill(), "chown 0 fast; mkdir fast/other").obstacle, "fast");
    });

    it("is an obstacle if it is a mount point only for etcd's process", () => {
      const open = "mkdir inner; mount --bind fast/log inner; exec 4<>inner/0.wal 5<>data/member/snap/db";
      expectObstacle(observe(fill(), open).obstacle, wal);
    });

    it("reports a unit's configuration file that cannot be replaced", () => {
      const parts = ["nodes/parts/record", "etcd/parts/replaceable-files"].map((name) => renderTemplate(name, {}));
      const obstacleAfter = (fault: string) => {
        const setUp = [disk("conf"), "touch conf/etcd.yml other", fault];
        const stdout = output(...setUp, ...parts, 'report_replaceable "$PWD/other$newline$PWD/conf/etcd.yml"');
        return fileObstacle(recordsOf(stdout), join(root, "conf/etcd.yml"));
      };
      expect(obstacleAfter(":")).to.equal(undefined);
      const foreignLink = "ln -sf ../other conf/etcd.yml; chown -h 65534 conf/etcd.yml";
      for (const fault of ["mount -o remount,ro conf", "mount --bind other conf/etcd.yml", foreignLink])
        expectObstacle(obstacleAfter(fault), "conf/etcd.yml");
    });

    const faults = {
      full: [disk("conf", ",size=2m"), "head -c 2000000 /dev/zero > conf/peers"],
      "out of inodes": [disk("conf", ",nr_inodes=3"), ": > conf/peers"],
      "read-only": [disk("conf"), "mount -o remount,ro conf"],
    };
    for (const [fault, lines] of Object.entries(faults))
      it(`reports that the disk with etcd's configuration is ${fault}`, () => {
        expectObstacle(diskObstacle({ data: observe(fill(), ...lines) }), "conf/peers");
      });
  });
});
