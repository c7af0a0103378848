import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import { runProcess } from "../../../src/adapters/run-process";
import { applyThrough, type RunScript } from "../../../src/adapters/script-run";
import { SessionLink, type Transport } from "../../../src/adapters/session/session-link";
import { etcdPasswordVariable } from "../../../src/core/child-environment";
import { schedulerStep } from "../../builders";
import { expectWording } from "../../wording";

describe("runProcess", () => {
  it("reports a program's exit code and output, a failure to start, and a timeout", async () => {
    const args = ["-c", "cat; echo late >&2; exit 3"];
    const ended = await runProcess("sh", args, { input: "héllo", timeoutMs: 30_000 });
    expect(ended).to.deep.include({ exitCode: 3, stderr: "late\n", stdout: Buffer.from("héllo"), isTimedOut: false });
    const missing = await runProcess("/no-such-folder/program", [], { timeoutMs: 30_000 });
    expect(missing).to.deep.include({ exitCode: undefined, stderr: "spawn /no-such-folder/program ENOENT" });
    expect(await runProcess("sleep", ["60"], { timeoutMs: 100 })).to.include({ exitCode: undefined, isTimedOut: true });
  });

  it("does not pass etcd's password on", async () => {
    process.env[etcdPasswordVariable] = "hunter2";
    const running = runProcess("printenv", ["QUORATE_ETCD_PASSWORD"], { timeoutMs: 30_000 });
    delete process.env[etcdPasswordVariable];
    expect(await running).to.deep.include({ exitCode: 1, stdout: Buffer.alloc(0) });
  });
});

describe("a node that prints 130 MB of zeros", function () {
  this.timeout(60_000);
  const run: RunScript = () => runProcess("head", ["-c", "130000000", "/dev/zero"], { timeoutMs: 50_000 });

  it("is reported as unreachable", async () => {
    const flooding = { file: "head", args: ["-c", "130000000", "/dev/zero"] };
    const transport: Transport = {
      ...localTransport(false),
      connect: (_shell, _seconds, start) => start(flooding).reply,
    };
    const link = new SessionLink("cp-0", transport, { timeoutSeconds: 10 });
    const answer = await link.runSections({ sections: [], timeoutSeconds: 10 });
    const message = "kind" in answer ? answer.message : undefined;
    expect(message).to.contain("cp-0").and.contain("32 MiB");
    expectWording(message);
  });

  it("reports its step as interrupted, because the result is unknown", async () => {
    const step = schedulerStep("/tmp");
    const outcome = await applyThrough(run, step);
    const message = outcome.kind === "interrupted" ? outcome.message : undefined;
    expect(message).to.contain(step.node).and.contain("32 MiB");
    expectWording(message);
  });
});
