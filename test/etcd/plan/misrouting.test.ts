// Tests endpoints that lead to another member. That member's response is not evidence about the node, and not a second vote.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import type { EtcdObservation } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import type { EtcdPlanInput } from "../../../src/etcd/planning";
import { severalDown } from "../../consents";
import {
  type Change,
  change,
  data,
  declare,
  healthyViews,
  leaderless,
  type Membership,
  memberOf,
  membership,
  nodeNames,
  peerUrl,
  planInput,
  silent,
  stopped,
  voterEtcd,
  wiped,
} from "./builders";

const cluster = membership(nodeNames(3));
const views = healthyViews(cluster, nodeNames(3));

function plan(seen: readonly EtcdNodeView[], more: Partial<EtcdPlanInput> = {}) {
  return planEtcd(planInput(declare(seen.length), seen, { consents: severalDown(), ...more }));
}

/** The endpoint returns the responses of another member. */
const answeredBy =
  (other: EtcdObservation): Change =>
  ({ data, service, definition, ...rest }) => ({ ...rest, ...other, data, service, definition });
const answeredAs = (node: string, of: Membership = cluster) => answeredBy(voterEtcd(of, node));

const elsewhere = membership(["cp-7", "cp-8", "cp-9"], { revision: 90_000 });

const misrouted: readonly (readonly [string, readonly EtcdNodeView[], readonly string[]])[] = [
  ["responds as the leader", change(views, "cp-1", answeredAs("cp-0")), ["cp-1"]],
  ["responds as another follower", change(views, "cp-1", answeredAs("cp-2")), ["cp-1"]],
  ["responds as a member of another cluster", change(views, "cp-1", answeredAs("cp-7", elsewhere)), ["cp-1"]],
  [
    "responds as another member while the local etcd is stopped",
    change(views, "cp-1", stopped, answeredAs("cp-0")),
    ["cp-1"],
  ],
  [
    "responds as another member while the local data is unknown",
    change(views, "cp-1", answeredAs("cp-0"), data({ state: "unknown", identity: undefined })),
    ["cp-1"],
  ],
  [
    "is swapped with another member's address",
    change(change(views, "cp-1", answeredAs("cp-2")), "cp-2", answeredAs("cp-1")),
    ["cp-1", "cp-2"],
  ],
  [
    "leads to the same member as all other addresses",
    ["cp-0", "cp-1"].reduce((seen, node) => change(seen, node, answeredAs("cp-2")), views),
    ["cp-0", "cp-1"],
  ],
];

describe("planEtcd when a member's declared address", () => {
  for (const [title, seen, nodes] of misrouted)
    it(`${title}: changes nothing, and names the address`, () => {
      const { steps, blockers, assessment } = plan(seen);
      expect(steps).to.deep.equal([]);
      const named = blockers.filter(({ reason }) => reason === "etcd-endpoint-misrouted");
      expect(named.map(({ where }) => where)).to.deep.equal(nodes);
      expect(named[0]?.nextStep.toString()).to.contain(`https://${nodes[0]}.lab:2379`);
      for (const { node, state } of assessment.members)
        expect(state === "misrouted", `${node} is ${state}`).to.equal(nodes.includes(node));
    });

  it("is advertised by several members: refuses a load balancer, also when it reaches the right member", () => {
    const refusalsWith = (clientUrl: string) => {
      const members = nodeNames(3).map((node) => memberOf(node, { clientUrls: [clientUrl] }));
      const etcd = structuredClone(declare(3));
      etcd.members["cp-1"].clientUrl = clientUrl;
      const { blockers } = plan(healthyViews(membership(nodeNames(3), { members }), nodeNames(3)), { etcd });
      return blockers.map(({ reason, where }) => `${where}: ${reason}`);
    };
    expect(refusalsWith("https://etcd.lab:2379")).to.deep.equal(["cp-1: etcd-endpoint-misrouted"]);
    expect(refusalsWith("https://cp-1.lab:2379"), "its own host").to.deep.equal([]);
  });

  it("is misrouted and another member is wiped: counts each member once, and removes none", () => {
    const seen = change(change(views, "cp-1", answeredAs("cp-0")), "cp-2", wiped);
    const { steps, blockers, assessment } = plan(seen);
    expect(assessment.quorum, assessment.clusterState.summary).to.equal(undefined);
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.include("etcd-endpoint-misrouted");
  });

  it("is misrouted and there is no quorum: refuses a declared restore", () => {
    const lost = ["cp-0", "cp-2"].reduce((seen, node) => change(seen, node, wiped), views);
    const seen = change(lost, "cp-1", answeredAs("cp-7", elsewhere));
    const restore = { name: "night-one", source: { kind: "survivor", node: "cp-1" } };
    const { steps, blockers } = plan(seen, { etcd: declare(3, "systemd", { restore }) });
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.include("etcd-endpoint-misrouted");
  });

  it("returns the same member as another address and no member list is available: trusts neither address", () => {
    const unknown = data({ state: "unknown", identity: undefined });
    const seen = ["cp-0", "cp-1"].reduce(
      (all, node) => change(all, node, answeredBy(leaderless(voterEtcd(cluster, "cp-0"))), unknown),
      change(views, "cp-2", silent()),
    );
    const { assessment } = plan(seen);
    expect(assessment.members.slice(0, 2).map(({ state }) => state)).to.deep.equal(["misrouted", "misrouted"]);
  });
});

describe("planEtcd when a node runs on a copy of another member's data", () => {
  it("attributes the response to that node, counts the member once, and replaces the copy", () => {
    const copy = voterEtcd(cluster, "cp-0");
    const seen = change(views, "cp-1", () => copy);
    const { assessment, steps } = plan(seen);
    expect(assessment.quorum?.nodes).to.deep.equal(["cp-0", "cp-2"]);
    expect(assessment.members.map(({ state }) => state)).to.deep.equal(["voting", "stale", "voting"]);
    const added = steps.find((step) => step.kind === "etcdAddMember");
    expect(added?.kind === "etcdAddMember" && added.peerUrl).to.equal(peerUrl("cp-1"));
  });
});

describe("the voters that a step checks on the node", () => {
  it("are identified by member ID, because an address may reach another member by then", () => {
    const [step] = plan(views, { definitionDrifts: { "cp-2": "a flag differs" } }).steps;
    const { clientUrls = [], memberIds = {} } = step?.condition?.voters ?? {};
    expect(clientUrls.map((url) => memberIds[url])).to.deep.equal(cluster.members.slice(0, 2).map(({ id }) => id));
  });
});
