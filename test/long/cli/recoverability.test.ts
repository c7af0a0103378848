// Follows an obstacle through `doctor --preflight` and `preview`, on simulated nodes.

import { expect } from "chai";
import type { RunResult } from "../../../src/reports/run-result";
import { declare, declareEtcd } from "../../real/lab/etcd-project";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";
import { expectWording } from "../../wording";

describe("recoverability in the commands", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;

  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
  });
  after(() => site?.project.remove());

  /** The preflight always exits with 2 here, because the simulated etcd is too old for its next upgrade. */
  async function resultOf(...words: readonly string[]) {
    const result: RunResult = JSON.parse(expectExit(await site.project.run(...words, "--json"), 2));
    const obstacles = result.findings
      .filter(({ kind }) => kind === "recovery-obstacle")
      .map(({ severity, where, code }) => `${severity} ${where} ${code}`);
    return { status: result.details?.recoverability, obstacles };
  }

  it("is not checked until the stack declares etcd", async () => {
    expect(await resultOf("doctor", "--preflight")).to.deep.equal({ status: "not-checked", obstacles: [] });
    declareEtcd(site.project, etcdDeclaration().etcd ?? expect.fail());
    expect(await resultOf("doctor", "--preflight")).to.deep.equal({ status: "recoverable", obstacles: [] });
    expect((await site.project.run("doctor", "--preflight")).output).to.contain("No obstacle to a repair");
  });

  it("makes an obstacle a problem in the preflight, and a note in a preview", async () => {
    expectExit(await site.project.up(), 0);
    await site.inject({ kind: "member-fault", node: "cp-1", fault: { kind: "etcd-data-stays", node: "cp-1" } });
    expect(await resultOf("doctor", "--preflight")).to.deep.equal({
      status: "blocked",
      obstacles: ["fault cp-1 etcd-node-unready"],
    });
    const preview = expectExit(await site.project.run("preview", "--expect-no-changes"), 0);
    expect(preview).to.contain("(etcd-node-unready)");
    expectWording(preview.slice(preview.indexOf("1 note:")));
  });

  it("leaves doctor checking the services that the stack does not declare", async () => {
    declare(site.project, { "quorate:services": {} });
    expectExit(await site.project.run("doctor"), 0);
    await site.inject({ kind: "service-stopped", node: "cp-2", service: "kubelet" });
    expect(expectExit(await site.project.run("doctor"), 2)).to.match(/cp-2: kubelet is stopped/);
  });
});
