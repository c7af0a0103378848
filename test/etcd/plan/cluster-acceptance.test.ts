// Tests when a serving cluster is accepted as the real cluster, based on the recorded state and the accept settings.

import { expect } from "chai";
import type { EtcdHistory, EtcdNodeView } from "../../../src/etcd/assessment";
import { bootstrapClusterId, bootstrapMemberId } from "../../../src/etcd/cluster-id";
import { assessEtcd } from "../../../src/etcd/plan/assess";
import { expectWording } from "../../wording";
import {
  type Change,
  change,
  data,
  declare,
  fields,
  healthyViews,
  id,
  kept,
  memberOf,
  membership,
  nodeNames,
  noHistory,
  observed,
  peerUrl,
  status,
  stopped,
  voterEtcd,
  wiped,
} from "./builders";

const source = { kind: "survivor", node: "cp-0" };
const restore = { name: "night-one", source };
const restoreToken = "quorate-night-one";
const rebuiltId = bootstrapClusterId([peerUrl("cp-0")], restoreToken);
const rebuilt = membership(["cp-0"], {
  clusterId: rebuiltId,
  members: [memberOf("cp-0", { id: bootstrapMemberId(peerUrl("cp-0"), restoreToken) })],
  revision: 950,
});
const blank = nodeNames(3).reduce(
  (views, node) => change(views, node, wiped),
  healthyViews(membership(nodeNames(3)), nodeNames(3)),
);
const rebuiltViews = (...changes: readonly Change[]): readonly EtcdNodeView[] =>
  blank.map((view) =>
    view.node === "cp-0"
      ? observed(
          "cp-0",
          changes.reduce((etcd, make) => make(etcd), voterEtcd(rebuilt, "cp-0")),
        )
      : view,
  );
const saved = (revision: number): Change =>
  fields({
    snapshots: kept({
      path: "/var/lib/quorate/snapshots/restore-night-one.db",
      bytes: 1,
      takenAtSeconds: 0,
      sha256: "a".repeat(64),
      isVerified: true,
      revision,
      totalKeys: 1,
    }),
  });
const at = (revision: number) => status({ revision });
const recorded = (lastRevision: number, more: Partial<EtcdHistory> = {}): EtcdHistory => ({
  ...noHistory,
  lastRevision,
  ...more,
});

interface Case {
  readonly title: string;
  readonly views: readonly EtcdNodeView[];
  readonly history?: EtcdHistory;
  readonly declaration: object;
  readonly size: number;
  readonly isFound: boolean;
}

const alone = (revision: number) => change(healthyViews(membership(["cp-0"]), ["cp-0"]), "cp-0", at(revision));
const two = membership(["cp-0", "cp-1"], { revision: 1000 });
const twoOfFour = (others: Change): readonly EtcdNodeView[] =>
  ["cp-2", "cp-3"].reduce<readonly EtcdNodeView[]>(
    (views, node) => change(views, node, others),
    healthyViews(membership(nodeNames(4)), nodeNames(4)).map((view) =>
      two.members.some(({ name }) => name === view.node) ? observed(view.node, voterEtcd(two, view.node)) : view,
    ),
  );
const damaged: Change = (etcd) => {
  const { identity: _gone, ...rest } = stopped(etcd).data;
  return { ...stopped(etcd), data: { ...rest, state: "incomplete" } };
};

const byHand = healthyViews(membership(nodeNames(3), { clusterId: id(88), revision: 900 }), nodeNames(3));

