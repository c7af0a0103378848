// Replaces a wiped member with the default timeouts, while busy loops take most of the CPU time from the hosts and from Quorate.

import { spawn } from "node:child_process";
import { availableParallelism } from "node:os";
import { expect } from "chai";
import { systemdProject } from "./etcd-project";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

/** Twenty loops on two cores, and the same load on any other machine. */
const loopsPerCore = 10;

/** Runs `work` beside the busy loops. Each has its own session, because Linux may share CPU time between sessions first. */
async function besideBusyLoops<T>(work: () => Promise<T>): Promise<T> {
  const loops = Array.from({ length: loopsPerCore * availableParallelism() }, () =>
    // The loop also ends if this process is killed.
    spawn("sh", ["-c", `while kill -0 ${process.pid}; do :; done`], { stdio: "ignore", detached: true }),
  );
  try {
    const result = await work();
    expect(
      loops.filter(({ exitCode }) => exitCode !== null),
      "loops that ended early",
    ).to.have.length(0);
    return result;
  } finally {
    for (const loop of loops) loop.kill("SIGKILL");
  }
}

describe("etcd on a busy machine", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    project = await systemdProject(lab);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);

  it("has a wiped member replaced by one `up` with the default settings, and keeps every key", async () => {
    expectExit(await project.up(), 0);
    await lab.writeKeys(1000);
    const digest = await lab.keysDigest(host(0));
    await lab.lead(host(0));
    await host(2).run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
    const up = await besideBusyLoops(() => project.up());
    expectExit(up, 0);
    for (const each of [1, 2, 3]) expect(up.output).to.match(new RegExp(`node${each} +.* voting`));
    await waitUntil("the new member holds every key", async () => (await lab.keysDigest(host(2))) === digest);
    expectExit(await project.preview("--expect-no-changes"), 0);
  });
});
