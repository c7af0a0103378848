// Two retired machines come back after a restore, and form the old cluster again.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";

describe("retired machines that come back after a restore", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  const retired = ["cp-1", "cp-2"];
  const run = async (code: number, command: string) => expectExit(await site.project.run(...command.split(" ")), code);

  before(async () => {
    site = createSimulatedControlPlane("prod");
    const file = path.join(site.project.folder, "stacks/Pulumi.prod.yaml");
    const { config } = parse(fs.readFileSync(file, "utf8"));
    fs.writeFileSync(file, stringify({ config: { ...config, "quorate:etcd": etcdDeclaration().etcd } }));
    await site.project.initStack("prod");
    await run(0, "up --yes --skip-preview");
    await site.inject(...retired.map((node) => ({ kind: "power-lost", node })));
    await run(0, `retire ${retired.join(" ")}`);
    await run(0, "restore --survivor cp-0 --yes");
  });
  after(() => site?.project.remove());

  it("get no all-clear from doctor or preview until up has stopped them", async () => {
    await run(0, "doctor");
    await site.inject(...retired.map((node) => ({ kind: "power-back", node })));
    expect(await run(2, "doctor")).to.match(/cp-1 is retired, but its etcd[\s\S]*next: run `quorate up`/);
    expect(await run(0, "preview")).to.contain("The retirement of cp-1, cp-2 is not finished");
    await run(0, "up --yes --skip-preview");
    await run(0, "doctor");
  });

  it("are not mistaken for those of another stack", async () => {
    await site.project.initStack("dev");
    expect(await run(1, "doctor --stack dve")).to.contain("did you mean one of dev, prod?");
    await run(0, "stack select prod");
    expect(await run(0, "doctor")).to.contain("examining stack prod");
  });
});
