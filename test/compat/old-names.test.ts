// Names and files of the first release that c042a489 had dropped.

import * as fs from "node:fs";
import * as pulumi from "@pulumi/pulumi";
import { expect } from "chai";
import { storedSnapshotsDirectory } from "../../src/backup/snapshot/stored";
import { PulumiFields } from "../../src/cli/engine/pulumi-fields";
import { message } from "../../src/engine/events";
import { findStack } from "../../src/engine/stack";
import { etcdDeclarationSchema } from "../../src/etcd/declaration";
import { podFor, secretAccess, secretDirector } from "../../src/resources";
import { advance, openWorldFile } from "../../src/simulator";
import { findDrills, openDrills, playDrill } from "../../src/simulator/drill";
import { hasQuorum } from "../../src/simulator/etcd-on-nodes";
import { expectWording } from "../wording";
import { copySite, type Site } from "./site";

describe("the first release's", () => {
  let site: Site;
  before(() => {
    site = copySite("2c9218c");
  });
  after(() => site.remove());

  describe("exports", () => {
    it("podFor expands a template, and returns a plain Pod unchanged", () => {
      const node = { name: "cp-0", values: {} };
      expect(podFor(({ name }) => ({ metadata: { name } }), node)).to.deep.equal({ metadata: { name: "cp-0" } });
      expect(podFor({ kind: "Pod" }, node)).to.deep.equal({ kind: "Pod" });
    });

    it("secretDirector and secretAccess mark the credentials, and nothing else", async () => {
      const director = { client: "admin", clientSecret: "s", caCert: "c" };
      const access = secretAccess({ kind: "bosh", deployment: "d", instance: "master/1", director });
      for (const marked of [secretDirector(director), (access as { director: typeof director }).director]) {
        const marks = [marked.clientSecret, marked.caCert].map((value) => pulumi.isSecret(pulumi.output(value)));
        expect([marked.client, ...(await Promise.all(marks))]).to.deep.equal(["admin", true, true]);
      }
      const ssh = { kind: "ssh", host: "cp-0" } as const;
      expect([secretAccess(ssh), secretDirector()]).to.deep.equal([ssh, {}]);
    });
  });

  it("etcd.keptSnapshots names the directory of snapshots, but not together with its new name", () => {
    const member = { name: "cp-0", peerUrl: "https://10.0.0.11:2380", clientUrl: "https://10.0.0.11:2379" };
    const etcd = { runner: { kind: "static-pod" }, members: { "cp-0": member }, keptSnapshots: "/srv/snapshots" };
    expect(storedSnapshotsDirectory(etcdDeclarationSchema.parse(etcd))).to.equal("/srv/snapshots");
    expect(() => etcdDeclarationSchema.parse({ ...etcd, storedSnapshots: "/srv/other" })).to.throw("set only one");
  });

  it("fields of preview --json join a stream's parts, and mask credentials that are not encrypted", () => {
    const nodes = "{ m: { access: { director: { clientSecret: plain } } } }";
    const config = `config:\n  quorate:passphrase: plain\n  quorate:nodes: ${nodes}\n  quorate:keep: 3\n`;
    fs.writeFileSync(site.path("Pulumi.plain.yaml"), config);
    const fields = new PulumiFields();
    for (const text of ["a", "b"]) fields.handleEvent(message("info", "urn", text, { streamId: 1 }));
    fields.handleEvent(message("info", "urn", "progress", { ephemeral: true }));
    const run = { counts: { same: 1, refresh: 1 }, durationMs: 2 } as Parameters<PulumiFields["read"]>[1];
    expect(fields.read(findStack({ cwd: site.directory, stack: "plain", env: site.env }), run)).to.deep.equal({
      config: { "quorate:keep": "3", "quorate:nodes": "[secret]", "quorate:passphrase": "[secret]" },
      diagnostics: [{ urn: "urn", message: "ab", severity: "info" }],
      duration: 2_000_000,
      changeSummary: { same: 1 },
    });
  });

  describe("simulated world", () => {
    it("gets a cluster that keeps quorum as time passes", () => {
      const world = advance(openWorldFile(site.path("world.json")).read(), 120);
      expect(["cp-0", "cp-1", "cp-2"].map((node) => hasQuorum(world, node))).to.deep.equal([true, true, true]);
      expect([Object.keys(world.etcd?.groups ?? {}).length, world.incidents]).to.deep.equal([1, []]);
    });

    it("keeps a fork, a wiped member that still runs, and a probe section that fails", () => {
      const { etcd, nodes, incidents } = openWorldFile(site.path("forked-world.json")).read();
      const [forked, intact, wiped] = ["cp-0", "cp-1", "cp-2"].map((name) => etcd?.nodes[name]);
      const originOf = (member: typeof forked) =>
        member?.data.kind === "present" && etcd?.groups[member.data.group]?.origin;
      expect([originOf(forked), originOf(intact)]).to.deep.equal(["began-empty", "adopted"]);
      expect([wiped?.data.kind, wiped?.isRunning, wiped?.held?.kind]).to.deep.equal(["none", true, "present"]);
      expect(nodes["cp-1"]?.unseen).to.deep.equal({ residue: "timed out" });
      expect(incidents)
        .to.deep.equal(JSON.parse(site.read("forked-world.json")).incidents)
        .and.have.length(1);
    });

    it("is written as version 2 on the first change, and is rejected with the field name if damaged", async () => {
      const damaged = { ...JSON.parse(site.read("world.json")), timeMs: "noon" };
      await openWorldFile(site.path("world.json")).change((world) => ({ world, result: undefined }));
      expect(JSON.parse(site.read("world.json")))
        .to.include({ version: 2 })
        .and.have.property("etcd");
      fs.writeFileSync(site.path("damaged.json"), JSON.stringify(damaged));
      expect(() => openWorldFile(site.path("damaged.json")))
        .to.throw()
        .with.nested.property("problems[0]")
        .that.includes("timeMs");
    });
  });

  describe("drill parameters", () => {
    const scenario = (faults: string, operator = "") => `version: 1
name: small
title: A small foundation
topology:
  kind: cloud-foundry
  zones: [a, b, c]
  directorZone: a
  groups: { router: [1, 1, 1], diego_cell: [1, 1, 1] }
  persistent: []
  apps: [{ name: web, instances: 1, memory: 512 }]
faults: [${faults}]
operator: [${operator}]
objective: { rto: { vms: 1h }, rpoWrites: 0 }
`;
    const twoLost = "{ at: 1s, fault: { kind: vms-lost, instances: [router/1, router/2] } }";
    const outage =
      "{ at: 1s, fault: { kind: zone-power-lost, zone: b } }, { at: 5s, fault: { kind: zone-power-back, zone: b } }";
    const open = (text: string, parameters: Readonly<Record<string, number>>) => {
      fs.writeFileSync(site.path("small.yaml"), text);
      const options = { isScripted: true, seed: undefined, parameters, renderStep: () => "", renderBoshStep: () => "" };
      return findDrills(site.path("small.yaml")).flatMap((file) => openDrills(file, options))[0] ?? expect.fail();
    };

    it("are translated, and those without effect are named in the result", () => {
      const idle = { presenceRenewal: 1, evacuation: 1, repStart: 1, mailInterval: 1, blobstoreCopyAge: 1 };
      const given = { ...idle, vmRecreate: 7, routePrune: 10, agentWait: 5, cellsAllocated: 0 };
      const { parameters, assumptions } = open(scenario(twoLost), given).result();
      const values = Object.fromEntries(parameters.map(({ name, value }) => [name, value]));
      expect(values).to.include({ vmCreate: 7, staleRoute: 130, cellsAllocated: 0 });
      expect(assumptions.map((text) => Object.keys(given).find((name) => text.includes(name)))).to.deep.equal(
        Object.keys(idle),
      );
      expectWording(assumptions);
    });

    it("are validated", () => {
      for (const [name, value] of Object.entries({ vmRecreate: 0, meltdownPercent: 101, evacuation: -1 }))
        expect(() => open(scenario(twoLost), { [name]: value }))
          .to.throw()
          .with.nested.property("problems[0]")
          .that.includes(name);
    });

    it("vmsStartWithHost starts the VMs vmBoot after the power is back", async () => {
      const { figures } = await playDrill(open(scenario(outage), { vmsStartWithHost: 1, vmBoot: 20 }));
      expect(figures[0]?.value).to.be.within(23, 26);
    });

    it("meltdownVms and meltdownPercent decide whether the resurrector stops", async () => {
      const isStopped = async (parameters: Readonly<Record<string, number>>) => {
        const { events } = await playDrill(open(scenario(twoLost), parameters));
        return events.some(({ text }) => text.includes("meltdown"));
      };
      expect(await isStopped({ meltdownVms: 2 })).to.equal(true);
      expect(await isStopped({ meltdownVms: 2, meltdownPercent: 50 })).to.equal(false);
    });

    it("a scenario with drain-cell runs, and reports that the cell was not drained", async () => {
      const text = scenario(outage, "{ at: 2s, action: { kind: drain-cell, index: 0 } }");
      const result = await playDrill(open(text, { vmsStartWithHost: 1 }));
      expectWording(
        result.steps.filter((step) => JSON.stringify(step).includes("drain")).map(({ message }) => message),
      );
    });
  });
});
