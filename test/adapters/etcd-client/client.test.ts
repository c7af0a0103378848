// Tests the etcd client against recorded responses of etcd 3.3 and 3.7. test/real/etcd/client-contract.test.ts uses real etcd.

import { expect } from "chai";
import { GrpcConnection } from "../../../src/adapters/etcd-client/grpc";
import type { EtcdVotes } from "../../../src/adapters/etcd-client/queries";
import { readMessage, writeField, writeMessage } from "../../../src/core/protobuf";
import { answered, type EtcdAnswer } from "../../../src/etcd/observation";
import { statusCall } from "../../../src/etcd/probe/api-calls";
import { parseMemberSections } from "../../../src/etcd/probe/member";
import { failed } from "../../../src/etcd/probe/tool-output";
import recordings from "./recorded-calls.json";
import { framed, RecordedEtcd, type Request, reject, replay, respond } from "./recorded-etcd";

/** With this probe timeout, a call times out after one second. */
const shortSeconds = 2;
const seen = "seen seen seen seen seen";

function outcomes(answers: EtcdVotes): string {
  const all = Object.values<EtcdAnswer<unknown>>(answers);
  return all.map((answer) => (answer.kind === "seen" ? "seen" : answer.failure)).join(" ");
}

/** Behaves like a member without a leader. In a protobuf message, a later field overrides an earlier one: 20 00 is `leader: 0`. */
function leaderless(request: Request): void {
  if (request.requiresLeader) reject(request, 14, "etcdserver: no leader");
  else if (request.method !== "Maintenance/Status") replay(request);
  else respond(request, framed(Buffer.concat([request.recorded, Buffer.from("2000", "hex")])));
}

