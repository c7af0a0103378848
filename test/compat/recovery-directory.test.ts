// A recovery directory that a release wrote and nobody played is no drift, although today's scripts differ from its scripts.

import * as fs from "node:fs";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import { recoveryInventoryResource } from "../../src/provider/recovery-inventory";
import { copySite, releases, type Site } from "./site";

const resource = recoveryInventoryResource(() => expect.fail("no host is observed"));

for (const release of releases) {
  describe(`the unplayed recovery directory of ${release}`, () => {
    let site: Site;
    beforeEach(() => {
      site = copySite(release);
    });
    afterEach(() => site.remove());

    /** Reads the resource as the release recorded it, with some inputs or outputs changed. */
    async function read(changedInputs: JsonObject = {}, changedOutputs: JsonObject = {}) {
      const { resources } = JSON.parse(site.read("state/.pulumi/stacks/site/recovery.json")).checkpoint.latest;
      const state = resources.find(({ type }: { type: string }) => type === "quorate:index:RecoveryInventory");
      const { __internal: _engine, ...inputs } = state.inputs;
      const log: string[] = [];
      const live = await resource.read(
        { ...inputs, ...changedInputs },
        {
          recorded: { ...state.outputs, ...changedOutputs },
          log: async (_severity, ...messages) => void log.push(...messages),
          status: async () => undefined,
          isSecret: () => false,
          isCancelled: () => false,
          openRecord: () => undefined,
        },
      );
      expect(live.reasons).to.deep.equal([]);
      return { inputs, live, log, unproven: Object.keys(live.inputs.unproven as JsonObject) };
    }
    const edit = (name: string, from: string, to: string) => {
      expect(site.read(name)).to.include(from);
      fs.writeFileSync(site.path(name), site.read(name).replace(from, to));
    };

    it("is no drift, and its recorded inputs are what today's check makes of them", async () => {
      const { inputs, live, log } = await read();
      expect(resource.diff(inputs, live.inputs)).to.deep.equal([]);
      expect(resource.check(inputs)).to.deep.equal({ kind: "valid", inputs });
      expect(log.join("\n")).to.include("still proves");
      expect(log.join("\n")).to.include("written by an earlier release");
    });

    it("is drift once a script was edited or deleted", async () => {
      edit("recovery/recover.sh", "set -eu", "set -u");
      expect((await read()).unproven).to.include("recover.sh");
      edit("recovery/recover.sh", "set -u", "set -eu");
      fs.rmSync(site.path("recovery/verify.yml"));
      expect((await read()).unproven).to.include("verify.yml");
    });

    it("is drift once its variables or its inventory no longer prove", async () => {
      fs.appendFileSync(site.path("recovery/recovery-vars.yml"), "etcd_retries: 1\n");
      edit("recovery/hosts.ini", "[broken_etcd]", "[other]");
      expect((await read()).unproven).to.include.members(["recovery-vars.yml", "hosts.ini"]);
    });

    it("is drift once the plan is another", async () => {
      const { unproven } = await read({ brokenEtcd: ["m2"], brokenControlPlane: ["m2"] });
      expect(unproven).to.include("prepare.yml");
    });

    it("is drift if its script demands another Ansible than kubespray needs", async () => {
      expect((await read({ kubesprayVersion: "v2.28.1" })).unproven).to.include("recover.sh");
    });
  });
}
