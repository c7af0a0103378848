// A hand-written program gets advice in TypeScript, and pasting it works.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { choicesAsTypeScript } from "../../../src/core/settings-text";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";
import { expectWording } from "../../wording";

describe("advice for a hand-written program", function () {
  this.timeout(300_000);
  let site: SimulatedControlPlane;
  const inProject = (name) => path.join(site.project.folder, name);
  const quorate = (...args) => site.project.run(...args, "--stack", "own");

  /** `etcd` is pasted into the etcd argument. */
  function write({
    etcd = "",
    without = "",
    access = `{ kind: "simulated", world: ${JSON.stringify(site.world)} }`,
  } = {}) {
    const declared = structuredClone(etcdDeclaration({ storedSnapshots: inProject("snapshots") }));
    delete declared.nodes[without];
    delete declared.etcd.members[without];
    const program = `import * as pulumi from "@pulumi/pulumi";
      import * as quorate from "./library";
      const args = ${JSON.stringify(declared)};
      for (const name in args.nodes) args.nodes[name].access = ${access};
      new quorate.ControlPlane("control-plane", { ...args, etcd: { ...args.etcd,\n${etcd}\n} });`;
    fs.writeFileSync(inProject("stacks/index.ts"), program);
  }

  before(async () => {
    site = createSimulatedControlPlane("own");
    fs.rmSync(inProject("stacks/Pulumi.own.yaml"));
    write();
    await site.project.initStack("own");
    expectExit(await site.project.up(), 0);
  });
  beforeEach(() => write());
  after(() => site.project.remove());

  it("prints the code that retires a node, and writes nothing", async () => {
    const config = fs.readFileSync(inProject("stacks/Pulumi.own.yaml"), "utf8");
    const output = expectExit(await quorate("retire", "cp-2"), 3);
    expectWording(output);
    expect(fs.readFileSync(inProject("stacks/Pulumi.own.yaml"), "utf8")).to.equal(config);
    write({ etcd: output.match(/^ {4}.*/gm).join("\n"), without: "cp-2" });
    expect(expectExit(await site.project.preview(), 0)).to.match(/remove member \S+ \(cp-2\)/);
  });

  it("prints the code for a new node or address, without the program's secrets", async () => {
    write({ access: `{ kind: "ssh", host: name + ".invalid", user: pulumi.secret("hidden-user") }` });
    const added = expectExit(await quorate("add-node", "cp-3=10.0.0.14"), 3);
    expect(added).not.to.contain("hidden-user");
    expectWording(added);
    expectWording(expectExit(await quorate("readdress", "cp-1=10.0.0.21"), 3));
  });

  it("names an input instead of a config key in an error", async () => {
    expect(expectExit(await quorate("backup", "create"), 1)).to.contain("set the input `backupPolicy` in your program");
  });

  it("prints the code that restores a lost quorum", async () => {
    await site.inject(
      ...["cp-1", "cp-2"].map((node) => ({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } })),
    );
    const { blockers } = JSON.parse(expectExit(await site.project.preview("--json"), 3));
    const { nextStep } = blockers.find(({ reason }) => reason === "etcd-quorum-lost");
    expectWording(nextStep);
    write({ etcd: nextStep.slice(nextStep.indexOf("\n")) });
    expect(expectExit(await site.project.up(), 0)).to.contain("etcd regained quorum");
  });

  it("takes the first choice if all are pasted", () => {
    const choices = ["new", "old"].map((name) => ({ title: name, settings: { restore: { name }, accept: undefined } }));
    expect(new Function(`return {\n${choicesAsTypeScript(choices)}\n}`)()).to.deep.equal({ restore: { name: "new" } });
  });
});
