// Tests a stack that needs the Pulumi CLI, on a machine that does not have it.

import * as fs from "node:fs";
import { expect } from "chai";
import { OwnStack } from "../../stack/own-stack";

describe("a stack on a machine without the Pulumi CLI", function () {
  this.timeout(120_000);
  let site: OwnStack;
  let state: string;
  const stateFile = () => site.file("state/.pulumi/stacks/site/prod.json");
  const missing = "`pulumi` is not on PATH";
  const record = (resource: object) => {
    const file = JSON.parse(state);
    file.checkpoint.latest.resources.push({ custom: true, id: "1", ...resource });
    fs.writeFileSync(stateFile(), JSON.stringify(file));
  };
  const storeInUse = () => site.run(2, "backup list");

  before(async () => {
    site = new OwnStack();
    site.env.PATH = site.file("bin");
    await site.run(0, "stack init prod");
    await site.run(0, "up --yes --skip-preview");
    state = fs.readFileSync(stateFile(), "utf8");
    fs.mkdirSync(site.file("moved"));
  });
  afterEach(() => fs.writeFileSync(stateFile(), state));
  after(() => site.remove());

  const additions = {
    "another provider's resource": "machine({ transforms: [() => undefined] });",
    "a StackReference": 'new pulumi.StackReference("organization/site/other");',
    "a provider function": 'pulumi.runtime.invoke("cloud:index:getZones", {}).then(() => machine());',
  };
  for (const [name, code] of Object.entries(additions))
    it(`finds the currently declared backup store after the program has gained ${name}`, async () => {
      site.program(`${code} plane({ store: root + "/moved" });`);
      expect(await storeInUse())
        .to.contain(site.file("moved"))
        .and.contain(missing);
    });

  it("needs no CLI for an alias, or for a default in Pulumi.yaml", async () => {
    fs.appendFileSync(site.file("site/Pulumi.yaml"), `config:\n  store:\n    default: ${site.file("moved")}\n`);
    site.program('plane({ name: "new", store: new pulumi.Config().get("store") }, { aliases: [{ name: "main" }] });');
    expect(await storeInUse())
      .to.contain(site.file("moved"))
      .and.not.contain(missing);
  });

  it("uses the recorded outputs of another provider's resource, and examines the nodes of that state", async () => {
    const type = "cloud:index:Machine";
    record({ urn: `urn:pulumi:prod::site::${type}::vm`, type, taint: true, outputs: { disk: site.file("moved") } });
    site.program("plane({ store: machine().disk });");
    expect(await storeInUse()).to.contain(site.file("moved"));
    expect(await site.run(0, "doctor -s prod")).to.contain("cp-0");
  });

  it("does not take another control plane for one that it cannot read [guard: incomplete-declaration]", async () => {
    site.program('plane({ name: "other" }); machine().disk.apply((store) => plane({ store }));');
    expect(await site.run(1, "backup list")).to.contain(missing);
  });

  it("does not skip a transform that could change the control plane", async () => {
    site.program("plane({}, { transforms: [() => undefined] });");
    expect(await site.run(1, "backup list")).to.contain(missing);
  });

  it("refuses a node whose address is not known yet [guard: unknown-declaration]", async () => {
    site.program('plane({ nodes: { "cp-0": { access: { kind: "simulated", world: append("a").stdout } } } });');
    expect(await site.run(1, "backup list")).to.contain("not known yet: nodes");
  });

  it("refuses a restore before it contacts a node [guard: restore-without-engine]", async () => {
    site.program("plane(); machine();");
    expect(await site.run(1, "restore --yes")).to.match(/^error: this stack needs the Pulumi CLI/);
  });

  it("applies nothing if the last resource needs the CLI, even without a preview", async () => {
    site.program('plane(); machine({ dependsOn: append("first") });');
    expect(await site.run(1, "up --yes --skip-preview"))
      .to.contain(missing)
      .and.contain("provider cloud");
    expect(site.ran()).to.deep.equal([]);
    expect(fs.readFileSync(stateFile(), "utf8")).to.equal(state);
  });

  it("does not treat a recorded remote command as a local one [guard: remote-command-run-locally]", async () => {
    const type = "command:remote:Command";
    record({ urn: `urn:pulumi:prod::site::${type}::far`, type });
    expect(await site.run(1, "destroy --yes --skip-preview"))
      .to.contain(missing)
      .and.contain(type);
    expect(fs.readFileSync(stateFile(), "utf8")).to.contain("::main");
  });

  it("goes on with the printed empty state, and creates no other resource [guard: other-resources-from-state-copy]", async () => {
    site.program('plane(); append("again");');
    fs.writeFileSync(site.file("bin/pulumi"), `#!${process.execPath}\nsetInterval(() => {}, 1000);\n`, { mode: 0o755 });
    const silent = { PULUMI_BACKEND_URL: "s3://state", QUORATE_BACKEND_TIMEOUT_SECONDS: "0.2" };
    const error = await site.run(1, "up --yes", silent).finally(() => fs.rmSync(site.file("bin/pulumi")));
    expect(error).to.contain("no response within 0.2 s").and.contain("no recorded CAs or etcd revision");
    const [, url, line = ""] = /`export PULUMI_BACKEND_URL=(\S+)` and `quorate (.+?)`/.exec(error) ?? [];
    await site.run(0, line, { PULUMI_BACKEND_URL: url });
    await site.stopKubelet();
    expect(await site.run(0, "up --yes", { PULUMI_BACKEND_URL: url })).to.contain("repaired cp-0");
    expect(site.ran()).to.deep.equal([]);
  });
});
