// Runs `quorate backup create` against one real etcd member, and opens the result with age, gunzip, tar and etcd's own tools.

import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { policyRecordSchema } from "../../../src/backup/policy-record";
import { chooseCases } from "../../matrix";
import { printedIds } from "../../printed-ids";
import { installBackupTool } from "../lab/binaries";
import { labOrSkip, openTimeoutMs } from "../lab/lab";
import { expectExit } from "../lab/project";
import { runTool } from "./loopback-cluster";
import { SingleMemberSite } from "./single-member-site";
import { useEtcd } from "./use-etcd";

const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((name) => ({ name }));

for (const { name: minor } of chooseCases("backup create on etcd", versions, () => "version")) {
  describe(`backup create on etcd ${minor}`, function () {
    this.timeout(180_000);
    const etcd = useEtcd(minor);
    let ageDirectory: string;
    let site: SingleMemberSite;
    const create = (...args: readonly string[]) => site.project.run("backup", "create", "--stack", "site", ...args);
    const createRecord = async (...args: readonly string[]) =>
      policyRecordSchema.parse(JSON.parse(expectExit(await create("--json", ...args), 0)).details.backup);
    const stored = () => readdirSync(join(site.storeDirectory, "snapshots"));

    before(async function () {
      this.timeout(openTimeoutMs);
      ageDirectory = join(labOrSkip(this, await installBackupTool("age")).directory, "bin");
      site = await SingleMemberSite.open(etcd());
    });
    after(() => site?.close());

    it("refuses an empty member", async () => {
      expect(expectExit(await create(), 3)).to.contain("cannot take a snapshot");
      expect(existsSync(join(site.storeDirectory, "snapshots"))).to.equal(false);
    });

    it("stores a backup that opens with its guide, and that etcd restores", async () => {
      for (let index = 0; index < 50; index += 1) await site.put([[`/registry/configmaps/shop/c${index}`, "value"]]);
      const record = await createRecord();
      expect([record.revision, record.totalKeys, record.etcdVersion]).to.deep.equal([51, 50, etcd().version]);
      const cwd = join(site.project.folder, "opened");
      cpSync(join(site.storeDirectory, "snapshots", record.id), cwd, { recursive: true });
      const commands =
        readFileSync(join(cwd, "HOW-TO-OPEN.txt"), "utf8").match(/^ {2}(echo|umask|age|mkdir) .*$/gm) ?? [];
      const script = commands.map((command) => `${command} || exit`).join("\n");
      execFileSync("bash", ["-o", "pipefail", "-c", script], {
        cwd,
        env: { PATH: `${ageDirectory}:${process.env.PATH}`, KEY_FILE: site.keyFile },
      });
      expect(existsSync(join(cwd, "files-cp-0", site.cluster.folder, "authority"))).to.equal(true);
      const restore = ["snapshot", "restore", join(cwd, "snapshot.db"), "--data-dir", join(cwd, "restored")];
      const { exitCode, stderr } = runTool(etcd().etcdutl ?? etcd().etcdctl, restore, 60_000);
      expect(exitCode, stderr).to.equal(0);
      expect(existsSync(`${site.cluster.member("cp-0").dataDirectory}-snapshots`), "files on the node").to.equal(false);
    });

    it("takes the snapshot with etcdctl if a client command is declared", async () => {
      site.declare({ usesEtcdctl: true });
      const output = expectExit(await create(), 0);
      site.declare();
      expect(output).to.contain("with etcdctl").and.contain("revision 51, 50 keys");
    });

    it("refuses a wiped member that has new data, until the operator accepts it", async () => {
      await site.wipe();
      await site.put([["/registry/namespaces/default", "value"]]);
      const before = stored();
      const refusal = expectExit(await create("--accept", "backup-of-older-data-0123456789"), 3);
      expect(refusal).to.contain("accepts nothing");
      const id = printedIds(refusal).find((own) => !own.endsWith("0123456789")) ?? expect.fail(refusal);
      expect(stored()).to.deep.equal(before);
      expect(expectExit(await create("--accept", id), 0)).to.contain(`(${id}, accepted by its ID)`);
      expect((await createRecord()).revision).to.equal(2);
      expect(stored()).to.include.members(before);
    });
  });
}
