// Runs probe sections while a tool or the disk fails. Output with a gap must not be reused, and a full disk must still be described.

import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { controlPlaneSchema } from "../../../../src/control-plane/declaration";
import { parseFingerprint } from "../../../../src/control-plane/probe/fingerprint";
import { fingerprintScripts } from "../../../../src/control-plane/probe/fingerprint-script";
import { keepOutput } from "../../../../src/control-plane/probe/reuse-rules";
import { probeSections } from "../../../../src/control-plane/probe/script";
import { finishedSection, recordsOf, splitSections, valuesOf } from "../../../../src/core/probe-output";
import { renderTemplate } from "../../../../src/core/template";
import { skip } from "../../../skip";

describe("a probe section on a faulty node", () => {
  let root: string;
  before(function () {
    if (process.platform !== "linux") skip(this, "needs Linux");
    root = mkdtempSync(join(tmpdir(), "quorate-sections-"));
  });
  after(() => root && rmSync(root, { recursive: true, force: true }));

  const controlPlane = () =>
    controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "local" } } }, manifestDirectory: root });
  const textOf = (section: string) =>
    [
      ...probeSections(controlPlane(), "cp-0", { withClues: true }, 10),
      fingerprintScripts(controlPlane(), "cp-0", 10).fingerprint,
    ].find(({ name }) => name === section)?.text ?? expect.fail(`no section ${section}`);

  function run(text: string, { shell = "sh", journalExitCode = 0 } = {}) {
    writeFileSync(join(root, "journalctl"), `#!/bin/sh\nexit ${journalExitCode}\n`, { mode: 0o755 });
    const env = { PATH: `${root}:/usr/bin:/bin`, LC_ALL: "C", QUORATE_LOCK_FOLDER: root, QUORATE_SESSION: root };
    writeFileSync(join(root, "lease"), "");
    const { stdout, stderr, status } = spawnSync(shell, ["-c", text], { env, encoding: "latin1" });
    const framed = `@b begin s\n${stdout}\n@b stderr s\n${stderr}\n@b end s ${status} ${stdout.length}\n`;
    return { output: finishedSection(splitSections(framed, "b"), "s"), records: recordsOf(stdout) };
  }

  /** Returns a fingerprint in which no file counts as just written. */
  function fingerprint() {
    const taken = parseFingerprint(run(textOf("fingerprint")).output) ?? expect.fail("no fingerprint");
    return { ...taken, timeSeconds: taken.timeSeconds + 100 };
  }

  it("is valid but not reused if journalctl timed out, because the kubelet may have rejected a manifest", () => {
    expect(keepOutput("manifests", run(textOf("manifests")).output, fingerprint())).not.to.equal(undefined);
    const { output } = run(textOf("manifests"), { journalExitCode: 124 });
    expect(output).to.include({ exitCode: 0, stderr: "" }).and.not.to.have.property("isTimedOut");
    expect(keepOutput("manifests", output, fingerprint())).to.equal(undefined);
  });

  it("is not reused if the fingerprint does not cover its certificates", () => {
    const output = { kind: "ended", stdout: "openssl\n", stderr: "", exitCode: 0 } as const;
    expect(keepOutput("clues-certificates", output, fingerprint())).to.equal(undefined);
  });

  it("is not reused if ctr could not describe a container", () => {
    const parts = ["record", "containerd"].map((part) =>
      renderTemplate(`nodes/parts/${part}`, { containerFilter: "all", connectTimeout: "2s" }),
    );
    const stubs = `find_program() { :; }; has_time() { :; }; run_ctr() { [ "$1 $2" = "containers ls" ] && echo abc; }`;
    const { records } = run([...parts, stubs, "list_with_ctr"].join("\n"));
    expect(records.map(([key]) => key)).to.deep.equal(["containerd", "ctr-images", "volatile"]);
  });

  it("does not read ctr's warnings as container IDs", () => {
    const parts = ["record", "containerd"].map((part) =>
      renderTemplate(`nodes/parts/${part}`, { containerFilter: "all", connectTimeout: "2s" }),
    );
    const warning =
      'time="2026-01-01T00:00:00Z" level=warning msg="DEPRECATION: The support for cgroup v1 is deprecated"';
    const stubs = `find_program() { :; }; has_time() { :; }
run_ctr() { echo '${warning}' >&2; case $2:$3 in ls:*) echo abc ;; info:abc) echo {} ;; *) return 1 ;; esac; }`;
    const { records } = run([...parts, stubs, "list_with_ctr"].join("\n"));
    expect(records.map(([key]) => key)).to.deep.equal(["containerd", "ctr-images", "container"]);
    expect(records[2]?.[1]).to.match(/^abc\b/);
  });

  // bash before 5.1 writes every here-document to a temporary file.
  it("reports the size of the disks although no file can be written", () => {
    const sizesAfter = (setup: string) => {
      const { records } = run(`${setup}\n${textOf("clues-room")}`, { shell: "bash" });
      return valuesOf(records, "place").map((values) => values.slice(0, 4));
    };
    const sizes = sizesAfter("");
    expect(Number(sizes[0]?.[3])).to.be.above(0);
    expect(sizesAfter("BASH_COMPAT=50; trap '' XFSZ; ulimit -f 0")).to.deep.equal(sizes);
  });
});
