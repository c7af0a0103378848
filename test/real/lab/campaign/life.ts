// Lets the events of a campaign happen to a lifelike cluster. Its operators only run `up --yes` and the commands that Quorate prints.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { runScript } from "../causes/run-script";
import { type LabHost, waitUntil } from "../lab";
import { type AdoptedLifelikeLab, patient } from "../lifelike/adopted";
import { signalAt } from "../operators";
import { follow, printedCommands } from "../printed-steps";
import { logCommand } from "../project";
import { declareImages, newerImages, provideRelease } from "../upgrade";
import type { CampaignEvent, Operator } from "./events";

const revertReasons = ["revert-needs-consent", "version-newer-than-declared", "etcd-downgrade"];
const up = ["up", "--yes", "--skip-preview", ...patient];
const checkouts = { first: "site", second: "site-of-second" };

/** After this many rounds of printed commands, the outage is a dead end. */
const roundsMax = 3;

export class Life {
  constructor(
    private readonly site: AdoptedLifelikeLab,
    private readonly upgrade: string,
  ) {}

  /** `earlier` are the events so far. No repair may take back one of their changes that the cluster's users rely on. */
  async live(event: CampaignEvent, earlier: readonly CampaignEvent[]): Promise<void> {
    const { lab, witness, cluster } = this.site;
    if (!fs.existsSync(this.directoryOf("second"))) this.pull();
    // The selection is kept outside the project, so a checkpoint lacks it.
    for (const checkout of [checkouts.second, checkouts.first]) {
      cluster.checkout = checkout;
      await cluster.expect(0, "stack", "select", "prod");
    }
    await this.happen(event);
    await witness.expectSatisfied();
    await lab.waitHealthy();
    const kept = [...earlier, event].flatMap((one) => (one.kind === "change" && one.change.isKept) || []);
    for (const host of lab.hosts) await runScript(host, `set -x\n${kept.map((one) => `${one} || exit 1`).join("\n")}`);
    if ([...earlier, event].some(({ kind }) => kind === "upgrade"))
      expect(await lab.kubectl("get --raw /version")).to.contain(newerImages["kube-apiserver"]);
  }

  private async happen(event: CampaignEvent): Promise<void> {
    const { site } = this;
    const { hosts } = site.lab;
    switch (event.kind) {
      case "change":
        for (const host of hosts) await runScript(host, event.change.make);
        return event.isCaptured ? this.capture() : undefined;
      case "pull":
        return this.pull();
      case "renewal":
        for (const host of hosts)
          await runScript(
            host,
            "kubeadm certs renew all; restarting kube-apiserver kill_programs etcd kube-apiserver kube-controller-manager kube-scheduler",
          );
        return;
      case "upgrade":
        return event.isDeclared ? this.declareUpgrade() : this.upgradeByHand();
      case "power-cut":
        await Promise.all(hosts.map((host) => host.run("sync")));
        await site.reboot(...hosts);
        return this.repair("first");
      case "expiry":
        await site.expireCertificates();
        await this.expectNoAllClear();
        return this.repair("first");
      case "outage": {
        const broken = event.nodes.map((index) => site.host(index));
        await Promise.all(broken.map((host) => runScript(host, event.make)));
        await this.expectNoAllClear();
        if (event.isKilledFirst) await this.killRun(event.operator === "first" ? "second" : "first");
        return this.repair(event.operator, broken[0]);
      }
    }
  }

  private directoryOf(operator: Operator): string {
    return path.join(this.site.cluster.directory, "..", checkouts[operator]);
  }

  private pull(): void {
    fs.rmSync(this.directoryOf("second"), { recursive: true, force: true });
    fs.cpSync(this.directoryOf("first"), this.directoryOf("second"), { recursive: true, verbatimSymlinks: true });
  }

  private async capture(): Promise<void> {
    const command = ["capture", "--update", "--yes"];
    const { exitCode, output } = await this.site.cluster.run(...command);
    if (exitCode === 0) return;
    // The other operator's old checkout may have removed a harmless file that this one declares. The output then asks for a repair.
    if (output.includes("is not adopted: it is missing")) await this.repair("first");
    // A pod that has just restarted is adopted once it is ready.
    const isCaptured = () => this.site.cluster.expect(0, ...command);
    await waitUntil("the change is captured", isCaptured, { deadlineMs: 120_000, everyMs: 5000 });
  }

  private async declareUpgrade(): Promise<void> {
    for (const host of this.site.lab.hosts) await provideRelease(host, this.upgrade);
    await this.capture();
    declareImages(path.join(this.directoryOf("first"), "stacks"), newerImages);
    await this.repair("first");
  }

  private async upgradeByHand(): Promise<void> {
    const { hosts } = this.site.lab;
    for (const host of hosts) await provideRelease(host, this.upgrade);
    for (const [pod, tag] of Object.entries(newerImages))
      for (const host of hosts)
        await runScript(host, `restarting ${pod} sed -i -E 's/(image: \\S+:)\\S+/\\1${tag}/' $manifests/${pod}.yaml`);
  }

  private async expectNoAllClear(): Promise<void> {
    const { exitCode, output } = await this.site.cluster.run("doctor", ...patient);
    expect(exitCode, `a false all-clear:\n${output}`).not.to.equal(0);
  }

  private async killRun(operator: Operator): Promise<void> {
    const { cluster, lab } = this.site;
    cluster.checkout = checkouts[operator];
    const running = cluster.start(...up);
    await signalAt(running, /(write|start|restart|renew|remove|restore|set|make|save) /, 1, "SIGKILL");
    await running.ended;
    await Promise.all(lab.hosts.map((host) => host.run("flock -w 150 /run/quorate/node.lock true")));
  }

  /** Ends when `up` succeeds, or only holds reverts. The witness must then be satisfied, or that was a false all-clear. */
  private async repair(operator: Operator, host: LabHost = this.site.host(0)): Promise<void> {
    const { cluster } = this.site;
    cluster.checkout = checkouts[operator];
    for (let round = 0; ; round += 1) {
      const { exitCode, output } = await cluster.run(...up);
      if (exitCode === 0) return;
      if (exitCode === 3 && (await this.site.findLeft()).every((code) => revertReasons.includes(code))) return;
      expect(round, `a dead end:\n${output}`).to.be.below(roundsMax);
      logCommand("# not ended by up alone\n");
      await follow(printedCommands(output)[0], cluster, host);
    }
  }
}
