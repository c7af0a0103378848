// What each etcd cause advises, and the similar states that it must not report. etcd-cases.ts has the minimal evidence.

import { expect } from "chai";
import { findCauses } from "../../../src/causes";
import { fault } from "../../../src/core/finding";
import { nowSeconds, observed, seen } from "../../builders";
import {
  directory,
  exitedContainer,
  find,
  healthy,
  type NodeEvidence,
  unit,
  withDiagnostics,
} from "../../causes/builders";
import { TestCa } from "../../causes/certificates";
import {
  alarm,
  cluster,
  elections,
  exitsWith,
  failedProbes,
  type MemberChange,
  members,
  pods,
  slowSyncs,
  statusOf,
} from "../../causes/etcd-cases";
import { id, looping, memberOf, membership, stopped, voterEtcd } from "../../etcd/plan/builders";

const causesIn = (evidence: NodeEvidence) => find(evidence).filter(({ code }) => code?.startsWith("etcd-"));
const placesOf = (evidence: NodeEvidence) => causesIn(evidence).map(({ where, code }) => `${where} ${code}`);
const nextStepOf = (evidence: NodeEvidence) => causesIn(evidence)[0]?.nextStep.toString();
const leaseLost = { containers: [exitedContainer("kube-scheduler", "leaderelection lost")] };

describe("etcd's disk", () => {
  const syncing = (meanSeconds: number, count = 10) =>
    members({ metrics: { values: { peers: [], walFsync: { count, meanSeconds } } } });

  it("is not reported after a slow spell has ended", () => {
    expect(placesOf({ ...members({ metrics: { events: slowSyncs(6, 30, 36, 42, 48) } }), ...leaseLost })).to.be.empty;
  });

  it("is not reported for a single slow sync", () => {
    expect(placesOf({ ...members({ metrics: { events: slowSyncs(2, 1) } }), ...leaseLost })).to.be.empty;
    expect(placesOf(syncing(2, 1))).to.be.empty;
  });

  const busy = {
    "a few slow syncs in the log": members({ metrics: { events: slowSyncs(1.5, 3, 25) } }),
    "syncs of 200 ms": syncing(0.2),
    "a write that hangs for seconds": members({ metrics: { blockedSeconds: 3 } }),
  };
  for (const [name, evidence] of Object.entries(busy))
    it(`is reported for ${name} only if a client fails`, () => {
      expect(placesOf(evidence)).to.be.empty;
      expect(placesOf({ ...evidence, ...leaseLost })).to.deep.equal(["cp-0 etcd-disk-slow"]);
    });

  it("is not blamed for an unrelated failure while it is only busy", () => {
    const containers = [exitedContainer("kube-scheduler", "unknown flag: --typo")];
    expect(placesOf({ ...syncing(0.2), containers })).to.be.empty;
  });

  it("is reported from the metrics for syncs that are too short for the log", () => {
    expect(causesIn(syncing(0.8))[0]?.cause).to.contain("800 ms");
  });
});

