// A voter with a timed-out probe section does not count as a vote, so no other member is removed in the meantime.

import { expect } from "chai";
import type { EtcdObservation } from "../../../src/etcd/observation";
import { planEtcd } from "../../../src/etcd/plan/plan";
import { severalDown } from "../../consents";
import { lateMember } from "../../etcd/probe/late-member";
import { LoopbackNodes } from "./loopback-nodes";
import { converge, readKeys, writeKeys } from "./loopback-run";
import { leaderOf } from "./real-fault";
import { useEtcd } from "./use-etcd";

const parts = ["data", "alarms", "hash", "service", "definition"] as const;

describe("a real etcd voter with a timed-out probe section", function () {
  this.timeout(240_000);
  const etcd = useEtcd("3.5");
  let nodes: LoopbackNodes | undefined;
  afterEach(() => nodes?.close());

  it("blocks the replacement of a wiped peer until the observation is complete", async () => {
    const lab = await LoopbackNodes.start(etcd());
    nodes = lab;
    writeKeys(lab);
    const keys = readKeys(lab, "cp-1");
    const [partial = "", broken = ""] = ["cp-0", "cp-1", "cp-2"].filter((name) => name !== leaderOf(lab));
    lab.wipe(broken);
    for (const part of parts) {
      const lose = (etcd: EtcdObservation): EtcdObservation => ({
        ...etcd,
        [part]: lateMember[part],
        timedOut: [part],
      });
      const input = await lab.input();
      const views = input.views.map((view) =>
        view.kind === "observed" && view.node === partial ? { ...view, etcd: lose(view.etcd) } : view,
      );
      const { steps, blockers } = planEtcd({ ...input, views, consents: severalDown() });
      expect(steps, part).to.deep.equal([]);
      expect(blockers.find(({ where }) => where === partial)?.reason, part).to.equal("etcd-timeout");
    }
    const { ran, plan } = await converge(lab);
    expect(plan.assessment.clusterState.kind, ran.join(", ")).to.equal("healthy");
    expect(
      ran.some((step) => step.startsWith("RemoveMember ")),
      ran.join(", "),
    ).to.equal(true);
    expect(readKeys(lab, broken)).to.equal(keys);
  });
});
