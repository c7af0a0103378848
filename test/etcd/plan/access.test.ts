// Plans for an etcd that has authentication enabled. The messages are those of etcd 3.5.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { etcdLoginOf } from "../../../src/etcd/login";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { explainStatus } from "../../../src/etcd/probe/api-calls";
import { renderEtcdStep } from "../../../src/etcd/text/step-command";
import { expectWording } from "../../wording";
import {
  change,
  declare,
  fields,
  healthyViews,
  leaderless,
  memberOf,
  membership,
  nodeNames,
  planInput,
  silent,
  wiped,
} from "./builders";

const names = nodeNames(3);
const healthy = healthyViews(membership(names), names);
const lost = change(change(change(healthy, "cp-0", leaderless), "cp-1", wiped), "cp-2", wiped);
const restore = { name: "night-one", source: { kind: "survivor", node: "cp-0" } };
const client = { user: "recovery", password: "hunter2" };
const plan = (views: readonly EtcdNodeView[], more = {}) => planEtcd(planInput(declare(3, "systemd", more), views));
const reasonsOf = ({ blockers }: ReturnType<typeof plan>) => [...new Set(blockers.map(({ reason }) => reason))];

describe("a plan for etcd with authentication", () => {
  const empty = explainStatus(3, "etcdserver: user name is empty");
  const wrong = explainStatus(3, "etcdserver: authentication failed, invalid user ID or password");
  const denials = {
    "no user": fields({ read: empty, keyCount: empty, hash: empty }),
    "a wrong password": silent(wrong.failure, wrong.message),
    "a user without the root role": fields({ hash: explainStatus(2, "auth: permission denied") }),
  };

  for (const [name, deny] of Object.entries(denials))
    it(`names the denial, and no broken member, for ${name}`, () => {
      const planned = plan(names.reduce((views, node) => change(views, node, deny), healthy));
      expect([planned.steps, planned.drifts, reasonsOf(planned)]).to.deep.equal([[], [], ["etcd-access-denied"]]);
      expectWording([planned.blockers[0].message, planned.blockers[0].nextStep]);
    });

  it("reports a lost quorum, but starts no restore that it could not finish [guard: etcd-steps-without-access]", () => {
    const views = change(lost, "cp-0", fields({ keyCount: empty }));
    expect(plan(views, { restore }).steps).to.deep.equal([]);
    expect(reasonsOf(plan(views))).to.deep.equal(["etcd-access-denied", "etcd-quorum-lost"]);
  });

  it("copies the files of a survivor that accepts no login without a quorum", () => {
    const views = change(lost, "cp-0", fields({ keyCount: explainStatus(14, "etcdserver: no leader") }));
    const [stop, save] = plan(views, { restore }).steps.filter(({ kind }) => kind !== "etcdStopWriters");
    expect(stop).to.include({ kind: "etcdStopMember", node: "cp-0" });
    expect(save).to.include({ kind: "etcdSaveSnapshot", isOfFiles: true });
  });

  it("promotes a learner that rejects the login for its status, and asks the leader first", () => {
    const members = names.map((node) => ({ ...memberOf(node), isLearner: node === "cp-2" }));
    const views = healthyViews(membership(names, { members, leader: "cp-1" }), names);
    const [step] = plan(change(views, "cp-2", silent("learner", "etcdserver: rpc not supported for learner"))).steps;
    expect(step).to.nested.include({ kind: "etcdPromoteMember", "voterUrls[0]": members[1].clientUrls[0] });
  });

  it("holds no password, and neither do its commands", () => {
    const planned = plan(change(healthy, "cp-2", wiped), { client });
    const text = JSON.stringify([planned, planned.steps.map((step) => renderEtcdStep(step))]);
    expect(text).to.contain("member add").and.not.contain(client.password);
  });
});

describe("the etcd login", () => {
  it("comes from the environment first, and is root's by default", () => {
    expect(etcdLoginOf({ client }, { QUORATE_ETCD_PASSWORD: "" })).to.deep.equal(client);
    expect(etcdLoginOf({ client }, { QUORATE_ETCD_PASSWORD: "new" })).to.deep.equal({ ...client, password: "new" });
    expect(etcdLoginOf(undefined, { QUORATE_ETCD_PASSWORD: "new" })?.user).to.equal("root");
    expect(etcdLoginOf({ client: { user: "recovery" } }, {})).to.equal(undefined);
  });

  it("is refused in etcdctl's form user:password", () => {
    expect(() => etcdLoginOf(undefined, { QUORATE_ETCD_USER: "root:hunter2" })).to.throw("invalid etcd login");
  });
});
