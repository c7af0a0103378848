// The downgrade guard compares two versions. If reading one of them timed out, it has nothing to compare, and etcd must not be started.

import { expect } from "chai";
import { planOnce } from "../../../../src/control-plane/plan/planner";
import { noHistory } from "../../../../src/control-plane/plan/propose/etcd";
import type { EtcdObservation } from "../../../../src/etcd/observation";
import { parseMemberSections } from "../../../../src/etcd/probe/member";
import { type NodeObservation, valueIn } from "../../../../src/nodes/observation";
import { observeNode } from "../../../../src/simulator";
import { planOf } from "../../../../src/simulator/rehearsal/subject";
import { controlPlane, observed, seen, unknown } from "../../../builders";
import { declare, membership, nodeNames, stopped, voterEtcd } from "../../../etcd/plan/builders";
import { newTags, reasonsOf, removed, Site, writesOf } from "./site";

const killed = { stdout: "", stderr: "", exitCode: undefined, timedOut: true };

function timingOut(section: "data" | "tool", etcd: EtcdObservation): EtcdObservation {
  const { data, tools } = parseMemberSections({ [section]: killed });
  return { ...etcd, ...(section === "data" ? { data } : { tools }), unseen: [section], timedOut: [section] };
}

describe("a stopped member whose version was not read in time", function () {
  this.timeout(60_000);

  it("does not get an older declared manifest", async () => {
    const site = await Site.adopted(1);
    site.inject({ kind: "owner-upgraded", node: "cp-0", etcd: newTags.etcd });
    site.inject(removed("cp-0", "etcd"));
    expect(reasonsOf(site.preview())).to.include("etcd-downgrade");
    const read = observeNode(site.world, "cp-0", site.controlPlane);
    const etcd = (read.kind === "observed" && valueIn(read.etcd)) || expect.fail("no member was observed");
    const unread = { etcdData: unknown("it timed out"), etcd: seen(timingOut("data", etcd)), timedOut: ["etcd-data"] };
    const subject = { ...site.recorded, controlPlane: site.controlPlane };
    const plan = planOf(subject, site.world, [{ ...read, ...unread } as NodeObservation]);
    expect(writesOf(plan.steps)).to.deep.equal([]);
    expect(reasonsOf(plan)).to.include("etcd-timeout");
  });

  for (const section of ["data", "tool"] as const)
    it(`is not started as a service if its ${section} section timed out`, () => {
      const nodes = nodeNames(3);
      const cluster = membership(nodes);
      const observations = nodes.map((node) => {
        const voter = voterEtcd(cluster, node);
        return observed(node, [], { etcd: seen(node === "cp-0" ? timingOut(section, stopped(voter)) : voter) });
      });
      const declared = { ...controlPlane(nodes, []), etcd: declare(3, "systemd") };
      const plan = planOnce({ controlPlane: declared, observations, history: noHistory });
      expect([plan.steps, plan.blockers[0]?.reason]).to.deep.equal([[], "etcd-timeout"]);
    });
});
