// Recoveries with the unmodified kubespray, of a site whose etcd is run by kubeadm. No Quorate project exists.

import { expect } from "chai";
import { stackedLayout } from "./blank-hosts";
import { caseTimeoutMs, useUpstreamLab } from "./operator";

describe("a recovery with the real kubespray, if kubeadm runs etcd", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab(stackedLayout);

  it("rebuilds a reinstalled master", async () => {
    const { lab, removeProject, generate, recover, expectRecovered, watchPod } = await start();
    removeProject();
    const expectSamePod = await watchPod();
    await lab.reinstall("node1");
    await lab.waitForLeader("node2");
    await generate("--observe");
    await recover();
    await expectRecovered();
    await expectSamePod();
  });

  it("regains the quorum with quorate restore, and then rebuilds two masters, one at a new address", async () => {
    const { lab, removeProject, generate, runScript, recover, type, expectRecovered, watchPod } = await start();
    removeProject();
    const expectSamePod = await watchPod();
    await lab.reinstall("node1", "node2");
    const address = `${lab.subnet}.21`;
    await lab.readdress(lab.host("node1"), address);
    await lab.waitForNoLeader("node3");
    const printed = await generate("--observe", "--replace", `node1=node1:${address}`, "--survivor", "node3");
    expect((await runScript(["--preflight"])).tail).to.contain("problem: restore-first");
    const restore = /quorum: (quorate restore .*)/;
    const refusal = await type(printed, restore, "--yes").catch(String);
    const accept = /--accept [^`\n]*/.exec(refusal)?.[0] ?? expect.fail(refusal);
    // The cluster's endpoint is still on the first master.
    expect(await type(printed, restore, `--yes ${accept}; [ $? = 2 ]`)).to.contain("etcd was restored");
    await recover();
    await expectRecovered();
    await expectSamePod();
  });
});
