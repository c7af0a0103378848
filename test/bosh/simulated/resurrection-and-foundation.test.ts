import { expect } from "chai";
import { observeFoundation, observeResurrection } from "../../../src/bosh/converge/observe";
import { convergeResurrection } from "../../../src/bosh/converge/resurrection";
import { checkFoundation } from "../../../src/bosh/plan/foundation";
import { pauseConfigName, pauseRules, renderRules } from "../../../src/bosh/resurrection";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { cfDeployment, cfDeploymentName } from "../../../src/bosh/simulated/scenarios";
import { practiceDirector, startMs } from "./practice-director";

const rules = [
  { enabled: false, include: { deployments: [cfDeploymentName], instanceGroups: ["mysql"] }, exclude: undefined },
];
const declared = { isOn: true, configs: [{ name: "no-mysql", rules }] };

const settled = { drifts: [], overrides: [], blockers: [] };

function arrange() {
  const director = practiceDirector({ deployments: [cfDeployment(startMs)] });
  return { director, access: accessDirectly(director) };
}

describe("convergeResurrection", () => {
  it("turns the resurrector on, writes the config, removes a leftover pause, and changes nothing the second time", async () => {
    const { director, access } = arrange();
    director.isResurrectionOn = false;
    const left = pauseConfigName("other");
    await access.writeConfig(left, renderRules(pauseRules("other")), "0");
    expect(await convergeResurrection(declared, { director: access })).to.deep.equal(settled);
    const state = await observeResurrection(access);
    expect([state.isOn, state.configs.map(({ name }) => name)]).to.deep.equal([true, ["no-mysql"]]);
    const id = state.configs[0]?.id;
    await convergeResurrection(declared, { director: access });
    expect((await observeResurrection(access)).configs[0]?.id).to.equal(id);
  });

  it("replaces a declared config that was changed or is invalid", async () => {
    for (const content of ["rules: []\n", "rules: [{enabled: maybe}]\n", "rules: &all []\nsame: *all\n"]) {
      const { access } = arrange();
      await access.writeConfig("no-mysql", content, "0");
      expect(await convergeResurrection(declared, { director: access })).to.deep.equal(settled);
    }
  });

  it("leaves configs of other names alone", async () => {
    const { access } = arrange();
    await access.writeConfig("ops", "rules: []\n", "0");
    await convergeResurrection(declared, { director: access });
    expect((await access.observeConfigs()).map(({ name }) => name)).to.deep.equal(["no-mysql", "ops"]);
  });
});

describe("observeFoundation", () => {
  it("finds the weaknesses of the zone outage test's foundation, without starting a task", async () => {
    const { director, access } = arrange();
    await convergeResurrection(declared, { director: access });
    const observation = await observeFoundation(access, cfDeploymentName);
    const findings = checkFoundation(
      {
        deployment: cfDeploymentName,
        zones: ["az1", "az2", "az3"],
        hasExternalLoadBalancer: false,
        blobstore: { kind: "internal" },
        hasExternalDatabase: false,
        release: "2.4",
        cells: undefined,
        mandatory: ["blobstore"],
      },
      observation,
    );
    expect(findings[0]?.about).to.equal("blobstore");
    const causeOf = (rule: string) => findings.find(({ about }) => about === rule)?.cause;
    expect(causeOf("external-load-balancer")).to.match(/HAProxy.*az1/);
    expect(causeOf("resurrector")).to.contain("mysql");
    expect(director.tasks.list()).to.deep.equal([]);
  });
});