describe("the etcd client", function () {
  this.timeout(20_000);
  let etcd: RecordedEtcd;
  const ask = async (seconds = 10) => outcomes(await etcd.client.answers(false, seconds));
  const onAlarms = (handle: (request: Request) => void) => {
    etcd.handle = (request) => (request.method === "Maintenance/Alarm" ? handle : replay)(request);
  };
  beforeEach(() => {
    etcd = new RecordedEtcd("3.7");
  });
  afterEach(() => etcd.client.close());

  for (const version of ["3.3", "3.7"] as const)
    it(`reads the same answers as etcdctl ${version}`, async () => {
      etcd = new RecordedEtcd(version);
      const printed = Object.entries(recordings[version].etcdctl).map(([name, stdout]) => [
        name,
        { stdout, stderr: "", exitCode: 0, timedOut: false },
      ]);
      const { status, ...expected } = parseMemberSections(Object.fromEntries(printed));
      const { status: own, ...answers } = await etcd.client.answers(true, 10);
      expect(outcomes({ status: own, ...answers })).to.equal(`${seen} seen`);
      expect(expected).to.deep.include(answers);
      // The list of alarms goes through raft, so it advanced the index between the two recordings.
      expect({ ...answered(own), raftIndex: 0 }).to.deep.equal({ ...answered(status), raftIndex: 0 });
    });

  it("uses one connection, and asks only for what was requested", async () => {
    expect(await ask()).to.equal(seen);
    expect(etcd.methods.splice(0)).not.to.include("Maintenance/HashKV");
    expect(outcomes(await etcd.client.votes(10))).to.equal("seen seen");
    expect([etcd.connectionCount, etcd.methods]).to.deep.equal([1, ["Maintenance/Status", "Cluster/MemberList"]]);
  });

  describe("with a large store", () => {
    /** Appends `dbSize: 2^33` to each status. With `isWritten`, it also appends a header with another revision. */
    function serveLarge(isWritten: boolean, onHash = replay): void {
      etcd.handle = (request) => {
        if (request.method !== "Maintenance/Status") return (request.method.endsWith("KV") ? onHash : replay)(request);
        const status = readMessage(request.recorded, statusCall.response) as { header: Record<string, bigint> };
        const { cluster_id = 0n, member_id = 0n } = status.header;
        const header = writeMessage({ 1: cluster_id, 2: member_id, 3: isWritten ? etcd.methods.length : 1 });
        respond(request, framed(Buffer.concat([request.recorded, writeField(1, header), writeField(3, 2 ** 33)])));
      };
    }
    const hashCount = () => etcd.methods.filter((method) => method === "Maintenance/HashKV").length;

    it("hashes once, after the calls that a hash would hold up", async () => {
      serveLarge(false);
      expect(outcomes(await etcd.client.answers(true, 10))).to.equal(`${seen} seen`);
      expect([hashCount(), ...etcd.methods.slice(-2)]).to.deep.equal([1, "Maintenance/HashKV", "Maintenance/Status"]);
    });

    it("also reads a hash that its peers can match if the store receives writes", async () => {
      serveLarge(true);
      expect(answered((await etcd.client.answers(true, 10)).hash)).to.have.property("earlier");
    });

    it("reports no hash if that second one times out", async () => {
      serveLarge(true, (request) => (hashCount() === 1 ? replay(request) : reject(request, 4, "deadline exceeded")));
      expect((await etcd.client.answers(true, 10)).hash).to.include({ failure: "no-answer" });
    });
  });

  it("gives each call the time that the pipe took to open, besides its own", async () => {
    const connection = new GrpcConnection({ ...etcd.connect(), delayMs: 15_000 });
    etcd.handle = (request) => setTimeout(() => replay(request), 5);
    expect(await connection.call(statusCall.method, statusCall.request, 1, false)).to.be.instanceOf(Buffer);
    await connection.close();
  });

  it("repeats the queries on a new connection if the old one has ended or stalled", async () => {
    await ask();
    etcd.disconnect();
    expect(await ask()).to.equal(seen);
    etcd.handle = (request) => (etcd.connectionCount === 2 ? undefined : replay(request));
    expect([await ask(shortSeconds), etcd.connectionCount]).to.deep.equal([seen, 3]);
  });

  it("disconnects when etcd announces its shutdown, which would otherwise wait", async () => {
    onAlarms((request) => {
      replay(request);
      request.stream.session?.goaway();
    });
    await Promise.all([etcd.closed(), ask()]);
    etcd.handle = replay;
    expect([await ask(), etcd.connectionCount]).to.deep.equal([seen, 2]);
  });

  it("replaces a connection that is a minute old", async () => {
    await ask();
    const now = performance.now.bind(performance);
    performance.now = () => now() + 60_000;
    await ask().finally(() => Reflect.deleteProperty(performance, "now"));
    expect(etcd.connectionCount).to.equal(2);
  });

  it("lets a query finish when its connection is replaced", async () => {
    const first = ask();
    etcd.client.reconnect();
    expect([await first, await ask(), etcd.connectionCount]).to.deep.equal([seen, seen, 2]);
  });

  it("waits for the end of an election", async () => {
    etcd.handle = (request) => (etcd.methods.length <= 2 ? leaderless : replay)(request);
    const answers = await etcd.client.answers(false, 10);
    expect(outcomes(answers)).to.equal(seen);
    expect(answered(answers.status)).to.have.property("leaderId");
  });

  it("retries a call that an election interrupts", async () => {
    onAlarms((request) => {
      etcd.handle = replay;
      reject(request, 14, "etcdserver: leader changed");
    });
    expect(await ask()).to.equal(seen);
  });

  it("waits for a leader once, and again only if an election may have succeeded", async () => {
    const waits = async (client = etcd.client) => {
      etcd.methods.length = 0;
      return client.answers(false, shortSeconds).then((answers) => {
        expect(answers.read).to.include({ failure: "no-answer" });
        return etcd.methods.filter((method) => method === "Maintenance/Status").length > 1;
      });
    };
    etcd.handle = leaderless;
    expect([await waits(), await waits()]).to.deep.equal([true, false]);
    const second = etcd.newClient();
    expect(await waits(second).finally(() => second.close())).to.equal(false);
    etcd.client.expectElection();
    expect([await waits(), await waits()]).to.deep.equal([true, false]);
    // 28 63 is `raftIndex: 99`: an entry was committed, so there was a leader in between.
    etcd.handle = (request) =>
      leaderless({ ...request, recorded: Buffer.concat([request.recorded, Buffer.from("2863", "hex")]) });
    expect(await waits()).to.equal(true);
  });

  it("neither waits for a leader nor hashes if the stopped voters leave no majority", async () => {
    const peerUrls = (answered((await etcd.client.votes(10)).members) ?? []).flatMap((member) => member.peerUrls);
    const observeWithStopped = async (urls: readonly string[]) => {
      etcd.client.expectElection();
      etcd.methods.length = 0;
      for (const url of urls) etcd.stopped.note(url, failed("refused", "connection refused"));
      const { hash } = await etcd.client.answers(true, shortSeconds);
      return { waits: etcd.methods.filter((method) => method === "Maintenance/Status").length > 1, hash: hash?.kind };
    };
    etcd.handle = leaderless;
    const minority = Math.floor((peerUrls.length - 1) / 2);
    const stranger = "https://elsewhere.test:2380";
    expect(await observeWithStopped(peerUrls.slice(0, minority + 1))).to.deep.equal({ waits: false, hash: "failed" });
    expect(await observeWithStopped([stranger, ...peerUrls.slice(0, minority)])).to.deep.equal({
      waits: true,
      hash: "seen",
    });
  });

  const faults: readonly (readonly [string, string, (request: Request) => void])[] = [
    ["learner", "a learner", (request) => reject(request, 14, "etcdserver: rpc not supported for learner")],
    ["denied", "a missing permission", (request) => reject(request, 7, "etcdserver: permission denied")],
    ["denied", "a missing user", (request) => reject(request, 3, "etcdserver: user name is empty")],
    ["denied", "an unknown user", (request) => reject(request, 9, "etcdserver: user name not found")],
    ["corrupt", "corrupt data", (request) => reject(request, 15, "etcdserver: corrupt cluster")],
    ["other", "an unknown error", (request) => reject(request, 2, "%zz%0a")],
    ["no-connection", "a reset stream", ({ stream }) => stream.close(2)],
    ["no-connection", "a closed connection", () => etcd.disconnect()],
    ["garbage", "a response without a message", (request) => respond(request, Buffer.alloc(0))],
    ["garbage", "a truncated message", (request) => respond(request, framed(request.recorded).subarray(0, -1))],
    ["garbage", "a field of the wrong type", (request) => respond(request, framed(Buffer.from("1001", "hex")))],
    ["garbage", "a huge message", (request) => respond(request, framed(Buffer.alloc(1 << 20, 0x78)))],
    ["garbage", "a web page", ({ stream }) => stream.end("<html>")],
  ];
  for (const [failure, name, handle] of faults)
    it(`reports ${name} as ${failure}, never as an empty list of alarms`, async () => {
      onAlarms(handle);
      expect((await etcd.client.answers(false, 10)).alarms).to.include({ kind: "failed", failure });
    });

  it("reports responses from several members as a shared address", async () => {
    // A header with another member ID.
    onAlarms((request) => respond(request, framed(Buffer.from("0a021007", "hex"))));
    expect(await ask()).to.equal(Array(5).fill("misrouted").join(" "));
  });

  it("reports an endpoint that does not speak HTTP/2 as garbage", async () => {
    etcd.distort = () => Buffer.from("HTTP/1.1 400 Bad Request\r\n\r\n");
    expect(await ask(shortSeconds)).to.equal(Array(5).fill("garbage").join(" "));
  });

  it("reports a failure wherever the stream is cut or turns into garbage", async () => {
    let total = 0;
    etcd.distort = (chunk) => {
      total += chunk.length;
      return chunk;
    };
    await ask();
    const cuts = Array.from({ length: Math.floor(total / 13) }, (_, index) => index * 13);
    const results = cuts.flatMap((cut) =>
      [false, true].map(async (isGarbage) => {
        const faulty = new RecordedEtcd("3.7");
        let sent = 0;
        faulty.distort = (chunk) => {
          const kept = chunk.subarray(0, Math.max(0, cut - sent));
          sent += chunk.length;
          if (sent > cut && !isGarbage) setImmediate(() => faulty.disconnect());
          return isGarbage ? Buffer.concat([kept, Buffer.alloc(chunk.length - kept.length, 0xff)]) : kept;
        };
        return outcomes(await faulty.client.answers(false, shortSeconds).finally(() => faulty.client.close()));
      }),
    );
    expect(await Promise.all(results)).not.to.include(seen);
  });
});
