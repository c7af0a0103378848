// The recovery directories of earlier releases have known defects. An unused one is drift, and a used one is never rewritten.

import * as fs from "node:fs";
import { expect } from "chai";
import type { JsonObject } from "../../src/core/json";
import { recoveryInventoryResource } from "../../src/provider/kubespray/inventory";
import type { ResourceContext, ResourceType } from "../../src/provider/resource";
import { expectRejection, expectWording } from "../wording";
import { copySite, releases, releasesWith, type Site } from "./site";

const withPreflight = releasesWith("site/recovery/preflight.yml");

for (const release of releases) {
  describe(`the recovery directory of ${release}`, () => {
    let site: Site;
    let resource: ResourceType;
    beforeEach(() => {
      site = copySite(release);
      resource = recoveryInventoryResource(() => expect.fail("no host is observed"), site.directory);
    });
    afterEach(() => site.remove());

    /** Returns the resource as the release recorded it, after creating these markers of a run. */
    function recorded(...markers: readonly string[]) {
      for (const marker of markers) fs.writeFileSync(site.path(`recovery/${marker}`), "");
      const { resources } = JSON.parse(site.read("state/.pulumi/stacks/site/recovery.json")).checkpoint.latest;
      const state = resources.find(({ type }: { type: string }) => type === "quorate:index:RecoveryInventory");
      const { __internal: _engine, ...inputs } = state.inputs as JsonObject;
      const log: string[] = [];
      const context: ResourceContext = {
        recorded: state.outputs,
        log: async (_severity, ...messages) => void log.push(...messages),
        status: async () => undefined,
        isSecret: () => false,
        isCancelled: () => false,
        openRecord: () => undefined,
      };
      return { inputs, context, log, playbook: site.read("recovery/prepare.yml") };
    }

    it("has drifted if it was never started, and up rewrites it", async () => {
      const { inputs, context, log } = recorded();
      expect(resource.check(inputs)).to.deep.equal({ kind: "valid", inputs: { ...inputs, programFolder: "." } });
      expect(resource.diff(inputs, { ...inputs, programFolder: "." })).to.deep.equal([]);
      expect((await resource.read(inputs, context)).inputs.unproven).to.include.keys("guard-reset.yml");
      if (withPreflight.includes(release)) expect(log).to.deep.equal([]);
      else expectWording(log);
      const { outputs } = await resource.converge(inputs, context);
      expect(site.read("recovery/recover.sh")).to.contain("guard-reset.yml");
      expect((await resource.read(inputs, { ...context, recorded: outputs })).inputs).to.deep.equal(inputs);
    });

    if (!withPreflight.includes(release))
      it("shows the safety defect in the difference", async () => {
        const { inputs, context } = recorded();
        const { unproven } = (await resource.read(inputs, context)).inputs;
        expect(unproven).to.have.property("preflight.yml").that.includes("without checking the live hosts");
      });

    if (withPreflight.includes(release)) {
      it("is kept for its recover.sh if it was interrupted", async () => {
        const { inputs, context, playbook } = recorded("started", "id");
        expect((await resource.converge(inputs, context)).outputs.digest).to.equal(context.recorded.digest);
        expect(site.read("recovery/prepare.yml")).to.equal(playbook);
      });

      it("is not resumed with kubespray v2.32, whose reset it does not guard", async () => {
        const { inputs: old, context: before, log, playbook } = recorded("started", "id");
        const inputs = { ...old, kubesprayVersion: "v2.32.0" };
        const context = { ...before, recorded: { ...before.recorded, kubesprayVersion: "v2.32.0" } };
        const { unproven } = (await resource.read(inputs, context)).inputs;
        expect(unproven).to.have.property("guard-reset.yml").that.includes("kubeadm reset");
        expectWording(log);
        await expectRejection(resource.converge(inputs, context), "input");
        expect(site.read("recovery/prepare.yml")).to.equal(playbook);
      });
    }

    for (const marker of ["started", "preserved"])
      it(`is not overwritten if it contains ${marker}`, async () => {
        const { inputs, context, playbook } = recorded(marker);
        await expectRejection(resource.converge(inputs, context), "input");
        expect(site.read("recovery/prepare.yml")).to.equal(playbook);
      });

    it("has not drifted if it finished, and an update keeps its files and its digest", async () => {
      const { inputs, context, log, playbook } = recorded("started", "finished");
      expect(await resource.read(inputs, context)).to.deep.include({ inputs, reasons: [] });
      expect((await resource.preview(inputs, context)).digest).to.equal(context.recorded.digest);
      expect((await resource.converge(inputs, context)).outputs.digest).to.equal(context.recorded.digest);
      expect(site.read("recovery/prepare.yml")).to.equal(playbook);
      expectWording(log);
    });

    it("has not drifted after it finished and the project was moved", async () => {
      const { inputs, context } = recorded("started", "finished");
      const paths = { inventory: "kubespray/hosts.ini", output: "recovery" };
      const elsewhere = (values: JsonObject) =>
        JSON.parse(JSON.stringify({ ...values, ...paths }).replaceAll(site.directory, "/gone"));
      const read = await resource.read(elsewhere(inputs), { ...context, recorded: elsewhere(context.recorded) });
      expect([read.reasons, resource.diff(read.inputs, { ...inputs, ...paths })]).to.deep.equal([[], []]);
      expect(read.outputs).to.deep.equal({ ...context.recorded, ...paths, firstProgramFolder: "/gone" });
    });

    it("is not reused for other broken hosts after it finished", async () => {
      const { inputs, context } = recorded("started", "finished");
      await expectRejection(resource.converge({ ...inputs, brokenEtcd: ["m2"] }, context), "input");
    });
  });
}
