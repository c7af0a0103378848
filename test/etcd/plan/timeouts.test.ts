// Tests how the etcd planner handles calls and probe sections that time out. A slow member is not a broken member.

import { expect } from "chai";
import type { EtcdNodeView } from "../../../src/etcd/assessment";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { parseEndpointStatus } from "../../../src/etcd/probe/answers";
import { severalDown } from "../../consents";
import { lateMember } from "../probe/late-member";
import { toolOutput } from "../probe/tool-output";
import {
  type Change,
  change,
  declare,
  fields,
  healthyViews,
  leaderless,
  membership,
  nodeNames,
  planInput,
  service,
  silent,
  status,
  voterEtcd,
  wiped,
} from "./builders";

const names = nodeNames(3);
const restore = { name: "restore-1", source: { kind: "survivor", node: "cp-1" } };
const noAnswer = { kind: "failed", failure: "no-answer", message: "Error: context deadline exceeded" } as const;

const unresponsive: Change = (etcd) => service({ processAgeSeconds: 3600 })(silent("no-answer")(etcd));
const slowness: Readonly<Record<string, Change>> = {
  "etcdctl times out": unresponsive,
  "etcdctl times out long after a crash loop": (etcd) => service({ restarts: 9 })(unresponsive(etcd)),
  "every section times out": () => lateMember,
  "the member list times out": fields({ members: noAnswer, read: noAnswer }),
};

function plan(changes: Readonly<Record<string, Change>>, declared: object = {}, repairSeveral = false) {
  const views = Object.entries(changes).reduce<readonly EtcdNodeView[]>(
    (all, [node, one]) => change(all, node, one),
    healthyViews(membership(names, { revision: 20_000 }), names),
  );
  return planEtcd(planInput(declare(3, "systemd", declared), views, { consents: severalDown(repairSeveral) }));
}

const refusals = ({ blockers }: ReturnType<typeof plan>) => blockers.map(({ reason, where }) => `${reason} ${where}`);

describe("planEtcd after a timeout", () => {
  for (const [first, one] of Object.entries(slowness)) {
    it(`reports one slow member (${first}) as a timeout and not as drift`, () => {
      const made = plan({ "cp-1": one });
      expect(made.assessment.clusterState.kind).to.equal("timed-out");
      expect(refusals(made)).to.deep.equal(["etcd-timeout cp-1"]);
      expect([made.steps, made.drifts]).to.deep.equal([[], []]);
    });

    for (const [second, other] of Object.entries(slowness))
      it(`neither advises nor runs a restore with one wiped and two slow members (${first}; ${second})`, () => {
        for (const declared of [{}, { restore }]) {
          const made = plan({ "cp-0": wiped, "cp-1": one, "cp-2": other }, declared);
          expect(made.assessment.clusterState.kind).to.equal("timed-out");
          expect(refusals(made)).to.include("etcd-timeout cp-2");
          expect(made.blockers.filter(({ reason }) => reason !== "etcd-timeout")).to.deep.equal([]);
          expect(made.steps).to.deep.equal([]);
          expect(made.drifts.map(({ node }) => node)).to.deep.equal(["cp-0"]);
        }
      });
  }

  it("does not blame the network for a member that lost its leader because the others are slow", () => {
    const made = plan({ "cp-0": leaderless, "cp-1": unresponsive, "cp-2": unresponsive }, { restore });
    expect(refusals(made)).to.deep.equal(["etcd-timeout cp-1", "etcd-timeout cp-2"]);
    expect(made.mustHoldWriters).to.equal(true);
  });

  it("reports the slow voter when only its peer shows that there is a quorum", () => {
    expect(refusals(plan({ "cp-0": wiped, "cp-2": unresponsive }))).to.deep.equal(["etcd-timeout cp-2"]);
  });

  it("runs no restore with two slow members and a wiped first member that bootstrapped a new cluster", () => {
    const alone: Change = () => voterEtcd(membership(["cp-0"], { revision: 1 }), "cp-0");
    const made = plan({ "cp-0": alone, "cp-1": unresponsive, "cp-2": unresponsive }, { restore });
    expect(refusals(made)).to.deep.equal(["etcd-timeout cp-1", "etcd-timeout cp-2"]);
    expect(made.steps).to.deep.equal([]);
  });

  it("still reports a lost quorum if the unresponsive member could not form a quorum", () => {
    const made = plan({ "cp-0": wiped, "cp-1": unresponsive, "cp-2": wiped });
    expect(made.assessment.clusterState.kind).to.equal("quorum-lost");
  });

  it("waits for a member that was started a moment ago", () => {
    const made = plan({ "cp-1": (etcd) => service({ processAgeSeconds: 3 })(unresponsive(etcd)) });
    expect(made.steps.map(({ kind }) => kind)).to.deep.equal(["etcdWaitForMember"]);
  });

  it("does not replace a slow member that lags", () => {
    const made = plan({ "cp-1": (etcd) => fields({ read: noAnswer })(status({ revision: 9000 })(etcd)) });
    expect(refusals(made)).to.deep.equal(["etcd-timeout cp-1"]);
    expect(made.steps).to.deep.equal([]);
  });

  it("does not count a slow member as a second one that is down", () => {
    for (const repairSeveral of [false, true]) {
      const made = plan({ "cp-1": fields({ alarms: noAnswer }), "cp-2": wiped }, {}, repairSeveral);
      expect(made.blockers.map(({ reason }) => reason)).not.to.include("several-nodes-down");
      expect(refusals(made)[0]).to.equal("etcd-timeout cp-1");
    }
  });
});

describe("a TLS handshake that fails", () => {
  const failedWith = (error: string) => {
    const warning = `{"level":"warn","error":"connection error: desc = \\"transport: authentication handshake failed: ${error}\\""}`;
    const answer = parseEndpointStatus(
      toolOutput("", { exitCode: 1, stderr: `${warning}\ncontext deadline exceeded\n` }),
    );
    return answer.kind === "failed" ? answer : expect.fail("expected the call to fail");
  };

  for (const [error, failure] of [
    ["read tcp 127.0.0.1:40100->127.0.0.1:2379: read: connection reset by peer", "no-connection"],
    ["EOF", "no-connection"],
    ["context deadline exceeded", "no-answer"],
  ] as const)
    it(`is not a certificate fault with "${error}"`, () => {
      expect(failedWith(error).failure).to.equal(failure);
      const made = plan({ "cp-2": (etcd) => fields({ status: failedWith(error) })(wiped(etcd)) });
      expect(made.assessment.members[2]?.state).to.equal("empty");
      expect(made.blockers).to.deep.equal([]);
    });

  for (const error of ["x509: certificate signed by unknown authority", "remote error: tls: bad certificate"])
    it(`is a certificate fault with "${error}"`, () => expect(failedWith(error).failure).to.equal("certificate"));
});
