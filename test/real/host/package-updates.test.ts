// Updates a program with the real dpkg and rpm, each with a database in a temporary directory, and runs the probe's files section.

import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, readFileSync, symlinkSync } from "node:fs";
import { expect } from "chai";
import { declaredFilesSections } from "../../../src/control-plane/probe/files";
import { parseSections } from "../../../src/control-plane/probe/probe";
import { describeFileDrift } from "../../../src/nodes/files/drift";
import { diffFiles, unreadFiles } from "../../../src/nodes/plan/file-drift";
import { observed } from "../../builders";
import { FileNode } from "../../nodes/probe/file-node";
import { skip } from "../../skip";

/** Like a distribution's rebuild: the same size, and other bytes. */
function build(release: number): Buffer {
  return Buffer.concat([readFileSync("/bin/true"), Buffer.from(`release ${release}`)]);
}

describe("a program that a package manager has updated", function () {
  this.timeout(120_000);
  let node: FileNode;
  let program: string;
  beforeEach(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    node = new FileNode();
    program = node.path("bin/runtime");
    standIn("dpkg-query", `exec /usr/bin/dpkg-query --admindir=${node.path("dpkg")} "$@"`);
    standIn("rpm", `exec /usr/bin/rpm --dbpath ${node.path("rpmdb")} "$@"`);
  });
  afterEach(() => node?.remove());

  const standIn = (tool: string, script: string) => node.write(`tools/${tool}`, `#!/bin/sh\n${script}\n`, 0o755);
  const run = (tool: string, ...args: string[]) => execFileSync(tool, args, { stdio: "pipe" });

  function probe(path = program) {
    const checksum = execFileSync("cksum", { input: build(2), encoding: "utf8" }).trim();
    const controlPlane = node.declare({ [path]: { kind: "packaged", checksum } });
    const output = node.run(declaredFilesSections(controlPlane, "cp-0")[0]);
    const live = observed("cp-0", [], {
      files: parseSections(controlPlane, "cp-0", new Map([["files", output]])).files,
    });
    const declared = controlPlane.nodes["cp-0"];
    return [...diffFiles(live, declared).map(describeFileDrift), ...unreadFiles(live, declared)].join();
  }

  function installDeb(release: number, hasDigests = true): void {
    const sum = execFileSync("md5sum", { input: build(release), encoding: "utf8" }).slice(0, 32);
    node.write(`deb${program}`, build(release), 0o755);
    const fields = `Version: 1.6.20-${release}\nArchitecture: all\nMaintainer: test\nDescription: test\n`;
    node.write("deb/DEBIAN/control", `Package: runtime\n${fields}`);
    node.write("deb/DEBIAN/md5sums", hasDigests ? `${sum}  ${program.slice(1)}\n` : "");
    if (!existsSync(node.path("dpkg"))) node.write("dpkg/status", "");
    run("dpkg-deb", "--build", node.path("deb"), node.path("runtime.deb"));
    const options = [`--admindir=${node.path("dpkg")}`, `--log=${node.path("log")}`, "--force-not-root,bad-path"];
    run("dpkg", ...options, "--install", node.path("runtime.deb"));
  }

  function installRpm(release: number): void {
    const source = node.write("built", build(release), 0o755);
    const head = `Name: runtime\nVersion: 1.6.20\nRelease: ${release}\nSummary: test\nLicense: MIT\nAutoReqProv: no\n`;
    const body = `%description\ntest\n%install\ninstall -D ${source} %{buildroot}${program}\n%files\n${program}\n`;
    const macros = [`_topdir ${node.path("rpm")}`, "_rpmfilename runtime.rpm", "__os_install_post %{nil}"];
    const defines = [...macros, "_build_id_links none"].flatMap((macro) => ["--define", macro]);
    run("rpmbuild", "--dbpath", node.path("rpmdb"), ...defines, "-bb", node.write("runtime.spec", head + body));
    run(node.path("tools/rpm"), "--upgrade", "--nodeps", node.path("rpm/RPMS/runtime.rpm"));
  }

  for (const [tool, install] of [
    ["dpkg-deb", installDeb],
    ["rpmbuild", installRpm],
  ] as const) {
    it(`is in sync, and is altered if it changes afterwards, with a package from ${tool}`, function () {
      if (spawnSync(tool, ["--version"]).status !== 0) skip(this, `${tool} is not on PATH`);
      install(2);
      install(3);
      expect(readFileSync(program)).to.deep.equal(build(3));
      expect(probe()).to.equal("");
      symlinkSync("bin", node.path("sbin"));
      expect(probe(node.path("sbin/runtime"))).to.equal("");
      node.write("bin/runtime", build(4), 0o755);
      expect(probe()).to.match(/another checksum, which the package runtime does not list$/);
      expect(probe(node.write("bin/unowned", build(3), 0o755))).to.match(/which no package lists$/);
    });
  }

  it("is not confirmed by a package without digests", function () {
    if (spawnSync("dpkg-deb", ["--version"]).status !== 0) skip(this, "dpkg-deb is not on PATH");
    installDeb(3, false);
    expect(probe()).to.match(/which no package lists$/);
  });

  it("is not confirmed without a package database, and none is created", () => {
    node.write("bin/runtime", build(3), 0o755);
    expect(probe()).to.match(/which no package lists$/);
    expect(existsSync(node.path("rpmdb"))).to.equal(false);
  });

  it("is unknown if the package manager times out, which is asked only about another CRC at the same size", () => {
    standIn("dpkg-query", "exit 124");
    node.write("bin/runtime", build(3), 0o755);
    expect(probe()).to.equal(
      `${program}: it has another checksum, and dpkg did not say in time whether that is an update`,
    );
    for (const release of [2, 10]) {
      node.write("bin/runtime", build(release), 0o755);
      expect(probe()).to.equal("");
    }
  });
});
