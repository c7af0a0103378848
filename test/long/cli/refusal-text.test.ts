// Reads a refusal as its user does: the command comes before the YAML, runs as printed, and nothing is said twice.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { diagnose } from "../../../src/cli/doctor";
import { declareNodes } from "../../../src/cli/options/nodes";
import { restore } from "../../../src/cli/restore/run";
import type { Fault } from "../../../src/simulator";
import { commandsIn, sourceTexts } from "../../cli/printed-commands";
import { parseErrorOf } from "../../cli/shown-command";
import { TestContext } from "../../cli/test-context";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration } from "../../simulator/worlds";
import { expectWording } from "../../wording";

const on = (kind: "etcd-data-damaged" | "etcd-database-damaged", ...nodes: readonly string[]): readonly Fault[] =>
  nodes.map((node) => ({ kind: "member-fault", node, fault: { kind, node } }));

const outages = {
  "two members are damaged": on("etcd-data-damaged", "cp-1", "cp-2"),
  "all members are damaged": on("etcd-data-damaged", "cp-0", "cp-1", "cp-2"),
  "two databases are damaged": on("etcd-database-damaged", "cp-1", "cp-2"),
};

describe("every message that asks to declare a restore", () => {
  it("offers the command first", () => {
    const asksForYaml = /declare etcd\.restore|set `restore`/;
    const texts = sourceTexts().filter((text) => asksForYaml.test(text));
    expect(texts).to.not.deep.equal([]);
    // `adviseSources` puts its command before this part. The refusals below show the whole text.
    const parts = ["declare etcd.restore …"];
    expect(texts.filter((text) => !text.split(asksForYaml)[0]?.includes("`quorate restore"))).to.deep.equal(parts);
  });
});

for (const [name, faults] of Object.entries(outages))
  describe(`the refusal when ${name}`, function () {
    this.timeout(120_000);
    const stateHome = process.env.XDG_STATE_HOME ?? "";
    let site: SimulatedControlPlane;

    before(async () => {
      site = createSimulatedControlPlane("prod");
      process.env.XDG_STATE_HOME = path.join(site.project.folder, "home");
      const file = path.join(site.project.folder, "stacks/Pulumi.prod.yaml");
      const { config } = parse(fs.readFileSync(file, "utf8"));
      fs.writeFileSync(file, stringify({ config: { ...config, "quorate:etcd": etcdDeclaration().etcd } }));
      await site.project.initStack("prod");
      await site.inject(...faults);
    });
    after(() => {
      process.env.XDG_STATE_HOME = stateHome;
      site?.project.remove();
    });

    for (const command of ["preview", "up --yes --skip-preview", "doctor"])
      it(`is said once by ${command}, with the command before the YAML`, async () => {
        const { output } = await site.project.run(...command.split(" "));
        expect(output.match(/voters are needed/g), output).to.have.length(1);
        expect(output.split("under quorate:etcd")[0]).to.contain("`quorate restore");
        if (command !== "doctor") expect(output).to.not.contain("`quorate preview`");
        // A list of effects names each node with the same words.
        for (const line of output.split("\n").filter((own) => !own.includes("impact: ")))
          expect(line).to.not.match(/(.{40,}).*\1/);
        if (faults === outages["two members are damaged"]) expectWording(output);
      });

    if (faults === outages["two members are damaged"])
      it("is worded for a restore without a project", async () => {
        let output = "";
        const stream = { write: (text: string) => (output += text) };
        const env = { ...process.env, ...site.project.environment };
        const context = Object.assign(new TestContext(), {
          cwd: site.project.folder,
          env,
          stdout: stream,
          stderr: stream,
        });
        const derived = { nodeOptions: "-n cp-0=a", command: (words: string): string => words };
        await restore(context, { stack: "prod", survivor: "cp-1", previewOnly: true, derived });
        expect(output).to.match(/`quorate restore --survivor cp-0 -n cp-0=a`/);
      });

    it("has commands that run as printed without a project", async () => {
      const access = { kind: "simulated", world: site.world } as const;
      const nodes = declareNodes({ "cp-0": access, "cp-1": access, "cp-2": access }, []);
      const audience = { nodeOptions: "-n cp-0=a" };
      const { result } = await diagnose({ nodes, declared: [], isOfStack: false, backups: [], audience });
      const steps = [...result.findings, result.next].flatMap(({ nextStep }) => nextStep ?? []);
      expect(steps.join("\n")).to.not.contain("stack config file");
      const commands = steps.flatMap(commandsIn).filter((text) => text !== "salvage");
      expect(commands).to.not.deep.equal([]);
      for (const text of commands) {
        expect(text).to.match(/^restore --(survivor|snapshot|store|data-dir) .* -n cp-0=a$/);
        expect(parseErrorOf({ text, isWhole: true })).to.equal(undefined);
      }
    });
  });
