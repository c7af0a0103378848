// A survivor is restored only if no later writes are known: in the backup store, or in its own write-ahead log.

import { expect } from "chai";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { needsStoredState } from "../../../src/etcd/plan/restore/newest-stored";
import { expectWording } from "../../wording";
import { change, data, declare, healthyViews, membership, nodeNames, planInput, stopped, wiped } from "./builders";

const cluster = membership(nodeNames(3));
const { clusterId, revision } = cluster;
const lost = ["cp-1", "cp-2"].reduce((seen, node) => change(seen, node, wiped), healthyViews(cluster, nodeNames(3)));
const views = change(lost, "cp-0", stopped, data({ offline: { revision, totalKeys: 50 } }));
const restore = { name: "night", source: { kind: "survivor", node: "cp-0" } };

function plan(history: object, settings = {}) {
  const input = planInput(declare(3, "systemd", settings), views);
  return planEtcd({ ...input, history: { ...input.history, ...history } });
}

const storeAt = (at: number, identity = { clusterId }) => ({
  newestStored: { identity, revision: at, takenAtSeconds: 1 },
});
const firstRestore = ({ blockers }) => blockers[0].nextActions.find(({ kind }) => kind === "restore").source.kind;

describe("the only survivor", () => {
  it("is offered after the backup store, if that has later writes of its cluster", () => {
    expect(firstRestore(plan(storeAt(revision + 1)))).to.equal("newest-backup");
    expect(firstRestore(plan(storeAt(revision)))).to.equal("survivor");
    expect(firstRestore(plan(storeAt(revision + 1, { clusterId: "abc" })))).to.equal("survivor");
  });

  it("needs consent while the store has later writes [guard: restore-survivor-behind-store]", () => {
    const refused = plan(storeAt(revision + 1), { restore });
    expect([refused.steps, firstRestore(refused)]).to.deep.equal([[], "newest-backup"]);
    expect(refused.blockers[0].risks.map(({ kind }) => kind)).to.deep.equal(["discard-data"]);
    expect(plan(storeAt(revision), { restore }).blockers).to.deep.equal([]);
  });

  it("needs consent if the store could not be read [guard: restore-survivor-past-unread-store]", () => {
    const { steps, blockers } = plan({ storeProblem: "it did not respond within 30 seconds" }, { restore });
    expect([steps, blockers[0].risks.map(({ kind }) => kind)]).to.deep.equal([[], ["discard-data"]]);
    expectWording([blockers[0].message, String(blockers[0].nextStep)]);
  });

  it("needs consent while its log is ahead of its database [guard: restore-survivor-without-its-log]", () => {
    const logAt = (at: number) => plan({ sourceComparison: { members: { "cp-0": { revision: at } } } }, { restore });
    const refused = logAt(revision + 5);
    expect([refused.steps, firstRestore(refused)]).to.deep.equal([[], "data-directory"]);
    expect(logAt(revision).blockers).to.deep.equal([]);
  });
});

describe("the backup store, while a member serves", () => {
  const isReadWith = (...changes) =>
    needsStoredState(declare(3, "systemd"), change(healthyViews(cluster, nodeNames(3)), "cp-0", ...changes));
  const at = (held?: number) => data({ offline: held === undefined ? undefined : { revision: held, totalKeys: 50 } });

  it("is not read to repair a member that is empty or behind", () => {
    expect([isReadWith(), isReadWith(wiped), isReadWith(stopped, at(revision))]).to.deep.equal([false, false, false]);
  });

  it("is read if another member's data is newer, or has an unknown revision", () => {
    expect([isReadWith(stopped, at(revision + 1)), isReadWith(stopped, at())]).to.deep.equal([true, true]);
  });
});