const cases: readonly Case[] = [
  {
    title:
      "a cluster with a new ID that is ahead of the recorded revision, with no consent [guard: trust-foreign-cluster]",
    views: byHand,
    history: recorded(800, { lastClusterId: id(77) }),
    declaration: {},
    size: 3,
    isFound: false,
  },
  ...[true, false].map((isFound) => ({
    title: `a restored cluster ${isFound ? "at" : "below"} its recorded revision`,
    views: rebuiltViews(),
    history: recorded(isFound ? 950 : 951, { lastClusterId: rebuiltId }),
    declaration: { restore },
    size: 3,
    isFound,
  })),
  {
    title: "a restored cluster below the recorded revision of the cluster that it replaced",
    views: rebuiltViews(),
    history: recorded(2000, { lastClusterId: id(77) }),
    declaration: { restore },
    size: 3,
    isFound: true,
  },
  {
    title: "a restored cluster that has not been recorded yet",
    views: rebuiltViews(),
    history: recorded(2000),
    declaration: { restore },
    size: 3,
    isFound: true,
  },
  ...[true, false].map((isFound) => ({
    title: `a restored cluster ${isFound ? "at" : "below"} the revision of the survivor's snapshot on its node`,
    views: rebuiltViews(saved(isFound ? 950 : 951)),
    declaration: { restore },
    size: 3,
    isFound,
  })),
  {
    title: "a restored cluster while another node has an earlier restore's snapshot with the same name",
    views: change(rebuiltViews(saved(950)), "cp-1", saved(2000)),
    declaration: { restore },
    size: 3,
    isFound: true,
  },
  {
    title: "an empty store with the IDs of a restore from a survivor",
    views: rebuiltViews(at(1)),
    declaration: { restore },
    size: 3,
    isFound: false,
  },
  {
    title: "a restored cluster with a stopped member that has newer data [guard: trust-restored-cluster-behind-member]",
    views: change(
      rebuiltViews(),
      "cp-1",
      data({
        state: "present",
        identity: { clusterId: rebuiltId, memberId: id(8) },
        offline: { revision: 960, totalKeys: 9 },
      }),
    ),
    declaration: { restore },
    size: 3,
    isFound: false,
  },
  {
    title: "a cluster with a stopped member that has newer data [guard: trust-cluster-behind-member]",
    views: change(byHand, "cp-2", stopped, data({ offline: { revision: 5000, totalKeys: 9 } })),
    declaration: {},
    size: 3,
    isFound: false,
  },
  {
    title: "a single member below the recorded revision [guard: trust-lower-revision]",
    views: alone(40),
    history: recorded(1000),
    declaration: {},
    size: 1,
    isFound: false,
  },
  {
    title: "two of four declared members while the others have damaged data",
    views: twoOfFour(damaged),
    history: recorded(1000),
    declaration: {},
    size: 4,
    isFound: true,
  },
  {
    title:
      "two of four declared members while the others have damaged data and nothing is recorded [guard: trust-minority-cluster]",
    views: twoOfFour(damaged),
    declaration: {},
    size: 4,
    isFound: false,
  },
  {
    title: "one of three declared members while the others have damaged data",
    views: ["cp-1", "cp-2"].reduce<readonly EtcdNodeView[]>(
      (views, node) => change(views, node, damaged),
      healthyViews(membership(nodeNames(3)), nodeNames(3)).map((view) =>
        view.node === "cp-0" ? observed("cp-0", voterEtcd(membership(["cp-0"]), "cp-0")) : view,
      ),
    ),
    history: recorded(1000),
    declaration: {},
    size: 3,
    isFound: false,
  },
];

describe("assessEtcd", () => {
  for (const { title, views, history, declaration, size, isFound } of cases)
    it(`${isFound ? "accepts" : "rejects"} ${title}`, () => {
      const { quorum, clusterState } = assessEtcd(declare(size, "systemd", declaration), views, history ?? noHistory);
      expect(quorum !== undefined, clusterState.summary).to.equal(isFound);
      if (!isFound) expect(clusterState.kind).to.be.oneOf(["forked", "unknown"]);
    });
});

describe("a stored snapshot whose name has an impossible revision", () => {
  it("blocks the cluster and is named, so that the operator can remove it", () => {
    const file = "/state/snapshots/r9007199254740991-1.db";
    const history = { lastRevision: 1000, backups: [{ revision: 2 ** 53 - 1, sha256: "", takenAtSeconds: 1, file }] };
    const views = healthyViews(membership(nodeNames(3)), nodeNames(3));
    const stateWith = (of: EtcdHistory) => assessEtcd(declare(3), views, of).clusterState;
    expect(stateWith(history).kind).to.not.equal("healthy");
    const evidence = stateWith(history).evidence.map(({ text }) => text);
    expect(evidence.join("\n")).to.contain(file);
    expectWording(evidence);
    expect(stateWith({ ...history, backups: [] }).kind).to.equal("healthy");
  });
});
