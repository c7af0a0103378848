// Tests plans for a declared member that is listed at another address. It may have been moved manually and be healthy.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdMember } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  id,
  leaderless,
  looping,
  memberOf,
  membership,
  nodeNames,
  planInput,
  silent,
  stopped,
  wiped,
} from "./builders";

const moved = (node: string, own = memberOf(node).id) =>
  memberOf(node, { id: own, peerUrls: [`https://new-${node}.lab:2380`], clientUrls: [`https://new-${node}.lab:2379`] });

const plan = (count: number, views: readonly EtcdNodeView[], repairSeveral = false) =>
  planEtcd(planInput(declare(count), views, { consents: severalDown(repairSeveral) }));

/** Plans for three members, with cp-2 listed at a new address. `changes` apply to its declared node. */
function planMoved(own: ReturnType<typeof id>, ...changes: readonly Change[]) {
  const members = [memberOf("cp-0"), memberOf("cp-1"), moved("cp-2", own)];
  const cluster = membership(nodeNames(3), { members });
  const isOurs = data({ identity: { clusterId: cluster.clusterId, memberId: own } });
  return plan(3, change(healthyViews(cluster, nodeNames(3)), "cp-2", isOurs, ...changes));
}

describe("planEtcd for a member that is listed at another address", () => {
  const same = memberOf("cp-2").id;
  const former = data({ identity: { clusterId: membership(nodeNames(3)).clusterId, memberId: id(0x222) } });
  const cases: readonly (readonly [string, ReturnType<typeof id>, readonly Change[], RegExp])[] = [
    ["has no data", id(0x999), [wiped], /etcdctl member remove 999`/],
    ["has the data of its former member", id(0x999), [stopped, former], /etcdctl member remove 999`/],
    ["fails at every start", id(0x999), [looping, former], /etcdctl member remove 999`/],
    ["has a copy with the same ID", same, [stopped], /formerPeerUrl: https:..new-cp-2[.]lab:2380\b/],
    ["runs a copy without a leader", same, [leaderless], /formerPeerUrl: /],
  ];
  for (const [title, own, changes, next] of cases)
    it(`changes nothing and offers both options when the declared node ${title}`, () => {
      const { steps, blockers } = planMoved(own, ...changes);
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-member-moved cp-2"]);
      expect(blockers[0]?.nextStep.toString()).to.match(next).and.to.contain("https://new-cp-2.lab:2380");
      expectWording(blockers[0]?.nextStep);
    });

  it("corrects the address if the member runs on the declared node and follows the leader", () => {
    const { steps, blockers } = planMoved(same);
    expect(blockers).to.deep.equal([]);
    expect(steps.map(({ kind }) => kind)).to.deep.equal(["etcdUpdatePeerUrl"]);
  });

  it("removes no healthy voter when two of five have moved, even with consent", () => {
    const members = [...nodeNames(3).map((node) => memberOf(node)), moved("cp-3", id(0x93)), moved("cp-4", id(0x94))];
    const views = healthyViews(membership(nodeNames(5), { members }), nodeNames(5));
    const { steps, blockers } = plan(5, change(change(views, "cp-3", wiped), "cp-4", wiped), true);
    expect(steps).to.deep.equal([]);
    expect(new Set(blockers.map(({ reason }) => reason))).to.deep.equal(new Set(["etcd-member-moved"]));
  });
});

describe("planEtcd without quorum, with a stale copy that a moved member left behind", () => {
  const members = [memberOf("cp-0"), memberOf("cp-1"), moved("cp-2")];
  const cluster = membership(nodeNames(3), { members, version: "3.4.35" });
  const own = data({ identity: { clusterId: cluster.clusterId, memberId: memberOf("cp-2").id } });
  const down = nodeNames(3).reduce(
    (views, node) => change(views, node, stopped, ...(node === "cp-2" ? [own] : [])),
    healthyViews(cluster, nodeNames(3)),
  );
  const logged = fields({ loggedMembers: members.map(({ id, peerUrls }) => ({ id, peerUrls })) });
  const [first] = healthyViews(cluster, ["cp-0"]);
  if (first?.kind !== "observed") throw new Error("cp-0 is observed");
  const leaderlessWithList = { ...leaderless(first.etcd), members: first.etcd.members };
  const pod = { apiVersion: "v1", kind: "Pod", spec: { containers: [{ name: "etcd", command: ["etcd"] }] } };
  const pods = Object.fromEntries(nodeNames(3).map((node) => [node, pod]));
  const cases: readonly (readonly [string, readonly EtcdNodeView[]])[] = [
    ["a running peer lists it", change(down, "cp-0", () => leaderlessWithList)],
    ["a stopped peer's log lists it", change(down, "cp-0", logged)],
  ];
  for (const [title, views] of cases)
    for (const runner of ["systemd", "static-pod", "monit"] as const)
      it(`starts the others and pauses the copy when ${title} elsewhere (${runner})`, () => {
        const { steps, blockers, pauses } = planEtcd(planInput(declare(3, runner), views, { pods }));
        expect(steps.filter(({ kind, node }) => kind === "etcdStartMember" && node === "cp-2")).to.deep.equal([]);
        expect(steps.map(({ node }) => node)).to.contain("cp-1");
        expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(["etcd-member-moved cp-2"]);
        expect(pauses["cp-2"]?.kind).to.equal("etcdPauseMember");
      });

  for (const runner of ["systemd", "static-pod", "monit"] as const)
    it(`starts no member while reading one member list times out (${runner})`, () => {
      const late = change(down, "cp-0", fields({ unseen: ["members"] }));
      const { steps, blockers, pauses } = planEtcd(planInput(declare(3, runner), late, { pods }));
      expect(steps.filter(({ kind }) => kind === "etcdStartMember")).to.deep.equal([]);
      expect(blockers.map(({ reason, where }) => `${reason} ${where}`)).to.deep.equal(
        nodeNames(3).map((node) => `etcd-member-unknown ${node}`),
      );
      expect(blockers[0]?.nextStep.toString()).to.contain("cp-0");
      expectWording(blockers[0]?.nextStep);
      expect(pauses["cp-2"]?.kind).to.equal("etcdPauseMember");
    });
});

describe("planEtcd without quorum, for a member whose address was corrected while another was off", () => {
  const off = [memberOf("cp-0"), moved("cp-1"), memberOf("cp-2")];
  const logged = (members: readonly EtcdMember[], revision: number): readonly Change[] => [
    stopped,
    fields({ loggedMembers: members.map(({ id, peerUrls }) => ({ id, peerUrls })) }),
    data({ offline: { revision, totalKeys: 5 } }),
  ];
  const planAt = (revision: number) => {
    const wipedFirst = change(healthyViews(membership(nodeNames(3)), nodeNames(3)), "cp-0", wiped);
    const second = change(wipedFirst, "cp-1", ...logged(membership(nodeNames(3)).members, revision));
    return plan(3, change(second, "cp-2", ...logged(off, 500)));
  };

  it("starts it if a clearly newer log lists it at the declared address", () => {
    const { steps, pauses } = planAt(50_000);
    expect(steps.filter(({ kind }) => kind === "etcdStartMember").map(({ node }) => node)).to.deep.equal([
      "cp-1",
      "cp-2",
    ]);
    expect(pauses["cp-1"]).to.equal(undefined);
  });

  it("starts nothing when either log may be the newer one", () => {
    expect(planAt(10_500).steps).to.deep.equal([]);
  });
});

describe("planEtcd with quorum, for a stale copy that cannot be queried", () => {
  for (const [title, why] of [
    ["its certificates are refused", silent("certificate", "x509: certificate has expired")],
    ["its node has no etcdctl", silent("tool-missing", "etcdctl: not found")],
  ] as const)
    it(`pauses it when ${title}`, () => {
      const { steps, pauses } = planMoved(memberOf("cp-2").id, stopped, why);
      expect(steps).to.deep.equal([]);
      expect(pauses["cp-2"]?.kind).to.equal("etcdPauseMember");
    });
});
