// The controller manager and the scheduler crash while their API server is down, and the kubelet restarts them only after a back-off.

import { expect } from "chai";
import { advance, injectFault } from "../../../src/simulator";
import { ChangingCluster } from "./member-changes";

describe("repairing an API server that has been down for a while", () => {
  for (const seconds of [200, 400, 600])
    it(`waits for the pods that crashed without it (${seconds} s)`, async () => {
      const cluster = await ChangingCluster.ofKubeadm(3);
      const fault = { kind: "manifest-removed", node: "cp-0", fileName: "kube-apiserver.yaml" } as const;
      cluster.world = advance(injectFault(cluster.world, fault), seconds);
      const { problems } = await cluster.up();
      expect([cluster.steps, cluster.troubles, problems]).to.deep.equal([["writeManifest cp-0"], [], []]);
    });
});
