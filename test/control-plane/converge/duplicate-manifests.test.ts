// The kubelet stops a pod when any file that defines it is removed, so archiving a copy of a manifest restarts the pod.

import { expect } from "chai";
import { converge } from "../../../src/control-plane/converge/round";
import { planControlPlane } from "../../../src/control-plane/plan/propose/control-plane";
import { advance, injectFault, memoryWorld, simulatedClock, simulatedNodes } from "../../../src/simulator";
import { runsProgram } from "../../../src/simulator/container-start";
import { etcdDeclaration, kubeadmWorld } from "../../simulator/worlds";
import { removed, Site, upgraded } from "../plan/changes/site";

describe("up, with copies of a manifest", () => {
  const controlPlane = etcdDeclaration();

  const planner = (given, seen) => planControlPlane(given, seen, { lastRevision: 1000, backups: [] });

  // The kubelet runs the file that sorts last.
  for (const [pod, to, on = Object.keys(controlPlane.nodes)] of [
    ["kube-apiserver", "kube-apiserver.yaml.bak"],
    ["kube-apiserver", "copy.yaml"],
    ["etcd", "etcd.yaml.bak", ["cp-1"]],
  ])
    it(`restarts ${pod} on one node at a time, and ends only when it is back (${to})`, async () => {
      const copy = (world, node) => injectFault(world, { kind: "manifest-copied", node, fileName: `${pod}.yaml`, to });
      const holder = memoryWorld(advance(on.reduce(copy, kubeadmWorld()), 600));
      const running = () => Object.values(holder.read().nodes).filter((node) => runsProgram(node, pod)).length;
      const simulated = simulatedClock(holder);
      const counts = [];
      const sleep = async (ms) => {
        for (let left = ms; left > 0; left -= 1000) {
          await simulated.sleep(Math.min(left, 1000));
          counts.push(running());
        }
      };
      const nodes = simulatedNodes(holder, { controlPlane });
      const { failures, plan } = await converge({ controlPlane, nodes, planner, clock: { ...simulated, sleep } });
      const during = Math.min(...counts.splice(0));
      await sleep(90_000);
      expect(Math.min(...counts), "running after the run").to.equal(3);
      expect(during, "running during the run").to.be.within(2, 3);
      expect([...failures, ...plan.drifts, ...plan.blockers]).to.deep.equal([]);
    });

  it("says how to go on if every etcd member may be running from a copy", async () => {
    const site = await Site.adopted();
    site.onEach((node) => ({ kind: "manifest-copied", node, fileName: "etcd.yaml", to: "etcd.yaml.bak" }));
    const { applied, plan } = await site.up();
    expect(applied).to.deep.equal([]);
    expect(plan.blockers[0]?.nextStep).to.contain("etcd on cp-1, cp-2 may restart");
  });
});

describe("up, with a renamed manifest whose declared version is older", () => {
  it("keeps the file, because it refuses to write the pod's own manifest", async () => {
    const site = await Site.adopted(1);
    site.onEach(upgraded);
    site.inject({ kind: "manifest-copied", node: "cp-0", fileName: "kube-apiserver.yaml", to: "kube-apiserver.yml" });
    site.inject(removed("cp-0", "kube-apiserver"));
    expect((await site.up()).applied).to.deep.equal([]);
  });
});
