// Observes a member through a real session, with stand-ins for its tools. A section that reads a large database gets more time, and one
// that does not finish is unknown.

import { mkdirSync, mkdtempSync, readFileSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect } from "chai";
import { localTransport } from "../../../src/adapters/local-node";
import type { NodeShell } from "../../../src/adapters/node-shell";
import { withDatabaseTime } from "../../../src/adapters/session/database-time";
import { SessionLink } from "../../../src/adapters/session/session-link";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { parseSections } from "../../../src/control-plane/probe/probe";
import { probeSections } from "../../../src/control-plane/probe/script";
import type { ProbeSection } from "../../../src/core/probe-output";
import { secondsToRead, smallDatabaseBytes } from "../../../src/etcd/database-size";
import { answered } from "../../../src/etcd/observation";
import { valueIn } from "../../../src/nodes/observation";
import recordings from "../../adapters/etcd-client/recorded-calls.json";
import { declare } from "../../etcd/plan/builders";

describe("the time for reading a database", () => {
  it("grows with its size and with the probe timeout, up to a limit", () => {
    expect([smallDatabaseBytes, 2e9, 8e9].map((bytes) => secondsToRead(bytes))).to.deep.equal([0, 80, 320]);
    expect(secondsToRead(8e9, 40)).to.equal(1280);
    expect(secondsToRead(1e15, 600) * 1000, "fits a timer").to.be.below(2 ** 31);
  });

  it("is added only to the section that asks for it, and only once", async () => {
    const asks: ProbeSection = { kind: "lost", reason: "it timed out", isTimedOut: true, databaseBytes: 8e9 };
    const done: ProbeSection = { kind: "ended", stdout: "", stderr: "", exitCode: 0 };
    const requests: string[][] = [];
    const run: NodeShell["runSections"] = async ({ sections }) => {
      requests.push(sections.map(({ name, deadlineSeconds }) => `${name} ${deadlineSeconds}`));
      return { connection: "", sections: new Map(sections.map(({ name }) => [name, name === "data" ? asks : done])) };
    };
    const sections = ["host", "data"].map((name) => ({ name, text: "", deadlineSeconds: 25 }));
    await withDatabaseTime({ sections, timeoutSeconds: 10 }, run);
    expect(requests).to.deep.equal([["host 25", "data 25"], ["data 345"]]);
  });
});

describe("a member with a large database", function () {
  this.timeout(60_000);
  let root: string;
  let link: SessionLink;

  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "quorate-database-time-"));
    for (const part of ["wal", "snap"]) mkdirSync(join(root, "etcd/member", part), { recursive: true });
    for (const file of ["wal/0.wal", "snap/db"]) writeFileSync(join(root, "etcd/member", file), "clusterVersion3.6.0");
    truncateSync(join(root, "etcd/member/snap/db"), smallDatabaseBytes + 1);
    link = new SessionLink("cp-0", localTransport(false), { timeoutSeconds: 30 });
  });
  afterEach(async () => {
    await link.close();
    rmSync(root, { recursive: true });
  });

  /** Runs one section with `tool` as etcd's tools. `prelude` may replace other commands with shell functions. */
  async function observe(name: string, tool: string, prelude = "") {
    const command = [join(root, "tool")];
    writeFileSync(join(root, "tool"), `#!/bin/sh\necho "$*" >>${root}/calls\n${tool}\n`, { mode: 0o755 });
    const etcd = declare(1, "systemd", {
      dataDirectory: join(root, "etcd"),
      client: { command, fileCommand: command },
    });
    const nodes = { "cp-0": { access: { kind: "local" } } };
    const controlPlane = controlPlaneSchema.parse({
      nodes,
      etcd,
      manifestDirectory: `${root}/manifests`,
      archiveDirectory: `${root}/archive`,
    });
    const sections = probeSections(controlPlane, "cp-0", {}, 10)
      .filter((section) => section.name === name)
      .map((section) => ({ ...section, text: `${prelude}\n${section.text}` }));
    const answer = await link.runSections({ sections, timeoutSeconds: 10 });
    if ("kind" in answer) return expect.fail(answer.message);
    const observed = parseSections(controlPlane, "cp-0", answer.sections);
    return { observed, member: valueIn(observed.etcd) ?? expect.fail("no member was observed") };
  }
  const calls = (word: string) =>
    readFileSync(join(root, "calls"), "utf8")
      .split("\n")
      .filter((line) => line.includes(word));

  describe("that is stopped", () => {
    const snapshotStatus = `echo '{"hash":1,"revision":7,"totalKey":5,"totalSize":9}'`;
    /** Replaces the searches of the database. Reading it would only make the test slow. */
    const search = (forVersion: string) =>
      `grep() { case "$*" in *clusterVersion*) ${forVersion} ;; *finishedCompactRev*) return 1 ;; *) command grep "$@" ;; esac; }`;

    it("is read once, with the extra time", async () => {
      const found = search('[ "$QUORATE_DATABASE_SECONDS" = 5 ] && echo clusterVersion3.6.0');
      const { member } = await observe("etcd-data", snapshotStatus, found);
      expect(member.data).to.include({ state: "present", clusterVersion: "3.6.0" });
      expect(calls("snapshot status")).to.have.length(1);
    });

    it("has unknown data if the search for its version fails [guard: database-version-unread]", async () => {
      const { member, observed } = await observe("etcd-data", snapshotStatus, search("return 137"));
      expect([member.data.state, observed.etcdData?.kind]).to.deep.equal(["unknown", "unknown"]);
    });

    it("is still found damaged if that search fails", async () => {
      const { member } = await observe("etcd-data", "echo unexpected fault address 0x7f; exit 2", search("return 2"));
      expect(member.data).to.include({ state: "present", damage: "unexpected fault address 0x7f" });
    });

    it("has timed out if the section is killed during that search", async () => {
      const { member, observed } = await observe("etcd-data", snapshotStatus, search("kill -KILL 0"));
      expect([member.data.state, member.timedOut]).to.deep.equal(["unknown", ["data"]]);
      expect(observed.timedOut).to.deep.equal(["etcd-data"]);
    });
  });

  describe("that is asked for its hash with etcdctl", () => {
    const [status = "", newest = "", , earlier = ""] = recordings["3.7"].etcdctl.hash.split("\n");
    const large = status.replace(/"dbSize":\d+/, '"dbSize":8000000000');
    const written = large.replace(/"revision":\d+/, () => `"revision":'$$'`);
    const tool = (onStatus: string, onEarlier = `echo '${earlier}'`) =>
      `case "$*" in *--rev*) ${onEarlier} ;; *hashkv*) echo '${newest}' ;; *) echo '${onStatus}' ;; esac`;

    it("is hashed once if it receives no writes, with the extra time", async () => {
      const { member } = await observe("etcd-hash", tool(large));
      expect(answered(member.hash)).to.have.all.keys("hash", "revision", "compactRevision");
      expect(calls("hashkv").map((call) => /hashkv \S+/.exec(call)?.[0])).to.deep.equal([
        "hashkv --command-timeout=338s",
      ]);
    });

    it("also reports a hash that its peers can match if it receives writes", async () => {
      const { member } = await observe("etcd-hash", tool(written));
      expect(answered(member.hash)).to.have.property("earlier");
    });

    it("has no hash if that second one times out [guard: earlier-hash-timed-out]", async () => {
      const { member } = await observe(
        "etcd-hash",
        tool(written, "echo 'Error: context deadline exceeded' >&2; exit 1"),
      );
      expect(member.hash).to.include({ kind: "failed", failure: "no-answer" });
    });
  });
});
