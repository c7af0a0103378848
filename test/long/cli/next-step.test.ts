// `doctor`, `preview` and `up` give one next step for the whole situation, on simulated nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse, stringify } from "yaml";
import { advance, type Fault, injectFault, openWorldFile } from "../../../src/simulator";
import { parseErrorOf } from "../../cli/shown-command";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

const nodes = ["cp-0", "cp-1", "cp-2"];
const damaged = (node: string): Fault => ({ kind: "member-fault", node, fault: { kind: "etcd-data-damaged", node } });
const sudoFails = (node: string): Fault => ({ kind: "unreachable", node, level: "sudo", message: "sudo: no tty" });
const newCas = (node: string): Fault => ({ kind: "authorities-made-anew", node });
const expired = (node: string): Fault => ({ kind: "certificates-expired", node });

describe("the next step of a stack", function () {
  this.timeout(120_000);
  let site: SimulatedControlPlane;

  before(async () => {
    site = createSimulatedControlPlane("prod");
    const file = path.join(site.project.folder, "stacks/Pulumi.prod.yaml");
    const { config } = parse(fs.readFileSync(file, "utf8"));
    const more = { "quorate:etcd": etcdDeclaration().etcd, "quorate:certificates": {} };
    fs.writeFileSync(file, stringify({ config: { ...config, ...more } }));
    await site.project.initStack("prod");
    expect((await run("up --yes")).next).to.equal(undefined);
  });
  after(() => site?.project.remove());

  const run = async (command: string) => JSON.parse((await site.project.run(...command.split(" "), "--json")).output);

  /** Breaks a healthy cluster, and expects the same step from each command. `advice` has all of their next steps. */
  async function agreed(faults: readonly Fault[], commands = ["doctor", "preview"]) {
    const world = advance(faults.reduce(injectFault, kubeadmWorld(3)), 120);
    await openWorldFile(site.world).change(() => ({ world, result: undefined }));
    const results = [];
    for (const command of commands) results.push(await run(command));
    for (const { next } of results) expect(next).to.deep.equal(results[0].next);
    const advised = results.flatMap(({ findings, blockers }) => [...findings, ...blockers]);
    const advice = JSON.stringify(advised.map(({ nextStep, nextActions }) => [nextStep, nextActions]));
    return { next: results[0].next, results, advice };
  }

  it("is only the sudo fix, also if the quorum depends on that node", async () => {
    const { next, advice } = await agreed([sudoFails("cp-1"), damaged("cp-2")]);
    expect(next.nextActions).to.deep.equal([{ kind: "fix-node", node: "cp-1", problem: "settings" }]);
    expect(advice).not.to.match(/retire|bring|quorate restore/);
  });

  it("is the restore from the survivor of a fork, and doctor does not call the emptied member healthy", async () => {
    const emptied = (node: string): Fault[] => [
      { kind: "etcd-data-lost", node, state: "empty" },
      { kind: "member-fault", node, fault: { kind: "etcd-killed", node } },
    ];
    const { next, results, advice } = await agreed(["cp-0", "cp-1"].flatMap(emptied));
    expect(next.nextActions).to.deep.include({ kind: "restore", source: { kind: "survivor", node: "cp-2" } });
    expect(advice).not.to.contain("add it again");
    expect(results[0].nodes.map(({ health }) => health)).to.deep.equal(["partial", "partial", "partial"]);
  });

  it("is the restore after a lost quorum, and doctor's finding has the blocker's code and actions", async () => {
    const { next, results } = await agreed([damaged("cp-1"), damaged("cp-2")], ["doctor", "preview", "up --yes"]);
    const [{ reason: code, nextStep, nextActions }] = results[1].blockers;
    expect(code).to.equal("etcd-quorum-lost");
    expect(nextActions).to.deep.include({ kind: "restore", source: { kind: "survivor", node: "cp-0" } });
    for (const found of [next, results[0].findings[0]]) expect(found).to.deep.include({ code, nextStep, nextActions });
  });

  it("is a longer timeout than the one that was given", async () => {
    const slow: Fault = {
      kind: "member-fault",
      node: "cp-1",
      fault: { kind: "node-slow", node: "cp-1", seconds: 100 },
    };
    const { next } = await agreed([slow], ["doctor --probe-timeout 40", "preview --probe-timeout 40"]);
    expect(next.nextStep).to.contain("--probe-timeout 160");
  });

  it("is `up` if the plan renews the certificates", async () => {
    const { next, advice } = await agreed(nodes.map(expired));
    expect(next.nextActions).to.deep.equal([{ kind: "up" }]);
    expect(advice).not.to.contain("quorate:certificates: {}");
    expect((await run("preview --node cp-1")).next.nextStep).to.equal("run `quorate up --node cp-1`");
  });

  it("is the old CA, and no renewal, if a CA was replaced too", async () => {
    const { next, advice } = await agreed([...nodes.map(newCas), ...nodes.map(expired)]);
    expect(next.code).to.equal("certificates-ca-replaced");
    expect(advice).not.to.match(/quorate:certificates: {}|certs renew/);
    const [, command] = /`quorate ([^`]+)`/.exec(next.nextStep);
    expect(parseErrorOf({ text: `${command} --yes`, isWhole: true })).to.equal(undefined);
  });
});
