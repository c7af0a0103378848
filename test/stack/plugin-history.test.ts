// Tests how the plugin adds a plain `pulumi up` to the history.

import * as fs from "node:fs";
import { expect } from "chai";
import { PluginHistory } from "../../src/stack/plugin-history";
import { OwnStack } from "./own-stack";

describe("the history of a plain pulumi up", () => {
  let site: OwnStack;
  let warnings: string[];
  const open = () => new PluginHistory(site.file("site/stacks"), site.env, (text) => warnings.push(text));
  const urn = (name: string) => `urn:pulumi:prod::site::quorate:index:ControlPlane::${name}`;
  const never = () => false;
  beforeEach(async () => {
    site = new OwnStack();
    site.env.PATH = site.file("bin");
    warnings = [];
    await site.run(0, "stack init prod");
  });
  afterEach(() => site.remove());

  for (const url of ["file://../state", "s3://state"])
    it(`has one run for all resources, which is listed before it ends, on ${url}`, async () => {
      site.env.PULUMI_BACKEND_URL = url;
      const history = open();
      const during = await history.record(
        urn("a"),
        async () => ({ reasons: [], runs: await site.json(0, "history") }),
        never,
      );
      expect(during.runs[0]).to.include({ command: "up", tool: "pulumi", isOver: false });
      await history.record(urn("b"), async () => ({ reasons: ["still broken"] }), never);
      const runs = await site.json(0, "history");
      expect(runs).to.have.length(1);
      expect(runs[0]).to.include({ isOver: true, hasSucceeded: false });
    });

  it("warns once and still repairs if the history cannot be written", async () => {
    fs.writeFileSync(site.file("state/.quorate"), "");
    expect(await open().record(urn("a"), async () => ({ reasons: [] }), never)).to.deep.equal({ reasons: [] });
    expect(warnings).to.have.length(1);
  });
});
