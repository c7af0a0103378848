// A step that the director refuses or skips does not count as an attempt: the repair does not escalate, and no message claims it ran.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { type RunScript, unreachableNode } from "../../../src/adapters/script-run";
import type { BoshDeploymentDeclaration } from "../../../src/bosh/bosh-plan";
import { type BoshConvergeEvent, convergeBosh } from "../../../src/bosh/converge/round";
import { openInstances } from "../../../src/bosh/director/instance-access";
import { ShellRecords } from "../../../src/bosh/director/shell-records";
import type { DirectorAccess, InstanceAccess } from "../../../src/bosh/director-access";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import type { DirectorServerOptions, TransportFault } from "../../../src/bosh/simulated/https-server";
import { pksDeploymentName as deployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { SimulatedInstance } from "../../../src/bosh/simulated/world";
import { expectWording } from "../../wording";
import { practiceClients } from "../simulated/practice-clients";
import { practiceDirector, servePractice } from "../simulated/practice-director";

const declaration: BoshDeploymentDeclaration = {
  deployment,
  quorumGroups: [{ group: "master", hasEtcd: true }],
  mustRun: [],
  isMassRecovery: false,
};

describe("a repair that the director does not run", function () {
  this.timeout(60_000);
  let director: SimulatedDirector;
  let worker: SimulatedInstance;

  beforeEach(() => {
    director = practiceDirector();
    worker =
      director.deployment(deployment).instances.find(({ group }) => group === "worker") ?? expect.fail("no worker");
  });

  /** Converges over HTTPS, and collects the messages of all steps. */
  async function up(open?: (access: DirectorAccess) => InstanceAccess, face: Partial<DirectorServerOptions> = {}) {
    const { served, access } = await servePractice(director, { face, client: { pollMs: 5_000 } });
    const startMs = director.clock.nowMs();
    const messages: string[] = [];
    const resolutions: (string | undefined)[] = [];
    const onEvent = (event: BoshConvergeEvent) => {
      if (event.kind === "step-started") messages.push(event.step.reason);
      if (event.kind === "step-started" && event.step.kind === "resolveProblems")
        resolutions.push(...event.step.targets.map(({ preferences }) => preferences[0]?.names[0]));
      if (event.kind === "step-ended")
        messages.push(event.outcome.kind === "done" ? (event.outcome.note ?? "") : event.outcome.message);
    };
    const reach = practiceClients(director, access);
    const instances = open?.(access) ?? reach.instances;
    const result = await convergeBosh({
      ...reach,
      instances,
      clock: director.clock,
      declaration,
      planner: planBoshDeployment,
      onEvent,
    });
    await served.close();
    const tasks = [...director.tasks.list()].reverse().map(({ description }) => description);
    return {
      result,
      messages,
      resolutions: [...new Set(resolutions)],
      tasks,
      tookMs: director.clock.nowMs() - startMs,
    };
  }
  const count = (tasks: readonly string[], description: string) => tasks.filter((task) => task === description).length;

  it("stops at a stale lock, and names its holder and expiry", async () => {
    const expiresAtMs = director.clock.nowMs() + 3_600_000;
    director.locks.addStaleLock(deployment, 4711, expiresAtMs);
    if (worker.vm !== undefined) worker.vm.isAgentAlive = false;
    const cid = worker.vm?.cid;
    const { result, resolutions, tasks, tookMs } = await up();
    expect(result.failures).to.have.length(1);
    expect(result.failures[0]).to.contain("4711").and.contain(new Date(expiresAtMs).toISOString());
    expectWording(result.failures);
    expect(count(tasks, "scan cloud")).to.equal(1);
    expect(tookMs).to.be.lessThan(180_000);
    expect(resolutions).to.deep.equal(["reboot_vm"]);
    expect(worker.vm?.cid).to.equal(cid);
    expect(director.configs.latest({ type: "resurrection" })).to.deep.equal([]);
  });

  it("waits for a lock that is about to expire, and then starts with a reboot", async () => {
    director.locks.addStaleLock(deployment, 4711, director.clock.nowMs() + 200_000);
    if (worker.vm !== undefined) worker.vm.isAgentAlive = false;
    const cid = worker.vm?.cid;
    const { result } = await up();
    expect([result.failures, result.plan.blockers]).to.deep.equal([[], []]);
    expect(worker.vm).to.include({ cid, isAgentAlive: true });
  });

  it("reports that no repair ran when an agent responds to pings but does not report its state", async () => {
    if (worker.vm !== undefined) worker.vm.isStateless = true;
    const cid = worker.vm?.cid;
    const { result, messages, resolutions, tasks } = await up();
    expect(result.plan.blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([
      ["not-carried-out", `worker/${worker.id}`],
    ]);
    expectWording(result.plan.blockers.map(({ message }) => message));
    expect(resolutions).to.deep.equal(["reboot_vm"]);
    expectWording([...new Set(messages)].filter((message) => message !== ""));
    expect(count(tasks, "apply resolutions")).to.equal(2);
    expect(result.attempts.filter(({ step, isDone }) => step.kind === "resolveProblems" && isDone)).to.deep.equal([]);
    expect(worker.vm?.cid).to.equal(cid);
  });

  it("still reboots when another scan renumbers the problems before the first resolution arrives", async () => {
    if (worker.vm !== undefined) worker.vm.isAgentAlive = false;
    const cid = worker.vm?.cid;
    const { startResolutions: startAnswers } = director;
    let isFirst = true;
    director.startResolutions = (...request) => {
      if (isFirst) director.problems.closeAll(deployment);
      isFirst = false;
      return startAnswers.apply(director, request);
    };
    const { result, messages } = await up();
    expect([result.failures, result.plan.blockers]).to.deep.equal([[], []]);
    expectWording(messages.filter((message) => message !== ""));
    expect(worker.vm).to.include({ cid, isAgentAlive: true });
  });

  describe("when a process fails and ssh to its instance does not work", () => {
    const hostKey = "ssh-rsa AAAA root@vm";
    const refusals: Readonly<Record<string, readonly [hostKey: string | undefined, cause: string]>> = {
      "ssh is refused": [hostKey, "ssh: connect to host 172.28.3.7 port 22: Connection refused"],
      "its agent reports no host key": [undefined, "host key"],
    };
    for (const [name, [key, cause]] of Object.entries(refusals))
      it(`reports that the restart could not be run, and does not escalate: ${name}`, async () => {
        const kubelet = worker.vm?.processes.find((process) => process.name === "kubelet");
        Object.assign(kubelet ?? expect.fail("no kubelet"), { state: "failing" });
        director.world.hostPublicKeyOf = () => key;
        const directory = mkdtempSync(join(tmpdir(), "quorate-shells-"));
        const run: RunScript = async () => unreachableNode(`worker/${worker.id}`, "connect", cause);
        const cid = worker.vm?.cid;
        const { result, tasks } = await up((access) =>
          openInstances(
            { director: access, directorUuid: director.uuid, records: new ShellRecords(directory), gateway: {} },
            () => ({ run, close: async () => {} }),
          ),
        );
        rmSync(directory, { recursive: true });
        expect(worker.vm?.cid).to.equal(cid);
        expect(tasks.filter((task) => !/^(ssh: |retrieve vm-stats)/.test(task))).to.deep.equal([]);
        const [blocker, ...others] = result.plan.blockers;
        expect([blocker?.reason, others, result.failures]).to.deep.equal(["not-carried-out", [], []]);
        expect(blocker?.message).to.contain("kubelet").and.contain(`worker/${worker.id}`);
        expect(blocker?.message)
          .to.contain(cause)
          .and.not.match(/exit code|timed out/);
        expectWording(blocker?.message);
        expect(String(blocker?.nextStep)).to.contain(`bosh -d ${deployment} ssh worker/${worker.id}`);
      });
  });

  it("still reboots when the director refuses the first scan, and does not count that as a reboot", async () => {
    if (worker.vm !== undefined) worker.vm.isAgentAlive = false;
    const cid = worker.vm?.cid;
    let isFirst = true;
    const faultFor = (method: string, url: string): TransportFault | undefined => {
      if (!isFirst || method !== "POST" || !url.endsWith("/scans")) return undefined;
      isFirst = false;
      return { kind: "status", status: 503, body: "no database connection", isProcessed: false };
    };
    const { result, resolutions } = await up(undefined, { faultFor });
    expect([result.failures, result.plan.blockers]).to.deep.equal([[], []]);
    expect(resolutions).to.deep.equal(["reboot_vm"]);
    expect(worker.vm).to.include({ cid, isAgentAlive: true });
  });
});
