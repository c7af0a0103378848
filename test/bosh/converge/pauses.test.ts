// A pause of the resurrector belongs to the run that set it.

import { expect } from "chai";
import { convergeResurrection } from "../../../src/bosh/converge/resurrection";
import { convergeBosh } from "../../../src/bosh/converge/round";
import { isHolderAlive, thisHolder } from "../../../src/bosh/director/pause-holder";
import { planBoshDeployment } from "../../../src/bosh/plan/deployment";
import { pauseConfigName, renderPause } from "../../../src/bosh/resurrection";
import { accessDirectly } from "../../../src/bosh/simulated/direct-access";
import { pksDeploymentName as deployment, pksDeployment } from "../../../src/bosh/simulated/scenarios";
import { practiceClients } from "../simulated/practice-clients";
import { breakFluentd, practiceDirector } from "../simulated/practice-director";

const colleague = { host: `not-${thisHolder.host}`, pid: 1, sinceMs: 0 };

describe("pauses of the resurrector", () => {
  it("are removed only for the declared deployments, and never if another machine set them", async () => {
    const holders = { own: undefined, other: undefined, "own-but-held": colleague };
    const deployments = Object.keys(holders).map((name) => ({ ...pksDeployment(0), name }));
    const access = accessDirectly(practiceDirector({ deployments }));
    for (const [name, holder] of Object.entries(holders))
      await access.writeConfig(pauseConfigName(name), renderPause(name, holder), "0");
    const declared = { isOn: true, configs: [], deployments: ["own", "own-but-held"] };
    const { drifts, blockers } = await convergeResurrection(declared, { director: access, isHolderAlive });
    expect([drifts, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["repair-under-way"]]);
    const left = (await access.observeConfigs()).map(({ name }) => name);
    expect(left).to.deep.equal(["other", "own-but-held"].map(pauseConfigName));
  });

  it("block a repair if another machine set one, until it is removed with the blocker's command", async () => {
    const director = practiceDirector();
    breakFluentd(director);
    const reach = { ...practiceClients(director), isHolderAlive };
    const name = pauseConfigName(deployment);
    await reach.director.writeConfig(name, renderPause(deployment, colleague), "0");
    const declaration = { deployment, quorumGroups: [], mustRun: [], isMassRecovery: false };
    const up = () => convergeBosh({ ...reach, clock: director.clock, declaration, planner: planBoshDeployment });
    const { attempts, plan } = await up();
    expect([attempts, plan.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["repair-under-way"]]);
    expect(plan.blockers[0]?.message).to.contain(colleague.host);
    expect(plan.blockers[0]?.nextStep).to.contain(`bosh delete-config --type=resurrection --name=${name}`);
    await reach.director.removeConfig(name);
    expect((await up()).plan.drifts).to.deep.equal([]);
  });

  it("do not change the global setting if it cannot be read", async () => {
    const director = practiceDirector({ version: "268.2.0 (00000000)" });
    director.isResurrectionOn = false;
    const left = await convergeResurrection({ isOn: true, configs: [] }, { director: accessDirectly(director) });
    expect([left.drifts, left.blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["resurrection-unknown"]]);
    expect(director.isResurrectionOn).to.equal(false);
  });
});
