// Runs the probe's files section on a temporary directory.

import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync, rmSync, symlinkSync, utimesSync } from "node:fs";
import { expect } from "chai";
import { declaredFilesSections, filesScript } from "../../../../src/control-plane/probe/files";
import { parseFingerprint } from "../../../../src/control-plane/probe/fingerprint";
import { fingerprintScripts } from "../../../../src/control-plane/probe/fingerprint-script";
import { parseSections } from "../../../../src/control-plane/probe/probe";
import { keepOutput, reuseOutput } from "../../../../src/control-plane/probe/reuse-rules";
import { matchesPattern } from "../../../../src/nodes/files/patterns";
import { sha256Of } from "../../../../src/nodes/files/record";
import { valueIn } from "../../../../src/nodes/observation";
import { parseFiles } from "../../../../src/nodes/probe/files";
import { filesRequest } from "../../../../src/nodes/probe/files-request";
import { FileNode } from "../../../nodes/probe/file-node";
import { skip } from "../../../skip";

const configuration = { kind: "configuration", content: "a: 1\n" };
const absent = { kind: "configuration", absent: true };

describe("the probe's files section", function () {
  this.timeout(60_000);
  let node: FileNode;
  beforeEach(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    node = new FileNode();
  });
  afterEach(() => node?.remove());

  function probe(declared: Record<string, object>, shell?: string) {
    const controlPlane = node.declare(
      Object.fromEntries(Object.entries(declared).map(([name, file]) => [node.path(name), file])),
    );
    const output = node.run(declaredFilesSections(controlPlane, "cp-0")[0], shell);
    const parse = (stdout: string) =>
      parseSections(controlPlane, "cp-0", new Map([["files", { ...output, stdout }]])).files;
    const section = parse(output.stdout);
    const { files = [], readers } = valueIn(section) ?? {};
    const byName = Object.fromEntries(files.map((file) => [file.path.slice(node.root.length + 1), file]));
    return { controlPlane, output, parse, section, readers, files: byName };
  }

  /** Wraps a tool in a script. */
  const wrap = (tool: string, script: string) =>
    node.write(`tools/${tool}`, `#!/bin/sh\n${script}\nPATH=/usr/bin:/bin exec ${tool} "$@"\n`, 0o755);

  it("does not run without declared files", () => {
    expect(declaredFilesSections(node.declare(), "cp-0")).to.deep.equal([]);
  });

  it("reports in a search when a content last changed, and by when a file was removed", () => {
    const path = node.write("etc/a b");
    utimesSync(path, 1000, 1000);
    utimesSync(node.path("etc"), 2000, 2000);
    const controlPlane = node.declare({ [path]: configuration, [node.path("etc/gone.d/a b")]: configuration });
    const timesWith = (found) => {
      const request = filesRequest(controlPlane.nodes["cp-0"], found);
      const { files } = parseFiles(node.run(filesScript(controlPlane, request)).stdout, request);
      return files.map(({ state, modifiedAtSeconds }) => `${state} ${modifiedAtSeconds}`);
    };
    expect(timesWith([{ path, role: "text", services: [], pods: [] }])).to.deep.equal(["present 1000", "missing 2000"]);
    expect(timesWith([])).to.deep.equal(["present undefined", "missing undefined"]);
  });

  for (const shell of ["sh", "bash"]) {
    it(`reports texts, links and other things in a file's place, with ${shell}`, () => {
      const odd = "o'ps $(x) [é]\\ /b:0";
      node.write(odd, "\uFEFFé\r\n\0", 0o600);
      node.write("empty", "");
      node.write("directory/file");
      node.write("large", "x".repeat(2 ** 20 + 1));
      symlinkSync("directory/file", node.path("link"));
      symlinkSync("gone", node.path("dangling"));
      symlinkSync("loop", node.path("loop"));
      const names = [odd, "empty", "directory", "large", "link", "dangling", "loop", "gone", "empty/below"];
      const { files } = probe(Object.fromEntries(names.map((name) => [name, configuration])), shell);
      expect(files[odd]).to.include({ state: "present", mode: "0600", text: "\uFEFFé\r\n\0" });
      expect(files.empty).to.include({ state: "present", text: "", sha256: sha256Of("") });
      expect(files.directory).to.include({ state: "not-a-file", detail: "a directory" });
      expect(files.large).to.include({ state: "present" }).and.not.to.have.property("text");
      expect(files.link).to.include({ text: "a: 1\n", mode: "0644", target: node.path("directory/file") });
      expect(files.dangling).to.include({ state: "missing", target: node.path("gone") });
      expect([files.loop.state, files.gone.state, files["empty/below"].state]).to.deep.equal([
        "unknown",
        "missing",
        "missing",
      ]);
    });
  }

  it("lists the matches of a pattern, except the drop-in that keeps a retired member stopped", () => {
    const names = ["a b.conf", ".hidden.conf", "old.conf.bak", "sub/x.conf", "new\nline.conf"].map(
      (name) => `u.d/${name}`,
    );
    for (const name of [...names, "u.d/50-quorate-retired.conf"]) node.write(name);
    const { files } = probe({ "u.d/*.conf": absent, "none/*.conf": absent });
    expect(Object.values(files).map(({ state }) => state)).to.deep.equal(["present", "unknown"]);
    expect(files).to.have.keys(names.filter((name) => matchesPattern("/u.d/*.conf", `/${name}`)));
  });

  it("reports a directory or file that cannot be read as unknown", () => {
    node.write("a");
    for (const tool of ["ls", "sha256sum"]) wrap(tool, `echo "${tool}: a: Input/output error" >&2; exit 2`);
    const { files } = probe({ a: configuration, "u.d/*.conf": absent });
    expect(files.a.state).to.equal("unknown");
    expect(files["u.d/*.conf"]).to.include({ state: "unknown", detail: "Input/output error" });
  });

  it("keeps keys on the node, also in a configuration file or a match of a pattern", () => {
    const pem = "-----BEGIN EC PRIVATE KEY-----\nhunter2\n";
    const texts = [pem, `key: ${btoa(pem)}`, "client-key-data: hunter2", '{"aescbc": {"keys": "hunter2"}}', "hunter2"];
    for (const [index, text] of texts.entries()) node.write(`d/${index}`, text);
    const { files, output } = probe({ "d/*": absent, "d/0": configuration, "d/4": { kind: "key", fingerprint: "x" } });
    expect(output.stdout)
      .to.match(/^texts $/m)
      .and.not.to.include("hunter2");
    expect(Object.values(files).map(({ sha256 }) => sha256)).to.deep.equal(texts.map(sha256Of));
  });

  it("reads no text through another user's link [guard: file-behind-foreign-link]", () => {
    symlinkSync(node.write("private"), node.path("link"));
    wrap("stat", '[ "$2" != %u ] || { echo 54321; exit; }');
    const { files, output } = probe({ link: configuration });
    expect(files.link.state).to.equal("unknown");
    expect(output.stdout).to.match(/^texts $/m);
  });

  it("reads again if a file changes meanwhile, and reports it as unknown if that goes on", () => {
    const path = node.write("a");
    wrap("sha256sum", `grep -q b ${path} || echo b: 2 >>${path}`);
    expect(probe({ a: configuration }).files.a.text).to.equal("a: 1\nb: 2\n");
    wrap("sha256sum", `echo c: 3 >>${path}`);
    expect(probe({ a: configuration }).files.a.state).to.equal("unknown");
  });

  it("is unknown if its output is cut off at any line", () => {
    node.write("d/stray");
    const { output, parse, section } = probe({ "d/*": { ...absent, services: ["kubelet"] } });
    expect(section?.kind).to.equal("seen");
    for (const { index } of output.stdout.matchAll(/^./gm))
      expect(parse(output.stdout.slice(0, index))?.kind).to.equal("unknown");
  });

  it("starts as many programs for 40 files as for 2", () => {
    for (const tool of ["stat", "sha256sum", "grep", "cat", "base64", "head", "readlink", "ls"])
      wrap(tool, `echo ${tool} >>${node.path("calls")}`);
    const callsFor = (length: number) => {
      const names = Array.from({ length }, (_, index) => `file${index}`);
      for (const name of names.slice(length / 2)) node.write(`${length}/${name}`);
      node.write("calls", "");
      probe(Object.fromEntries(names.map((name) => [`${length}/${name}`, configuration])));
      return readFileSync(node.path("calls"), "utf8").split("\n").sort();
    };
    expect(callsFor(40)).to.deep.equal(callsFor(2)).and.to.include("stat");
  });

  describe("a packaged program", () => {
    const whole = readFileSync("/bin/bash");
    function damageOf(name: string, content: string | Buffer, mode = 0o755, more = {}) {
      node.write(name, content, mode);
      const file = probe({ [name]: { kind: "packaged", ...more } }).files[name];
      expect(file.state).to.equal("present");
      return file.damage;
    }

    it("is damaged if it is truncated, empty or not a program [guard: damaged-packaged-program]", () => {
      const cut = [whole.subarray(0, -1), whole.subarray(0, 100_000), whole.subarray(0, 20)];
      for (const name of ["sbin/runc", "libexec/other", "opt/other"]) {
        expect(damageOf(name, whole)).to.equal(undefined);
        for (const content of [...cut, "", Buffer.alloc(4096), "#!/no/such/shell\n"])
          expect(damageOf(name, content), `${name}, ${content.length} bytes`).to.be.a("string");
      }
      expect(damageOf("bin/other", "<html>")).to.be.a("string");
      expect(damageOf("bin/plain", whole, 0o644)).to.equal("it has mode 0644");
    });

    it("is truncated if a segment ends after the file, even without a section table", () => {
      expect(damageOf("bin/other", Buffer.from(whole.subarray(0, 100_000)).fill(0, 40, 48))).to.match(/truncated/);
    });

    it("is not damaged if it is a script, a unit, or only lacks its declared mode", () => {
      expect(damageOf("bin/etcdctl", "#! /bin/sh -e\n")).to.equal(undefined);
      expect(damageOf("lib/a.service", "[Unit]\n")).to.equal(undefined);
      expect(damageOf("bin/runc", whole, 0o644, { mode: "0755" })).to.equal(undefined);
    });

    it("is run only if it is known and no other user can modify it", () => {
      node.write("tools/timeout", '#!/bin/sh\ncase $3 in *version | -v) exit 127 ;; esac\nshift\nexec "$@"\n', 0o755);
      for (const name of ["runc", "etcdctl", "containerd-shim-runc-v2", "etcd"])
        expect(damageOf(`bin/${name}`, whole), name).to.equal("the system cannot load it");
      expect(damageOf("bin/other", whole)).to.equal(undefined);
      chmodSync(node.path("bin/runc"), 0o777);
      expect(probe({ "bin/runc": { kind: "packaged" } }).files["bin/runc"]).not.to.have.property("damage");
    });

    /** Returns bash with a text replaced by another of the same length. */
    const patched = (from: RegExp, to: string) => Buffer.from(whole.toString("latin1").replace(from, to), "latin1");

    it("is damaged if it is built for another architecture", () => {
      const builtFor = (machine: number) => Buffer.from(whole).fill(machine, 18, 19);
      expect(damageOf("bin/kubeadm", builtFor(22))).to.match(/another architecture/);
      wrap("uname", "echo x86_64; exit");
      expect(damageOf("bin/kubeadm", builtFor(3), 0o777)).to.equal(undefined);
    });

    it("is damaged if its loader or a library is missing", () => {
      expect(damageOf("bin/kubeadm", patched(/ld-linux/, "ld-lunix"))).to.equal("its loader is missing");
      for (const content of [patched(/libc\.so/, "libq.so"), patched(/GLIBC_2/g, "GLIBC_9")])
        expect(damageOf("bin/kubeadm", content)).to.match(/library/);
    });

    it("is not given to the loader if other users can modify it [guard: libraries-of-untrusted-program]", () => {
      expect(damageOf("bin/kubeadm", patched(/libc\.so/, "libq.so"), 0o777)).to.equal(undefined);
    });

    it("has a checksum if one is declared, and is unknown if that cannot be read", () => {
      node.write("bin/a b\\c", "abc");
      const declared = { "bin/a b\\c": { kind: "packaged", checksum: "1 3" } };
      expect(probe(declared).files["bin/a b\\c"].checksum).to.equal("1219131554 3");
      wrap("cksum", "exit 1");
      expect(probe(declared).files["bin/a b\\c"].state).to.equal("unknown");
      expect(damageOf("bin/other", whole)).to.equal(undefined);
    });

    it("is unknown if it cannot be read, and a script's text stays on the node", () => {
      node.write("bin/other", "#!/bin/sh\nhunter2\n", 0o755);
      const declared = { "bin/other": { kind: "packaged" } };
      expect(probe(declared).output.stdout).not.to.match(/hunter2|IyEv|volatile/);
      wrap("head", "exit 1");
      expect(probe(declared).files["bin/other"].state).to.equal("unknown");
    });
  });

  describe("a reader", () => {
    const declared = { "bin/kubelet": { kind: "packaged", services: ["kubelet"] } };
    beforeEach(() => {
      // bash is a small program that has a --version.
      node.addUnit("kubelet", node.write("bin/kubelet", readFileSync("/bin/bash"), 0o755));
    });

    it("has its start time and version, and its arguments stay on the node", () => {
      const { readers, output } = probe({ ...declared, a: { ...absent, services: ["crio"] } });
      expect(readers?.[0]).to.deep.equal({ service: "crio", needsDaemonReload: false });
      expect(readers?.[1]).to.include({
        startedAtSeconds: Date.UTC(2026, 11, 30, 13, 9) / 1000,
        needsDaemonReload: true,
      });
      expect(readers?.[1].version).to.match(/^\d+\.\d+\.\d+$/);
      expect(output.stdout).not.to.include("hunter2");
    });

    it("has the version of its declared program if its unit is gone", () => {
      rmSync(node.path("session/kubelet.shown"));
      expect(probe(declared).readers?.[0]).to.have.keys("service", "version", "needsDaemonReload");
    });

    it("keeps its version if an older package stands in for its lost unit, but not if a newer one does", () => {
      const versionWith = (ofUnit: string) => {
        const { output, parse } = probe({ ...declared, "kubelet.service": configuration });
        return valueIn(parse(output.stdout.replace(/^version .*/m, `version %${ofUnit}\nversion %v1.33.0`)))?.readers[0]
          .version;
      };
      expect(["v1.32.0", "v1.34.0"].map(versionWith)).to.deep.equal(["v1.33.0", "v1.34.0"]);
      node.write("kubelet.service");
      expect(versionWith("v1.32.0")).to.equal("v1.32.0");
    });

    it("is not run if other users can modify it [guard: version-of-untrusted-program]", () => {
      chmodSync(node.path("bin/kubelet"), 0o777);
      expect(probe(declared).readers?.[0]).not.to.have.property("version");
    });

    it("is not run if it is a script [guard: version-of-script]", () => {
      node.write("bin/kubelet", `#!/bin/sh\n: >${node.path("started")}\n`, 0o755);
      expect(probe(declared).readers?.[0]).not.to.have.property("version");
      expect(existsSync(node.path("started"))).to.equal(false);
    });

    it("is damaged if its program is truncated, empty or not a program", () => {
      expect(probe(declared).files["bin/kubelet"]).not.to.have.property("damage");
      const whole = readFileSync("/bin/bash");
      for (const content of [whole.subarray(0, 100_000), whole.subarray(0, 20), "", Buffer.alloc(4096)]) {
        node.write("bin/kubelet", content, 0o755);
        expect(probe(declared).files["bin/kubelet"], `${content.length} bytes`).to.have.property("damage");
      }
    });

    it("is unknown if its version check does not finish, unless its checksum matches [guard: unchecked-program]", () => {
      const stateWith = (checksum: string) =>
        probe({ "bin/kubelet": { ...declared["bin/kubelet"], checksum } }).files["bin/kubelet"].state;
      const own = execFileSync("cksum", { input: readFileSync("/bin/bash"), encoding: "utf8" }).trim();
      for (const end of ["exit 124", "exit 137", "echo Cannot allocate memory; exit 126"]) {
        node.write("tools/timeout", `#!/bin/sh\n[ "$3" != --version ] || { ${end}; }\nshift\nexec "$@"\n`, 0o755);
        const { files, readers } = probe(declared);
        expect(readers?.[0]).not.to.have.property("version");
        expect([files["bin/kubelet"].state, stateWith("1 2"), stateWith(own)], end).to.deep.equal([
          "unknown",
          "unknown",
          "present",
        ]);
      }
    });

    it("makes the section unknown if systemd does not answer", () => {
      node.write("tools/systemctl", "#!/bin/sh\nexit 1\n", 0o755);
      expect(probe(declared).section?.kind).to.equal("unknown");
    });
  });

  it("is reused until a file, a match or a record changes", () => {
    const changes = [
      () => node.write("etc/a", "a: 22\n"),
      () => chmodSync(node.path("etc/a"), 0o600),
      () => node.write("etc/optional"),
      () => node.write("etc/u.d/new.conf"),
      () => node.write("etc/u.d/new.conf", "longer: 1\n"),
      () => node.write("archive/pending/new"),
    ];
    node.write("etc/a");
    const { controlPlane, output } = probe({
      "etc/a": configuration,
      "etc/optional": absent,
      "etc/u.d/*.conf": absent,
    });
    const fingerprint = () => {
      const taken =
        parseFingerprint(node.run(fingerprintScripts(controlPlane, "cp-0", 10).fingerprint)) ?? expect.fail("none");
      // No file counts as just written, and the files of the test machine are left out.
      const files = (group: string) => (group === "files" ? taken.files(group) : []);
      return { ...taken, files, timeSeconds: taken.timeSeconds + 100, uptimeSeconds: 1 };
    };
    let last = fingerprint();
    const isReusedAfter = (change: () => unknown) => {
      const kept = keepOutput("files", output, last) ?? expect.fail("not kept");
      change();
      last = fingerprint();
      return reuseOutput("files", kept, last, output) !== undefined;
    };
    expect([() => {}, ...changes].map(isReusedAfter)).to.deep.equal([true, ...changes.map(() => false)]);
    expect(keepOutput("files", { ...output, stdout: "reader kubelet\nMainPID 0\nend\n" }, last)).to.equal(undefined);
  });
});
