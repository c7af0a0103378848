// Like uncaptured-changes.test.ts, on three nodes: there a change may have reached only some of them, and a checkout may be old.

import * as fs from "node:fs";
import { expect } from "chai";
import { runScript } from "./causes/run-script";
import { waitUntil } from "./lab";
import { AdoptedLifelikeLab } from "./lifelike/adopted";
import { ordinaryChanges, unrelatedFaults } from "./lifelike/changes";

const [typo, lostManifest, lostKubeconfig, invalidManifest] = unrelatedFaults;

describe("a fault beside changes that were never captured, on three nodes", function () {
  this.timeout(20 * 60_000);
  const site = new AdoptedLifelikeLab(3);
  const kept: (() => Promise<unknown>)[] = [];

  async function change(name: string, ...nodes: readonly number[]): Promise<void> {
    const { make, isKept } = ordinaryChanges.find((one) => one.name === name) ?? expect.fail(name);
    for (const host of nodes.map((index) => site.host(index))) {
      await runScript(host, make);
      if (isKept !== undefined) kept.push(() => runScript(host, `set -x; ${isKept} || exit 1`));
    }
  }

  async function repairs(fault: string, ...nodes: readonly number[]): Promise<void> {
    await Promise.all(nodes.map((index) => runScript(site.host(index), fault)));
    await site.expectRepaired();
    for (const check of kept) await check();
  }

  it("ends for a second operator, whose checkout is older than a captured change", async () => {
    const { directory } = site.cluster;
    fs.cpSync(directory, `${directory}-old`, { recursive: true, verbatimSymlinks: true });
    await change("a timeout for idle streams", 0, 1, 2);
    // A restarted kubelet reports its pods as not ready until it has probed them.
    const isCaptured = async () => (await site.cluster.run("capture", "--update", "--yes")).exitCode === 0;
    await waitUntil("the change is captured", isCaptured, { deadlineMs: 120_000, everyMs: 5000 });
    await site.cluster.expect(0, "up", "--yes", "--skip-preview");
    fs.rmSync(directory, { recursive: true });
    fs.renameSync(`${directory}-old`, directory);
    await repairs(typo, 0);
  });

  it("ends after hardening that has reached only one node", async () => {
    await change("no profiling of the API server", 1);
    await repairs(lostManifest, 0, 2);
  });

  it("ends after ordinary drift on one node, which is reverted", async () => {
    await change("a verbose kubelet", 2);
    await repairs(invalidManifest, 1);
    await runScript(site.host(2), "! grep -qs -e --v=3 /etc/default/kubelet || exit 1");
  });

  it("ends after tighter modes, with quorum lost", async () => {
    await change("tighter modes", 0, 1, 2);
    await repairs("stop_control_plane", 0, 1);
  });

  it("ends after a registry mirror, with all processes down", async () => {
    await change("a registry mirror", 0, 1, 2);
    await repairs(`stop_control_plane; kill_programs haproxy keepalived; ${lostKubeconfig}`, 0, 1, 2);
  });
});
