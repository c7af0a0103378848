// Reads the messages of etcd's streaming calls: any split of the bytes, fragments, and malformed input.

import { Readable } from "node:stream";
import { expect } from "chai";
import * as fc from "fast-check";
import { watchUpdates } from "../../src/adapters/etcd-client/connection";
import { framed, MessageSplitter } from "../../src/adapters/etcd-client/grpc-messages";
import { writeMessage } from "../../src/core/protobuf";
import { readSnapshotResponse } from "../../src/etcd/probe/stream-calls";
import { propertyParameters } from "../property/parameters";

const nested = (number: number, bytes: Buffer) => Buffer.concat([Buffer.from([number * 8 + 2, bytes.length]), bytes]);

function response(revisions: readonly number[], fields: Record<number, number | string> = {}): Buffer {
  const events = revisions.map((revision) => nested(11, nested(2, writeMessage({ 1: "key", 3: revision, 5: "v" }))));
  return Buffer.concat([writeMessage(fields), ...events]);
}

async function updatesOf(...messages: readonly Buffer[]): Promise<readonly unknown[]> {
  const updates = [];
  for await (const update of watchUpdates(Readable.from(messages)))
    updates.push(update.kind === "events" ? update.events.map(({ revision }) => revision) : update.kind);
  return updates;
}

describe("etcd's streaming calls", () => {
  it("deliver only whole revisions from fragments", async () => {
    const fragments = [response([], { 3: 1 }), response([2, 3], { 7: 1 }), response([3], { 7: 1 })];
    expect(await updatesOf(...fragments)).to.deep.equal([[2], "failed"]);
    expect(await updatesOf(...fragments, response([3, 4]))).to.deep.equal([[2], [3, 3, 3, 4], "failed"]);
  });

  it("tell a compaction from another cancellation", async () => {
    expect(await updatesOf(response([], { 4: 1, 5: 9 }), response([9]))).to.deep.equal(["compacted"]);
    expect(await updatesOf(response([], { 4: 1, 6: "denied" }), response([9]))).to.deep.equal(["failed"]);
  });

  it("find the same messages however the bytes are split", async () => {
    const messages = fc.array(fc.uint8Array({ maxLength: 40 }).map((bytes) => Buffer.from(bytes)));
    const property = fc.property(messages, fc.integer({ min: 1, max: 50 }), (sent, size) => {
      const bytes = Buffer.concat(sent.map(framed));
      const splitter = new MessageSplitter();
      const received = [];
      for (let start = 0; start < bytes.length; start += size)
        received.push(...(splitter.push(bytes.subarray(start, start + size)) ?? []));
      expect([received, splitter.hasPartialMessage]).to.deep.equal([sent, false]);
    });
    await fc.assert(property, propertyParameters("gRPC frames"));
    expect(new MessageSplitter().push(Buffer.from("HTTP/1.1 400"))).to.equal(undefined);
  });

  it("end with an update, not an exception, for a damaged message", async () => {
    const intact = response([2, 3]);
    const property = fc.property(fc.nat(intact.length), fc.uint8Array({ maxLength: 12 }), async (at, bytes) => {
      const damaged = Buffer.concat([intact.subarray(0, at), bytes, intact.subarray(at + 1)]);
      expect((await updatesOf(damaged)).at(-1)).to.be.oneOf(["failed", "compacted"]);
      expect(readSnapshotResponse(damaged)?.length ?? 0).to.be.at.most(damaged.length);
    });
    await fc.assert(property, propertyParameters("watch responses", { numRuns: 300 }));
  });
});
