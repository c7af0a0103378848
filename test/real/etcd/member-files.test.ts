// Reads the member list from real etcd's snapshots and write-ahead log after members were added and removed.

import { join } from "node:path";
import { expect } from "chai";
import { readSnapshotMembers } from "../../../src/backup/snapshot/members";
import { answered } from "../../../src/etcd/observation";
import { parseMemberList } from "../../../src/etcd/probe/answers";
import { parseLoggedMembers } from "../../../src/etcd/probe/logged-members";
import { LoopbackCluster } from "./loopback-cluster";
import { readLoggedMembers } from "./loopback-data";
import { useEtcd } from "./use-etcd";

for (const minor of ["3.3", "3.4", "3.5", "3.6", "3.7"] as const)
  describe(`the member list in the files of real etcd ${minor}`, function () {
    this.timeout(240_000);
    const etcd = useEtcd(minor);
    let lab: LoopbackCluster;
    afterEach(() => lab?.close());

    for (const snapshotCount of [100_000, 5])
      it(`matches the list that etcd reports, with a raft snapshot every ${snapshotCount} entries`, async () => {
        lab = await LoopbackCluster.create(etcd(), ["cp-0", "cp-1", "cp-2"]);
        const [founders, extra] = [["cp-0", "cp-1"], [`--snapshot-count=${snapshotCount}`]];
        for (const name of founders) lab.start(name, { cluster: lab.initialCluster(founders), extra });
        await lab.untilServing(founders);
        const list = () => answered(parseMemberList(lab.etcdctl(["cp-0"], "member", "list", "-w", "json"))) ?? [];
        const change = (...args: readonly string[]) =>
          lab.until(args.join(" "), () => lab.etcdctl(["cp-0"], "member", ...args).exitCode === 0);
        const removed = list().find(({ name }) => name === "cp-1")?.id ?? expect.fail("cp-1 is not listed");
        await change("remove", removed);
        await lab.untilServing(["cp-0"]);
        if (minor !== "3.3") await change("add", "cp-2", "--learner", `--peer-urls=${lab.member("cp-2").peerUrl}`);
        for (let key = 0; key < 8; key += 1) lab.etcdctl(["cp-0"], "put", "key", `${key}`);
        const shown = list();
        const file = join(lab.folder, "snapshot.db");
        expect(lab.etcdctl(["cp-0"], "snapshot", "save", file).exitCode).to.equal(0);
        await lab.stop("cp-0");

        const { loggedMembers } = parseLoggedMembers(readLoggedMembers(lab.member("cp-0").dataDirectory));
        expect(shown).to.have.length(minor === "3.3" ? 1 : 2);
        expect(loggedMembers).to.have.deep.members(
          shown.map(({ id, peerUrls, isLearner }) => ({ id, peerUrls, ...(isLearner ? { isLearner } : {}) })),
        );
        const stored = readSnapshotMembers(file);
        expect(stored?.members).to.have.deep.members(shown.map(({ id, name, peerUrls }) => ({ id, name, peerUrls })));
        expect(stored?.removedIds).to.deep.equal([removed]);
      });
  });
