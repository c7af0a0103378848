// Runs the documented commands that name a BOSH deployment against a simulated director with real masters.

import { expect } from "chai";
import { fullRunOnly } from "../../matrix";
import { pksPages } from "../../pages/pks-pages";
import { typePage } from "../../pages/typed-row";
import { labOrSkip, openPksLab, openTimeoutMs, type PksLab } from "./lab";
import { installFluentd, type LabDirector, labDeployment, serveLabDirector } from "./pks-director";
import { PksReader } from "./pks-reader";

describe("documented commands on a BOSH director", function () {
  this.timeout(10 * 60_000);
  let lab: PksLab;
  let front: LabDirector;
  let reader: PksReader;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    await installFluentd(lab);
    front = await serveLabDirector(lab);
  });
  beforeEach(() => {
    reader = new PksReader(lab, front);
  });
  afterEach(() => reader?.remove());
  after(async () => {
    await front?.served.close();
    await lab?.close();
  });

  it("a stack that declares the masters without their etcd is accepted by up", async () => {
    const { terminal } = reader;
    await terminal.type(`quorate init site --no-etcd --deployment ${labDeployment} && cd site`);
    await terminal.type("quorate stack init prod");
    const { exitCode, output } = await terminal.type("quorate up -s prod --yes --skip-preview");
    expect(exitCode, output).to.equal(0);
    expect(output).to.contain("All 4 nodes are in sync; nothing was changed; BOSH does not report");
  });

  const pages = Object.entries(pksPages).map(([name, rows]) => ({ name, rows }));
  for (const { name, rows } of fullRunOnly("pages typed at a director", pages))
    it(`${name} works as printed`, () => typePage(name, rows, reader));
});
