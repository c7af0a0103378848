// Tests incomplete observations. A partly observed voter is reported, and does not count toward a destructive step.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { type EtcdAnswer, type EtcdObservation, isStartable } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import { expectWording } from "../../wording";
import { lateMember } from "../probe/late-member";
import {
  type Change,
  change,
  declare,
  fields,
  healthyViews,
  looping,
  membership,
  nodeNames,
  planInput,
  status,
  stopped,
  wipedRunning,
} from "./builders";

const parts = ["data", "alarms", "read", "keyCount", "hash", "service", "definition"] as const;
/** The probe section for this part timed out. */
const lose =
  (part: (typeof parts)[number]): Change =>
  (etcd) => ({ ...etcd, [part]: lateMember[part], timedOut: [part === "keyCount" ? "keys" : part] });
const corrupt = fields({ hash: { kind: "seen", value: { hash: "666", revision: 1000, compactRevision: 900 } } });

const viewsOf = (count: number) => healthyViews(membership(nodeNames(count)), nodeNames(count));

function plan(views: readonly EtcdNodeView[], repairSeveral = false) {
  return planEtcd(planInput(declare(views.length), views, { consents: severalDown(repairSeveral) }));
}

const isDestructive = (kind: string) => ["etcdStopMember", "etcdRemoveMember", "etcdArchiveData"].includes(kind);

it("planEtcd does not quarantine a voter that was only queried earlier than its peers while clients write", () => {
  const names = nodeNames(3);
  const cluster = membership(names, { revision: 20_000 });
  const views = healthyViews(cluster, names);
  const newest = views[0]?.kind === "observed" ? views[0].etcd.status : undefined;
  const raftIndex = newest?.kind === "seen" ? newest.value.raftIndex : 0;
  const conditionOf = (...fields: readonly Change[]) =>
    plan(change(views, "cp-2", ...fields)).assessment.members[2]?.state;
  expect(conditionOf(status({ revision: 12_000, raftIndex: raftIndex - 8000 }))).to.equal("voting");
  // The raft log is complete, but the store is missing its writes.
  expect(conditionOf(status({ revision: 12_000 }))).to.equal("behind");
});

it("planEtcd waits for a wiped voter that has exited between its response and the look at its files", () => {
  const exited: Change = (etcd) => ({ ...etcd, data: { ...etcd.data, state: "empty" } });
  const views = change(viewsOf(3), "cp-0", exited);
  expect(plan(views).assessment.clusterState.kind).not.to.equal("healthy");
  for (const each of [views, change(views, "cp-2", status({ revision: 1 }), corrupt)]) {
    const [first] = plan(each, true).steps;
    expect(`${first.node} ${first.kind}`).to.match(/^cp-0 .*wait/i);
  }
});

for (const part of parts) {
  describe(`planEtcd when a voter's ${part} section times out`, () => {
    it("does not report a healthy cluster, and names the missing section", () => {
      const { assessment, steps, blockers, drifts } = plan(change(viewsOf(3), "cp-0", lose(part)));
      expect(assessment.clusterState.kind).to.equal("timed-out");
      expect(assessment.members[0]?.state).to.equal("half-seen");
      expect(steps).to.deep.equal([]);
      expect(drifts).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => [reason, where])).to.deep.equal([["etcd-timeout", "cp-0"]]);
      expectWording(blockers[0]?.message);
    });

    it("removes no other voter of three, even with consent", () => {
      const views = change(change(viewsOf(3), "cp-0", lose(part)), "cp-2", status({ revision: 1 }), corrupt);
      for (const several of [false, true])
        expect(plan(views, several).steps.filter(({ kind }) => isDestructive(kind))).to.deep.equal([]);
    });

    it("removes a corrupt voter of five only with consent, because three others are known to vote [guard: replace-while-several-down]", () => {
      const views = change(change(viewsOf(5), "cp-0", lose(part)), "cp-4", corrupt);
      const removed = plan(views, true).steps.filter(({ kind }) => kind === "etcdRemoveMember");
      expect(removed).to.have.length(1);
      expect(plan(views).steps).to.deep.equal([]);
    });

    it("starts a member that is only stopped", () => {
      const { steps } = plan(change(change(viewsOf(3), "cp-0", lose(part)), "cp-2", stopped));
      expect(steps.map(({ kind, node }) => `${kind} ${node}`)).to.deep.equal([
        "etcdStartMember cp-2",
        "etcdWaitForMember cp-2",
      ]);
    });
  });
}

describe("planEtcd when a member's data section times out", () => {
  it("stops no other member, because this member may be running on deleted files", () => {
    const views = change(change(viewsOf(3), "cp-0", wipedRunning, lose("data")), "cp-2", corrupt);
    expect(plan(views, true).steps.filter(({ kind }) => isDestructive(kind))).to.deep.equal([]);
  });

  it("replaces no member based only on the endpoint's response", () => {
    for (const response of [corrupt, status({ revision: 1 }), status({ clusterId: membership(["cp-7"]).clusterId })]) {
      const { steps, assessment } = plan(change(viewsOf(5), "cp-2", response, lose("data")));
      expect(steps, assessment.clusterState.summary).to.deep.equal([]);
      expect(assessment.members[2]?.state).to.not.equal("voting");
    }
  });
});

describe("planEtcd with a partly observed member that is down", () => {
  const isChange = ({ kind }: { readonly kind: string }) => !kind.startsWith("etcdWait");

  it("does not replace it if its certificates may be the cause", () => {
    const views = change(viewsOf(3), "cp-2", looping);
    expect(plan(views).steps.filter(({ kind }) => isDestructive(kind))).to.not.deep.equal([]);
    const { steps, assessment } = plan(change(views, "cp-2", fields({ unseen: ["certificates"] })));
    expect(steps.filter(isChange)).to.deep.equal([]);
    expect(assessment.members[2]?.state).to.equal("unknown");
  });

  it("does not start it if its service may be running", () => {
    const { steps, assessment } = plan(change(viewsOf(3), "cp-2", stopped, lose("service")));
    expect(steps.filter(isChange)).to.deep.equal([]);
    expect(assessment.members[2]?.state).to.equal("timed-out");
  });
});

describe("a store that refuses reads because it is corrupt", () => {
  it("counts as fully observed", () => {
    const failed: EtcdAnswer<never> = { kind: "failed", failure: "corrupt", message: "etcdserver: corrupt cluster" };
    const refusing = (etcd: EtcdObservation) => ({ ...etcd, keyCount: failed, read: failed });
    expect(plan(change(viewsOf(3), "cp-0", refusing)).assessment.members[0]?.state).to.equal("voting");
  });
});

describe("a definition that could not be read", () => {
  it("is assumed to be able to start the member", () => {
    expect(isStartable(lateMember.definition)).to.equal(true);
  });
});