describe("the links between etcd members", () => {
  const timeout = "dial tcp 10.0.0.10:2380: i/o timeout";
  const failing = (...events: ReturnType<typeof failedProbes>[]): MemberChange => ({
    metrics: { events: events.flat() },
  });

  it("are reported once, on the member that all broken links have in common", () => {
    const toLast = failing(failedProbes("cp-2", timeout));
    const fromLast = failing(failedProbes("cp-0", timeout), failedProbes("cp-1", timeout));
    expect(placesOf(members(toLast, toLast, fromLast))).to.deep.equal(["cp-2 etcd-peer-unreachable"]);
  });

  const harmless: Readonly<Record<string, readonly MemberChange[]>> = {
    "a link that works again": [failing(failedProbes("cp-1", timeout, [20, 25, 30]))],
    "one failed probe": [failing(failedProbes("cp-1", timeout, [2]))],
    "a peer that is slow to respond": [failing(failedProbes("cp-1", "net/http: TLS handshake timeout"))],
    "a peer that has just started": [failing(failedProbes("cp-1", timeout)), { metrics: { uptimeSeconds: 5 } }],
    "a peer that is not running": [failing(failedProbes("cp-1", timeout)), { metrics: { uptimeSeconds: undefined } }],
  };
  for (const [name, changes] of Object.entries(harmless))
    it(`are not reported for ${name}`, () => expect(placesOf(members(...changes))).to.be.empty);

  it("are reported for a link that connects and stalls, if both members count it as inactive", () => {
    const stalled = (peer: string): MemberChange => ({
      metrics: {
        events: failedProbes(peer, "read tcp: i/o timeout"),
        values: { peers: [{ id: memberOf(peer).id, isActive: false, disconnects: 1, sendFailures: 0 }] },
      },
    });
    expect(placesOf(members(stalled("cp-1")))).to.be.empty;
    expect(placesOf(members(stalled("cp-1"), stalled("cp-0")))).to.deep.equal(["cp-0 etcd-peer-unreachable"]);
  });

  it("are reported for a link that never connected, unless the version lists no active peers", () => {
    const failed = (peer: string, third: object): MemberChange => ({
      metrics: {
        events: failedProbes(peer, "EOF"),
        values: { peers: [{ id: memberOf("cp-2").id, disconnects: 0, sendFailures: 0, ...third }] },
      },
    });
    const placesWith = (third: object) => placesOf(members(failed("cp-1", third), failed("cp-0", third)));
    expect([placesWith({ isActive: true }), placesWith({})]).to.deep.equal([["cp-0 etcd-peer-unreachable"], []]);
  });

  it("are not reported for TLS errors from before the member's certificate was renewed", () => {
    const authority = new TestCa("etcd-ca");
    const { certificate: pem } = authority.sign("cp-0", "IP:10.0.0.10");
    authority.close();
    const path = "/etc/kubernetes/pki/etcd/server.crt";
    const { spec, ...rest } = pods.at(-1);
    const containers = [{ ...spec.containers[0], volumeMounts: [{ name: "etc", mountPath: "/etc" }] }];
    const mounted = { ...rest, spec: { containers, volumes: [{ name: "etc", hostPath: { path: "/etc" } }] } };
    const placesAfter = (seconds: number) => {
      const evidence = members(failing(failedProbes("cp-1", "remote error: tls: expired certificate")));
      const files = [{ path, kind: "file", bytes: 1200, changedAtSeconds: nowSeconds - seconds }];
      const certificates = { ...healthy.certificates, certificates: [{ path, pem }] };
      const clues = { ...evidence.clues, files, certificates };
      const places = placesOf({ ...evidence, pods: [...pods.slice(0, -1), mounted], clues });
      return places.filter((place) => place.endsWith("etcd-peer-unreachable")).length;
    };
    expect([1, 60, -3600].map(placesAfter)).to.deep.equal([0, 1, 1]);
  });

  it("are left to a firewall rule that is known to block the port", () => {
    const evidence = members({}, failing(failedProbes("cp-0", timeout)));
    const network = { ...healthy.network, rules: ["-A INPUT -p tcp -m tcp --dport 2380 -j DROP"] };
    const found = find({ ...evidence, ...leaseLost, clues: { ...evidence.clues, network } });
    expect(found.map(({ code }) => code))
      .to.include("port-dropped")
      .and.not.include("etcd-peer-unreachable");
  });

  for (const [error, advice] of [
    ["x509: certificate is valid for 10.0.0.9, not cp-0.lab", /peer certificate that names cp-0\.lab/],
    ["dial tcp: lookup cp-0.lab: no such host", /DNS/],
    ["dial tcp 10.0.0.10:2380: connect: connection refused", /listen-peer-urls/],
  ] as const)
    it(`get their own advice for "${error}"`, () => {
      expect(nextStepOf(members({}, failing(failedProbes("cp-0", error))))).to.match(advice);
    });
});

describe("etcd's elections", () => {
  const events = elections(5, 20, 40, 60, 90);

  it("are not reported while the node works, or while members restart", () => {
    expect(placesOf(members({ metrics: { events } }))).to.be.empty;
    expect(placesOf({ ...members({ metrics: { events } }, { metrics: { uptimeSeconds: 30 } }), ...leaseLost })).to.be
      .empty;
  });

  it("are left to the slow disk that causes them", () => {
    const evidence = members({ metrics: { events } }, { metrics: { events: slowSyncs(6, 1, 7, 13) } });
    expect(placesOf({ ...evidence, ...leaseLost })).to.deep.equal(["cp-1 etcd-disk-slow"]);
  });
});

