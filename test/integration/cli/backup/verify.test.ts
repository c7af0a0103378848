// Tests `quorate backup verify` on good, damaged and incomplete backups. test/real/etcd/verify-restore.test.ts covers --restore.

import { execFileSync } from "node:child_process";
import { readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { generateX25519Identity } from "age-encryption";
import { expect } from "chai";
import { listPolicyBackups } from "../../../../src/backup/repository";
import { policyBackup } from "../../../../src/backup/repository/node-backups";
import { openStore } from "../../../../src/backup/repository/open-store";
import { verifyBackup } from "../../../../src/backup/verify/backup";
import { keyIdOf, readCertificates } from "../../../../src/certificates/pem";
import { writeSnapshot } from "../../../../src/etcd-data/write-snapshot";
import { readIdentities } from "../../../../src/runs/backup/identity";
import { storeStackBackup, useDirectory } from "../../../backup/repository/stored-backups";
import { BackedUpProject, kubeadmFiles, type NodeFiles } from "../../../cli/backup/backed-up-project";
import { runInProcess } from "../../../cli/in-process";
import { declare } from "../../../etcd/plan/builders";
import { keySpaceOf, keyValue } from "../../../etcd-data/key-spaces";
import { coreEntry, encrypted, encryptionConfig, testKey } from "../../../objects/stored-objects";
import { Authority } from "../../../real/lab/certificates";
import { expectExit } from "../../../real/lab/project";
import { expectWording } from "../../../wording";

describe("backup verify", () => {
  const key = testKey("aescbc");
  const pki = "/etc/kubernetes/pki";
  let project: BackedUpProject;
  let authority: Authority;
  let files: NodeFiles;
  let snapshot: string;

  before(async () => {
    project = await BackedUpProject.create();
    authority = await Authority.create(join(project.folder, "ca"));
    files = await kubeadmFiles(authority, encryptionConfig([key]));
    snapshot = project.snapshotOf("good.db", [
      encrypted(coreEntry("secrets", "Secret", "shop/db", { password: "hunter2" }), key),
      coreEntry("configmaps", "ConfigMap", "kube-system/kube-root-ca.crt", { "ca.crt": authority.own.certificate }),
    ]);
  });
  afterEach(() => rmSync(join(project.storeDirectory, "snapshots"), { recursive: true, force: true }));
  after(() => project.remove());

  const storedFile = (id: string, name: string) => join(project.storeDirectory, "snapshots", id, name);

  /** Verifies the newest backup without running the stack's program. */
  async function findings(hasKey = true, recordedCa?: string[]): Promise<readonly string[]> {
    const store = openStore({ kind: "directory", path: project.storeDirectory }, {});
    const [record] = (await listPolicyBackups(store)).records;
    if (record === undefined) throw new Error("no backup");
    const identities = hasKey ? readIdentities({ cwd: "/", env: {} }, { identity: project.identityFile }) : [];
    const declared = recordedCa && {
      etcd: declare(1),
      recordedId: undefined,
      recordedCas: { [`${pki}/ca.crt`]: recordedCa },
      records: [record],
    };
    const backup = policyBackup(store, record);
    const result = await verifyBackup({ backup, declared, secrets: { identities }, onProgress: () => undefined });
    return result.findings.map(({ severity, kind }) => `${severity} ${kind}`);
  }

  it("says how much it checked, with and without the key", async () => {
    await project.store(1, snapshot, files);
    const without = await project.run("backup", "verify", "--stack", "prod");
    expectWording([expectExit(await project.backup("verify"), 0), expectExit(without, 0)]);
  });

  describe("without a project", () => {
    const directory = useDirectory();
    const at = (name: string) => join(directory(), name);
    const verify = (...args: string[]) => runInProcess(directory(), {}, ["backup", "verify", ...args]);

    it("checks a gzipped snapshot and a copy of snap/db, and says what they lack", async () => {
      writeFileSync(at("cron.db.gz"), gzipSync(readFileSync(snapshot)));
      writeFileSync(at("db"), readFileSync(snapshot).subarray(0, -32));
      expectWording([expectExit(await verify("cron.db.gz"), 0), expectExit(await verify("db"), 0)]);
    });

    it("fails for a changed or an empty snapshot [guard: verify-empty-snapshot]", async () => {
      writeFileSync(at("changed.db"), readFileSync(snapshot).fill(1, 9000, 9010));
      writeSnapshot(at("empty.db"), keySpaceOf([], 1));
      expectWording([expectExit(await verify("changed.db"), 2), expectExit(await verify("empty.db"), 2)]);
      expectExit(await verify("missing.db"), 1);
    });

    it("checks a policy's backup by its directory or its store", async () => {
      const id = await project.store(1, snapshot, files);
      for (const source of [[storedFile(id, ".")], ["--store", project.storeDirectory]])
        expect(expectExit(await verify(...source, "--identity", project.identityFile), 0)).to.contain(
          "intact and complete. Add --restore to prove that it restores. Ownership was not checked.",
        );
    });

    it("checks a backup stack's backup, with and without its passphrase", async () => {
      writeSnapshot(at("plain.db"), keySpaceOf([keyValue("/a", "1")], 7));
      writeFileSync(at("passphrase"), "correct horse");
      const archives = { "cp-0": execFileSync("tar", ["-czf", "-", "plain.db"], { cwd: directory() }) };
      const content = { snapshot: readFileSync(at("plain.db")), archives, passphrase: "correct horse" };
      const folder = await storeStackBackup(at("stack"), "2026-03-01", content);
      const opened = expectExit(await verify("--store", "stack", "--passphrase-file", "passphrase"), 0);
      expectWording([expectExit(await verify(folder), 0), opened]);
      const listed = await runInProcess(directory(), {}, ["backup", "list", "--store", "stack"]);
      expect(expectExit(listed, 0)).to.match(/^20260301T000000Z .* 7 +yes$/m);
      truncateSync(join(folder, "snapshot.db.enc"), 100);
      expectExit(await verify(folder), 2);
      expectExit(await verify(folder, "--passphrase-file", "passphrase"), 2);
    });
  });

  it("compares the CA in the backup's files with the recorded one", async () => {
    await project.store(1, snapshot, files);
    expect(await findings(true, readCertificates(authority.own.certificate).map(keyIdOf))).to.deep.equal([]);
    expect(await findings(true, ["sha256:other"])).to.deep.equal(["fault backup-other-cluster"]);
    expect(await findings(false, ["sha256:other"])).to.deep.equal(["note backup-cluster-unconfirmed"]);
  });

  it("needs an ID if the store has backups of two clusters", async () => {
    const rest = { isKubernetes: true, etcdCas: [], members: [], removedMemberIds: [] };
    const id = await project.store(1, snapshot, files, { identity: { ...rest, kubeSystem: { uid: "a" } } });
    await project.store(2, snapshot, files, { identity: { ...rest, kubeSystem: { uid: "b" } } });
    expectWording(expectExit(await project.backup("verify"), 2));
    expectExit(await project.backup("verify", id), 0);
  });

  it("fails if the record no longer lists a node's archive", async () => {
    const file = storedFile(await project.store(1, snapshot, files), "backup.json");
    const record = JSON.parse(readFileSync(file, "utf8"));
    writeFileSync(file, JSON.stringify({ ...record, files: record.files.filter(({ role }) => role === "snapshot") }));
    expect(await findings(false)).to.deep.equal(["fault backup-files-missing"]);
  });

  it("fails if the newest record is unreadable, although an older backup is good", async () => {
    await project.store(1, snapshot, files);
    writeFileSync(storedFile(await project.store(2, snapshot, files), "backup.json"), "{");
    expectWording(expectExit(await project.backup("verify"), 2));
  });

  it("goes on after a damaged backup with --all", async () => {
    await project.store(1, snapshot, files);
    truncateSync(storedFile(await project.store(2, snapshot, files), "snapshot.db.gz.age"), 300);
    const { details } = JSON.parse(expectExit(await project.backup("verify", "--all", "--json"), 2));
    expect(details.backups.map(({ isGood }: { isGood: boolean }) => isGood)).to.deep.equal([false, true]);
    expect(await findings(false)).to.deep.equal(["fault backup-damaged"]);
  });

  it("reports a wrong key as an error, and not as damage", async () => {
    await project.store(1, snapshot, files);
    writeFileSync(join(project.folder, "other.txt"), await generateX25519Identity());
    const end = await project.run("backup", "verify", "--stack", "prod", "--identity", "other.txt", "--json");
    expect(JSON.parse(expectExit(end, 1)).error.code).to.equal("input");
  });

  it("rejects an unknown backup, and options that do not fit", async () => {
    const runs = [["20260309T120000Z"], ["x", "--all"], ["--etcd", "etcd"]];
    const outputs: string[] = [];
    for (const args of runs) outputs.push(expectExit(await project.backup("verify", ...args), 1));
    expectWording(outputs);
  });

  it("finds a key that was replaced under the same name", async () => {
    await project.store(1, snapshot, {
      ...files,
      "/srv/encryption/config.yaml": encryptionConfig([testKey("aescbc", "key1", 2)]),
    });
    expect(await findings()).to.deep.equal(["fault backup-key-missing"]);
  });

  it("reports what the record says is missing, also without the key", async () => {
    const encryption = [
      { prefix: "k8s:enc:aescbc:v1:old", values: 1, key: "missing" as const },
      { prefix: "k8s:enc:kms:v2:vault", values: 2, key: "kms" as const },
    ];
    await project.store(1, snapshot, files, { missingNodes: ["cp-1"], encryption, keylessEtcdCas: ["/ca.pem"] });
    expect(await findings(false)).to.deep.equal([
      "fault backup-files-missing",
      "note backup-ca-key-missing",
      "fault backup-key-missing",
      "note backup-needs-kms",
    ]);
  });

  it("finds certificates from another cluster's CA", async () => {
    const foreign = await Authority.create(join(project.folder, "foreign"));
    await project.store(1, snapshot, await kubeadmFiles(foreign, encryptionConfig([key])));
    expect(await findings()).to.deep.equal(["fault backup-foreign-certificate"]);
  });

  it("finds a missing file, and a CA without its key", async () => {
    const { [`${pki}/apiserver.key`]: lost = "", ...rest } = files;
    await project.store(1, snapshot, { ...rest, [`${pki}/ca.key`]: lost });
    expect(await findings()).to.deep.equal(["fault backup-file-missing", "fault backup-key-mismatch"]);
  });

  it("notes an expired certificate and an object that cannot be decoded", async () => {
    const dates = { validFrom: new Date("2020-01-01"), validUntil: new Date("2021-01-01") };
    const old = await authority.issue({ commonName: "kube-apiserver", alternativeNames: ["IP:127.0.0.1"], ...dates });
    const odd = project.snapshotOf("odd.db", [keyValue("/registry/pods/a/b", "not an object")]);
    await project.store(1, odd, {
      ...files,
      [`${pki}/apiserver.crt`]: old.certificate,
      [`${pki}/apiserver.key`]: old.key,
    });
    expect(await findings()).to.deep.equal(["note backup-object-undecodable", "note backup-certificate-expired"]);
  });

  it("finds a record that does not describe its snapshot", async () => {
    await project.store(1, snapshot, files, { revision: 99 });
    expect(await findings()).to.deep.equal(["fault backup-damaged"]);
  });
});
