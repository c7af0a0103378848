// Runs the steps that move etcd's data and create its directories in a real shell: through symlinks, on mounts, and in a
// directory that another user owns.

import { spawnSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  existsSync,
  lchownSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { decodeText } from "../../../../src/core/probe-output";
import { quoteWord } from "../../../../src/core/quote";
import { renderTemplate } from "../../../../src/core/template";
import { diskObstacle } from "../../../../src/etcd/disks";
import { parseMemberData } from "../../../../src/etcd/probe/data";
import { resolveMember } from "../../../../src/etcd/settings";
import type { EtcdStep } from "../../../../src/etcd/steps";
import { renderEtcdStep } from "../../../../src/etcd/text/step-command";
import { etcdClientVariables } from "../../../../src/etcd/text/variables";
import { declare, id } from "../../../etcd/plan/builders";
import { skip } from "../../../skip";
import { expectWording } from "../../../wording";

const otherUser = 65534;
const isRoot = process.getuid?.() === 0;

describe("etcd's directories on a node", () => {
  let root: string;
  let data: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate folders' $(x) "));
    chmodSync(root, 0o755);
    data = join(root, "etcd");
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  const owner = () => `${process.getuid?.()}:${process.getgid?.()}`.replace(/^0:0$/, "root:root");

  function at(declared: object = {}) {
    const member = resolveMember(declare(1, "monit", { dataDirectory: data, ...declared }), "cp-0");
    return { ...(member ?? expect.fail("no member")), owner: owner() };
  }

  function textOf(kind: "etcdArchiveData" | "etcdMakeMemberDirectory" | "etcdQuarantineData", declared: object = {}) {
    const base = { node: "cp-0", reason: "a test", subject: "cp-0", at: at(declared) };
    return renderEtcdStep({ kind, ...base, memberId: id(7) } as EtcdStep);
  }

  const run = (text: string) => spawnSync("sh", ["-c", text], { encoding: "utf8" });

  /** Asserts that the message names the path, and compares it with the golden file. */
  function expectMessage(message: string | undefined, path: string): void {
    expect(message).to.contain(path);
    expectWording(message?.replaceAll(root, "<root>"));
  }

  /** Returns the probe's data section, which reports obstacles to moving the data. */
  function probeText(declared: object = {}, variables: object = {}): string {
    const settings = at(declared);
    const { archiveDirectory, dataDirectory } = settings;
    const places = { archiveDirectory, directories: [dataDirectory], manifestDirectory: "/nowhere" };
    return renderTemplate("etcd/probe/data", {
      ...etcdClientVariables(settings),
      ...places,
      isMember: true,
      isLoneMember: true,
      mayLoseEncryption: false,
      pod: undefined,
      unit: undefined,
      declaredImages: [],
      ...variables,
    });
  }
  const parse = (stdout: string) => parseMemberData({ stdout, stderr: "", exitCode: 0, timedOut: false });

  function fill(directory: string): void {
    mkdirSync(join(directory, "member", "wal"), { recursive: true });
    writeFileSync(join(directory, "member", "wal", "0.wal"), "log");
  }

  const archived = (directory: string) =>
    readdirSync(directory).map((name) => readFileSync(join(directory, name, "member", "wal", "0.wal"), "utf8"));

  it("reports quarantine markers under both the current name and the first release's name", () => {
    const { archiveDirectory } = at({});
    fill(data);
    mkdirSync(archiveDirectory, { recursive: true });
    for (const name of ["quarantined-2a", "condemned-ff"]) writeFileSync(join(archiveDirectory, name), "");
    const { stdout } = run(probeText());
    const marks = [...stdout.matchAll(/^quarantined (.*)$/gm)].map(([, mark = ""]) => decodeText(mark));
    expect(marks).to.deep.equal(["2a", "ff"]);
  });

  describe("with files that cannot be read", () => {
    beforeEach(() => {
      fill(data);
      mkdirSync(join(data, "member", "snap"));
      writeFileSync(join(data, "member", "snap", "db"), "database");
    });

    /** A test cannot break a disk, so a shell function fails in the program's place if it is given that file. */
    function probeWithFailure(program: string, pattern: string, message: string) {
      const failing = `${program}() { case "$*" in *${pattern}*) echo "${program}: file: ${message}" >&2; return 1 ;; esac; command ${program} "$@"; }`;
      return parse(run(`${failing}\n${probeText({ client: { command: ["false"], fileCommand: ["false"] } })}`).stdout);
    }

    it("reports a read error as damage", () => {
      const message = "Input/output error";
      expect(probeWithFailure("cat", ".wal", message).logDamage).to.contain(message);
      expect(probeWithFailure("cat", "snap/db", message).damage).to.contain(message);
      expect(probeWithFailure("ls", "member/wal", message)).to.include({ state: "incomplete" });
    });

    it("reports no damage for a failure that says nothing about the files", () => {
      const message = "Cannot allocate memory";
      expect(probeWithFailure("head", ".wal", message)).not.to.have.any.keys("logDamage", "damage");
      expect(probeWithFailure("cat", "snap/db", message)).not.to.have.any.keys("damage");
      expect(probeWithFailure("ls", "member/wal", message)).to.include({ state: "unknown" });
    });

    it("reports an empty newest log file as damage", () => {
      writeFileSync(join(data, "member", "wal", "1.wal"), "");
      expect(parse(run(probeText()).stdout).logDamage).to.contain("1.wal");
    });
  });

  it("looks into the directories that a manifest names, also once it is paused", () => {
    fill(data);
    const manifestDirectory = join(root, "manifests");
    const pausedManifest = join(root, "paused.yaml");
    mkdirSync(manifestDirectory);
    const probe = probeText({}, { pod: "etcd", manifestDirectory, pausedManifest });
    for (const manifest of [pausedManifest, join(manifestDirectory, "etcd.yaml")]) {
      writeFileSync(manifest, "- hostPath:\n    path: /var/lbi/etcd\n");
      expect(parse(run(probe).stdout).emptyPaths, manifest).to.deep.equal(["/var/lbi/etcd"]);
      rmSync(manifest);
    }
  });

  it("moves the data behind a symlink, and reports files that could not be moved [guard: archive-leaves-data-behind]", () => {
    const real = join(root, "disk");
    fill(real);
    symlinkSync(real, data);
    expect(parse(run(probeText()).stdout)).to.not.have.property("obstacle");
    const moved = run(textOf("etcdArchiveData"));
    expect(moved.status, moved.stderr).to.equal(0);
    expect(readdirSync(real)).to.deep.equal([]);
    expect(archived(`${data}-archive`)).to.deep.equal(["log"]);
    fill(real);
    const failing = run(`mv() { :; }\n${textOf("etcdArchiveData").replace("-exec mv -t", "-exec true")}`);
    expect(failing.status).to.equal(1);
    expect(failing.stderr).to.contain("./member");
    expectMessage(failing.stderr, data);
    expect(readdirSync(`${data}-archive`)).to.have.length(1);
  });

  describe("on separate mounts", () => {
    before(function () {
      if (spawnSync("unshare", ["--mount", "true"]).status === 0) return;
      skip(this, "only root can create a mount namespace");
    });

    function onMount(mounts: readonly string[], text: string) {
      const lines = mounts.map(
        (directory) => `mkdir -p ${quoteWord(directory)}; mount -t tmpfs none ${quoteWord(directory)}`,
      );
      const script = ["set -e", ...lines, text].join("\n");
      return spawnSync("unshare", ["--mount", "sh", "-s"], { input: script, encoding: "utf8" });
    }
    const quoted = () => quoteWord(data);

    it("refuses to move data that a process has open under another path, as in a container", () => {
      const text = textOf("etcdArchiveData").replaceAll("exit 65", "{ echo refused; exit 0; }");
      const make = `mkdir -p ${quoted()}/member/snap; : > ${quoted()}/member/snap/db; mount --bind ${quoted()} /mnt`;
      const open = "exec 5<>/mnt/member/snap/db; umount -l /mnt";
      const { stdout, stderr } = onMount([data], [make, open, text, `ls ${quoted()}`].join("\n"));
      expectMessage(stderr.split("\n")[0], "refused: ");
      expect(stdout).to.match(/^refused\n/);
    });

    it("archives the old data on the same disk, and keeps earlier archives", () => {
      const make = `mkdir -p ${quoted()}/member/wal ${quoted()}/lost+found; echo log > ${quoted()}/member/wal/0.wal`;
      const text = textOf("etcdArchiveData");
      const shown = `find ${quoted()} -name '*.wal' -printf '%P\\n'; ls ${quoted()}; ls -A ${quoteWord(root)}`;
      const { stdout, stderr } = onMount(
        [data],
        [make, probeText(), make, text, make, text, shown].join("\n").replaceAll("exit 0\n", ":\n"),
      );
      expect(stdout, stderr).to.match(
        /(\.quorate-archive\/\d{8}T\d{6}Z-\w{6}\/member\/wal\/0\.wal\n){2}lost\+found\netcd\n$/,
      );
      expect(stdout).to.not.contain("obstacle ");
    });

    for (const part of ["member", "member/wal"])
      it(`reports an obstacle if ${part} is a separate mount`, () => {
        const { stdout } = onMount([data, join(data, part)], probeText());
        expectMessage(parse(stdout).obstacle?.detail, `${data}/${part} `);
      });

    it("reports an obstacle if the disk is read-only", () => {
      const text = [`mount -o remount,ro ${quoted()}`, probeText()].join("\n");
      expectMessage(diskObstacle({ data: parse(onMount([data], text).stdout) })?.detail, data);
    });
  });

  describe("owned by another user", () => {
    let secret: string;
    before(function () {
      if (isRoot) return;
      skip(this, "only root can act as another user");
    });
    beforeEach(() => {
      secret = join(root, "secret");
      mkdirSync(secret, { mode: 0o700 });
      mkdirSync(data);
      chownSync(data, otherUser, otherUser);
    });

    /** Runs a script as the other user. */
    function asOtherUser(script: string): void {
      const ran = spawnSync("sh", ["-ec", script], { uid: otherUser, gid: otherUser, cwd: data, encoding: "utf8" });
      expect(ran.status, ran.stderr).to.equal(0);
    }

    it("does not chown the target if `member` is a symlink", () => {
      asOtherUser("ln -s ../secret member");
      const made = run(textOf("etcdMakeMemberDirectory").replace(/root:root/g, `${otherUser}:${otherUser}`));
      expect([made.status, statSync(secret).uid]).to.deep.equal([65, 0]);
      expectMessage(made.stderr, `${data}/member`);
      expectMessage(parse(run(probeText()).stdout).obstacle?.detail, `${data}/member`);
    });

    it("does not chown the target if the symlink is created during the step", () => {
      const text = textOf("etcdMakeMemberDirectory").replace(/root:root/g, `${otherUser}:${otherUser}`);
      const late = text.replace("[ -d member ]", "ln -s ../secret member; [ -d member ]");
      const made = run(late);
      expect([made.status, statSync(secret).uid, lstatSync(join(data, "member")).isSymbolicLink()]).to.deep.equal([
        65,
        0,
        true,
      ]);
    });

    for (const kind of ["etcdArchiveData", "etcdQuarantineData"] as const)
      it(`writes nothing through a symlink that replaces the archive directory (${kind})`, () => {
        const declared = { dataDirectory: join(data, "node"), archiveDirectory: join(data, "kept") };
        asOtherUser("mkdir -p node/member; ln -s ../secret kept");
        const ran = run(textOf(kind, declared));
        expect([ran.status, readdirSync(secret)], ran.stderr).to.deep.equal([65, []]);
        expectMessage(parse(run(probeText(declared)).stdout).obstacle?.detail, declared.archiveDirectory);
        rmSync(join(data, "kept"));
        asOtherUser("mkdir kept; ln -s ../../secret/made kept/quarantined-7");
        expect([run(textOf(kind, declared)).status, readdirSync(secret)]).to.deep.equal([65, []]);
        expectMessage(parse(run(probeText(declared)).stdout).obstacle?.detail, declared.archiveDirectory);
        expect(existsSync(join(data, "node", "member"))).to.equal(true);
      });

    it("archives into the directory that it checked, even if a symlink replaces it during the step", () => {
      const declared = { dataDirectory: join(data, "node"), archiveDirectory: join(data, "kept") };
      asOtherUser("mkdir -p node/member/wal; echo log > node/member/wal/0.wal");
      const swap = `mv ${quoteWord(join(data, "kept"))} ${quoteWord(join(data, "away"))}; ln -s ../secret ${quoteWord(join(data, "kept"))}`;
      const ran = run(textOf("etcdArchiveData", declared).replace("archived=$(mktemp", `${swap}; archived=$(mktemp`));
      expect(ran.status, ran.stderr).to.equal(0);
      expect(readdirSync(secret)).to.deep.equal([]);
      expect(archived(join(data, "away"))).to.deep.equal(["log\n"]);
    });

    it("neither writes nor chowns through a symlink that replaces the restore directory", () => {
      const tool = join(root, "etcdutl");
      // The other user acts while the tool runs.
      const swap = `( cd ${quoteWord(data)} && mv .quorate-restore away && ln -s ../secret .quorate-restore )`;
      writeFileSync(tool, `#!/bin/sh\n${swap}\nmkdir -p data/member/wal; echo log > data/member/wal/0.wal\n`);
      chmodSync(tool, 0o755);
      const snapshot = join(root, "kept.db");
      writeFileSync(snapshot, "");
      const own = { ...at({ client: { fileCommand: [tool] } }), owner: `${otherUser}:${otherUser}` };
      const sha256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855";
      const restore = {
        path: snapshot,
        sha256,
        databaseBytes: 0,
        token: "t",
        initialCluster: [],
        canBumpRevision: false,
      };
      const base = { kind: "etcdRestoreSnapshot", node: "cp-0", reason: "a test", subject: "cp-0", at: own };
      const ran = run(renderEtcdStep({ ...base, ...restore, fileTool: "etcdutl" } as EtcdStep));
      expect([readdirSync(secret), statSync(secret).uid], ran.stderr).to.deep.equal([[], 0]);
      expect(readFileSync(join(data, "member", "wal", "0.wal"), "utf8"), ran.stderr).to.equal("log\n");
    });

    it("neither reads nor writes through a symlink that replaces the environment file during the step", () => {
      const settings = join(data, "etcd.env");
      writeFileSync(join(secret, "shadow"), "ROOT=secret\n");
      asOtherUser("echo ETCD_NAME=cp-0 > etcd.env");
      const start = { kind: "etcdStartMember", node: "cp-0", reason: "a test", subject: "cp-0", token: "t" };
      const member = resolveMember(
        declare(1, "systemd", { runner: { kind: "systemd", environmentFile: settings } }),
        "cp-0",
      );
      const text = renderEtcdStep({
        ...start,
        at: member,
        initialCluster: [],
        manifest: undefined,
        place: undefined,
      } as unknown as EtcdStep);
      const swap = `( cd ${quoteWord(data)} && rm etcd.env && ln -s ../secret/shadow etcd.env && for one in .quorate-staged.*; do mv "$one" away; ln -s ../secret "$one"; done )`;
      const ran = run(`systemctl() { :; }\n${text.replace("sed -E -e", `${swap}\nsed -E -e`)}`);
      expect(readFileSync(join(secret, "shadow"), "utf8"), ran.stderr).to.equal("ROOT=secret\n");
      expect(readdirSync(secret)).to.deep.equal(["shadow"]);
      expect(lstatSync(settings).isSymbolicLink(), ran.stderr).to.equal(false);
      expect(readFileSync(settings, "utf8"))
        .to.match(/^ETCD_NAME=cp-0\n/)
        .and.to.not.contain("secret");
    });

    it("follows a symlink that root owns, regardless of the target's owner", () => {
      const link = join(root, "link");
      fill(data);
      symlinkSync(data, link);
      lchownSync(link, 0, 0);
      const ran = run(textOf("etcdArchiveData", { dataDirectory: link }));
      expect(ran.status, ran.stderr).to.equal(0);
      expect(archived(`${link}-archive`)).to.deep.equal(["log"]);
    });
  });
});
