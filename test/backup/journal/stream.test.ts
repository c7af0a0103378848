// The stream against an etcd in memory, for the faults that a real one cannot produce on demand.

import { join } from "node:path";
import { expect } from "chai";
import { MemberChooser } from "../../../src/backup/journal/member";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { journalReach } from "../../../src/backup/journal/reach";
import { JournalRecorder } from "../../../src/backup/journal/recorder";
import { readHeader } from "../../../src/backup/journal/segment";
import { streamJournal } from "../../../src/backup/journal/stream";
import { awaitTurn, SegmentWriter } from "../../../src/backup/journal/writer";
import type { StreamNotice } from "../../../src/backup/journal-format";
import type { ObjectStore } from "../../../src/backup/object-store";
import { openStore } from "../../../src/backup/repository/open-store";
import { blockedError, inputError } from "../../../src/core/errors";
import { waitUntil } from "../../real/lab/wait-until";
import { expectRejection, expectWording } from "../../wording";
import { useDirectory } from "../repository/stored-backups";
import { leaseTimesIn, MemoryEtcd, remoteWriter, valuesOf } from "./fixtures";

describe("the journal's stream", () => {
  const directory = useDirectory();
  const newStore = () => openStore({ kind: "directory", path: join(directory(), "store") }, {});

  function start(etcd: MemoryEtcd, store: ObjectStore, checkCluster = async () => {}) {
    const notices: StreamNotice[] = [];
    const controller = new AbortController();
    const ended = streamJournal({
      store,
      policy: { recipients: [] },
      nodes: { openEtcd: async () => etcd.connect() },
      members: ["cp-0"],
      takeBackup: () => etcd.backUp(store, directory(), Date.now()),
      checkCluster,
      backupAfterMs: 3_600_000,
      flushEveryMs: 10,
      nowMs: Date.now,
      signal: controller.signal,
      onNotice: (notice) => notices.push(notice),
      onStatus: () => undefined,
    });
    const until = (kind: string, count = 1) =>
      waitUntil(kind, async () => notices.filter((notice) => notice.kind === kind)[count - 1]);
    const stop = () => {
      controller.abort();
      return ended;
    };
    return { ended, until, stop };
  }

  async function expectLatest(store: ObjectStore, etcd: MemoryEtcd): Promise<void> {
    await waitUntil("the last write", async () => (await journalReach(store)).newest?.revision === etcd.revision);
    const point = await openPoint(store, { kind: "latest" }, []);
    const values = valuesOf(point.keys);
    point.close();
    expect(values).to.deep.equal(valuesOf(etcd.content));
  }

  it("keeps each lease's granted time, and lets no key expire whose time is unknown", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    etcd.leases.set(1n, 100).set(2n, 200).set(3n, 300);
    etcd.write({ old: "1" }, 1n);
    etcd.write({ moved: "1" }, 1n);
    etcd.write({ regranted: "1" }, 2n);
    const first = start(etcd, store);
    await first.until("backup");
    etcd.write({ regranted: "2" }, 2n);
    await expectLatest(store, etcd);
    etcd.leases.set(2n, 7200).set(-4n, 86_400);
    etcd.write({ regranted: undefined });
    etcd.write({ regranted: "3" }, 2n);
    etcd.write({ moved: "2" }, -4n);
    await expectLatest(store, etcd);
    await first.stop();
    // The next stream finds these leases revoked. Only the first one is in the backup.
    etcd.leases.delete(3n);
    etcd.write({ "revoked-since-backup": "1" }, 3n);
    etcd.write({ revoked: "1" }, 5n);
    etcd.write({ "/registry/masterleases/10.0.0.1": "1" }, 6n);
    const second = start(etcd, store);
    await expectLatest(store, etcd);
    await second.stop();

    const point = await openPoint(store, { kind: "latest" }, []);
    const file = join(directory(), "restored.db");
    point.writeSnapshot(file);
    point.close();
    expect(leaseTimesIn(file)).to.deep.equal({
      old: 100,
      moved: 86_400,
      regranted: 7200,
      "revoked-since-backup": 300,
      revoked: 3_153_600_000,
      "/registry/masterleases/10.0.0.1": 60,
    });
    expectWording(point.warnings);
  });

  it("records a gap if the watch skips a revision", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    etcd.write({ a: "1" });
    const stream = start(etcd, store);
    await stream.until("backup");
    etcd.write({ a: undefined });
    etcd.history.pop();
    etcd.write({ b: "1" });
    expect((await stream.until("gap")).message).to.contain("skipped a revision");
    await stream.until("backup", 2);
    await expectLatest(store, etcd);
    expect(await stream.stop()).to.include({ gaps: 1, hasBase: true });
  });

  it("notices another history with the same cluster ID and a higher revision", async () => {
    const [etcd, fork, store] = [new MemoryEtcd(), new MemoryEtcd(), newStore()];
    const first = start(etcd, store);
    await first.until("backup");
    etcd.write({ a: "1" });
    await expectLatest(store, etcd);
    await first.stop();
    for (const key of ["x", "y"]) fork.write({ [key]: "1" });
    const second = start(fork, store);
    expect((await second.until("gap")).message).to.contain("no longer matches");
    await second.until("backup");
    await expectLatest(store, fork);
    await second.stop();
  });

  it("begins no chain while the cluster is refused, and goes on once it is accepted", async () => {
    const [etcd, other, store] = [new MemoryEtcd(), new MemoryEtcd("c2"), newStore()];
    const first = start(etcd, store);
    await first.until("backup");
    etcd.write({ a: "1" });
    await expectLatest(store, etcd);
    await first.stop();
    const before = await store.list("");
    for (const key of ["x", "y"]) other.write({ [key]: "1" });
    let isRefused = true;
    const second = start(other, store, async () => {
      if (isRefused) throw blockedError("another cluster", []);
    });
    try {
      await second.until("backup-failed", 2);
      expect(await store.list("")).to.deep.equal(before);
      isRefused = false;
      await second.until("backup");
    } finally {
      await second.stop();
    }
  });

  it("takes a backup when values get another encryption key", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    const stream = start(etcd, store);
    await stream.until("backup");
    etcd.write({ secret: "k8s:enc:aescbc:v1:key2:bytes" });
    expect((await stream.until("backup", 2)).message).to.contain("another key");
    await stream.stop();
  });

  it("loses nothing if the store fails before or after it has written a segment", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    let failures = 0;
    const put: ObjectStore["put"] = async (key, data, options) => {
      if (failures === 0) return store.put(key, data, options);
      if (--failures % 2 === 0) await store.put(key, data, options);
      throw inputError("the store is full");
    };
    const stream = start(etcd, { ...store, put });
    await stream.until("backup");
    failures = 4;
    etcd.write({ a: "1" });
    await stream.until("store-recovered");
    await expectLatest(store, etcd);
    expect(await stream.stop()).to.include({ gaps: 0 });
  });

  it("says where the journal ends if it is stopped while the store is down", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    let isDown = false;
    const put: ObjectStore["put"] = (key, data, options) =>
      isDown ? Promise.reject(inputError("the store is full")) : store.put(key, data, options);
    const stream = start(etcd, { ...store, put });
    await stream.until("backup");
    await expectLatest(store, etcd);
    const { revision } = etcd;
    isDown = true;
    etcd.write({ a: "1" });
    await stream.until("store-failed");
    await expectRejection(stream.stop(), "input");
    expect((await stream.until("store-failed", 2)).message).to.contain(`the journal ends at revision ${revision},`);
  });

  it("stops one of two streams that start at once [guard: second-journal-writer]", async () => {
    const [etcd, store] = [new MemoryEtcd(), newStore()];
    // Segments name their process, and these two share one. So only the cluster ID tells them apart.
    const streams = [start(etcd, store), start(new MemoryEtcd("c2"), store)];
    const error = await Promise.race(streams.map(({ ended }) => ended.catch((thrown) => thrown)));
    const results = await Promise.allSettled(streams.map(({ stop }) => stop()));
    expect([error.code, results.map(({ status }) => status).sort()]).to.deep.equal([
      "locked",
      ["fulfilled", "rejected"],
    ]);
  });

  it("refuses a store that ignores conditional writes [guard: journal-without-conditional-writes]", async () => {
    const store = newStore();
    await expectRejection(
      start(new MemoryEtcd(), { ...store, put: (key, data) => store.put(key, data) }).ended,
      "unsupported",
    );
  });

  it("takes over from another machine only if that stays silent", async () => {
    const store = newStore();
    const recorder = new JournalRecorder({ writer: remoteWriter, isEncrypted: false }, 1, undefined);
    recorder.startChain("c1", 1, 0, "first");
    recorder.cut();
    await new SegmentWriter(store, []).drain(recorder.queue);
    const turnAfter = async (sequence: number) => {
      const header = await readHeader(store, sequence);
      if (header === undefined) throw new Error("no segment");
      const waits: number[] = [];
      await awaitTurn(store, header, 24_000, new AbortController().signal, (seconds) => waits.push(seconds));
      return waits;
    };
    await expectRejection(turnAfter(1), "locked");
    expect(await turnAfter(2)).to.deep.equal([1]);
  });

  it("does not follow a wiped member, even if it has the same cluster ID and responds first", async () => {
    const intact = new MemoryEtcd();
    for (const key of ["a", "b"]) intact.write({ [key]: "1" });
    const end = { chain: { firstSequence: 1, clusterId: "c1", startedAtMs: 0, reason: "first" }, revision: 3 } as const;
    const choose = async (members: readonly (MemoryEtcd | undefined)[]) => {
      const openEtcd = async (node: string) =>
        members[Number(node)]?.connect() ?? ({ kind: "failed", failure: "refused", message: "refused" } as const);
      const chosen = await new MemberChooser({ openEtcd }, ["0", "1", "2"]).choose(end);
      return "node" in chosen ? chosen.node : "none";
    };
    expect(await choose([new MemoryEtcd(), intact, intact])).to.equal("1");
    expect(await choose([new MemoryEtcd(), undefined, undefined])).to.equal("none");
    expect(await choose([new MemoryEtcd("c2"), undefined, undefined])).to.equal("none");
    expect(await choose([new MemoryEtcd("c2"), new MemoryEtcd("c2"), undefined])).to.equal("0");
  });
});
