// A backup stack that a release left behind takes no backup and says so. Its state and its backups still open.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { InProcessProject } from "../../cli/in-process";
import { releasedPassphrase, releasesDirectory, releasesWith } from "../../compat/site";
import { runAccepting } from "../../printed-ids";
import { expectExit } from "../../real/lab/project";

const upgradeStep = "docs/upgrading.md#replace-a-backup-stack";

for (const release of releasesWith("backup-stack")) {
  describe(`the backup stack of ${release}`, function () {
    this.timeout(300_000);
    let project: InProcessProject;
    const at = (name: string) => path.join(project.folder, name);
    const run = (...args: readonly string[]) =>
      project.runWith({ PULUMI_CONFIG_PASSPHRASE: "fixture", PULUMI_STACK: "backup" }, args);
    const backupFiles = () => fs.readdirSync(at("backups"), { recursive: true });
    const declareInProgram = (code: string) => fs.writeFileSync(at("stacks/index.ts"), code);

    beforeEach(() => {
      project = new InProcessProject("backup");
      fs.cpSync(path.join(releasesDirectory, release, "backup-stack"), project.folder, { recursive: true });
      fs.renameSync(at("Pulumi.backup.yaml"), at("stacks/Pulumi.backup.yaml"));
      for (const file of ["stacks/Pulumi.backup.yaml", "state/.pulumi/stacks/quorate/backup.json"].map(at))
        fs.writeFileSync(file, fs.readFileSync(file, "utf8").replaceAll("/tmp/site", project.folder));
    });
    afterEach(() => project.remove());

    it("fails its timer's command, shows its state, and is destroyed without losing a backup", async () => {
      const before = backupFiles();
      expect(expectExit(await run("up", "--yes", "--skip-preview"), 1)).to.contain(upgradeStep);
      expect(expectExit(await run("stack", "export"), 0)).to.contain("quorate:index:ControlPlaneBackup");
      expect(expectExit(await run("stack", "ls"), 0)).to.contain("backup");
      expectExit(await run("history"), 0);
      expectExit(await run("destroy", "--yes"), 0);
      expect(expectExit(await run("stack", "export"), 0)).not.to.contain("ControlPlaneBackup");
      expectExit(await run("stack", "rm", "backup", "--yes"), 0);
      expect(backupFiles()).to.deep.equal(before);
    });

    it("has backups that are listed and verified", async () => {
      const [id] = fs.readdirSync(at("backups"));
      fs.writeFileSync(at("passphrase"), releasedPassphrase);
      const outside = (...args: readonly string[]) => project.run("backup", ...args, "--store", "backups");
      expect(expectExit(await outside("list"), 0)).to.contain(id);
      const verify = (...accept: string[]) => outside("verify", "--passphrase-file", "passphrase", ...accept);
      expect(expectExit(await runAccepting(["unsealed-backup"], verify), 0)).to.contain("intact");
    });

    if (release !== "0.4.0") return;

    it("passes no check for changes", async () => {
      for (const command of [["preview"], ["refresh", "--yes"]]) {
        const { exitCode, output } = await run(...command, "--expect-no-changes");
        expect(exitCode, output).not.to.equal(0);
        expect(output).to.contain(upgradeStep);
      }
    });

    it("fails in a program of any language, and is forgotten once the program drops it", async () => {
      for (const code of [
        'import { ControlPlaneBackup } from "./library"; new ControlPlaneBackup("backup", {});',
        'import { CustomResource } from "@pulumi/pulumi"; new CustomResource("quorate:index:ControlPlaneBackup", "backup", {});',
      ]) {
        declareInProgram(code);
        expect(expectExit(await run("up", "--yes", "--skip-preview"), 1)).to.contain(upgradeStep);
      }
      const before = backupFiles();
      declareInProgram("export {};");
      expectExit(await run("up", "--yes", "--skip-preview"), 0);
      expect(expectExit(await run("stack", "export"), 0)).not.to.contain("ControlPlaneBackup");
      expect(backupFiles()).to.deep.equal(before);
    });
  });
}
