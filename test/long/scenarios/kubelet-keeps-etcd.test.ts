// The first member's old manifest starts a new cluster if it finds no data. A stuck kubelet keeps running that manifest after its removal.

import { expect } from "chai";
import { noHistory } from "../../../src/control-plane/plan/propose/etcd";
import { advance, injectFault, observeNode } from "../../../src/simulator";
import { rehearseLive } from "../../../src/simulator/rehearsal/live-subject";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";

describe("the replacement of the first kubeadm member", function () {
  this.timeout(600_000);

  it("does no harm, at whichever point its kubelet stops following the manifests", async () => {
    const controlPlane = etcdDeclaration();
    const fault = { kind: "member-fault", node: "cp-0", fault: { kind: "etcd-data-damaged", node: "cp-0" } };
    const world = advance(injectFault(kubeadmWorld(), fault), 60);
    const observations = Object.keys(controlPlane.nodes).map((node) => observeNode(world, node, controlPlane));
    const options = { kinds: ["kubelet-deaf"], sample: undefined };
    const { rehearsal } = await rehearseLive({ controlPlane, history: noHistory, observations }, options);
    expect(rehearsal.cases).to.be.above(20);
    expect(
      rehearsal.failures.map(({ prefix, extra, violations }) => [prefix.at(-1), extra, violations[0]]),
    ).to.deep.equal([]);
  });
});
