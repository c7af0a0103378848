// Pulumi refuses `up --plan` if Check returns other inputs than in the preview. test/real/clis/health.test.ts shows that refusal.

import { expect } from "chai";
import type { Fault } from "../../src/simulator";
import { etcdDeclaration, misspeltScheduler } from "../simulator/worlds";
import { expectWording } from "../wording";
import { openCluster } from "./pulumi-calls";

const labelled = (node: string): Fault => ({
  kind: "manifest-set",
  node,
  fileName: "kube-scheduler.yaml",
  path: ["metadata", "labels", "debug"],
  value: "yes",
});

describe("the inputs that a saved plan records", () => {
  let cluster: Awaited<ReturnType<typeof openCluster>>;
  const checked = async () => (await cluster.pulumi.preview()).plannedSteps;
  beforeEach(async () => {
    cluster = await openCluster(etcdDeclaration());
  });
  afterEach(() => cluster.close());

  it("stay the same while the faults do, and change with another edit on a node", async () => {
    const { pulumi, inject } = cluster;
    await pulumi.up();
    expect(await checked()).to.equal(undefined);
    await inject(misspeltScheduler("cp-0"));
    const saved = await checked();
    expectWording(saved);
    await inject();
    expect(await checked()).to.equal(saved);
    await inject(labelled("cp-0"));
    const sameManifest = await checked();
    await inject(labelled("cp-1"));
    expect(new Set([saved, sameManifest, await checked()]).size).to.equal(3);
  });

  it("name the steps of a first up, and are no difference after it", async () => {
    const { pulumi, inject } = cluster;
    await inject(misspeltScheduler("cp-0"));
    expect(await checked()).to.contain("cp-0 ");
    expect(await pulumi.up()).to.deep.equal([]);
    expect(pulumi.inputs).to.have.property("plannedSteps");
    expect(pulumi.outputs).not.to.have.property("plannedSteps");
    expect(await pulumi.refresh()).to.deep.equal({ paths: [], reasons: [] });
  });
});
