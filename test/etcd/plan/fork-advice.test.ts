// The advice for forks whose newest data is not an ordinary source for a restore, and the advice to run `quorate restore`.

import { expect } from "chai";
import type { EtcdHistory, EtcdNodeView } from "../../../src/etcd/assessment";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { expectWording } from "../../wording";
import { planAdopted } from "./adopted";
import {
  type Change,
  change,
  declare,
  healthyViews,
  id,
  memberOf,
  membership,
  nodeNames,
  planInput,
  service,
  stopped,
  wiped,
} from "./builders";
import { Site } from "./follow-advice";

const three = membership(nodeNames(3), { revision: 30, leader: "cp-1" });
const backup = { file: "/backups/28.db", sha256: "a".repeat(64), revision: 28, takenAtSeconds: 1 };
const recorded: EtcdHistory = { lastClusterId: three.clusterId, lastRevision: 28, backups: [backup] };
const plan = (views: readonly EtcdNodeView[], history = recorded, count = 3) =>
  planEtcd(planInput(declare(count), views, { history }));

describe("a restored cluster with an undeclared voter, after the old members came back", () => {
  const members = ["cp-0", "cp-3"].map((node, index) => memberOf(node, { id: id(100 + index) }));
  const restored = membership(["cp-0", "cp-3"], { clusterId: id(7), members, revision: 101 });
  const views = [...healthyViews(restored, ["cp-0"]), ...healthyViews(three, ["cp-1", "cp-2"])];

  for (const [which, lastClusterId] of Object.entries({ old: three.clusterId, restored: restored.clusterId }))
    it(`is offered first if the state records the ${which} cluster`, () => {
      const { steps, blockers } = plan(views, { ...recorded, lastClusterId });
      expect(steps).to.deep.equal([]);
      expect(blockers[0]?.nextStep.toString()).to.match(/^to keep the data on cp-0 \(revision 101\)/);
      expect(blockers[0]?.nextActions).to.deep.equal([{ kind: "investigate" }]);
      expectWording(`${blockers[0]?.message}\n${blockers[0]?.nextStep}`);
    });

  it("is replaced only if the old cluster is accepted [guard: replace-member-of-uncounted-cluster]", () => {
    expect(plan(views).steps).to.deep.equal([]);
    expect(planAdopted(planInput(declare(3), views, { history: recorded })).steps).not.to.be.empty;
  });

  it("is the first choice once that voter is declared", () => {
    const all = [...views, ...healthyViews(restored, ["cp-3"])];
    const { blockers } = plan(all, { ...recorded, lastClusterId: restored.clusterId }, 4);
    expect(blockers[0]?.nextStep.toString()).to.match(/^to keep the [a-z ]*running on cp-0, cp-3, revision 101/);
  });

  it("stays in the simulator when the old members come back, and wins once its voter is declared", () => {
    const site = new Site("systemd", "3.5.21", 3, 1);
    site.inject("power-lost", "cp-1", "cp-2");
    site.recover();
    site.declareOnly("cp-0", "cp-3");
    site.declare({ retired: {} });
    site.up();
    site.write(70);
    const { clusterId } = site.up().assessment.quorum ?? expect.fail("no quorum");
    site.inject("power-back", "cp-1", "cp-2");
    site.declareOnly("cp-0", "cp-1", "cp-2");
    const ran = site.ran.length;
    expect(site.up().blockers[0]?.nextStep.toString()).to.match(/^to keep the data on cp-0/);
    expect(site.ran).to.have.length(ran);
    site.declareOnly(...nodeNames(4));
    expect(site.recover().assessment.quorum?.clusterId).to.equal(clusterId);
  });
});

