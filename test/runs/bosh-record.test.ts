// Tests the result rows of a deployment's instances.

import { expect } from "chai";
import { instanceName } from "../../src/bosh/deployment";
import { planBoshDeployment } from "../../src/bosh/plan/deployment";
import { partsOf } from "../../src/reports/text/machines";
import { boshSeenEntry } from "../../src/runs/record/bosh";
import { declaration, observe, worker } from "../bosh/plan/builders";
import { expectWording } from "../wording";

describe("the row of a stopped instance", () => {
  const healthy = observe();
  const instances = healthy.instances?.map((listed) =>
    listed.instance.id === worker.id ? { ...listed, desiredState: "stopped", jobState: "stopped" } : listed,
  );
  const rows = (mustRun: typeof declaration.mustRun) => {
    const seen = boshSeenEntry(planBoshDeployment({ ...declaration, mustRun }, { ...healthy, instances }));
    return { skipped: seen.skipped, judged: partsOf(seen).find(({ name }) => name === instanceName(worker)) };
  };
  const [stopped] = rows([]).skipped ?? [];
  const row = { name: instanceName(worker), detail: stopped?.detail };

  it("is listed without a health status", () => {
    expect(rows([])).to.deep.equal({ skipped: [{ ...row, state: "stopped" }], judged: undefined });
    expectWording(row.detail);
  });

  it("is down if the declaration lists it in mustRun", () => {
    expect(rows([worker])).to.deep.equal({ skipped: [], judged: { ...row, health: "down" } });
  });
});
