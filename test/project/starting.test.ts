import { expect } from "chai";
import { captureByHealth } from "../../src/project/capture/health";
import { observeOnceStarted } from "../../src/project/capture/starting";
import { advance, type Fault, injectFault, observeNode } from "../../src/simulator";
import { etcdDeclaration, kubeadmWorld, misspeltScheduler } from "../simulator/worlds";

describe("a capture just after the kubelet has started", () => {
  async function capture(...earlier: readonly Fault[]) {
    const controlPlane = etcdDeclaration({}, 1);
    const settled = advance(earlier.reduce(injectFault, kubeadmWorld(1)), 300);
    let world = advance(injectFault(settled, { kind: "reader-restarted", node: "cp-0", reader: "kubelet" }), 3);
    let waitedMs = 0;
    const sleep = async (ms: number) => {
      waitedMs += ms;
      world = advance(world, ms / 1000);
    };
    const observations = () => [observeNode(world, "cp-0", controlPlane)];
    const observe = async () => ({
      controlPlane,
      observations: observations(),
      etcd: { kind: "none" } as const,
      events: [],
    });
    const seen = await observeOnceStarted(observe, { nowMs: () => waitedMs, sleep }, () => undefined);
    return { waitedMs, healthy: captureByHealth(seen, "adopt").healthy };
  }

  it("waits, and then finds the node healthy", async () => {
    const { waitedMs, healthy } = await capture();
    expect(waitedMs).to.be.above(0);
    expect(healthy).to.deep.equal(["cp-0"]);
  });

  it("does not wait for a node that is broken", async () => {
    expect(await capture(misspeltScheduler("cp-0"))).to.deep.equal({ waitedMs: 0, healthy: [] });
  });
});
