import { execFileSync, spawnSync } from "node:child_process";
import {
  chmodSync,
  existsSync,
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
import { renderStep } from "../../../../src/control-plane/text/step-command";
import { nameOfBytes } from "../../../../src/core/file-name";
import { quoteWord } from "../../../../src/core/quote";
import { managerNames } from "../../../../src/nodes/managers";
import { renderManifest } from "../../../../src/nodes/manifest-text";
import { type NodeStep, nodeSteps } from "../../../../src/nodes/steps";
import type { WriteManifestStep } from "../../../../src/nodes/steps/write-manifest";
import { pod } from "../../../builders";
import { firstCases } from "../../../simulator/contract";
import { skip } from "../../../skip";

const base = { node: "cp-0", reason: "the manifest differs" };
const place = { manifestDirectory: "/etc/kubernetes/manifests", archiveDirectory: "/var/lib/quorate/archive" };
const writeScheduler: WriteManifestStep = {
  kind: "writeManifest",
  ...base,
  ...place,
  pod: "kube-scheduler",
  fileName: "kube-scheduler.yaml",
  manifest: pod("kube-scheduler"),
  owner: "root:root",
  mode: "0600",
};

// `$$` would be the shell around the step's own subshell.
const killSelf = "sh -c 'kill -9 \"$PPID\"'";

function markedEffects(text: string): readonly string[] {
  return [...text.matchAll(/^# effect: (\w+)$/gm)].map((match) => match[1] ?? "");
}

describe("renderStep", () => {
  for (const { step } of firstCases({ node: "cp-0", pod: pod("kube-scheduler"), ...place })) {
    it(`marks one line for each effect of ${step.kind}, in order`, () => {
      expect(markedEffects(renderStep(step))).to.deep.equal(nodeSteps[step.kind].effects);
    });

    it(`renders ${step.kind} as valid dash and bash`, () => {
      for (const shell of ["dash", "bash"]) execFileSync(shell, ["-n"], { input: renderStep(step) });
    });
  }

  for (const manager of managerNames) {
    for (const kind of ["startService", "restartService", "waitForService"] as const) {
      it(`gives ${kind} the commands of ${manager}`, () => {
        const text = renderStep({ kind, ...base, service: "etcd", manager, timeoutSeconds: 90 });
        expect(markedEffects(text)).to.deep.equal(nodeSteps[kind].effects);
        execFileSync("dash", ["-n"], { input: text });
      });
    }
  }

  it("calls monit by its path on a stemcell", () => {
    for (const kind of ["startService", "restartService"] as const) {
      const text = renderStep({ kind, ...base, service: "etcd", manager: "monit" });
      expect(text).to.match(/^"\$monit" (start|restart) etcd/m);
    }
  });

  it("keeps a hostile reason and node in the comment", () => {
    const step = { kind: "startService", ...base, service: "kubelet", manager: "systemd" } as const;
    const text = renderStep({ ...step, reason: "x\nrm -rf /\r$(id)" });
    expect(text.split("\n").filter((line) => line.includes("rm -rf") && !line.startsWith("# "))).to.deep.equal([]);
  });
});

describe("the commands of a manifest step", () => {
  let root: string;
  let step: WriteManifestStep;
  const target = () => join(step.manifestDirectory, step.fileName);
  const oldText = "old: manifest\n";

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate step's $(x) "));
    const manifestDirectory = join(root, "kubernetes", "manifests");
    mkdirSync(manifestDirectory, { recursive: true });
    const owner = execFileSync("stat", ["-c", "%U:%G", root], { encoding: "utf8" }).trim();
    const archiveDirectory = join(root, "lib", "archive");
    step = { ...writeScheduler, manifestDirectory, archiveDirectory, owner };
    writeFileSync(target(), oldText, { mode: 0o640 });
    chmodSync(target(), 0o640);
  });

  afterEach(() => rmSync(root, { recursive: true, force: true }));

  function run(rendered: NodeStep, edit: (text: string) => string = (text) => text) {
    return spawnSync("sh", ["-s"], { input: edit(renderStep(rendered)), encoding: "utf8" });
  }

  const archived = () => (existsSync(step.archiveDirectory) ? readdirSync(step.archiveDirectory) : []);
  const archivedText = (name: string | undefined) => readFileSync(join(step.archiveDirectory, name ?? ""), "utf8");

  it("write the manifest with its owner and mode, and archive the old file with a UTC timestamp", () => {
    expect(run(step).status).to.equal(0);
    expect(readFileSync(target(), "utf8")).to.equal(renderManifest(step.manifest));
    expect(statSync(target()).mode & 0o7777).to.equal(0o600);
    expect(archived()).to.have.length(1);
    expect(archived()[0]).to.match(/^\d{8}T\d{6}Z-kube-scheduler\.yaml$/);
    expect(archivedText(archived()[0])).to.equal(oldText);
    expect(statSync(join(step.archiveDirectory, archived()[0] ?? "")).mode & 0o7777).to.equal(0o640);
    expect(readdirSync(step.manifestDirectory)).to.deep.equal([step.fileName]);
    expect(readdirSync(join(root, "kubernetes"))).to.deep.equal(["manifests"]);
  });

  it("write a manifest that was missing, and its directory", () => {
    rmSync(step.manifestDirectory, { recursive: true });
    expect(run(step).status).to.equal(0);
    expect(readFileSync(target(), "utf8")).to.equal(renderManifest(step.manifest));
    expect(archived()).to.deep.equal([]);
  });

  it("never overwrite an archived file, even within one second", () => {
    for (let count = 0; count < 4; count += 1) expect(run(step).status).to.equal(0);
    expect(archived()).to.have.length(4);
  });

  it("archive a stray file under any name", () => {
    const fileName = "it's\na $(stray) `file`.bak";
    writeFileSync(join(step.manifestDirectory, fileName), "stray");
    const result = run({ ...step, kind: "archiveStrayManifest", fileName });
    expect(result.status, result.stderr).to.equal(0);
    expect(readdirSync(step.manifestDirectory)).to.deep.equal(["kube-scheduler.yaml"]);
    expect(archivedText(archived()[0])).to.equal("stray");
  });

  it("archive a stray file whose name is not valid UTF-8, and keep the name's bytes", () => {
    const name = Buffer.from([0x63, 0x61, 0x66, 0xe9, 0x27, 0xff, 0x2e, 0x79, 0x61, 0x6d, 0x6c]);
    const path = Buffer.concat([Buffer.from(`${step.manifestDirectory}/`), name]);
    writeFileSync(path, "stray");
    const result = run({ ...step, kind: "archiveStrayManifest", fileName: nameOfBytes(name) });
    expect([result.status, existsSync(path)], result.stderr).to.deep.equal([0, false]);
    const [kept] = readdirSync(step.archiveDirectory, { encoding: "buffer" });
    expect(kept?.subarray(-name.length).equals(name)).to.equal(true);
  });

  it("keep the old manifest's extended attributes", function () {
    const attribute = (what: string) =>
      spawnSync("python3", ["-c", `import os, sys; ${what}`, target()], { encoding: "utf8" });
    if (attribute("os.setxattr(sys.argv[1], 'user.label', b'kept')").status !== 0)
      skip(this, "this file system has no extended attributes, or python3 was not found");
    expect(run(step).status).to.equal(0);
    expect(attribute("print(os.getxattr(sys.argv[1], 'user.label'))").stdout).to.equal("b'kept'\n");
    expect(statSync(target()).mode & 0o7777).to.equal(0o600);
    expect(Date.now() - statSync(target()).mtimeMs).to.be.lessThan(60_000);
  });

  it("count a stray file that is already gone as archived", () => {
    expect(run({ ...step, kind: "archiveStrayManifest", fileName: "gone" }).status).to.equal(0);
  });

  for (const [what, guard, make] of [
    ["a directory", "write-manifest-over-special-file", (path: string) => mkdirSync(path)],
    ["a symbolic link", "write-manifest-over-link", (path: string) => symlinkSync("/nowhere", path)],
  ] as const) {
    it(`refuse to replace ${what} and change nothing [guard: ${guard}]`, () => {
      rmSync(target());
      make(target());
      const result = run(step);
      expect(result.status).to.equal(65);
      expect(result.stderr).to.contain("refused:").and.to.contain(target());
      expect(lstatSync(target()).isFile()).to.equal(false);
      expect(readdirSync(join(root, "kubernetes"))).to.deep.equal(["manifests"]);
    });
  }

  it("refuse to change the owner of a symbolic link's target [guard: set-owner-of-linked-manifest]", () => {
    const elsewhere = join(root, "elsewhere");
    writeFileSync(elsewhere, "not a manifest");
    rmSync(target());
    symlinkSync(elsewhere, target());
    const { manifestDirectory, fileName, pod, node, reason } = step;
    const result = run({ kind: "setManifestOwner", node, reason, pod, fileName, manifestDirectory, owner: "0:0" });
    expect(result.status).to.equal(65);
    expect(result.stderr).to.contain("refused:").and.to.contain(target());
  });

  it("leave the old manifest and nothing staged when the owner does not exist", () => {
    const result = run({ ...step, owner: "no-such-user:no-such-group" });
    expect(result.status).not.to.equal(0);
    expect(result.stderr).to.contain("no-such-user");
    expect(readFileSync(target(), "utf8")).to.equal(oldText);
    expect(readdirSync(join(root, "kubernetes"))).to.deep.equal(["manifests"]);
  });

  for (const effect of nodeSteps.writeManifest.effects) {
    it(`leave a complete manifest when killed before ${effect}, and the next run finishes`, () => {
      const killed = run(step, (text) => text.replace(`# effect: ${effect}`, killSelf));
      expect(killed.status).to.equal(128 + 9);
      expect(readFileSync(target(), "utf8")).to.equal(oldText);
      expect(readdirSync(step.manifestDirectory)).to.deep.equal([step.fileName]);
      expect(run(step).status).to.equal(0);
      expect(readFileSync(target(), "utf8")).to.equal(renderManifest(step.manifest));
      expect(readdirSync(join(root, "kubernetes"))).to.deep.equal(["manifests"]);
    });
  }

  it("leave a complete manifest, old or new, when killed before any single command", () => {
    const lines = renderStep(step).split("\n");
    const first = lines.findIndex((line) => line.startsWith("# effect:"));
    let killedRuns = 0;
    for (let at = first; at < lines.length; at += 1) {
      const script = [...lines.slice(0, at), killSelf, ...lines.slice(at)].join("\n");
      if (spawnSync("sh", ["-n"], { input: script }).status !== 0) continue;
      if (isInDocument(lines, at)) continue;
      writeFileSync(target(), oldText);
      if (spawnSync("sh", ["-s"], { input: script }).status === 128 + 9) killedRuns += 1;
      expect([oldText, renderManifest(step.manifest)]).to.include(readFileSync(target(), "utf8"));
      expect(readdirSync(step.manifestDirectory)).to.deep.equal([step.fileName]);
    }
    expect(killedRuns).to.be.greaterThan(10);
  });

  describe("on a full disk", () => {
    before(function () {
      const probe = mkdtempSync(join(tmpdir(), "quorate-tmpfs-"));
      const mounted = spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "none", probe]).status === 0;
      rmSync(probe, { recursive: true });
      if (!mounted) skip(this, "a small file system can only be mounted by root");
    });

    it("leave the old manifest as it was and nothing staged", () => {
      const disk = join(root, "disk");
      mkdirSync(disk);
      const onDisk = {
        ...step,
        manifestDirectory: join(disk, "kubernetes/manifests"),
        archiveDirectory: join(disk, "a"),
      };
      const script = [
        "set -e",
        `cd ${JSON.stringify(disk).replaceAll("$", "\\$")}`,
        'mount -t tmpfs -o size=64k none . && cd "$PWD"',
        "mkdir -p kubernetes/manifests && echo old > kubernetes/manifests/kube-scheduler.yaml",
        "head -c 1000000 /dev/zero > filler 2>/dev/null || true",
        "set +e",
        renderStep(onDisk),
        'echo "exit $?"; cat kubernetes/manifests/kube-scheduler.yaml; ls -A kubernetes kubernetes/manifests',
      ].join("\n");
      const result = spawnSync("unshare", ["--mount", "bash", "-s"], { input: script, encoding: "utf8" });
      expect(result.stdout).to.equal(
        "exit 1\nold\nkubernetes:\nmanifests\n\nkubernetes/manifests:\nkube-scheduler.yaml\n",
      );
      expect(result.stderr).to.match(/No space left|disk full/);
    });

    it("stage inside the manifest directory if it is a link to another file system", () => {
      const disk = join(root, "disk");
      mkdirSync(disk);
      rmSync(step.manifestDirectory, { recursive: true });
      symlinkSync(disk, step.manifestDirectory);
      const script = [
        "set -e",
        `mount -t tmpfs -o size=64k none ${quoteWord(disk)}`,
        renderStep(step).replace("# effect: archiveManifest", 'echo "$staged"'),
      ].join("\n");
      const result = spawnSync("unshare", ["--mount", "sh", "-s"], { input: script, encoding: "utf8" });
      expect(result.stdout).to.equal(`${step.manifestDirectory}/.quorate-staged.kube-scheduler.yaml\n`);
    });

    it("stage a dot file inside the manifest directory if it is a mount point", () => {
      const script = [
        "set -e",
        `mount -t tmpfs -o size=64k none ${`'${step.manifestDirectory.replaceAll("'", "'\\''")}'`}`,
        renderStep(step).replace("# effect: archiveManifest", 'echo "$staged"'),
        `ls -A ${`'${step.manifestDirectory.replaceAll("'", "'\\''")}'`}`,
      ].join("\n");
      const result = spawnSync("unshare", ["--mount", "sh", "-s"], { input: script, encoding: "utf8" });
      expect(result.stdout).to.equal(
        `${step.manifestDirectory}/.quorate-staged.kube-scheduler.yaml\nkube-scheduler.yaml\n`,
      );
    });
  });
});

function isInDocument(lines: readonly string[], at: number): boolean {
  const start = lines.findIndex((line) => line.includes("<<'END_OF_FILE'"));
  const end = lines.indexOf("END_OF_FILE");
  return at > start && at <= end;
}
