// What watch, doctor, preview and capture --update say after the owner has upgraded, on simulated nodes.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { expectLines } from "../../cli/expect-lines";
import { expectExit } from "../../real/lab/project";
import { createSimulatedControlPlane, type SimulatedControlPlane } from "../../scenarios/simulated-control-plane";
import { etcdDeclaration, misspeltScheduler } from "../../simulator/worlds";

const nodes = ["cp-0", "cp-1", "cp-2"];

describe("a declaration that is outdated by an upgrade", function () {
  this.timeout(240_000);
  let site: SimulatedControlPlane;
  beforeEach(async () => {
    site = createSimulatedControlPlane("prod");
    await site.project.initStack("prod");
    await site.project.succeed("config", "set", "-s", "prod", "quorate:etcd", JSON.stringify(etcdDeclaration().etcd));
    expectExit(await site.project.up(), 0);
    for (const node of nodes)
      await site.inject({ kind: "owner-upgraded", node, kubernetes: "v1.34.3", etcd: "3.6.5-0" });
  });
  afterEach(() => site.project.remove());

  const run = (...words: readonly string[]) => site.project.run(...words, "-s", "prod");
  const watch = async (exitCode: number) => {
    const result = JSON.parse(expectExit(await run("watch", "--once", "--json", "--metrics", "prod.prom"), exitCode));
    return { ...result, metrics: fs.readFileSync(path.join(site.project.folder, "prod.prom"), "utf8") };
  };

  it("is reported by watch and doctor, but not as a fault, until capture --update has run", async () => {
    const { verdict, outdated, metrics } = await watch(3);
    expectLines(verdict, "outdated");
    expect(outdated).to.have.length(12).and.deep.include({ node: "cp-1", pod: "etcd", setting: "image" });
    expect(metrics).to.include('quorate_declaration_outdated{stack="prod"} 1');
    const preview = expectExit(await run("preview"), 3);
    expect(preview).to.include("etcd: spec.containers[0].image").and.not.include("degraded");
    // A refresh puts the live manifests into the state. The declaration is still the old one.
    await run("refresh", "--yes");
    expectLines(expectExit(await run("doctor"), 0), /3 nodes.*outdated/, "quorate capture --update");
    expect(JSON.parse((await run("doctor", "--json")).output).outdated).to.have.deep.members(outdated);

    expectExit(await run("capture", "--update", "--yes"), 0);
    expect(expectExit(await run("doctor"), 0)).to.not.include("outdated");
    expect((await watch(0)).metrics).to.include('quorate_declaration_outdated{stack="prod"} 0');

    // An edit that needs no step is still a change, and only the verdict can say which kind.
    expectExit(await run("config", "set", "quorate:certificates", "{}"), 0);
    expect((await watch(7)).verdict).to.contain("in sync; `up` would only record the current state");
  });

  it("gets the new version of a broken pod without its fault, so that up can repair it", async () => {
    await site.inject(misspeltScheduler("cp-0"), { kind: "manifest-removed", node: "cp-1", fileName: "etcd.yaml" });
    expectLines(expectExit(await run("capture", "--update", "--yes"), 2), /^cp-0: kube-scheduler .*declaration/);
    const folder = path.join(site.project.folder, "stacks/demo/manifests");
    expect(fs.readFileSync(path.join(folder, "kube-scheduler.yaml"), "utf8"))
      .to.include("v1.34.3")
      .and.not.include("kube-schedulerrrr");
    expectExit(await site.project.up(), 0);
    expectExit(await run("preview", "--expect-no-changes"), 0);
  });

  it("does not stop doctor when the program is broken", async () => {
    fs.writeFileSync(path.join(site.project.folder, "stacks/demo/manifests/etcd.yaml"), "{");
    expectLines(expectExit(await run("doctor"), 0), /compare/);
  });
});
