// Logs in to real etcd with a password. The cases share a cluster and run in order.

import { writeFile } from "node:fs/promises";
import { expect } from "chai";
import { rehearseRestore } from "../../../src/backup/verify/scratch-restore";
import { findScratchPrograms } from "../../../src/backup/verify/scratch-restore/programs";
import { answered } from "../../../src/etcd/observation";
import { matchesBcrypt } from "../../../src/etcd-data/bcrypt";
import { readRootUsers } from "../../../src/etcd-data/users";
import { TlsCluster } from "./tls-cluster";
import { useEtcd } from "./use-etcd";

const login = { identity: "guest", password: "secret", timeoutSeconds: 30 };

for (const minor of ["3.4", "3.5"] as const) {
  describe(`a login with a password, on etcd ${minor}`, function () {
    this.timeout(120_000);
    const etcd = useEtcd(minor);
    let lab: TlsCluster;
    const etcdctl = (...args: string[]) => {
      const { exitCode, stderr } = lab.cluster.etcdctl(["cp-0"], ...args);
      expect(exitCode, stderr).to.equal(0);
    };
    /** etcd drops a user's tokens with the user, as it does when they expire. */
    const dropTokens = () => {
      for (const command of ["delete ops", "add ops:secret", "grant-role ops root"])
        etcdctl("--user=root:other", "user", ...command.split(" "));
    };

    before(async () => {
      lab = await TlsCluster.open(etcd());
      await lab.cluster.untilServing(["cp-0", "cp-1"]);
      etcdctl("put", "key", "first");
    });
    after(() => lab?.close());

    it("works before and after authentication is enabled, on one connection", async () => {
      const { observe } = lab.client("cp-0", login);
      expect(answered((await observe()).answers.keyCount)).to.equal(1);
      for (const user of ["root:other", "ops:secret"]) etcdctl("user", "add", user);
      for (const user of ["root", "ops"]) etcdctl("user", "grant-role", user, "root");
      etcdctl("auth", "enable");
      expect(await observe()).to.nested.include({ isDirect: true, "answers.hash.kind": "seen" });
    });

    it("is denied with a wrong password, even if the certificate is root's", async () => {
      const { answers } = await lab.client("cp-0", { ...login, identity: "root", password: "wrong" }).observe();
      expect(answers).to.nested.include({ "status.kind": "seen", "read.failure": "denied" });
    });

    it("keeps a watch, and sends a snapshot, after its token has become invalid", async () => {
      const connection = await lab.client("cp-0", login).connect();
      if ("kind" in connection) return expect.fail(connection.message);
      try {
        const updates = connection.watch(2)[Symbol.asyncIterator]();
        expect((await updates.next()).value).to.nested.include({ "events[0].revision": 2 });
        dropTokens();
        etcdctl("--user=root:other", "put", "key", "second");
        expect((await updates.next()).value).to.nested.include({ "events[0].revision": 3 });
        expect(answered(await connection.committedRevision(30_000))).to.equal(3);
        dropTokens();
        await writeFile(lab.file("snapshot.db"), connection.snapshot());
      } finally {
        await connection.close();
      }
      expect(matchesBcrypt("secret", readRootUsers(lab.file("snapshot.db"))?.get("ops") ?? "")).to.equal(true);
    });

    it("is not needed to prove that the snapshot restores", async () => {
      const { proof, findings } = await rehearseRestore({
        record: { id: "backup", revision: 3, etcdVersion: `${minor}.0` },
        snapshotFile: lab.file("snapshot.db"),
        nodes: new Map(),
        inventory: { objects: 0, totalKeys: 1 },
        programs: await findScratchPrograms(etcd(), process.env.PATH ?? ""),
        fetchSeconds: 0,
        onProgress: () => undefined,
      });
      expect([proof?.etcd.keys, findings.map(({ kind }) => kind)]).to.deep.equal([1, ["backup-etcd-authentication"]]);
    });
  });
}
