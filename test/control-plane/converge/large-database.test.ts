// The timeouts and intervals of a repair follow the size of etcd's database, also while no member responds.

import { expect } from "chai";
import { databaseBytesIn, Freshness } from "../../../src/control-plane/converge/freshness";
import { ProbeRetries } from "../../../src/control-plane/converge/probe-retries";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import type { Clock } from "../../../src/core/clock";
import { stepTimeoutSeconds } from "../../../src/etcd/database-size";
import { answered, type EtcdObservation } from "../../../src/etcd/observation";
import { controlPlane, observed, seen } from "../../builders";
import { declare, membership, nodeNames, stopped, voterEtcd, wiped } from "../../etcd/plan/builders";

const nodes = nodeNames(3);
const largeBytes = 8e9;

/** Plans a cluster whose databases have this size. `change` breaks its members. */
function clusterOf(bytes: number, change = (etcd: EtcdObservation, _node: string) => etcd) {
  const observations = nodes.map((node) => {
    const voter = voterEtcd(membership(nodes), node);
    const status = seen({ ...(answered(voter.status) ?? expect.fail()), dbSizeBytes: bytes, dbQuotaBytes: 2 * bytes });
    const snapshots = seen({ ...(answered(voter.snapshots) ?? expect.fail()), freeBytes: 1e11 });
    const data = { ...voter.data, databaseBytes: bytes, freeBytes: 1e11 };
    return observed(node, [], { etcd: seen(change({ ...voter, status, snapshots, data }, node)) });
  });
  const declared = { ...controlPlane(nodes, []), etcd: declare(3, "systemd") };
  return { observations, plan: planOnce({ controlPlane: declared, observations, history: noHistory }) };
}

describe("a repair with a database of 8 GB", () => {
  let nowMs: number;
  const clock: Clock = { nowMs: () => nowMs, sleep: () => Promise.resolve() };
  beforeEach(() => {
    nowMs = 0;
  });

  it("allows the snapshot, the wait for the learner and its promotion more than an hour each", () => {
    const { plan } = clusterOf(largeBytes, (etcd, node) => (node === "cp-2" ? stopped(wiped(etcd)) : etcd));
    const long = plan.steps.filter(
      (step) => ("timeoutSeconds" in step ? step.timeoutSeconds : stepTimeoutSeconds(step)) > 3600,
    );
    expect(long.map(({ kind }) => kind)).to.deep.equal(["etcdSaveSnapshot", "etcdWaitForMember", "etcdPromoteMember"]);
  });

  it("takes the size from the files if all members are stopped", () => {
    const waits = clusterOf(largeBytes, stopped).plan.steps.filter((step) => step.kind === "etcdWaitForMember");
    expect([...new Set(waits.map(({ timeoutSeconds }) => timeoutSeconds))]).to.deep.equal([4300]);
  });

  it("keeps waiting for a started member that times out while it opens the database", () => {
    const { observations, plan } = clusterOf(largeBytes, stopped);
    const timedOut = { reason: "etcd-timeout", where: "cp-0", message: "timed out", nextStep: "wait" } as const;
    const retries = new ProbeRetries(10, clock);
    retries.noteDatabase(databaseBytesIn(observations));
    retries.noteMemberStart("cp-0");
    const waitedAt = (seconds: number) => {
      nowMs = seconds * 1000;
      return retries.awaitStart({ ...plan, blockers: [timedOut] })?.waitedSeconds;
    };
    expect([900, 4301].map(waitedAt)).to.deep.equal([900, undefined]);
  });

  it("does not hash the members once a minute, as it does with a small one", async () => {
    const hashAfter = async (bytes: number, seconds: number) => {
      const { observations, plan } = clusterOf(bytes);
      const freshness = new Freshness(clock, true);
      freshness.notePlan(plan, await freshness.observe(async () => observations));
      nowMs += seconds * 1000;
      let request: string | undefined;
      await freshness.observe(async (sections) => {
        request = sections["etcd-hash"];
        return observations;
      });
      return request;
    };
    expect([await hashAfter(1e7, 61), await hashAfter(largeBytes, 3600)]).to.deep.equal(["read", "read"]);
    expect(await hashAfter(largeBytes, 600)).to.equal("not-requested");
  });
});
