// Tests reading a cluster's creation time. wal-starts.json has the first bytes of the logs of real members.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { writeMessage } from "../../../src/core/protobuf";
import { parseMemberData } from "../../../src/etcd/probe/data";
import { parseCreationTime } from "../../../src/etcd/probe/wal-identity";
import { field } from "../../objects/stored-objects";
import { sectionLine } from "../../readers/probe-text";
import { toolOutput } from "./tool-output";

const samples: readonly { version: string; origin: string; startedAtSeconds: number; start: string }[] = JSON.parse(
  readFileSync(join(__dirname, "wal-starts.json"), "utf8"),
);

function frame(type: number, data: Buffer): Buffer {
  const record = Buffer.concat([writeMessage({ 1: type }), field(3, data)]);
  return Buffer.concat([Buffer.from([record.length, 0, 0, 0, 0, 0, 0, 0]), record]);
}

/** A v3 request, which has its ID in a header. */
function request(index: number, startSeconds: number): Buffer {
  let id = (0xbeefn << 48n) | (BigInt.asUintN(40, BigInt(startSeconds) * 1000n) << 8n) | 1n;
  const header = [0x08];
  for (; id >= 0x80n; id >>= 7n) header.push(Number(id & 0x7fn) | 0x80);
  const data = Buffer.from([0xa2, 0x06, header.length + 1, ...header, Number(id)]);
  return frame(2, Buffer.concat([writeMessage({ 3: index }), field(4, data)]));
}

const commit = (index: number): Buffer => frame(3, writeMessage({ 3: index }));
const timeIn = (...frames: readonly Buffer[]) => parseCreationTime(Buffer.concat(frames).toString("base64"));

describe("the marks of a member's directory", () => {
  it("are its creation time and generation or, without both, the time of the last start", () => {
    const marksOf = (lines: string) => parseMemberData(toolOutput(`${lines}\nmember-modified 9\n`)).directoryMarks;
    const outputs = ["wal-created 5\nwal-generation 7", "wal-created 0\nwal-generation 7", "wal-created ?"];
    expect(outputs.map(marksOf)).to.deep.equal([[5, 7], [7], [9]]);
  });
});

describe("the creation time in a write-ahead log", () => {
  for (const { version, origin, startedAtSeconds, start } of samples) {
    it(`is ${origin === "new" ? "the first start" : "absent after a restore"} with etcd ${version}`, () => {
      const lines = `wal-start ${start}\n${sectionLine("other-data", "/old/member", "5", start, start)}`;
      const { createdAtSeconds, others } = parseMemberData(toolOutput(lines));
      if (origin === "new") expect(createdAtSeconds).to.be.within(startedAtSeconds, startedAtSeconds + 1);
      else expect(createdAtSeconds).to.equal(undefined);
      expect(others?.map((other) => other.createdAtSeconds)).to.deep.equal([createdAtSeconds]);
    });
  }

  it("is the same or unknown wherever the log is cut off", () => {
    for (const { start } of samples) {
      const bytes = Buffer.from(start, "base64");
      for (let length = 0; length < bytes.length; length += 1)
        expect(timeIn(bytes.subarray(0, length))).to.be.oneOf([undefined, parseCreationTime(start)]);
    }
  });

  it("is the last write for another directory whose log ends before its first request", () => {
    const timeOf = (...frames) => {
      const start = Buffer.concat(frames).toString("base64");
      const { others } = parseMemberData(
        toolOutput(sectionLine("other-data", "/a/member", "5", samples[0].start, start)),
      );
      return others[0].createdAtSeconds;
    };
    const [end, snapshot] = [Buffer.alloc(8), frame(5, writeMessage({ 1: 7 }))];
    expect(timeOf(commit(3), end)).to.equal(5);
    const damaged = [2, 5, 9].map((type) => [frame(type, Buffer.from([0xff])), end]);
    const unreadable = [Buffer.from([1, 0, 0, 0, 0, 0, 0, 0, 0xff]), end];
    for (const frames of [
      [commit(3)],
      [snapshot, end],
      [request(4, 1_700_000_000), commit(3), end],
      unreadable,
      ...damaged,
    ])
      expect(timeOf(...frames)).to.equal(undefined);
  });

  it("comes only from a committed request", () => {
    expect(timeIn(request(3, 1_700_000_000), commit(2))).to.equal(undefined);
    expect(timeIn(request(3, 1_700_000_000), request(3, 1_700_000_009), commit(3))).to.equal(1_700_000_009);
  });

  it("is read after the request ID's clock has wrapped around in 2039", () => {
    expect(timeIn(request(3, 2_300_000_000), commit(3))).to.equal(2_300_000_000);
  });
});
