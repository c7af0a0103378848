// Tests `quorate backup diff` between stored backups and snapshot files.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { coreEntry, encrypted, encryptionConfig, testKey } from "../../objects/stored-objects";
import { expectExit } from "../../real/lab/project";
import { expectWording } from "../../wording";
import { BackedUpProject } from "./backed-up-project";

describe("backup diff", () => {
  const key = testKey("aesgcm");
  const secret = (name: string, password: string, nonce: number) =>
    encrypted(coreEntry("secrets", "Secret", `shop/${name}`, { password }), key, nonce);
  let project: BackedUpProject;
  const diffFiles = (...args: readonly string[]) => project.run("backup", "diff", "./old.db", "new.db", ...args);

  before(async () => {
    project = await BackedUpProject.create();
    const old = [
      secret("db", "hunter2", 1),
      secret("same", "x", 1),
      coreEntry("namespaces", "Namespace", "shop"),
      coreEntry("pods", "Pod", "blog/web"),
    ];
    const current = [
      secret("db", "hunter3", 1),
      secret("same", "x", 2),
      coreEntry("minions", "Node", "w1", {}, 5),
      coreEntry("events", "Event", "shop/e"),
    ];
    const files = { "/etc/enc.yaml": encryptionConfig([key]) };
    const encryption = [{ prefix: "k8s:enc:aesgcm:v1:key1", values: 2, key: "included" as const }];
    await project.store(1, project.snapshotOf("old.db", old), files, { encryption });
    await project.store(2, project.snapshotOf("new.db", current), files, { encryption });
  });
  after(() => project.remove());

  it("compares two backups by their decrypted content, and prints none of it", async () => {
    const output = expectExit(await project.backup("diff", "2026-03-01T12:00:00Z", "latest", "--json"), 0);
    const { changes } = JSON.parse(output).details as { changes: { change: string; name: string }[] };
    expect(changes.map(({ change, name }) => `${change} ${name}`)).to.deep.equal([
      "added w1",
      "removed shop",
      "removed web",
      "changed db",
    ]);
    expect(output).not.to.contain("hunter");
  });

  it("compares two files without a stack, as a list or a summary", async () => {
    expectWording([expectExit(await diffFiles(), 0), expectExit(await diffFiles("--summary", "--transient"), 0)]);
  });

  it("filters by namespace and kind, and says how much it left out", async () => {
    const inShop = await diffFiles("--namespace", "shop", "--kind", "ns", "--kind", "Pod", "--exit-code");
    expectWording([expectExit(inShop, 2), expectExit(await diffFiles("--namespace", "none", "--exit-code"), 0)]);
  });

  it("rejects a truncated file, a missing file and an invalid point", async () => {
    writeFileSync(join(project.folder, "cut.db"), readFileSync(join(project.folder, "old.db")).subarray(0, -100));
    const outputs: string[] = [];
    for (const point of ["./cut.db", "./none.db", "yesterday"])
      outputs.push(expectExit(await project.run("backup", "diff", "./old.db", point), 1));
    expectWording(outputs);
  });

  it("refuses to compare with simulated nodes", async () => {
    const { error } = JSON.parse(expectExit(await project.backup("diff", "./old.db", "--json"), 1));
    expect(error.code).to.equal("unsupported");
  });
});
