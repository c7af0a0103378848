// Makes outages from public reports on a real kubeadm node that `init` has adopted. `up`, or its next step as printed, must end each.

import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { expectOneScreen } from "../../one-screen";
import { AdoptedCluster } from "./adopted-cluster";
import { laterOutages } from "./causes/later-outages";
import { prepareSite, reportedOutages } from "./causes/reported-outages";
import { runScript } from "./causes/run-script";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { follow, printedCommands } from "./printed-steps";
import { logCommand } from "./project";

describe("reported outages on an adopted kubeadm node", function () {
  this.timeout(12 * 60_000);
  let lab: KubeadmLab;
  let cluster: AdoptedCluster;
  let isBroken = false;

  const shell = (text: string) => runScript(lab.hosts[0], text);
  const waitFor = (condition: string) => shell(`is_met() {\n${condition}\n}\nwait_for 60 is_met`);
  async function adopt(): Promise<void> {
    await shell(prepareSite);
    cluster = await AdoptedCluster.of(lab);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1, release: "1.33" }));
    await adopt();
  });
  // A case continues on the node that the previous case has repaired.
  beforeEach(async function () {
    logCommand(`# ${this.currentTest?.title}\n`);
    if (!isBroken) return;
    cluster.remove();
    await lab.restore();
    await adopt();
  });
  afterEach(function () {
    if (this.currentTest?.err) logCommand(`failed: ${this.currentTest.err.message.slice(0, 300)}\n`);
  });
  after(async () => {
    cluster?.remove();
    await lab?.close();
  });

  for (const outage of chooseCases("reported outages", [...reportedOutages, ...laterOutages], () => ""))
    it(`end after ${outage.name}`, async () => {
      const [host] = lab.hosts;
      isBroken = true;
      // An earlier case may have changed the declaration since the last backup.
      if (outage.losesData) await cluster.expect(0, "backup", "create");
      await shell(`touch /root/outage-began\n${outage.make}`);
      if (outage.isRebooted === true) {
        await host.powerOff();
        await host.powerOn();
      }
      await waitFor(outage.shows);

      const diagnosis = await cluster.runBriefly("doctor");
      let end = await cluster.run("up", "--yes");
      const isEnded = end.exitCode === 0 || (outage.keepsChange === true && end.output.includes("No fault remains"));
      if (isEnded) await cluster.expectWorking(60_000);
      if (!isEnded && outage.needsConsent !== undefined) {
        expect(end.output).not.to.contain("capture --update");
        const ids = [...new Set(end.output.match(/revert-(file|change)-\w+/g))];
        end = await cluster.run("up", "--yes", ...ids.flatMap((id) => ["--accept", id]));
      }
      // A capture may adopt the loss of a setting that a later case needs.
      const isCaptured = end.exitCode !== 0 && printedCommands(end.output).some((line) => line.includes("capture"));
      // The next step for a kept change brings the declaration up to date.
      for (let round = 0; end.exitCode !== 0; round += 1) {
        expect(round, `a dead end:\n${end.output}`).to.be.below(outage.rounds ?? 1);
        for (const command of printedCommands(end.output)) await follow(command, cluster, host);
        end = await cluster.run("up", "--yes", "--skip-preview");
      }
      if (!isEnded) await cluster.expectWorking(60_000);
      if (outage.isOver !== undefined) await waitFor(outage.isOver);
      isBroken = isCaptured;
      expect(diagnosis.exitCode, `a false all-clear:\n${diagnosis.output}`).not.to.equal(0);
      expect(isEnded, "ended by up alone").to.equal(
        (outage.needsNextStep ?? outage.needsConsent ?? outage.losesData) === undefined,
      );
      expectOneScreen(diagnosis.output);
    });
});
