// `quorate restore` through the real command line, on simulated nodes. test/real/lab/restore*.test.ts restores real data.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { requestedPoint, retryAdvice } from "../../../src/runs/restore/source";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";

describe("quorate restore on simulated nodes", function () {
  this.timeout(180_000);
  let site: SimulatedControlPlane;
  before(async () => {
    site = createSimulatedControlPlane("prod");
    const etcd = { ...etcdDeclaration().etcd, storedSnapshots: path.join(site.project.folder, "snapshots") };
    await site.project.initStack("prod");
    await site.project.succeed("config", "set", "-s", "prod", "quorate:etcd", JSON.stringify(etcd));
    expectExit(await site.project.up(), 0);
  });
  after(() => site.project.remove());

  const restore = (...args: readonly string[]) => site.project.run("restore", "-s", "prod", ...args);

  it("rejects invalid usage with a next step", async () => {
    const cases = [
      [["--survivor", "cp-0"], "--yes"],
      [["--files-from", "latest", "--yes"], "needs --snapshot"],
      [["--at", "25:99"], "invalid time"],
      [["latest", "--at", "14:02", "--yes"], "only one source"],
      [["--survivor", "cp-0", "--roll-back", "--yes"], "remove --roll-back"],
      [["--survivor", "cp-9", "--yes"], "cp-0, cp-1, cp-2"],
      [["--snapshot", "any.db", "--yes"], "simulated nodes have no etcd data"],
    ] as const;
    for (const [args, text] of cases) expect(expectExit(await restore(...args), 1)).to.contain(text);
  });

  it("refuses while etcd has a quorum", async () => {
    const { error } = JSON.parse(expectExit(await restore("--survivor", "cp-0", "--yes", "--json"), 3));
    expect(error.code).to.equal("blocked");
    expect(error.message).to.contain("has a quorum");
  });

  it("restores from the survivor, records the run, and leaves the declaration and no difference behind", async () => {
    const config = () => fs.readFileSync(path.join(site.project.folder, "stacks/Pulumi.prod.yaml"), "utf8");
    const declared = config();
    for (const node of ["cp-0", "cp-2"])
      await site.inject({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
    expect(expectExit(await restore("--survivor", "cp-0", "--yes"), 3)).to.contain("(etcd-restore-source)");
    expect(expectExit(await restore("--survivor", "cp-1", "--preview-only"), 0)).to.match(/cp-1: restore .* cluster/);
    expect(expectExit(await site.project.preview(), 3)).to.contain("(etcd-quorum-lost)");
    const result = JSON.parse(expectExit(await restore("--survivor", "cp-1", "--yes", "--json"), 0));
    expect([result.command, result.details.isRestored]).to.eql(["restore", true]);
    expectExit(await site.project.preview("--expect-no-changes"), 0);
    expect(await site.project.succeed("history", "-s", "prod")).to.match(/ restore .*regained quorum/);
    expect(config()).to.equal(declared);
  });

  it("gives no all-clear after a restore while a fault remains that only doctor's checks find", async () => {
    for (const node of ["cp-0", "cp-2"])
      await site.inject({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
    await site.inject({ kind: "clock-skewed", node: "cp-2", seconds: 3600 });
    const output = expectExit(await restore("--survivor", "cp-1", "--yes"), 2);
    expect(output).to.contain("(clock-off)");
    await site.inject({ kind: "clock-skewed", node: "cp-2", seconds: 0 });
  });

  it("restores a stack whose acceptance checks have the command provider of an earlier release", async () => {
    const checks =
      'new (require("../src/resources").AcceptanceChecks)("after", { triggers: [], checks: [{ name: "ok", command: "true" }] });';
    fs.appendFileSync(path.join(site.project.folder, "stacks/index.ts"), checks);
    expectExit(await site.project.up(), 0);
    const file = path.join(site.project.folder, "state/.pulumi/stacks/quorate/prod.json");
    const { version } = require("@pulumi/command/package.json");
    const state = fs.readFileSync(file, "utf8").replaceAll(`default_${version.replaceAll(".", "_")}`, "default_4_5_0");
    expect(state).to.contain("default_4_5_0");
    fs.writeFileSync(file, state.replaceAll(`"${version}"`, '"4.5.0"'));
    for (const node of ["cp-0", "cp-2"])
      await site.inject({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
    expect(expectExit(await restore("--survivor", "cp-1", "--yes"), 0)).to.contain("regained quorum");
    expectExit(await site.project.up(), 0);
  });
});

describe("the advice to repeat a restore", () => {
  it("names a time that means the same data later, if --at was relative", () => {
    const nowMs = Date.parse("2026-03-01T14:00:00.377Z");
    const first = requestedPoint({ at: "88s ago" }, nowMs);
    const [, at] = /--at (\S+)$/.exec(retryAdvice(first)) ?? [];
    expect(requestedPoint({ at }, nowMs + 11_000)).to.deep.equal(first);
    expect(retryAdvice({ kind: "latest" })).to.equal("run the same command again");
  });
});
