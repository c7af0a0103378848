// Root must never follow another user's symlink, even at the end of a chain of root-owned symlinks.

import { spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  chmodSync,
  chownSync,
  lchownSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../src/core/template";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { resolveMember } from "../../../src/etcd/settings";
import type { EtcdStep } from "../../../src/etcd/steps";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { etcdClientVariables } from "../../../src/etcd/text/variables";
import { declare } from "../../etcd/plan/builders";
import { skip } from "../../skip";

const otherUid = 65534;
const base = { node: "cp-0", subject: "cp-0", reason: "a test" };

describe("a root-owned symlink that points to another user's symlink", function () {
  this.timeout(60_000);
  let root: string;
  /** A directory that only root can read. The other user's symlink points to it. */
  let secret: string;
  /** The other user's directory. */
  let home: string;

  before(function () {
    if (process.getuid?.() === 0) return;
    skip(this, "acting as another user requires root");
  });

  beforeEach(() => {
    // Other users cannot enter the test run's directory, and programs in /tmp are never run.
    root = mkdtempSync("/opt/quorate-links-");
    chmodSync(root, 0o755);
    secret = join(root, "secret");
    mkdirSync(secret, { mode: 0o700 });
    writeFileSync(join(secret, "keys"), "root's\n", { mode: 0o600 });
    home = join(root, "home");
    mkdirSync(home);
    chownSync(home, otherUid, otherUid);
  });
  afterEach(() => rmSync(root, { recursive: true, force: true }));

  /** Returns a root-owned symlink that reaches `target` through a symlink owned by `owner`. */
  function chain(target: string, owner = otherUid): string {
    const [first, second] = [join(root, "first"), join(home, "second")];
    symlinkSync(target, second);
    lchownSync(second, owner, owner);
    symlinkSync("home/second", first);
    return first;
  }

  const run = (text: string, path = "") =>
    spawnSync("sh", ["-c", text], { encoding: "utf8", env: { PATH: `${path}${process.env.PATH}` } });

  function program(path: string, text: string): string {
    writeFileSync(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return path;
  }

  function at(dataDirectory: string) {
    const tool = program(
      join(root, "etcdutl"),
      'until [ "$1" = --data-dir ]; do shift; done; mkdir -p "$2/member/wal"',
    );
    const client = { command: [tool], fileCommand: [tool] };
    const declared = { dataDirectory, archiveDirectory: join(root, "archive"), client, owner: "nobody:nogroup" };
    return resolveMember(declare(1, "systemd", declared), "cp-0") ?? expect.fail("no member");
  }

  function restore(dataDirectory: string): string {
    const path = join(root, "snapshot.db");
    writeFileSync(path, "keys");
    const sha256 = createHash("sha256").update("keys").digest("hex");
    const initialCluster = [{ name: "cp-0", peerUrl: "https://cp-0.lab:2380" }];
    const how = { databaseBytes: 1, token: "t", initialCluster, fileTool: "etcdutl", canBumpRevision: false };
    const step = { kind: "etcdRestoreSnapshot", ...base, at: at(dataDirectory), path, sha256, ...how };
    return renderEtcdStep(step as EtcdStep);
  }

  function obstacleAt(dataDirectory: string) {
    const settings = at(dataDirectory);
    const { archiveDirectory } = settings;
    const places = { archiveDirectory, directories: [dataDirectory], manifestDirectory: "/nowhere" };
    const variables = {
      ...etcdClientVariables(settings),
      ...places,
      isMember: true,
      isLoneMember: true,
      mayLoseEncryption: false,
      pod: undefined,
      unit: undefined,
      declaredImages: [],
    };
    const { stdout } = run(renderTemplate("etcd/probe/data", variables));
    return parseMemberData({ stdout, stderr: "", exitCode: 0, timedOut: false }).obstacle?.detail;
  }

  const scripts: Readonly<Record<string, (data: string) => string>> = {
    etcdRestoreSnapshot: restore,
    etcdMakeMemberDirectory: (data) => renderEtcdStep({ kind: "etcdMakeMemberDirectory", ...base, at: at(data) }),
    etcdArchiveData: (data) => renderEtcdStep({ kind: "etcdArchiveData", ...base, at: at(data) }),
  };
  for (const [kind, scriptOf] of Object.entries(scripts)) {
    it(`does not cause its target to be chowned or emptied (${kind})`, () => {
      const data = chain(secret);
      const ran = run(scriptOf(data));
      expect([ran.status, statSync(secret).uid, readdirSync(secret)], ran.stderr).to.deep.equal([65, 0, ["keys"]]);
      expect(ran.stderr).to.contain(`refused: ${home}/second is a symbolic link owned by another user`);
    });

    it(`is followed when root owns both (${kind})`, () => {
      if (kind === "etcdArchiveData") mkdirSync(join(secret, "member"));
      const ran = run(scriptOf(chain(secret, 0)));
      expect(ran.status, ran.stderr).to.equal(0);
      expect(readdirSync(secret)).to.deep.equal(kind === "etcdArchiveData" ? ["keys"] : ["keys", "member"]);
    });
  }

  it("is not followed when it is created during the step's check", () => {
    const data = join(home, "data");
    for (const [kind, scriptOf] of Object.entries(scripts)) {
      mkdirSync(data);
      const swap = `[ "$1" != ${data} ] || { rmdir ${data}; ln -s ${secret} ${data}; }; cd -P -- "$1"\n`;
      const ran = run(scriptOf(data).replace('cd -P -- "$1"\n', swap));
      expect([ran.status, statSync(secret).uid, readdirSync(secret)], kind).to.deep.equal([65, 0, ["keys"]]);
      expect(ran.stderr).to.contain(`${data} changed while it was being checked`);
      rmSync(data);
    }
  });

  it("is reported by the probe before any member is removed", () => {
    const data = chain(secret);
    expect(obstacleAt(data)).to.equal(`${home}/second is a symbolic link owned by another user`);
    lchownSync(join(home, "second"), 0, 0);
    expect(obstacleAt(data)).to.equal(undefined);
  });

  it("is not followed to write the membership", () => {
    program(join(root, "systemctl"), "exit 0");
    const environmentFile = chain(join(secret, "keys"));
    const member = { ...at(join(root, "data")), runner: { kind: "systemd", unit: "etcd", environmentFile } };
    const initialCluster = [{ name: "cp-0", peerUrl: "https://cp-0.lab:2380" }];
    const step = { kind: "etcdStartMember", ...base, at: member, token: "t", initialCluster };
    const start = () => run(renderEtcdStep(step as EtcdStep), `${root}:`);
    const refused = start();
    expect([refused.status, readFileSync(join(secret, "keys"), "utf8")]).to.deep.equal([65, "root's\n"]);
    expect(refused.stderr).to.contain(`${home}/second is a symbolic link owned by another user`);
    lchownSync(join(home, "second"), 0, 0);
    expect(start().status).to.equal(0);
    expect(readFileSync(join(secret, "keys"), "utf8")).to.contain("ETCD_INITIAL_CLUSTER=");
  });

  it("is not followed to run a program, whereas a root-owned chain runs under the link's name", () => {
    const tool = program(join(root, "tool"), 'echo "called $(basename "$0")"');
    const find = (name: string) =>
      run(`${renderTemplate("core/parts/programs", {})}\nfound=$(find_program ${name}) && "$found" || echo "$found"`);
    const first = chain(tool);
    expect(find(first).stdout).to.equal(`refusing to run ${first} as root: ${home} is owned by nobody\n`);
    chownSync(home, 0, 0);
    expect(find(first).stdout).to.equal(`refusing to run ${first} as root: ${home}/second is owned by nobody\n`);
    lchownSync(join(home, "second"), 0, 0);
    expect(find(first).stdout).to.equal("called first\n");
    expect(find("/bin/true").stdout).to.equal("");
  });
});