describe("a member that was started with --force-new-cluster", () => {
  const forcing: Change = (etcd) => ({ ...etcd, definition: { ...etcd.definition, isForcingNewCluster: true } });
  const exited: Change = (etcd) => ({
    ...stopped(etcd),
    data: { ...etcd.data, offline: { revision: 30, totalKeys: 9 } },
  });
  function forkAt(revision: number, peer = exited, own = forcing) {
    const alone = { ...three, members: [memberOf("cp-2")], leader: "cp-2", revision };
    const peers = ["cp-0", "cp-1"].flatMap((node) => change(healthyViews(three, [node]), node, peer));
    return plan([...peers, ...change(healthyViews(alone, ["cp-2"]), "cp-2", own)]).blockers[0];
  }

  it("is named, and is to be stopped if its peers have newer data", () => {
    const blocker = forkAt(29);
    expect(blocker?.nextStep.toString()).to.match(/^to let cp-0, cp-1 regain their quorum, stop etcd on cp-2/);
    expectWording(`${blocker?.message}\n${blocker?.nextStep}`);
  });

  it("is replaced, not started, once its peers have a quorum [guard: start-member-that-dropped-its-peers]", () => {
    const alone: Change = (etcd) => ({ ...stopped(etcd), loggedMembers: [memberOf("cp-2")] });
    const { assessment, steps } = plan(change(healthyViews(three, nodeNames(3)), "cp-2", alone));
    expect(assessment.members[2]?.state).to.equal("stale");
    expect(steps.map(({ kind }) => kind)).to.include("etcdArchiveData");
  });

  it("is not trusted while its peers keep restarting, even after the flag was removed", () => {
    const restarting: Change = (etcd) => service({ state: "starting", hasProcess: true })(stopped(etcd));
    expect(forkAt(29, restarting, (etcd) => etcd)?.reason).to.equal("etcd-forked");
  });

  it("is not trusted by its revision after the flag was removed [guard: trust-member-that-left-a-quorum]", () => {
    const logging: Change = (etcd) => ({ ...exited(etcd), loggedMembers: nodeNames(3).map((node) => memberOf(node)) });
    const blocker = forkAt(31, logging, (etcd) => etcd);
    expect(blocker?.reason).to.equal("etcd-forked");
    expect(blocker?.nextStep.toString()).to.match(/^to keep the [a-z ]*running on cp-2/);
  });

  it("is named, and is the first choice if it has the newest data [guard: trust-member-that-dropped-its-peers]", () => {
    const blocker = forkAt(31);
    expect(blocker?.message).to.include("cp-2 was started with --force-new-cluster");
    expect(blocker?.nextStep.toString()).not.to.include("stop etcd on cp-2");
    expect(blocker?.nextStep.toString()).to.match(/^to keep the [a-z ]*running on cp-2/);
  });
});

describe("the advice for a lost quorum", () => {
  const lose = (...nodes: readonly string[]) =>
    nodes.reduce(
      (views, node) => change(views, node, wiped),
      change(healthyViews(three, nodeNames(3)), "cp-0", stopped),
    );

  it("gives the command before the settings, and the edits before the restores", () => {
    const [blocker] = plan(lose("cp-1", "cp-2")).blockers;
    expect(blocker?.nextStep.toString()).to.match(/^run `quorate restore --survivor cp-0`; or declare/);
    expect(
      blocker?.nextActions?.map((action) => (action.kind === "restore" ? action.source : action.kind)),
    ).to.deep.equal([
      "edit-declaration",
      "edit-declaration",
      { kind: "survivor", node: "cp-0" },
      { kind: "snapshot", file: backup.file },
    ]);
  });

  it("offers the newest backup if there is no other copy", () => {
    const [blocker] = plan(lose(...nodeNames(3)), { ...recorded, backups: [] }).blockers;
    expect(blocker?.nextActions?.at(-1)).to.deep.equal({ kind: "restore", source: { kind: "newest-backup" } });
  });
});

describe("the advice when no member has the recorded cluster's data in its directory", () => {
  const everywhere = (how: Change) =>
    nodeNames(3).reduce((views, node) => change(views, node, how), healthyViews(three, nodeNames(3)));

  it("is to look for moved data before a restore", () => {
    expect(`${plan(everywhere(wiped)).blockers[0]?.nextStep}`).to.match(/^if the data was only moved/);
  });

  it("is to declare the directory that etcd's definition names", () => {
    const others = [{ path: "/srv/etcd/member", writtenAtSeconds: 9, clusterId: three.clusterId, isNamed: true }];
    const moved: Change = (etcd) => ({ ...wiped(etcd), settings: undefined, data: { ...wiped(etcd).data, others } });
    expect(`${plan(everywhere(moved)).blockers[0]?.nextStep}`).to.match(
      /^[^`]*cp-2.dataDirectory: \/srv\/etcd, run `quorate up`/,
    );
  });

  it("does not call the data of a restored cluster lost", () => {
    const { blockers } = plan(everywhere(stopped), { ...recorded, lastClusterId: id(7) });
    expect(blockers.at(-1)?.message).to.contain("the data on cp-0, cp-1, cp-2 is from another cluster");
  });
});
