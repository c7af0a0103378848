// Tests that BoshResurrection reports what the director will do, whichever config decides it.

import { expect } from "chai";
import { thisHolder } from "../../src/bosh/director/pause-holder";
import type { DirectorAccess } from "../../src/bosh/director-access";
import { pauseConfigName, renderPause } from "../../src/bosh/resurrection";
import { accessDirectly } from "../../src/bosh/simulated/direct-access";
import { cfDeployment, pksDeploymentName } from "../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../src/bosh/simulated/simulated-director";
import type { JsonObject } from "../../src/core/json";
import { unknown } from "../../src/nodes/observation";
import { boshResurrectionResource } from "../../src/provider/bosh/resurrection";
import type { ResourceContext } from "../../src/provider/resource";
import { practiceDirector, startMs } from "../bosh/simulated/practice-director";
import { expectWording } from "../wording";
import { openPractice } from "./practice-provider";

type Configs = Readonly<Record<string, string>>;

const off = (filters = "") => `rules: [{enabled: false, ${filters}}]`;
const offForCf = off("include: {deployments: [cf]}");
const offForMysql = off("include: {instance_groups: [mysql]}");
const onForCf = { enabled: true, deployments: ["cf"] };
const offDeclared = { enabled: false, deployments: ["cf"] };
const noMysql = { own: { rules: [{ enabled: false, include: { instanceGroups: ["mysql"] } }] } };
const colleague = { host: "jump-2", pid: 7, sinceMs: 0 };

