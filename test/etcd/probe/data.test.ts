// Tests parsing the probe's data section. Missing or unexpected output never counts as healthy.

import { expect } from "chai";
import { parseEtcdData, parseMemberData } from "../../../src/etcd/probe/data";
import { sectionLine } from "../../readers/probe-text";
import { toolOutput } from "./tool-output";

// A synthetic WAL segment header in the 3.5.21 format, for member 2a of cluster 63.
const metadata = Buffer.from([0x08, 0x2a, 0x10, 0x63]);
const record = Buffer.concat([Buffer.from([0x08, 0x01, 0x10, 0x00, 0x1a, metadata.length]), metadata]);
const head = Buffer.concat([Buffer.from([record.length, 0, 0, 0, 0, 0, 0, 0]), record]).toString("base64");

const path = Buffer.from("/var/lib/etcd").toString("base64");
const directory = (state: string, detail = "") => sectionLine(`directory declared ${path} ${state}`, detail);

describe("parseMemberData", () => {
  it("reads the state, owner, free space, identity and quarantine marker", () => {
    const marks = `${sectionLine("quarantined", "ff")}${sectionLine("quarantined", "2a")}`;
    const data = parseMemberData(
      toolOutput(
        `${directory("present", "all is there")}owner etcd:etcd\ndisk data writable %/var/lib/etcd\ndisk-free 123 123 1 0 0 9123683e\n${marks}wal-head ${head}\n`,
      ),
    );
    expect(data).to.deep.equal({
      directory: "/var/lib/etcd",
      state: "present",
      isDeletedUnderProcess: false,
      owner: "etcd:etcd",
      freeBytes: 123,
      disks: [
        {
          purpose: "data",
          path: "/var/lib/etcd",
          freeBytes: 123,
          hasReserve: false,
          hasInodes: true,
          isWritable: true,
        },
      ],
      identity: { memberId: "2a", clusterId: "63" },
      isQuarantined: true,
      detail: "",
    });
  });

  it("ignores the quarantine marker of another member", () => {
    const text = `${directory("present")}${sectionLine("quarantined", "2b")}wal-head ${head}\n`;
    expect(parseMemberData(toolOutput(text)).isQuarantined).to.equal(false);
  });

  it("ignores a directory that only a manifest names", () => {
    expect(parseMemberData(toolOutput(directory("present").replace("declared", "manifest"))).state).to.equal("unknown");
  });

  for (const [name, given] of [
    ["no section", undefined],
    ["a section that timed out", toolOutput(directory("present"), { exitCode: undefined, timedOut: true })],
    ["an unknown state", toolOutput(directory("splendid"))],
  ] as const)
    it(`returns unknown for ${name}`, () => {
      const data = parseMemberData(given);
      expect(data.state).to.equal("unknown");
      expect(data.detail).to.match(/\S/);
    });

  it("returns no identity for an invalid WAL header", () => {
    for (const broken of ["", "AAAA", Buffer.alloc(64, 0xff).toString("base64")])
      expect(parseMemberData(toolOutput(`${directory("present")}wal-head ${broken}\n`)).identity).to.equal(undefined);
  });

  it("reports a WAL as damaged if its header is overwritten, zeroed or cut short, or if the probe names a read error", () => {
    const damageIn = (lines: string) => parseMemberData(toolOutput(`${directory("present")}${lines}`)).logDamage;
    for (const bytes of [Buffer.alloc(512, 0xa7), Buffer.alloc(512), Buffer.from(head, "base64").subarray(0, 10)])
      expect(damageIn(`wal-head ${bytes.toString("base64")}\n`)).to.match(/\S/);
    const error = "cat: 0.wal: Input/output error";
    expect(damageIn(`wal-head ${head}\n${sectionLine("wal-damage", error)}`)).to.equal(error);
  });

  it("reports no damage if the call that reads the WAL's header printed nothing", () => {
    const text = `${directory("present")}wal-head \n${sectionLine("wal-damage", "")}`;
    expect(parseMemberData(toolOutput(text))).not.to.have.any.keys("identity", "logDamage");
  });
});

describe("parseEtcdData", () => {
  it("treats incomplete data as unknown, and an empty member directory as empty", () => {
    const stateOf = (state: string) => parseEtcdData(directory(state))?.state;
    const read = ["present", "incomplete", "member-directory-only", "missing", "splendid"].map(stateOf);
    expect(read).to.deep.equal(["present", "unknown", "empty", "missing", "unknown"]);
  });
});