describe("etcd's alarms", () => {
  it("are reported once for the cluster", () => {
    const etcd = alarm("NOSPACE");
    expect(placesOf(members({ etcd }, { etcd }, { etcd }))).to.deep.equal(["cp-0 etcd-quota-exceeded"]);
  });

  it("are read from the status if the alarm list fails", () => {
    const status = statusOf("cp-0", { errors: ["memberID:255 alarm:CORRUPT "] });
    const [found] = causesIn(members({ etcd: { status, alarms: { kind: "failed", failure: "other", message: "" } } }));
    expect(found).to.include({ code: "etcd-corrupt-alarm", evidence: "the alarm names member ff" });
  });

  it("lead to a larger quota if compaction has freed nothing", () => {
    const status = statusOf("cp-0", { dbSizeBytes: 2 ** 31, dbSizeInUseBytes: 2 ** 31 });
    const hash = { kind: "seen", value: { hash: "1", revision: 1000, compactRevision: 1000 } } as const;
    expect(nextStepOf(members({ etcd: { ...alarm("NOSPACE"), status, hash } })))
      .to.match(/^live data fills the database: raise quota-backend-bytes to 4294967296/)
      .and.not.contain("defrag");
  });

  it("lead to disarming CORRUPT only if every member has the same hash", () => {
    const etcd = alarm("CORRUPT");
    expect(nextStepOf(members({ etcd }))).to.contain("e alarm disarm");
    expect(nextStepOf(members({ etcd }, { etcd: { hash: { kind: "not-requested" } } }))).to.not.contain("alarm disarm");
  });
});

describe("etcd's authentication", () => {
  const denied = (message: string) => ({ kind: "failed", failure: "denied", message }) as const;

  it("is not blamed for a key file that cannot be read", () => {
    expect(placesOf(members({ etcd: { read: denied("open client.key: permission denied") } }))).to.be.empty;
  });

  it("leads to a user for the client certificate, with its name quoted", () => {
    const authority = new TestCa("etcd-ca");
    const { certificate: pem } = authority.sign("health check", "IP:10.0.0.10");
    authority.close();
    const certificates = [{ role: "client" as const, path: "/c.crt", state: "readable" as const, names: [], pem }];
    const evidence = members({ etcd: { read: denied("etcdserver: user name not found"), certificates } });
    expect(nextStepOf(evidence)).to.contain("user grant-role 'health check' root");
  });
});

describe("a restored etcd member", () => {
  const metrics = { restoredAtSeconds: nowSeconds };
  const inNewCluster = (node: string) => ({ etcd: { status: statusOf(node, { clusterId: id(7) }) }, metrics });

  it("is not reported if the whole cluster or its majority was restored", () => {
    expect(placesOf(members({ metrics }, { metrics }, { metrics }))).to.be.empty;
    expect(placesOf(members(inNewCluster("cp-0"), inNewCluster("cp-1")))).to.be.empty;
  });

  it("is not reported during a restore that has stopped the other members", () => {
    const [second, third] = ["cp-1", "cp-2"].map((node) => ({ etcd: stopped(voterEtcd(cluster, node)) }));
    expect(placesOf(members(inNewCluster("cp-0"), second ?? {}, third ?? {}))).to.be.empty;
  });

  it("is told from damaged data when it exits with a short log", () => {
    const etcd = { ...looping(voterEtcd(cluster, "cp-0")), logTail: ["panic: tocommit(310) is out of range"] };
    expect(placesOf(members({ etcd, metrics }))).to.deep.equal(["cp-0 etcd-restored-alone"]);
    expect(placesOf(members({ etcd }))).to.deep.equal(["cp-0 etcd-data-damaged"]);
  });
});

describe("etcd's versions", () => {
  const running = (...versions: readonly string[]) =>
    members(...versions.map((version, index) => ({ etcd: { status: statusOf(`cp-${index}`, { version }) } })));

  it("are not reported during an upgrade by one minor version", () => {
    expect(placesOf(running("3.6.5", "3.5.21", "3.5.21"))).to.be.empty;
  });

  it("are reported on the member that is two minor versions from the others", () => {
    expect(placesOf(running("3.5.21", "3.7.0", "3.5.21"))).to.deep.equal(["cp-1 etcd-version-mismatch"]);
    expect(placesOf(running("3.5.21", "3.7.0", "3.7.0"))).to.deep.equal(["cp-0 etcd-version-mismatch"]);
  });

  for (const [line, advice] of [
    [
      "cluster cannot be downgraded (current version: 3.3.25 is lower than determined cluster version: 3.4).",
      /etcd 3\.4/,
    ],
    ['{"level":"fatal","msg":"discovery failed","error":"version \\"3.7.0\\" is not supported"}', /etcd 3\.7/],
    ['{"level":"fatal","msg":"discovery failed","error":"incompatible with current running cluster"}', /set the image/],
    ['{"level":"error","msg":"illegal v2store content"}', /etcdutl check v2store/],
  ] as const)
    it(`are blamed for ${line}`, () => expect(nextStepOf(exitsWith(line))).to.match(advice));
});

