// Runs a hand-written program whose inputs are Outputs against a simulated control plane.

import { readFileSync, writeFileSync } from "node:fs";
import { expect } from "chai";
import { injectFault, openWorldFile } from "../../../src/simulator";
import { InProcessProject } from "../../cli/in-process";
import { copySite, repository, type Site } from "../../compat/site";

/** `address` is an expression of `ip`, and `wrap` is the function that makes the list of nodes an Output. */
const program = (site: Site, address: string, wrap: string) => `
import * as pulumi from "@pulumi/pulumi";
import { ControlPlane } from "${repository}/src/resources";
import { readManifests } from "${repository}/stacks/manifests";
const access = { kind: "simulated", world: "${site.path("world.json")}" };
const node = (ip, index) => ["cp-" + index, { access, values: { address: ${address} } }];
new ControlPlane("control-plane", {
  nodes: ${wrap}(["10.0.0.11", "10.0.0.12", "10.0.0.13"]).apply((ips) => Object.fromEntries(ips.map(node))),
  staticPods: readManifests("${site.path("manifests")}", []).pods,
  services: { containerd: {}, kubelet: {} },
});`;

describe("a program whose nodes are an Output", function () {
  this.timeout(300_000);
  let site: Site;
  let project: InProcessProject;
  const declare = (address: string, wrap = "pulumi.output") =>
    writeFileSync(`${project.folder}/stacks/index.ts`, program(site, address, wrap));
  const run = (...args: readonly string[]) => project.run(...args, "--stack", "prod");

  before(async () => {
    site = copySite("c042a489");
    project = new InProcessProject("prod");
    await project.run("stack", "init", "prod");
  });
  after(() => {
    site.remove();
    project.remove();
  });

  for (const [what, address, wrap] of [
    ["a value", "pulumi.secret(ip)", "pulumi.output"],
    ["the whole map", "ip", "pulumi.secret"],
  ] as const) {
    it(`starts a shared service, and reveals nothing when ${what} is a secret`, async () => {
      await openWorldFile(site.path("world.json")).change((world) => ({
        world: injectFault(world, { kind: "service-stopped", node: "cp-1", service: "kubelet" }),
        result: undefined,
      }));
      declare(address, wrap);
      const { exitCode, output } = await run("up", "--yes", "--diff");
      expect(exitCode, output).to.equal(0);
      expect(output).to.contain("start kubelet").and.not.contain("10.0.0.12");
      const state = readFileSync(`${project.folder}/state/.pulumi/stacks/quorate/prod.json`, "utf8");
      expect(state.includes("10.0.0.12")).to.equal(false);
      expect(site.read("world.json").includes("Calling [toString]")).to.equal(false);
    });
  }

  it("shows neither the old nor the new value when a secret changes", async () => {
    declare('pulumi.secret(ip.replace("10.0.0", "192.0.2"))');
    for (const format of ["--diff", "--json"]) {
      const { output } = await run("preview", format);
      expect(output).to.contain("etcd differs").and.contain("[secret]");
      expect(output.match(/.*(10\.0\.0|192\.0\.2)\.1\d.*/g)).to.equal(null);
    }
  });

  it("says that the nodes were not compared while a value is unknown", async () => {
    declare("pulumi.output(pulumi.unknown)");
    const { exitCode, output } = await run("preview");
    expect(exitCode).to.equal(0);
    expect(output).to.contain("cannot plan yet").and.not.contain("in sync");
    expect(output).to.contain("3 nodes were not compared with the new declaration");
  });

  it("lists a new control plane as a resource to create while a value is unknown", async () => {
    declare("pulumi.output(pulumi.unknown)");
    await project.run("stack", "init", "new");
    const { output } = await project.run("preview", "--stack", "new");
    expect(output).to.contain("to create").and.not.contain("interrupted").and.not.contain("in sync");
  });

  it("writes nothing to a node when the program converts an Output to a string", async () => {
    declare("String(pulumi.output(ip))");
    const { exitCode, output } = await run("up", "--yes", "--skip-preview");
    expect(exitCode).to.not.equal(0);
    expect(output).to.contain("pulumi.interpolate");
    expect(site.read("world.json").includes("Calling [toString]")).to.equal(false);
  });
});

describe("acceptance checks from an encrypted setting", function () {
  this.timeout(120_000);
  const checks = `
import { declareChecks } from "./bosh-config";
import { stackSettings } from "./stack-config";
declareChecks(stackSettings().acceptance, false, [], undefined);`;

  it("do not reveal their command in the output or the state", async () => {
    const project = new InProcessProject("prod");
    try {
      writeFileSync(`${project.folder}/stacks/index.ts`, checks);
      await project.run("stack", "init", "prod");
      const setting = JSON.stringify([{ name: "shop", command: "true hunter22" }]);
      await project.run("config", "set", "--secret", "--stack", "prod", "quorate:acceptance", setting);
      const { exitCode, output } = await project.run("up", "--yes", "--diff", "--stack", "prod");
      expect(exitCode, output).to.equal(0);
      const state = readFileSync(`${project.folder}/state/.pulumi/stacks/quorate/prod.json`, "utf8");
      expect(`${output}${state}`).to.contain("acceptance-shop").and.not.contain("hunter22");
    } finally {
      project.remove();
    }
  });
});
