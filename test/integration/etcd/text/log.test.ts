// Tests reading the membership from a stopped member's write-ahead log. Values written by clients must be ignored.

import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { renderTemplate } from "../../../../src/core/template";
import { parseMemberData } from "../../../../src/etcd/probe/data";
import { parseLoggedMembers } from "../../../../src/etcd/probe/logged-members";
import { resolveMember } from "../../../../src/etcd/settings";
import { etcdClientVariables } from "../../../../src/etcd/text/variables";
import { declare, id } from "../../../etcd/plan/builders";

/** A field of a protobuf message: a number, or bytes. */
function field(tag: number, value: number | Buffer): Buffer {
  const varint = (left: number): number[] =>
    left < 128 ? [left] : [(left % 128) + 128, ...varint(Math.floor(left / 128))];
  return typeof value === "number"
    ? Buffer.from([tag, ...varint(value)])
    : Buffer.concat([Buffer.from([tag, ...varint(value.length)]), value]);
}

/** Encodes a log entry: its length, the enclosing record, and zero padding to a multiple of eight bytes. */
function frame(type: "normal" | "change", data: Buffer, index = 300): Buffer {
  const entry = [field(8, type === "change" ? 1 : 0), field(0x10, 2), field(0x18, index), field(0x22, data)];
  const record = Buffer.concat([field(8, 2), field(0x10, 0x7654321), field(0x1a, Buffer.concat(entry))]);
  const padding = (8 - (record.length % 8)) % 8;
  const length = Buffer.alloc(8);
  length.writeUInt32LE(record.length);
  length[7] = padding === 0 ? 0 : 0x80 + padding;
  return Buffer.concat([length, record, Buffer.alloc(padding)]);
}

const changeTypes = { add: 0, remove: 1, update: 2, learner: 3, promote: 0 } as const;

function change(index: number, type: keyof typeof changeTypes, member: number, url?: string): Buffer {
  const json = { id: member, peerURLs: url === undefined ? null : [url], name: "cp", isPromote: type === "promote" };
  const context = type === "remove" ? [] : [field(0x22, Buffer.from(JSON.stringify(json)))];
  return frame(
    "change",
    Buffer.concat([field(8, 0), field(0x10, changeTypes[type]), field(0x18, member), ...context]),
    index,
  );
}

/** The exit code of timeout(1). */
const timedOut = 124;

