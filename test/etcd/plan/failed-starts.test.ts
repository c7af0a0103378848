// A member that keeps crashing is replaced only if its data is the cause.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { testConsents } from "../../consents";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  declare,
  fields,
  healthyViews,
  leaderless,
  looping,
  membership,
  nodeNames,
  planInput,
  service,
} from "./builders";

const names = nodeNames(3);
const views = healthyViews(membership(names), names);

/** The member exits with this log, and its service manager keeps restarting it. */
const exits =
  (...logTail: string[]): Change =>
  (etcd) =>
    service({ state: "starting" })(fields({ logTail })(looping(etcd)));

const plan = (failure: Change, accept: readonly string[] = []) =>
  planEtcd(planInput(declare(3, "systemd"), change(views, "cp-2", failure), { consents: testConsents({ accept }) }));
const kinds = ({ steps }: ReturnType<typeof plan>) => steps.map(({ kind }) => kind);

const invalidSetting =
  '{"level":"warn","msg":"failed to verify flags","error":"--election-timeout[1000ms] should be at least as 5 times as --heartbeat-interval[500ms]"}';
const damagedLog = '{"level":"fatal","msg":"failed to read WAL, cannot be repaired","error":"walpb: crc mismatch"}';

/** Logs, keyed by the text that the blocker must quote. */
const refused: Readonly<Record<string, readonly string[]>> = {
  "--heartbeat-interval[500ms]": [invalidSetting],
  "error verifying flags": [
    "2024-01-01 10:00:00.000000 E | etcdmain: error verifying flags, unknown auto-compaction-mode",
  ],
  "address already in use": [
    '{"level":"fatal","msg":"discovery failed","error":"listen tcp :2380: bind: address already in use"}',
  ],
  "peer.key": [
    '{"level":"fatal","msg":"discovery failed","error":"open /etc/etcd/peer.key: no such file or directory"}',
  ],
  "permission denied": [
    '{"level":"panic","msg":"failed to open database","error":"open /var/lib/etcd/member/snap/db: permission denied"}',
  ],
  "invalid downgrade": [
    '{"level":"panic","msg":"invalid downgrade; server version is lower than determined cluster version"}',
  ],
  "OOM killer": ["etcd.service: A process of this unit has been killed by the OOM killer."],
  "an unknown cause": [damagedLog, '{"level":"fatal","msg":"an unknown cause"}'],
  "failed to verify flags": [damagedLog, invalidSetting],
};

const replaced: Readonly<Record<string, readonly string[]>> = {
  "a damaged log, after an earlier invalid setting": [invalidSetting, damagedLog],
  "a zeroed page": ["panic: freepages: failed to get all reachable pages (page 5: invalid type: unknown<00>)"],
  "a lost log": ["panic: tocommit(8) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?"],
  "a second panic during shutdown": [
    "panic: recovering backend from snapshot error: failed to find database snapshot file (snap: snapshot file doesn't exist)",
    "\tpanic: runtime error: invalid memory address or nil pointer dereference",
  ],
  "a crash inside bbolt": [
    "panic: runtime error: index out of range [0] with length 0",
    "panic: crashed in bbolt: (*Cursor).search(",
  ],
};

describe("planEtcd for a member that keeps crashing", () => {
  function expectRefused(log: readonly string[]): string | undefined {
    const { steps, blockers } = plan(exits(...log));
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-start-failed"]);
    expectWording(blockers[0]?.message);
    return blockers[0]?.message;
  }

  for (const [quoted, log] of Object.entries(refused))
    it(`changes nothing and reports "${quoted}"`, () => expect(expectRefused(log)).to.contain(quoted));

  it("changes nothing if the log is empty", () => void expectRefused([]));

  for (const [cause, log] of Object.entries(replaced))
    it(`replaces it after ${cause}`, () => expect(kinds(plan(exits(...log)))).to.include("etcdRemoveMember"));

  it("replaces it with consent, but never replaces a healthy member", () => {
    const [{ risks, nextActions }] = plan(exits()).blockers;
    const accept = risks.map(({ id }) => id);
    expect(nextActions[1]).to.deep.equal({ kind: "accept", ids: accept });
    expect(kinds(plan(exits(), accept))).to.include("etcdRemoveMember");
    expect(kinds(plan((etcd) => etcd, accept))).to.deep.equal([]);
  });

  it("replaces it once the printed risk is accepted", () => {
    const consents = testConsents({ accept: plan(exits()).blockers[0]?.risks?.map(({ id }) => id) });
    const accepted = planEtcd(planInput(declare(3, "systemd"), change(views, "cp-2", exits()), { consents }));
    expect(kinds(accepted)).to.include("etcdRemoveMember");
    expect(consents.accepted.map(({ kind }) => kind)).to.deep.equal(["replace-member"]);
  });

  it("reports a known cause between two restarts by monit, which does not count restarts", () => {
    const { steps, blockers } = plan((etcd) =>
      service({ state: "stopped", restarts: 0, isRestarting: true })(exits(invalidSetting)(etcd)),
    );
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-start-failed"]);
  });

  it("starts it again when its service manager has given up", () => {
    const { steps } = plan((etcd) => service({ state: "failed" })(exits(invalidSetting)(etcd)));
    expect(steps.map(({ kind, node, isRetry }) => [kind, node, isRetry])).to.deep.equal([
      ["etcdStartMember", "cp-2", true],
    ]);
  });

  it("neither advises nor runs a restore if fixing two members would restore quorum", () => {
    const failing = ["cp-1", "cp-2"].reduce(
      (all, node) => change(all, node, exits(invalidSetting)),
      change(views, "cp-0", leaderless),
    );
    for (const declared of [{}, { restore: { name: "restore-1", source: { kind: "survivor", node: "cp-0" } } }]) {
      const { steps, blockers } = planEtcd(planInput(declare(3, "systemd", declared), failing));
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["etcd-start-failed", "etcd-start-failed"]);
    }
  });
});

describe("the only member, whose database is older than its log", () => {
  it("is advised to be restored with that log first", () => {
    const crashes = exits("panic: failed to recover v3 backend from snapshot");
    const own = change(healthyViews(membership(["cp-0"]), ["cp-0"]), "cp-0", crashes);
    const [{ nextStep }] = planEtcd(planInput(declare(1, "systemd"), own)).blockers;
    expect(nextStep.toString()).to.match(/^run `quorate restore --data-dir '?cp-0:\/var\/lib\/etcd/);
  });
});
