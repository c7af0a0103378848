// The keys with which earlier releases took a consent still load, and accept nothing. Their flags name `--accept`.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { advance, injectFault, openWorldFile } from "../../../src/simulator";
import { idsIn } from "../../printed-ids";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";

const warning = /ignoring allowRollback, repairSeveral, etcd.acceptRevision: .*--accept/;
const old = {
  allowRollback: [{ pod: "kube-apiserver", from: "v1.33.4" }],
  repairSeveral: true,
  etcd: { ...etcdDeclaration().etcd, acceptRevision: 1 },
};

describe("a removed consent", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  const at = (name: string) => path.join(site.project.folder, name);
  const run = async (exitCode: number, ...args: readonly string[]) =>
    expectExit(await site.project.run(...args), exitCode);

  function configure(settings: object): void {
    const { config } = parse(fs.readFileSync(at("stacks/Pulumi.prod.yaml"), "utf8"));
    for (const [key, value] of Object.entries(settings)) config[`quorate:${key}`] = value;
    fs.writeFileSync(at("stacks/Pulumi.prod.yaml"), stringify({ config }));
  }

  before(async () => {
    site = createSimulatedControlPlane("prod");
    configure({ etcd: etcdDeclaration().etcd });
    await site.project.initStack("prod");
    await run(0, "up", "--yes", "--skip-preview");
  });
  after(() => site?.project.remove());

  it("in a state is no change", async () => {
    const state = JSON.parse(await run(0, "stack", "export"));
    const resource = state.deployment.resources.find(({ type }) => type === "quorate:index:ControlPlane");
    for (const properties of [resource.inputs, resource.outputs]) Object.assign(properties, old);
    fs.writeFileSync(at("old.json"), JSON.stringify(state));
    await run(0, "stack", "import", "--file", at("old.json"));
    expect(await run(0, "preview", "--expect-no-changes")).not.to.contain("ignoring");
  });

  it("in a stack config gets a warning, and accepts nothing", async () => {
    configure(old);
    const upgrade = { kind: "owner-upgraded", node: "cp-0", kubernetes: "v1.33.4" } as const;
    await openWorldFile(site.world).change((world) => ({
      world: advance(injectFault(world, upgrade), 300),
      result: undefined,
    }));
    const output = await run(3, "up", "--yes", "--skip-preview");
    expect(output).to.match(warning).and.not.to.contain("accepted risk");
    expect(idsIn(output, "revert-setting")).not.to.be.empty;
  });

  it("in a program gets a warning", async () => {
    const nodes = Object.keys(old.etcd.members).map((node) => [
      node,
      { access: { kind: "simulated", world: site.world } },
    ]);
    const inputs = JSON.stringify({ ...old, nodes: Object.fromEntries(nodes) });
    fs.writeFileSync(
      at("stacks/index.ts"),
      `import { ControlPlane } from "./library"; new ControlPlane("control-plane", ${inputs});`,
    );
    for (const command of ["preview", "doctor"]) {
      const { exitCode, output } = await site.project.run(command);
      expect(exitCode, output).not.to.equal(1);
      if (command === "preview") expect(output).to.match(warning);
    }
  });

  it("as a flag is an error that names --accept", async () => {
    for (const line of ["restore --other-cluster", "backup create --accept-older", "backup verify --unsealed"])
      expect(await run(1, ...line.split(" "))).to.match(/was removed.*--accept/s);
  });
});
