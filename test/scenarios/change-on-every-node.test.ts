import { expect } from "chai";
import { converge } from "../../src/control-plane/converge/round";
import { controlPlaneSchema } from "../../src/control-plane/declaration";
import { planControlPlane } from "../../src/control-plane/plan/propose/control-plane";
import { advance, memoryWorld, observeNode, simulatedClock, simulatedNodes } from "../../src/simulator";
import { kubeadmDeclaration, kubeadmWorld } from "../simulator/worlds";

const names = ["cp-0", "cp-1", "cp-2"];

/** Returns the declaration with an extra environment variable for a pod on every node, which the container runtime does not report. */
function withVariable(pod: string) {
  const declaration = JSON.parse(JSON.stringify(kubeadmDeclaration(3)));
  for (const name of names)
    declaration.nodes[name].staticPods[pod].spec.containers[0].env = [{ name: "NEW", value: "1" }];
  return controlPlaneSchema.parse(declaration);
}

describe("manifest change: all nodes (3 nodes)", () => {
  for (const pod of ["etcd", "kube-apiserver"]) {
    it(`writes ${pod} on a node only after it has restarted on the previous node`, async () => {
      const holder = memoryWorld(advance(kubeadmWorld(3), 60));
      const startSeconds = holder.read().timeMs / 1000;
      const result = await converge({
        controlPlane: withVariable(pod),
        nodes: simulatedNodes(holder),
        clock: simulatedClock(holder),
        planner: planControlPlane,
      });
      expect(result.failures).to.deep.equal([]);
      const seen = names.map((name) => {
        const node = observeNode(holder.read(), name);
        if (node.kind !== "observed" || node.manifests.kind !== "seen" || node.containers.kind !== "seen")
          throw new Error(`${name} was not observed`);
        const file = node.manifests.value.find((candidate) => candidate.fileName === `${pod}.yaml`);
        const container = node.containers.value.containers.find(
          (candidate) => candidate.pod === `${pod}-${name}` && candidate.state === "running",
        );
        if (file === undefined || container === undefined) throw new Error(`no ${pod} on ${name}`);
        return { writtenAt: file.modifiedAtSeconds, startedAt: container.startedAtSeconds ?? 0 };
      });
      const inOrder = [...seen].sort((a, b) => a.writtenAt - b.writtenAt);
      expect(inOrder[0]?.writtenAt, "every manifest is rewritten").to.be.at.least(startSeconds);
      const times = inOrder.flatMap(({ writtenAt, startedAt }) => [writtenAt, startedAt]);
      expect(times).to.deep.equal([...times].sort((a, b) => a - b));
    });
  }
});
