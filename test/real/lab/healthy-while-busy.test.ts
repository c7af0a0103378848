// A healthy kubeadm node has no finding, with either release, also while the machine is busy.

import { expect } from "chai";
import { isFault } from "../../../src/core/inconclusive-codes";
import { chooseCases } from "../../matrix";
import { besideBusyLoops } from "./busy-loops";
import { faultsOn, isNothing } from "./causes/doctor";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";

for (const { name } of chooseCases("releases of a busy node", [{ name: "1.37" }, { name: "1.33" }] as const, () => ""))
  describe(`doctor on a healthy node with Kubernetes ${name}`, function () {
    this.timeout(10 * 60_000);
    let lab: KubeadmLab;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, release: name }));
    });
    after(() => lab?.close());

    it("reports no fault beside twenty busy loops, at most a timeout", async () => {
      await waitUntil("doctor finds nothing", async () => isNothing(await faultsOn(lab)), { deadlineMs: 180_000 });
      await besideBusyLoops(async () => {
        for (let run = 0; run < 3; run += 1) expect((await faultsOn(lab)).filter(isFault)).to.deep.equal([]);
      });
    });
  });
