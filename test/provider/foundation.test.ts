import { expect } from "chai";
import { accessDirectly } from "../../src/bosh/simulated/direct-access";
import { cfDeployment, cfDeploymentName } from "../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import type { JsonObject } from "../../src/core/json";
import { foundationResource } from "../../src/provider/bosh/foundation";
import { practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { expectWording } from "../wording";
import { openPractice } from "./practice-provider";

const type = "Foundation";
const [warning, error] = [2, 3];

describe("the Foundation resource", () => {
  let director: SimulatedDirector;
  let practice: Awaited<ReturnType<typeof openPractice>>;
  let inputs: JsonObject;

  const declare = async (change: JsonObject = {}): Promise<JsonObject> => {
    const declared = {
      director: practice.access,
      deployment: cfDeploymentName,
      zones: ["az1", "az2", "az3"],
      hasExternalLoadBalancer: true,
      blobstore: { kind: "external" },
      release: "2.4",
      ...change,
    };
    const { inputs: checked, failures } = await practice.provider.check(type, declared);
    expect(failures).to.deep.equal([]);
    return checked;
  };
  const reasons = async (change: JsonObject) =>
    (await practice.provider.check(type, { ...inputs, ...change })).failures.map(({ reason }) => reason);
  const turnOff = () => accessDirectly(director).setResurrection(false);

  beforeEach(async () => {
    director = practiceDirector({ deployments: [cfDeployment(startMs)] });
    practice = await openPractice(director, foundationResource);
    inputs = await declare();
  });
  afterEach(() => practice.close());

  it("reports violated rules as warnings with figures, and is still created", async () => {
    await practice.provider.create(type, inputs, true);
    const logged = practice.provider.logged.map(({ severity, message }) => `${severity} ${message}`);
    expect(logged.join("\n")).to.match(/^2 zone-spread: Doppler Server: .*\b2\b.*az1, az2, az3/m);
    expectWording(logged);
    const { properties } = await practice.provider.create(type, inputs, false);
    expect(properties.findings).to.have.length(logged.length);
  });

  it("never changes anything on the director", async () => {
    const { properties } = await practice.provider.create(type, inputs, false);
    await practice.provider.create(type, inputs, true);
    await practice.provider.read(type, inputs, properties);
    expect(practice.served.requests.filter(({ method }) => method !== "GET")).to.deep.equal([]);
    expect(director.tasks.list()).to.deep.equal([]);
  });

  it("fails the check for a mandatory rule that the declaration alone breaks, and names all of them", async () => {
    const mandatory = ["external-load-balancer", "blobstore", "zone-count", "cell-capacity"];
    const full = ["az1", "az2"].map((zone) => ({ zone, totalMb: 1000, allocatedMb: 900 }));
    const change = {
      mandatory,
      hasExternalLoadBalancer: false,
      blobstore: { kind: "internal" },
      zones: ["az1", "az2"],
      cells: { cells: full, largestInstanceMb: 100 },
    };
    const found = await reasons(change);
    for (const rule of mandatory) expect(found.join("\n")).to.contain(`${rule}: `);
    expect(found).to.have.length(4);
    expect(await reasons({ ...change, mandatory: [] })).to.deep.equal([]);
  });

  it("skips the rules that need the instance list during a check, which does not contact the director", async () => {
    await turnOff();
    await practice.stopDirector();
    expect(await reasons({ mandatory: ["resurrector", "instance-counts"] })).to.deep.equal([]);
  });

  it("refuses preview and up if the live deployment violates a mandatory rule, and lists each finding", async () => {
    await turnOff();
    const declared = await declare({ mandatory: ["resurrector", "zone-spread"] });
    for (const isPreview of [true, false]) {
      const message = await practice.provider.create(type, declared, isPreview).then(
        () => "",
        (failure: Error) => failure.message,
      );
      for (const value of [`'${cfDeploymentName}'`, "resurrector: ", "zone-spread: Doppler Server", "`mandatory`"])
        expect(message).to.contain(value);
      expect(message, "three findings violate two rules").to.match(/' \D+ 2 /);
      expectWording(message);
    }
  });

  it("shows a newly violated mandatory rule as a difference at its path, until it is fixed", async () => {
    const declared = await declare({ mandatory: ["resurrector"] });
    const { properties } = await practice.provider.create(type, declared, false);
    const well = await practice.provider.read(type, declared, properties);
    expect((await practice.provider.diff(type, well.inputs, declared)).paths).to.deep.equal([]);
    await turnOff();
    const broken = await practice.provider.read(type, declared, properties);
    expect((await practice.provider.diff(type, broken.inputs, declared)).paths).to.deep.equal([
      "violations.resurrector",
    ]);
    await accessDirectly(director).setResurrection(true);
    const again = await practice.provider.read(type, broken.inputs, broken.properties);
    expect((await practice.provider.diff(type, again.inputs, declared)).paths).to.deep.equal([]);
  });

  it("does not treat a warning as a difference, because up cannot fix it", async () => {
    await turnOff();
    const { properties } = await practice.provider.create(type, inputs, false);
    const read = await practice.provider.read(type, inputs, properties);
    expect((await practice.provider.diff(type, read.inputs, inputs)).changes).to.equal(1);
    const warnings = practice.provider.logged
      .filter(({ severity }) => severity === warning)
      .map(({ message }) => message);
    expectWording(warnings.find((text) => text.startsWith("resurrector: ")));
  });

  it("reports an unhealthy resource if the director is down, and logs an error in a preview", async () => {
    const { properties } = await practice.provider.create(type, inputs, false);
    await practice.stopDirector();
    const failed = await practice.failure(practice.provider.read(type, inputs, properties));
    expect(failed?.reasons.join()).to.contain(`127.0.0.1:${practice.served.port}`);
    expect(failed?.inputs).to.deep.equal(inputs);
    await practice.provider.create(type, inputs, true);
    expect(practice.provider.logged.at(-1)?.severity).to.equal(error);
  });

  it("fills in defaults and requires zones, unless omitted settings come from the director", async () => {
    const check = (more: JsonObject) => practice.provider.check(type, { deployment: "cf", ...more });
    const defaults = { hasExternalLoadBalancer: false, blobstore: { kind: "internal" }, hasExternalDatabase: false };
    expect((await check({ zones: ["az1"] })).inputs)
      .to.deep.include(defaults)
      .and.not.to.have.property("discover");
    const discovered = await check({ discover: true, mandatory: ["blobstore", "zone-count"] });
    expect(discovered.failures).to.deep.equal([]);
    expect(discovered.inputs).not.to.have.any.keys(Object.keys(defaults));
    expect((await check({})).failures[0]?.reason).to.match(/^zones: /);
  });

  it("rejects invalid inputs with their paths", async () => {
    const found = await reasons({
      zones: ["az1", "az1"],
      release: "latest",
      mandatory: ["weather"],
      blobstore: { kind: "tape" },
      violations: { resurrector: ["x"] },
    });
    const text = found.join("\n");
    for (const path of ["release", "mandatory[0]", "blobstore", "violations"])
      expect(text, path).to.match(new RegExp(`^${path.replace(/[[\].]/g, "\\$&")}`, "m"));
    const duplicate = await reasons({ zones: ["az1", "az1"] });
    expect(duplicate.join()).to.contain("'az1'");
    expectWording(duplicate);
  });
});
