// Consents under the real Pulumi CLI: `pulumi preview` shows a risk, and `pulumi up` takes its ID from a stack config or a program.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { programOf } from "../../conformance/previews/cases";
import { idsIn } from "../../printed-ids";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { expectExit } from "../lab/project";
import { needPulumi } from "./pulumi-cli";

describe("consents under the Pulumi CLI", function () {
  this.timeout(900_000);
  let site: SimulatedControlPlane;
  const inProject = (name) => path.join(site.project.folder, name);
  const pulumi = (...args) => site.project.startPulumi(args).ended;
  const up = () => pulumi("up", "--yes", "--skip-preview");
  const upgrade = () => site.inject({ kind: "owner-upgraded", node: "cp-0", kubernetes: "v1.33.4" });

  before(function () {
    needPulumi(this);
  });
  beforeEach(() => {
    site = createSimulatedControlPlane("prod");
  });
  afterEach(() => site.project.remove());

  async function recordThenUpgrade() {
    await site.project.initStack("prod");
    expectExit(await site.project.up(), 0);
    await upgrade();
  }

  async function expectConsentToWork(place: string, declare: (ids: string[]) => unknown) {
    await recordThenUpgrade();
    const refusal = (await pulumi("preview")).output;
    const ids = idsIn(refusal);
    expect(ids, refusal).not.to.be.empty;
    expect(refusal).to.contain(place).and.not.contain("--accept");
    expect(idsIn(expectExit(await up(), 1))).to.have.members(ids);

    await declare(ids);
    for (const run of [() => pulumi("preview"), up]) {
      const output = expectExit(await run(), 0);
      for (const id of ids) expect(output).to.contain(`(${id}, accepted by its ID)`);
      expect(output).not.to.contain("accepts nothing");
    }
    const [last] = JSON.parse(await site.project.succeed("history", "--json"));
    expect(last.accepted.map(({ id }) => id)).to.have.members(ids);
    expect(expectExit(await pulumi("preview", "--expect-no-changes"), 0)).to.contain(`"${ids[0]}" accepts nothing`);

    await upgrade();
    expect(expectExit(await up(), 1))
      .to.contain("the current ID is")
      .and.not.contain("accepted risk");
  }

  it("takes the IDs from a stack config, for one outage only", async () => {
    await expectConsentToWork("`quorate:accept`", async (ids) => {
      for (const [index, id] of ids.entries())
        expectExit(await pulumi("config", "set", "--path", `quorate:accept[${index}]`, id), 0);
    });
  });

  it("takes the IDs from a hand-written program, for one outage only", async () => {
    const write = (ids) => {
      const program = programOf(site.world).replace("  services:", `  accept: ${JSON.stringify(ids)},\n$&`);
      fs.writeFileSync(inProject("stacks/index.ts"), program);
    };
    fs.rmSync(inProject("stacks/Pulumi.prod.yaml"));
    write(undefined);
    await expectConsentToWork("the input `accept`", write);
  });

  it("takes --accept when quorate runs the Pulumi CLI, and leaves no ID in the state", async () => {
    fs.rmSync(inProject("stacks/Pulumi.prod.yaml"));
    // The embedded engine cannot run a transform.
    fs.writeFileSync(
      inProject("stacks/index.ts"),
      programOf(site.world, { options: "{ transforms: [() => undefined] }" }),
    );
    await recordThenUpgrade();
    const quorate = (...args) => site.project.start(args).ended;
    const ids = idsIn(expectExit(await quorate("preview"), 3));
    const output = expectExit(await quorate("up", "--yes", ...ids.flatMap((id) => ["--accept", id])), 0);
    expect(output).to.contain("Accepted risks:");
    expect(idsIn(expectExit(await pulumi("stack", "export", "--stack", "prod"), 0))).to.be.empty;
    expectExit(await pulumi("preview", "--expect-no-changes"), 0);
  });
});
