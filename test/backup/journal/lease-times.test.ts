import { Readable } from "node:stream";
import { expect } from "chai";
import { withLeaseTimes } from "../../../src/backup/journal/lease-times";
import type { EtcdConnection } from "../../../src/etcd/connection";
import { failed } from "../../../src/etcd/probe/tool-output";
import { MemoryEtcd } from "./fixtures";

/** Returns the lease time of each update. Each update has one put, with the lease of its position in `leases`. */
async function timesOf(leases: readonly bigint[], grantedSeconds: EtcdConnection["grantedSeconds"]) {
  const etcd = new MemoryEtcd();
  const updates = leases.map((lease) => ({ kind: "events", events: etcd.write({ key: "value" }, lease) }));
  const timed = await Array.fromAsync(withLeaseTimes(Readable.from(updates), { grantedSeconds }, () => 1));
  return timed.map((update) => [...update.leases.values()][0]);
}

describe("withLeaseTimes", () => {
  const many = Array.from({ length: 200 }, (_, index) => BigInt(index + 1));

  it("overlaps its requests, and keeps the order of the updates", async () => {
    const tenthAsked = Promise.withResolvers<void>();
    const times = await timesOf(many, async (lease) => {
      if (lease === 10n) tenthAsked.resolve();
      if (lease === 1n) await tenthAsked.promise;
      return { kind: "seen", value: Number(lease) };
    });
    expect(times).to.deep.equal(many.map(Number));
  });

  it("asks once for a lease that many writes share, and not for a write without one", async () => {
    const asked: bigint[] = [];
    await timesOf([7n, 0n, 7n, 7n], async (lease) => {
      asked.push(lease);
      return { kind: "seen", value: 60 };
    });
    expect(asked).to.deep.equal([7n]);
  });

  it("passes every write on, and stops asking, if the requests time out", async () => {
    let requests = 0;
    const times = await timesOf(many, async () => {
      requests += 1;
      return failed("no-answer", "timed out");
    });
    expect(times).to.deep.equal(many.map(() => undefined));
    expect(requests).to.be.at.most(32);
  });
});
