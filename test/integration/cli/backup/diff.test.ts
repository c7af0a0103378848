// Tests `quorate backup diff` between stored backups and snapshot files.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { BackedUpProject } from "../../../cli/backup/backed-up-project";
import { coreEntry, encrypted, encryptionConfig, testKey } from "../../../objects/stored-objects";
import { expectExit } from "../../../real/lab/project";
import { expectWording } from "../../../wording";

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
    expectWording([
      expectExit(inShop, 2),
      expectExit(await diffFiles("--namespace", "blog", "--kind", "svc", "--exit-code"), 0),
    ]);
  });

  it("rejects a kind or a namespace that neither side has", async () => {
    const filters = [
      ["--kind", "Secrte"],
      ["--kind", "widgets.example.com"],
      ["--namespace", "shopp"],
    ];
    for (const filter of filters) expectWording(expectExit(await diffFiles(...filter, "--exit-code"), 1));
  });

  it("does not print a private key that is given in the wrong place", async () => {
    const privateKey = `AGE-SECRET-KEY-1${"Q".repeat(58)}`;
    const commands = [
      ["backup", "diff", privateKey],
      ["backup", "verify", privateKey],
      ["restore", "--at", privateKey],
      ["undelete", "secrets", "--from", privateKey],
      ["salvage", "copy", "--backup", privateKey],
    ];
    for (const args of commands)
      expect(expectExit(await project.run(...args), 1))
        .to.contain("--identity")
        .and.not.to.contain("QQQ");
  });

  it("rejects a truncated file, a missing file and an invalid point", async () => {
    writeFileSync(join(project.folder, "cut.db"), readFileSync(join(project.folder, "old.db")).subarray(0, -100));
    const outputs: string[] = [];
    for (const point of ["./cut.db", "./none.db", "yesterday"])
      outputs.push(expectExit(await project.run("backup", "diff", "./old.db", point), 1));
    expectWording(outputs);
  });

  it("refuses to compare with simulated nodes", async () => {
    const { command, error } = JSON.parse(expectExit(await project.backup("diff", "./old.db", "--json"), 1));
    expect([command, error.code]).to.deep.equal(["backup diff", "unsupported"]);
  });
});