describe("resurrection that other configs decide", () => {
  let director: SimulatedDirector;
  let access: DirectorAccess;
  let logged: string[];

  const resource = boshResurrectionResource(() => access);
  const contextOf = (recorded: JsonObject): ResourceContext => ({
    recorded,
    log: async (severity, ...messages) => void logged.push(...messages.map((text) => `${severity}: ${text}`)),
    status: async () => undefined,
    isSecret: () => false,
    isCancelled: () => false,
    openRecord: () => undefined,
  });
  const store = (configs: Configs) => {
    for (const [name, content] of Object.entries(configs))
      director.configs.store({ type: "resurrection", name, content, expectedLatestId: undefined, nowMs: 0 });
  };
  const stored = () => director.configs.latest({ type: "resurrection" });
  const checked = (declared: JsonObject): JsonObject => {
    const result = resource.check(declared);
    return result.kind === "valid" ? result.inputs : expect.fail(result.problems.join());
  };
  const up = (declared: JsonObject) => resource.converge(checked(declared), contextOf({}));
  /** Reads the state that 0.4.0 records, and then the state of that read. Both must show the same. */
  const refresh = async (declared: JsonObject) => {
    const news = checked(declared);
    const inputs = { director: {}, configs: {}, deployments: [], leftPauses: [], ...declared };
    const outputs = { ...inputs, configNames: Object.keys(inputs.configs) };
    const first = await resource.read(inputs, contextOf(outputs));
    const second = await resource.read(first.inputs, contextOf(first.outputs));
    expect(second).to.deep.equal(first);
    const paths = resource.diff(first.inputs, news).map(({ path }) => path);
    if (paths.length === 0) expect(first.outputs).to.deep.equal(outputs);
    return { paths, reasons: first.reasons };
  };
  const inSync = { paths: [], reasons: [] };

  beforeEach(() => {
    const { deployments } = practiceDirector().world;
    director = practiceDirector({ deployments: [{ ...cfDeployment(startMs), name: "cf" }, ...deployments] });
    access = accessDirectly(director);
    logged = [];
  });

  const overriding: readonly (readonly [name: string, declared: JsonObject, configs: Configs, deciding: string[]])[] = [
    ["includes the deployment", onForCf, { ops: offForCf }, ["ops"]],
    ["has no filter", onForCf, { ops: off() }, ["ops"]],
    ["includes one of its groups", onForCf, { ops: offForMysql }, ["ops"]],
    ["excludes only another deployment", onForCf, { ops: off("exclude: {deployments: [other]}") }, ["ops"]],
    ["excludes only one group", onForCf, { ops: off("exclude: {instance_groups: [mysql]}") }, ["ops"]],
    [
      "also has an enabled and an invalid rule",
      onForCf,
      { ops: "rules: [{enabled: on}, {}, {enabled: off}]" },
      ["ops"],
    ],
    ["is one of several", onForCf, { a: offForCf, b: "rules: [{enabled: true}]", c: offForMysql }, ["a", "c"]],
    ["disables one of all deployments", { enabled: true }, { ops: offForMysql }, ["ops"]],
    ["disables one of two", { enabled: true, deployments: [pksDeploymentName, "cf"] }, { ops: offForCf }, ["ops"]],
    [
      "disables more than the declared exception",
      { ...onForCf, configs: noMysql },
      { own: offForMysql, ops: offForCf },
      ["ops"],
    ],
  ];
  for (const [name, declared, configs, deciding] of overriding) {
    it(`is a difference that up refuses if a config ${name}`, async () => {
      store(configs);
      const before = stored();
      const { paths } = await refresh(declared);
      expect(paths.filter((path) => path !== "enabled")).to.deep.equal(deciding.map((own) => `disabledBy.${own}`));
      const { reasons } = await up(declared);
      expect(reasons).to.have.length(deciding.length);
      for (const [index, own] of deciding.entries())
        expect(reasons[index]).to.contain(`bosh delete-config --type=resurrection --name=${own}`);
      expect(stored()).to.deep.equal(before);
      for (const own of deciding) await access.removeConfig(own);
      expect(await refresh(declared)).to.deep.equal(inSync);
    });
  }

  const harmless: readonly (readonly [name: string, declared: JsonObject, configs: Configs])[] = [
    ["includes another deployment", onForCf, { ops: off(`include: {deployments: [${pksDeploymentName}]}`) }],
    ["includes a group that the deployment lacks", onForCf, { ops: off("include: {instance_groups: [master]}") }],
    ["excludes the deployment", onForCf, { ops: off("exclude: {deployments: [cf]}") }],
    ["names a deleted deployment", { enabled: true }, { ops: off("include: {deployments: [gone]}") }],
    ["repeats a declared exception", { ...onForCf, configs: noMysql }, { own: offForMysql, ops: offForMysql }],
    [
      "repeats a declared exception for all groups",
      { ...onForCf, configs: { own: { rules: [{ enabled: false }] } } },
      { own: off(), ops: off() },
    ],
    ["has only a rule that the monitor skips", onForCf, { ops: "rules: [{enabled: maybe}]" }],
    ["pauses another deployment", onForCf, { [pauseConfigName("other")]: renderPause("other", colleague) }],
    ["disables what is declared off", offDeclared, { ops: offForCf }],
  ];
  for (const [name, declared, configs] of harmless) {
    it(`is no difference if a config ${name}`, async () => {
      store(configs);
      const before = stored();
      expect(await refresh(declared)).to.deep.equal(inSync);
      expect((await up(declared)).reasons).to.deep.equal([]);
      expect([director.isResurrectionOn, stored()]).to.deep.equal([true, before]);
    });
  }

  it("turns the switch on without a question, and still refuses the config", async () => {
    director.isResurrectionOn = false;
    store({ ops: offForMysql, typo: "rules: [{enable: false}]" });
    expect((await refresh(onForCf)).paths).to.deep.equal(["disabledBy.ops", "enabled"]);
    logged = [];
    await resource.preview(checked(onForCf), contextOf({}));
    expectWording(logged);
    expect((await up(onForCf)).reasons).to.have.length(1);
    expect(director.isResurrectionOn).to.equal(true);
  });

  it("turns the switch off if other configs disable only a part of what is declared off, or only pause it", async () => {
    store({ ops: offForMysql, [pauseConfigName("cf")]: renderPause("cf", colleague) });
    expect((await refresh(offDeclared)).paths).to.deep.equal(["enabled"]);
    expect((await up(offDeclared)).reasons).to.deep.equal([]);
    expect(director.isResurrectionOn).to.equal(false);
    store({ broken: "rules: [" });
    expect(await refresh(offDeclared)).to.deep.equal(inSync);
  });

  it("removes a leftover pause, and refuses the pause of another run", async () => {
    const name = pauseConfigName("cf");
    store({ [name]: renderPause("cf", undefined) });
    expect((await refresh(onForCf)).paths).to.deep.equal(["leftPauses[0]"]);
    expect([(await up(onForCf)).reasons, stored()]).to.deep.equal([[], []]);
    store({ [name]: renderPause("cf", colleague) });
    expect((await refresh(onForCf)).paths).to.deep.equal([`disabledBy["${name}"]`]);
    expectWording((await up(onForCf)).reasons);
    expect(stored()).to.have.length(1);
    store({ [name]: renderPause("cf", { ...thisHolder, sinceMs: Date.now() }) });
    expect(await refresh(onForCf)).to.deep.equal(inSync);
  });

  const unknowns: readonly (readonly [name: string, declared: JsonObject, arrange: () => void])[] = [
    ["a config cannot be parsed", onForCf, () => store({ ops: "rules: [" })],
    [
      "the client may not read the switch",
      onForCf,
      () => {
        access = accessDirectly(director, { scopes: ["bosh.read"] });
      },
    ],
    [
      "the groups of a deployment cannot be read",
      { enabled: true, deployments: ["new"] },
      () => store({ ops: offForMysql }),
    ],
    ["a declared deployment does not exist", { enabled: true, deployments: ["cg"] }, () => store({ ops: offForCf })],
    [
      "the deployments cannot be listed",
      { enabled: true },
      () => {
        store({ ops: offForCf });
        access = { ...access, observeDeployments: async () => unknown("the request failed") };
      },
    ],
  ];
  for (const [name, declared, arrange] of unknowns) {
    it(`gives no all-clear if ${name}`, async () => {
      arrange();
      const before = stored();
      expect((await refresh(declared)).reasons).to.have.length(1);
      expectWording((await up(declared)).reasons);
      expect(stored()).to.deep.equal(before);
    });
  }

  it("prints no declaration to paste for a rule whose filter would be rejected", async () => {
    store({ ops: off("include: {deployment: [other]}") });
    const [reason] = (await up(onForCf)).reasons;
    expect(reason).to.contain("declare its rules").and.not.contain('"include"');
  });

  it("names the config in the plugin's Diff, and fails an update under the Pulumi CLI", async () => {
    const type = "BoshResurrection";
    const practice = await openPractice(director, boshResurrectionResource);
    try {
      const { provider } = practice;
      const { inputs } = await provider.check(type, { director: practice.access, ...onForCf });
      const { properties } = await provider.create(type, inputs, false);
      store({ ops: offForCf });
      const read = await provider.read(type, inputs, properties);
      expect((await provider.diff(type, read.inputs, inputs)).paths).to.include("disabledBy.ops");
      expect(await provider.previewUpdate(type, read.properties, inputs)).to.contain("'ops'");
      expect((await practice.failure(provider.create(type, inputs, false)))?.reasons.join()).to.contain("'ops'");
    } finally {
      await practice.close();
    }
  });
});
