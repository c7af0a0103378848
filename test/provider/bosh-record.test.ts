// The rows that a deployment's instances get in a result.

import { expect } from "chai";
import { instanceName } from "../../src/bosh/deployment";
import { planBoshDeployment } from "../../src/bosh/plan/deployment";
import { boshSeenEntry } from "../../src/provider/bosh-record";
import { partsOf } from "../../src/reports/text/machines";
import { declaration, observe, worker } from "../bosh/plan/builders";

describe("the row of a stopped instance", () => {
  const healthy = observe();
  const instances = healthy.instances?.map((listed) =>
    listed.instance.id === worker.id ? { ...listed, desiredState: "stopped", jobState: "stopped" } : listed,
  );
  const rows = (mustRun: typeof declaration.mustRun) => {
    const seen = boshSeenEntry(planBoshDeployment({ ...declaration, mustRun }, { ...healthy, instances }));
    return { skipped: seen.skipped, judged: partsOf(seen).find(({ name }) => name === instanceName(worker)) };
  };
  const row = { name: instanceName(worker), detail: "stopped on purpose" };

  it("is listed without being judged", () => {
    expect(rows([])).to.deep.equal({ skipped: [{ ...row, state: "stopped" }], judged: undefined });
  });

  it("is down if the declaration says that it must run", () => {
    expect(rows([worker])).to.deep.equal({ skipped: [], judged: { ...row, health: "down" } });
  });
});
