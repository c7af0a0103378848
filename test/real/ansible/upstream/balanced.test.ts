// A recovery with the unmodified kubespray behind a load balancer.

import { expect } from "chai";
import { balancedLayout } from "./blank-hosts";
import { caseTimeoutMs, useUpstreamLab } from "./operator";

describe("a recovery with the real kubespray behind a load balancer", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab(balancedLayout);

  it("finds and rebuilds the second of three control-plane hosts, and keeps the endpoint", async () => {
    const { lab, generate, recover, expectRecovered } = await start();
    await lab.reinstall("node2");
    await lab.waitForLeader("node1");
    await generate("--observe");
    await recover();
    await expectRecovered();
    expect(await lab.kubectl("-n kube-public get configmap cluster-info -o yaml")).to.match(/server: https:.*:8443/);
  });
});
