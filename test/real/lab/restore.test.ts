// `quorate restore` on three real hosts with etcd under systemd: from a survivor, a snapshot file, a backup and a time.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { CountingWriter } from "./counting-writer";
import { declare, systemdProject } from "./etcd-project";
import { kubesprayClient } from "./etcd-sampler";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups, forgetState } from "./restore-project";

const versions = (["3.4", "3.5", "3.6", "3.7"] as const).map((name) => ({ name }));

for (const { name: etcdVersion } of chooseCases("quorate restore", versions, () => "one"))
  describe(`quorate restore on etcd ${etcdVersion} under systemd`, function () {
    this.timeout(8 * 60_000);
    let lab: SystemdEtcdLab;
    let project: Project;
    let identity: string;

    const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
    const words = (...args: readonly string[]) => ["restore", "-s", project.stack, "--identity", identity, ...args];
    const restore = (...args: readonly string[]) => project.run(...words("--yes", ...args));
    const put = (value: string) => lab.etcdctl(`put state ${value}`, host(0));
    const expectState = async (value: string) => {
      for (const member of lab.hosts)
        expect((await lab.etcdctl("get state --print-value-only", member)).trim(), member.name).to.equal(value);
    };
    const revision = async () =>
      Number(/"revision":(\d+)/.exec(await lab.etcdctl("endpoint status -w json", host(0)))?.[1]);
    const wipe = (member: LabHost) => member.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
    const backUp = () => project.succeed("backup", "create", "-s", project.stack);
    const backupIds = () => fs.readdirSync(path.join(project.folder, "store/snapshots")).toSorted();
    const snapshotFile = () => path.join(project.folder, "own.db");

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion }));
      project = await systemdProject(lab);
      identity = await declareBackups(project, { kind: "directory", path: path.join(project.folder, "store") });
      await lab.writeKeys(20);
      expectExit(await project.up(), 0);
    });
    after(async () => {
      project?.remove();
      await lab?.close();
    });

    it("rolls a healthy cluster back only when asked, and can undo the rollback", async () => {
      await put("old");
      await backUp();
      await put("new");
      await lab.etcdctl("put added-later x", host(0));
      expect(expectExit(await restore(), 3)).to.contain("add --roll-back");
      declare(project, { "quorate:rehearse": true });
      const preview = expectExit(await restore("--roll-back", "--preview-only"), 0);
      declare(project, { "quorate:rehearse": false });
      expect(preview).to.contain("1 object will vanish, 0 will come back, and 1 will revert");
      await expectState("new");
      const output = expectExit(await restore("--roll-back"), 0);
      await expectState("old");
      expectExit(await project.preview("--expect-no-changes"), 0);
      const replaced = /--roll-back --snapshot (\S+)/.exec(output)?.[1] ?? expect.fail(output);
      const rolledBack = await revision();
      expectExit(await restore("--roll-back", "--snapshot", replaced), 0);
      await expectState("new");
      // Debian's etcd 3.4 cannot raise the revision.
      if (etcdVersion !== "3.4") expect(await revision()).to.be.above(rolledBack + 500_000_000);

      const truncated = path.join(project.folder, "truncated.db");
      fs.writeFileSync(truncated, fs.readFileSync(replaced).subarray(0, 8192));
      expect(expectExit(await restore("--roll-back", "--snapshot", truncated), 1)).to.contain("truncated");
    });

    it("reports a pod that only the backup has, and drops it only when asked", async () => {
      const manifest = "/etc/kubernetes/manifests/extra.yaml";
      const spec = { containers: [{ name: "extra", image: "extra" }] };
      const input = JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name: "extra" }, spec });
      await host(0).run(`mkdir -p /etc/kubernetes/manifests && cat > ${manifest}`, { input });
      await backUp();
      await host(0).run(`rm ${manifest}`);
      const verified = await project.succeed("backup", "verify", "-s", project.stack, "--identity", identity);
      expect(verified).to.contain("extra (only in the backup)");
      expect(expectExit(await restore("--settings", "backup"), 3)).to.contain("restore-not-needed");
      expect(expectExit(await restore("--roll-back"), 3)).to.contain("restore-settings-differ");
      expectExit(await restore("--roll-back", "--settings", "declared"), 0);
      await host(0).run(`test ! -e ${manifest}`);
    });

    it("refuses a backup that is older than the survivor, and resumes a killed restore from the survivor", async () => {
      await backUp();
      const writer = new CountingWriter(lab.hosts, kubesprayClient);
      try {
        await lab.lead(host(0));
        await writer.waitForWrites();
        await Promise.all([wipe(host(1)), wipe(host(2))]);
        await waitUntil("node1 has no leader", async () =>
          (await lab.etcdctl("endpoint status", host(0))).includes("no leader"),
        );
        expect(expectExit(await restore(), 3)).to.contain("would lose the newer writes");
        await host(0).run("echo '# edited' >> /etc/etcd.env");
        expect(expectExit(await restore("--files", "replace"), 3)).to.contain("(etcd-restore-source)");
        await host(0).run("grep -q '^# edited' /etc/etcd.env && sed -i '/^# edited/d' /etc/etcd.env");
        const killed = project.start(words("--yes", "--survivor", "node1"));
        await waitUntil("a member is added", async () => /^Updating[\s\S]*node\d: add member/m.test(killed.output()), {
          deadlineMs: 180_000,
        });
        killed.child.kill("SIGKILL");
        await killed.ended;
        expect(expectExit(await restore("--survivor", "node1"), 0)).to.contain("Resuming the restore");
        await writer.expectNoLoss(lab.etcdctl, lab.hosts);
      } finally {
        await writer.stop();
      }
    });

    it("restores to a time from the journal", async () => {
      const stream = project.start(["backup", "stream", "-s", project.stack]);
      const reaches = (atMs: number) =>
        waitUntil(
          "the journal reaches the time",
          () => project.succeed("backup", "diff", "-s", project.stack, "--identity", identity, iso(atMs), "latest"),
          { deadlineMs: 120_000 },
        );
      let wantedMs: number;
      try {
        await backUp();
        // The stream may take a backup of its own when it starts, and that one must not have the write.
        await reaches(Date.now() + 1000);
        await put("wanted");
        await reaches(Date.now() + 1000);
        wantedMs = Date.now();
        await reaches(wantedMs + 1000);
        await put("mistake");
        await reaches(Date.now() + 1000);
      } finally {
        stream.child.kill("SIGTERM");
        await stream.ended;
      }
      expect(expectExit(await restore("--at", iso(wantedMs), "--roll-back"), 0)).to.contain("and the journal");
      await expectState("wanted");
    });

    it("refuses another CA or a wrong key, then restores wiped nodes and their files without the stack's state", async () => {
      await put("last");
      await backUp();
      await Promise.all(lab.hosts.map(wipe));
      for (const member of lab.hosts) await member.run("rm -rf /etc/ssl/etcd /etc/etcd.env /var/lib/etcd-*");
      await host(1).run("mkdir -p /etc/ssl/etcd/ssl && echo other > /etc/ssl/etcd/ssl/ca-key.pem");
      forgetState(project);
      const wrongKey = path.join(project.folder, "wrong.txt");
      fs.writeFileSync(wrongKey, await (await import("age-encryption")).generateIdentity());
      expectExit(await project.run("restore", "-s", project.stack, "--yes", "--identity", wrongKey), 1);
      expect(expectExit(await restore(), 3)).to.contain(
        "node2: the restored cluster has another CA than /etc/ssl/etcd/ssl/ca-key.pem",
      );
      expect(expectExit(await restore("--files", "replace", "--preview-only"), 0)).to.contain("/etc: etcd.env");
      await host(0).run("test ! -e /etc/etcd.env");
      expectExit(await restore("--files", "replace"), 0);
      await expectState("last");
      expectExit(await project.preview("--expect-no-changes"), 0);
      expect(await project.succeed("history", "-s", project.stack)).to.match(/ restore .*regained quorum/);
    });

    it("prints the way back when a cancelled rollback is resumed", async () => {
      await put("old");
      await backUp();
      await put("new");
      const cancelled = project.start(words("--yes", "--roll-back"));
      const isRestoring = async () => /^Updating[\s\S]*node\d: add member/m.test(cancelled.output());
      await waitUntil("a member is added", isRestoring, { deadlineMs: 180_000 });
      cancelled.child.kill("SIGKILL");
      const saved = /is saved in (\S+)/.exec((await cancelled.ended).output)?.[1] ?? expect.fail(cancelled.output());
      const output = expectExit(await restore("--roll-back"), 0);
      expect(output).to.contain("Resuming the restore").and.to.contain(`--roll-back --snapshot ${saved}`);
      await expectState("old");
    });

    it("saves the old cluster again if it has accepted writes before a killed rollback is run again", async () => {
      await put("old");
      await backUp();
      await put("new");
      const cancelled = project.start(words("--yes", "--roll-back"));
      cancelled.child.stdout?.on(
        "data",
        () => /^Updating[\s\S]*: copy the/m.test(cancelled.output()) && cancelled.child.kill("SIGKILL"),
      );
      expect((await cancelled.ended).output).to.contain("is saved in");
      expect(await lab.hosts[0]?.run("cat /var/lib/quorate/archive/restore.json")).to.contain('"description":"backup ');
      // The kill may have come after the first members were stopped.
      await Promise.all(lab.hosts.map((member) => member.run("systemctl start etcd")));
      await waitUntil("the old cluster accepts a write", () => put("newer"));
      // The cluster has served since, so the killed restore has ended, and this one has a way back of its own.
      const output = expectExit(await restore("--roll-back"), 0);
      expect(output).not.to.contain("Resuming the restore");
      const saved = /--roll-back --snapshot (\S+)/.exec(output)?.[1] ?? expect.fail(output);
      await expectState("old");
      expectExit(await restore("--roll-back", "--snapshot", saved), 0);
      await expectState("newer");
    });

    it("points to salvage if no member responds, and warns of a record or a store that it cannot read", async () => {
      await backUp();
      await Promise.all(lab.hosts.map((member) => member.run("systemctl stop etcd")));
      const store = path.join(project.folder, "store");
      const record = path.join(store, "snapshots", backupIds()[0] ?? "", "backup.json");
      const intact = fs.readFileSync(record);
      fs.writeFileSync(record, "{");
      const preview = expectExit(await restore("--roll-back", "--preview-only"), 0);
      expect(preview)
        .to.contain("`quorate salvage`")
        .and.to.match(/may reuse revisions: backup \S+ backup.json is not valid/);
      fs.writeFileSync(record, intact);
      await Promise.all(lab.hosts.map((member) => member.run("systemctl start --no-block etcd")));
      await waitUntil("etcd takes writes", () => put("in-file"));
      await lab.etcdctl("snapshot save /root/own.db", host(0));
      fs.writeFileSync(snapshotFile(), Buffer.from(await host(0).run("base64 /root/own.db"), "base64"));
      fs.renameSync(store, `${store}.away`);
      fs.writeFileSync(store, "");
      const unread = await restore("--roll-back", "--snapshot", snapshotFile(), "--preview-only");
      fs.rmSync(store);
      fs.renameSync(`${store}.away`, store);
      expect(expectExit(unread, 0)).to.contain("Could not read the revisions of the backups");
    });

    it("restores a snapshot file with a backup's files, above the revision of a newer backup that is damaged", async () => {
      // A rollback raises the revision by more than a restore of the older file would.
      for (const _ of [1, 2]) {
        await backUp();
        expectExit(await restore("--roll-back"), 0);
      }
      await backUp();
      const newest = await revision();
      const directory = path.join(project.folder, "store/snapshots", backupIds().at(-1) ?? "");
      fs.writeFileSync(path.join(directory, "snapshot.db.gz.age"), "foreign", { flag: "r+" });
      await Promise.all(lab.hosts.map(wipe));
      for (const member of lab.hosts) await member.run("rm -rf /etc/ssl/etcd /var/lib/etcd-*");
      forgetState(project);
      expect(expectExit(await restore("--snapshot", snapshotFile()), 3)).to.contain("add --files-from latest");
      expectExit(await restore("--snapshot", snapshotFile(), "--files-from", "latest"), 0);
      await expectState("in-file");
      if (etcdVersion !== "3.4") expect(await revision()).to.be.above(newest);
    });
  });

function iso(atMs: number): string {
  return new Date(atMs).toISOString();
}