describe("the write-ahead log of a stopped member", () => {
  let data: string;
  let timeoutSeconds: number;
  beforeEach(() => {
    timeoutSeconds = 30;
    data = mkdtempSync(join(tmpdir(), "quorate-log-"));
  });
  afterEach(() => rmSync(data, { recursive: true, force: true }));

  function observe(section: "members" | "data", ...entries: readonly Buffer[]) {
    mkdirSync(join(data, "member", "wal"), { recursive: true });
    const log = join(data, "member", "wal", "0000000000000000-0000000000000000.wal");
    writeFileSync(log, Buffer.concat([...entries, Buffer.alloc(4096)]));
    const at = resolveMember(declare(1, "monit", { dataDirectory: data }), "cp-0") ?? expect.fail("no member");
    const script = renderTemplate(`etcd/probe/${section}`, {
      ...etcdClientVariables(at),
      archiveDirectory: at.archiveDirectory,
      isMember: true,
      isLoneMember: true,
      mayLoseEncryption: false,
      pod: undefined,
      unit: undefined,
      declaredImages: [],
      directories: [data],
      manifestDirectory: "/nowhere",
    });
    const { stdout, stderr, status } = spawnSync("timeout", [`${timeoutSeconds}`, "sh", "-c", script], {
      encoding: "utf8",
    });
    return { stdout, stderr, exitCode: status ?? undefined, timedOut: false };
  }

  it("gives a member's address, ignoring text and entries forged by a client", () => {
    const text = Buffer.from('{"id":7,"peerURLs":["http://forged:2380"]}');
    const forged = [
      frame("normal", text),
      frame("normal", Buffer.concat([Buffer.alloc(3), change(3, "update", 7, "http://forged:1")])),
    ];
    const output = observe(
      "members",
      change(1, "add", 7, "http://old:2380"),
      change(2, "update", 7, "http://new:2380"),
      ...forged,
    );
    expect(parseLoggedMembers(output).loggedMembers).to.deep.equal([{ id: id(7), peerUrls: ["http://new:2380"] }]);
  });

  it("ignores client keys that imitate a member in a raft snapshot", () => {
    const kept = (root: number, url: string) =>
      `{"Path":"/${root}/members/7/raftAttributes","CreatedIndex":1,"Value":"{\\"peerURLs\\":[\\"${url}\\"]}"}`;
    mkdirSync(join(data, "member", "snap"), { recursive: true });
    writeFileSync(join(data, "member", "snap", "1-1.snap"), kept(0, "http://own:2380") + kept(1, "http://forged:2380"));
    expect(parseLoggedMembers(observe("members")).loggedMembers).to.deep.equal([
      { id: id(7), peerUrls: ["http://own:2380"] },
    ]);
  });

  it("follows additions, promotions and removals, and skips a change that etcd rejected", () => {
    const output = observe(
      "members",
      change(1, "add", 7, "http://a:2380"),
      change(2, "add", 8, "http://b:2380"),
      change(3, "learner", 9, "http://c:2380"),
      change(4, "promote", 9),
      change(5, "remove", 8),
      change(6, "add", 10, "http://a:2380"),
      change(7, "learner", 11, "http://d:2380"),
    );
    expect(parseLoggedMembers(output)).to.deep.equal({
      loggedMembers: [
        { id: id(7), peerUrls: ["http://a:2380"] },
        { id: id(9), peerUrls: ["http://c:2380"] },
        { id: id(11), peerUrls: ["http://d:2380"], isLearner: true },
      ],
      loggedIndex: 7,
    });
  });

  it("applies only the changes after a snapshot, even from a file that contains only removals", () => {
    const gone = 0x7a1b2c3d4e5f;
    const kept = (member: number, learner = "") =>
      `{"Path":"/0/members/${member.toString(16)}/raftAttributes","Value":"{\\"peerURLs\\":[\\"http://m${member}:1\\"]${learner}}"}`;
    mkdirSync(join(data, "member", "snap"), { recursive: true });
    writeFileSync(join(data, "member", "snap", "2-10.snap"), kept(7) + kept(8, ',\\"isLearner\\":true') + kept(gone));
    const output = observe("members", change(16, "remove", 7), change(17, "remove", gone));
    expect(parseLoggedMembers(output).loggedMembers).to.deep.equal([
      { id: id(7), peerUrls: ["http://m7:1"] },
      { id: id(8), peerUrls: ["http://m8:1"], isLearner: true },
    ]);
  });

  it("reads IPv6 peer URLs from a raft snapshot, also if a learner has several", () => {
    const voter = { peerURLs: ["https://[fd00::1]:2380"] };
    const learner = { peerURLs: ["https://10.0.0.2:2380", "https://[fd00::2]:2380"], isLearner: true };
    const entries = [voter, learner].map((member, index) => ({
      Path: `/0/members/${index + 7}/raftAttributes`,
      Value: JSON.stringify(member),
    }));
    mkdirSync(join(data, "member", "snap"), { recursive: true });
    writeFileSync(join(data, "member", "snap", "1-1.snap"), JSON.stringify(entries));
    expect(parseLoggedMembers(observe("members")).loggedMembers).to.deep.equal([
      { id: id(7), peerUrls: voter.peerURLs },
      { id: id(8), peerUrls: learner.peerURLs, isLearner: true },
    ]);
  });

  it("lists the members that have IPv6 peer URLs", () => {
    const output = observe("data", change(1, "add", 7, "http://a:2380"), change(2, "add", 8, "http://[fd00::2]:2380"));
    expect(parseMemberData(output).logPeerUrls).to.have.members(["http://a:2380", "http://[fd00::2]:2380"]);
  });

  it("times out instead of returning a partial result if a snapshot is slow to read", () => {
    mkdirSync(join(data, "member", "snap"), { recursive: true });
    timeoutSeconds = 2;
    spawnSync("mkfifo", [join(data, "member", "snap", "1-1.snap")]);
    expect(observe("members", change(1, "add", 7, "http://old:2380")).exitCode).to.equal(timedOut);
  });

  it("lists all members, ignoring a hundred addresses written by clients", () => {
    const noise = Array.from({ length: 100 }, (_, one) => frame("normal", Buffer.from(`"peerURLs":["!${one}"]`)));
    const output = observe(
      "data",
      change(1, "add", 7, "http://a:2380"),
      ...noise,
      change(2, "add", 8, "http://b:2380"),
    );
    expect(parseMemberData(output).logPeerUrls).to.deep.equal(["http://a:2380", "http://b:2380"]);
  });
});
