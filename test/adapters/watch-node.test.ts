// Which changes end the watch of a node.

import { expect } from "chai";
import { type NodeReadings, watchNode } from "../../src/adapters/watch-node";
import type { SectionName } from "../../src/control-plane/sections";
import { answered, type EtcdStatus } from "../../src/etcd/observation";
import { type ObservedNode, observedNode, seen, valueIn } from "../../src/nodes/observation";
import { observeNode } from "../../src/simulator";
import { etcdDeclaration, kubeadmWorld } from "../simulator/worlds";

describe("watchNode", () => {
  const healthy = observedNode([observeNode(kubeadmWorld(), "cp-0", etcdDeclaration())], "cp-0") as ObservedNode;
  const etcd = valueIn(healthy.etcd) ?? expect.fail("no member");
  const status = answered(etcd.status) ?? expect.fail("no status");
  const withEtcd = (change: object) => ({ ...healthy, etcd: seen({ ...etcd, ...change }) });
  const withStatus = (change: Partial<EtcdStatus>) => withEtcd({ status: seen({ ...status, ...change }) });
  const withContainers = (change: object) => {
    const listed = valueIn(healthy.containers) ?? expect.fail("no containers");
    return {
      ...healthy,
      containers: seen({ ...listed, containers: listed.containers.map((one) => ({ ...one, ...change })) }),
    };
  };

  /** Checks whether the watch ends by itself at the first poll. It is aborted during the second. */
  async function wakes(since: ObservedNode, now: ObservedNode | undefined, sections: readonly SectionName[] = []) {
    const stop = new AbortController();
    let polls = 0;
    const readings: NodeReadings = {
      votes: async () => {
        if (++polls < 2) return valueIn(now?.etcd);
        stop.abort();
        return new Promise(() => {});
      },
      sections: async () => now,
    };
    await watchNode(readings, { since, sections, intervalMs: 1, timeoutMs: 600_000, signal: stop.signal });
    return polls < 2;
  }

  const refused = { kind: "failed", failure: "refused", message: "" };
  const learner = (raftIndex: number) => withStatus({ isLearner: true, raftIndex });
  const cases: readonly (readonly [string, boolean, ObservedNode, ObservedNode | undefined, SectionName?])[] = [
    ["a member starts to respond", true, withEtcd({ status: refused }), healthy],
    ["a member loses its leader", true, healthy, withStatus({ leaderId: undefined })],
    ["the member list changes", true, healthy, withEtcd({ members: seen([]) })],
    ["a learner makes progress", true, learner(1), learner(2)],
    ["a leader was elected after the read", true, withEtcd({ read: { ...refused, failure: "no-leader" } }), healthy],
    ["the awaited container gets ready", true, withContainers({ ready: false }), healthy, "containers"],
    ["a container that is not awaited gets ready", false, withContainers({ ready: false }), healthy],
    ["only a container's message changes", false, healthy, withContainers({ message: "other" }), "containers"],
    ["clients write", false, healthy, withStatus({ revision: 99_999, raftIndex: 99_999 })],
    ["a poll has no result", false, healthy, undefined, "containers"],
  ];
  for (const [what, isChange, since, now, section] of cases)
    it(`${isChange ? "ends" : "goes on"} when ${what}`, async () => {
      expect(await wakes(since, now, section && [section])).to.equal(isChange);
    });

  it("ends at its timeout although the node does not answer", async () => {
    let polls = 0;
    const hang = () => new Promise<undefined>(() => void polls++);
    const limits = { intervalMs: 1, timeoutMs: 20, signal: new AbortController().signal };
    await watchNode({ votes: hang, sections: hang }, { since: healthy, sections: [], ...limits });
    expect(polls).to.be.at.most(1);
  });
});
