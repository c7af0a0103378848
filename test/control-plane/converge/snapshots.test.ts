// If a saved snapshot never shows up in an observation, `up` must not keep saving it under new names.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { type NodeObservation, seen } from "../../../src/nodes/observation";
import { controlPlane, nowSeconds, observed, pod } from "../../builders";
import { declare, type Membership, membership, nodeNames, voterEtcd, wiped } from "../../etcd/plan/builders";
import { expectWording } from "../../wording";

describe("up when the saved snapshot is never observed", () => {
  it("stops after three snapshots, although client writes give each a new name", async () => {
    const names = nodeNames(3);
    const api = pod("kube-apiserver");
    let revision = 1000;
    let nowMs = 0;
    const observe = (node: string): NodeObservation => {
      const cluster: Membership = membership(names, { revision });
      const etcd = voterEtcd(cluster, node);
      const host = seen({ hostName: node, kubeletNodeName: node, timeSeconds: nowSeconds + nowMs / 1000 });
      return observed(node, [api], { host, etcd: seen(node === "cp-2" ? wiped(etcd) : etcd) });
    };
    const saved = new Set<string>();
    const result = await converge({
      controlPlane: { ...controlPlane(names, [api]), etcd: declare(3, "systemd") },
      planner: (declared, observations) => planControlPlane(declared, observations),
      clock: {
        nowMs: () => nowMs,
        sleep: async (ms) => {
          nowMs += ms;
        },
      },
      nodes: {
        observe: async (node) => observe(node),
        apply: async (step) => {
          nowMs += 60_000;
          revision += 40;
          if (step.kind === "etcdSaveSnapshot") saved.add(step.path);
          return { kind: "done" };
        },
        collect: async () => ({ kind: "failed", message: "" }),
        deliver: async () => ({ kind: "failed", message: "" }),
        close: async () => {},
      },
    });
    expect(saved.size).to.equal(3);
    expect(result.failureFindings.map(({ kind }) => kind)).to.deep.equal(["step-repeated"]);
    expectWording(result.failures);
  });
});
