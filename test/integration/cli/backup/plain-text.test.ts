// A policy without recipients takes no backup unless it asks for plain text. Repairs and the stored backups do not depend on that.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { openStore } from "../../../../src/backup/repository/open-store";
import { storeBackup } from "../../../backup/repository/stored-backups";
import { InProcessProject } from "../../../cli/in-process";
import { expectExit } from "../../../real/lab/project";
import { createSimulatedControlPlane } from "../../../scenarios/simulated-control-plane";
import { expectWording } from "../../../wording";

describe("a backup policy without recipients", function () {
  this.timeout(300_000);
  let project: InProcessProject;
  const store = () => ({ kind: "directory", path: join(project.folder, "store") }) as const;
  const run = (...args: readonly string[]) => project.run(...args, "-s", "prod");
  const declare = (fields: object) =>
    project.succeed(
      "config",
      "set",
      "-s",
      "prod",
      "quorate:backupPolicy",
      JSON.stringify({ store: store(), ...fields }),
    );
  const notesOf = async (command: string) =>
    JSON.parse(expectExit(await run(command, "--json"), 0)).findings.filter(
      ({ kind }) => kind === "backup-not-encrypted",
    );

  before(async () => {
    project = new InProcessProject("prod", createSimulatedControlPlane("prod").project.folder);
    await project.initStack("prod");
  });
  after(() => project.remove());

  for (const fields of [{}, { recipients: [], unencrypted: false }])
    it(`is refused by every command that stores backups, with ${JSON.stringify(fields)} [guard: back-up-in-plain-text]`, async () => {
      await declare(fields);
      const outputs: string[] = [];
      for (const command of ["create", "stream", "schedule"]) outputs.push(expectExit(await run("backup", command), 1));
      expect(existsSync(store().path)).to.equal(false);
      expectWording([...new Set(outputs)]);
    });

  it("is reported by preview and doctor, and blocks neither up nor the reading of backups", async () => {
    await declare({ recipients: [] });
    expectExit(await project.up(), 0);
    expect(expectExit(await run("preview"), 0)).to.contain("age-keygen");
    expect(await notesOf("doctor")).to.have.length(1);
    const { id } = await storeBackup(openStore(store(), {}), Date.now());
    expect((await run("backup", "list")).output).to.contain(id);
  });

  it("is accepted once it asks for plain text", async () => {
    await declare({ unencrypted: true });
    expect(expectExit(await run("backup", "schedule"), 0)).to.contain("OnCalendar=");
    expect(await notesOf("preview")).to.deep.equal([]);
  });
});