describe("etcd's damaged data", () => {
  const crashing = looping(voterEtcd(membership(["cp-0"]), "cp-0"));
  const alone = (fields: object): NodeEvidence => ({ pods, change: { etcd: seen({ ...crashing, ...fields }) } });

  for (const line of [
    "panic: assertion failed: Page expected to be: 21, but self identifies as 0",
    "panic: bolt.DB.meta(): invalid meta pages",
    "panic: pgid (4096) above high water mark (300)",
    "panic: crashed in bbolt: (*Cursor).search(0xc000, {0x0, 0x0})",
    "panic: 8e9e05c52164694d state.commit 900 is out of range [100, 800]",
    '{"level":"fatal","msg":"discovery failed","error":"proto:\u00a0cannot parse invalid wire-format data"}',
    '{"level":"fatal","msg":"range failed to find revision pair"}',
  ])
    it(`is recognized by ${line}`, () => {
      expect(placesOf(alone({ logTail: [line] }))).to.deep.equal(["cp-0 etcd-data-damaged"]);
    });

  it("is recognized by the probe's own check if the log has only a stack trace", () => {
    const data = { ...crashing.data, damage: "panic: freepages: failed to get all reachable pages" };
    expect(causesIn(alone({ logTail: [], data }))[0]?.cause).to.contain("freepages");
  });

  it("is recognized by a critical journal entry whose text does not look like an error", () => {
    const evidence = { ...alone({ logTail: [] }), clues: { metrics: { exitError: "walpb: crc mismatch" } } };
    expect(placesOf(evidence)).to.deep.equal(["cp-0 etcd-data-damaged"]);
  });

  it("is blamed for a crash only if the write-ahead log has no header", () => {
    const logTail = ["panic: runtime error: invalid memory address or nil pointer dereference"];
    expect(placesOf(alone({ logTail }))).to.be.empty;
    const data = { ...crashing.data, identity: undefined, logDamage: "no valid header" };
    expect(causesIn(alone({ logTail, data }))[0]?.cause).to.contain("header");
  });

  it("leads to a restore, and to no deletion, if there is no other member", () => {
    const loggedMembers = [memberOf("cp-0")];
    expect(nextStepOf(alone({ loggedMembers }))).to.match(/quorate salvage.*restore a backup.*delete nothing/);
    expect(nextStepOf(alone({ loggedMembers: cluster.members }))).to.match(/^replace the member/);
  });

  it("explains the lost quorum only if there is no other member", () => {
    const quorumLost = fault("etcd-quorum-lost", "cp-0", "no quorum", { about: "quorum" });
    const kindsWith = (loggedMembers: typeof cluster.members) => {
      const etcd = seen({ ...crashing, loggedMembers: [...loggedMembers] });
      const node = observed("cp-0", pods, { etcd, clues: withDiagnostics() });
      return findCauses([node], [quorumLost], directory).map(({ kind }) => kind);
    };
    expect(kindsWith([memberOf("cp-0")])).to.deep.equal(["etcd-data-damaged"]);
    expect(kindsWith(cluster.members)).to.deep.equal(["etcd-quorum-lost", "etcd-data-damaged"]);
  });

  it("is not reported for the error of an earlier start", () => {
    expect(placesOf(alone({ logTail: [...crashing.logTail, "panic: something else"] }))).to.be.empty;
    expect(placesOf(alone({ service: { ...crashing.service, state: "stopped" } }))).to.be.empty;
  });

  it("is not reported if the disk refuses the read", () => {
    const clues = unit("etcd", "failed to open WAL: input/output error");
    expect(placesOf({ clues })).to.be.empty;
  });
});

describe("a member that the cluster rejects", () => {
  const clues = unit("etcd", "error validating peerURLs: member count is unequal", "logged");

  it("is reported from its job's log while it is down", () => {
    expect(placesOf({ ...members({ etcd: stopped(voterEtcd(cluster, "cp-0")) }), clues })).to.deep.equal([
      "cp-0 etcd-member-removed",
    ]);
  });

  it("is not reported once it has joined again", () => {
    expect(placesOf({ ...members(), clues })).to.be.empty;
  });
});
