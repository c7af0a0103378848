// Tests how the probe handles etcdctl output that the container runtime lost.

import { spawnSync } from "node:child_process";
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { resolveMember } from "../../../../src/etcd/settings";
import { etcdClientVariables } from "../../../../src/etcd/text/variables";
import { declare } from "../../../etcd/plan/builders";

describe("the probe's etcdctl call", () => {
  let directory: string;
  /** Stubs pidof, so that the test does not depend on this machine's processes. */
  let isEtcdRunning: boolean;
  beforeEach(() => {
    isEtcdRunning = true;
    directory = mkdtempSync(join(tmpdir(), "quorate-answer-"));
  });
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  /** Runs the status section with a fake etcdctl that runs `calls` in order, one per invocation. */
  function ask(...calls: readonly string[]) {
    const [client, count] = [join(directory, "etcdctl"), join(directory, "calls")];
    const cases = calls.map((call, index) => `${index + 1}) ${call} ;;`).join("\n");
    writeFileSync(client, `#!/bin/sh\necho >> ${count}\ncase $(wc -l < ${count}) in\n${cases}\nesac\n`);
    chmodSync(client, 0o755);
    const at =
      resolveMember(declare(1, "monit", { client: { command: [client] } }), "cp-0") ?? expect.fail("no member");
    const script = renderTemplate("etcd/probe/status", etcdClientVariables(at));
    const { stdout, stderr, status } = spawnSync("sh", ["-c", `pidof() { ${isEtcdRunning}; }\n${script}`], {
      encoding: "utf8",
    });
    return { stdout, stderr, status, calls: readFileSync(count, "utf8").length };
  }

  it("is retried once if the output is empty", () => {
    expect(ask("exit 0", "echo '[{}]'")).to.deep.equal({ stdout: "[{}]\n", stderr: "", status: 0, calls: 2 });
    rmSync(join(directory, "calls"));
    expect(ask("exit 0", "exit 0", "echo late")).to.deep.equal({ stdout: "", stderr: "", status: 0, calls: 2 });
  });

  it("is not retried after output or a failure", () => {
    expect(ask("echo '[{}]'")).to.deep.equal({ stdout: "[{}]\n", stderr: "", status: 0, calls: 1 });
    rmSync(join(directory, "calls"));
    expect(ask("echo no >&2; exit 5")).to.deep.equal({ stdout: "", stderr: "no\n", status: 5, calls: 1 });
  });

  it("returns immediately if etcd is not running and the connection is refused", () => {
    isEtcdRunning = false;
    const stderr = "connect: connection refused\n";
    expect(ask(`printf '${stderr}' >&2; exit 1`)).to.deep.equal({ stdout: "", stderr, status: 1, calls: 1 });
  });

  it("gets the full timeout if the quick check fails for another reason", () => {
    isEtcdRunning = false;
    expect(ask("echo 'context deadline exceeded' >&2; exit 1", "echo '[{}]'")).to.deep.equal({
      stdout: "[{}]\n",
      stderr: "",
      status: 0,
      calls: 2,
    });
  });
});
