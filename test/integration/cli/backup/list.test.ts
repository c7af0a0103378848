import { readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { openStore } from "../../../../src/backup/repository/open-store";
import { runResultSchema } from "../../../../src/reports/run-result";
import { storeChain } from "../../../backup/journal/stored-journal";
import { storeBackup } from "../../../backup/repository/stored-backups";
import { policyProject } from "../../../cli/backup/policy-project";
import type { InProcessProject } from "../../../cli/in-process";
import { expectExit } from "../../../real/lab/project";
import { expectWording } from "../../../wording";

describe("quorate backup list", () => {
  let project: InProcessProject;
  const path = (...names: readonly string[]) => join(project.folder, "store", ...names);
  const store = () => openStore({ kind: "directory", path: path() }, {});
  const list = (...args: readonly string[]) => project.run("backup", "list", "--stack", "prod", ...args);
  /** Masks ages, and shows times in UTC. */
  const masked = (text: string) =>
    text
      .replace(/(AGE|\b\d+d) +/g, "<age>  ")
      .replace(/\d{4}-\d\d-\d\dT[\d:]{8}(Z|[+-]\d\d:\d\d)/g, (time) => new Date(time).toISOString());

  before(async () => {
    project = await policyProject((folder) => ({ kind: "directory", path: join(folder, "store") }));
  });
  afterEach(() => rmSync(path(), { recursive: true, force: true }));
  after(() => project.remove());

  it("exits with 2 if there is no backup", async () => {
    expectWording(expectExit(await list(), 2));
  });

  it("lists the backups from a fresh clone, and creates no state", async () => {
    const record = await storeBackup(store(), "2020-03-09T14:00Z");
    const clone = await policyProject(() => ({ kind: "directory", path: path() }));
    try {
      const configFile = join(clone.folder, "stacks/Pulumi.prod.yaml");
      const config = readFileSync(configFile);
      await clone.succeed("stack", "rm", "prod", "--yes");
      writeFileSync(configFile, config);
      expect(await clone.succeed("backup", "list", "--stack", "prod")).to.contain(record.id);
      expectExit(await clone.run("history", "--stack", "prod"), 1);
      expectExit(await clone.run("backup", "list", "--stack", "prood"), 1);
    } finally {
      clone.remove();
    }
  });

  it("shows the backups, the times that the journal reaches, and its gaps", async () => {
    await storeChain(store(), 0, "2020-03-09T14:00Z", "2020-03-09T14:10:00.900Z", "first");
    await storeChain(store(), 2, "2020-03-09T14:20Z", "2020-03-09T15:00Z", "compacted");
    await storeBackup(store(), "2020-03-09T14:00:00.200Z", { missingNodes: ["cp-1"] });
    await storeBackup(store(), "2020-03-09T14:21Z", {
      encryption: [{ prefix: "k8s:enc:kms:v2:a", values: 1, key: "kms" }],
    });
    expectWording(masked(expectExit(await list(), 0)));
  });

  it("reports a truncated last segment", async () => {
    await storeChain(store(), 0, "2020-03-09T14:00Z", "2020-03-09T14:10Z", "first");
    await storeBackup(store(), "2020-03-09T14:00:00.200Z");
    truncateSync(path("journal", readdirSync(path("journal")).toSorted().at(-1) ?? ""), 40);
    expectWording(masked(expectExit(await list(), 2)));
  });

  it("points out a newest backup whose record was deleted, as verify does", async () => {
    const ids = [];
    for (const day of [1, 2, 3]) ids.push((await storeBackup(store(), `2020-03-0${day}`)).id);
    for (const id of [ids[0], ids[2]]) rmSync(path("snapshots", id, "backup.json"));
    for (const command of ["list", "verify"]) {
      const { output } = await project.run("backup", command, "--stack", "prod", "--json");
      const unfinished = runResultSchema
        .parse(JSON.parse(output))
        .findings.filter(({ kind }) => kind === "backup-unfinished");
      expect(unfinished.map(({ where }) => where)).to.deep.equal([ids[2]]);
    }
  });

  it("reports damaged backups and an incomplete newest one as JSON", async () => {
    const [lost, unreadable] = [await storeBackup(store(), "2020-03-01"), await storeBackup(store(), "2020-03-02")];
    const newest = await storeBackup(store(), "2020-03-03", { missingNodes: ["cp-1"] });
    rmSync(path("snapshots", lost.id, "snapshot.db.gz"));
    writeFileSync(path("snapshots", unreadable.id, "backup.json"), "");
    const { findings, details } = runResultSchema.parse(JSON.parse(expectExit(await list("--json"), 2)));
    expect(findings.map(({ kind, where }) => [kind, where])).to.deep.equal([
      ["backup-damaged", unreadable.id],
      ["backup-damaged", lost.id],
      ["backup-incomplete", newest.id],
    ]);
    expect(details).to.nested.include({ "backups[0].status": "incomplete", "backups[1].status": "damaged" });
  });
});
