// Tests how the commands report a slow simulated node.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { expectLines } from "../../cli/expect-lines";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";

describe("a node that needs a probe timeout of 60 s", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  const run = (...words: readonly string[]) => site.project.run(...words, "--stack", "prod");

  before(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    expectExit(await site.project.up(), 0);
    await site.inject({ kind: "member-fault", node: "cp-1", fault: { kind: "node-slow", node: "cp-1", seconds: 60 } });
  });
  after(() => site?.project.remove());

  for (const command of [["preview", "--expect-no-changes"], ["doctor"], ["watch", "--once"]])
    it(`times out in ${command[0]}, and is healthy with --probe-timeout`, async () => {
      const output = expectExit(await run(...command), 5);
      expect(output)
        .to.contain("cp-1 timed out")
        .and.not.to.match(/cannot be reached|could not reach|drifted|No problems found/);
      expectExit(await run(...command, "--probe-timeout", "60"), 0);
    });

  it("refuses a timeout that is out of range", async () => {
    expectLines(expectExit(await run("preview", "--probe-timeout", "0"), 1), /^error: option .*5 to 600/);
  });

  it("times out in up, until a higher probeTimeoutSeconds lets the retries reach 60 s", async () => {
    expect(expectExit(await site.project.up(), 5)).to.contain("observation-timeout");
    const file = path.join(site.project.folder, "stacks/Pulumi.prod.yaml");
    const text = fs.readFileSync(file, "utf8");
    fs.writeFileSync(file, text.replace("config:\n", "config:\n  quorate:probeTimeoutSeconds: 15\n"));
    expect(expectExit(await site.project.up(), 0)).to.contain("retrying with a probe timeout of 60 s");
  });
});
