// Runs `up` on simulated nodes whose pods mount single files, and so keep the former file when one is replaced.

import { expect } from "chai";
import { planOnce } from "../../../src/control-plane/plan/planner";
import { renderDrift, renderStepLine } from "../../../src/control-plane/text/plan-text";
import { mapValues } from "../../../src/core/json";
import { putFile, textContent } from "../../../src/nodes/world/disk";
import { advance, type Fault, observeNode } from "../../../src/simulator";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { expectWording } from "../../wording";
import { FileCluster } from "./file-cluster";
import { mountingPod, restartsOf, withPods } from "./mounting-pods";

const { auditPolicy: policy } = kubeadmPaths;
const edited: Fault = { kind: "file-edited", node: "cp-0", path: policy, from: "Metadata", to: "None" };
const removed: Fault = { kind: "file-removed", node: "cp-0", path: policy };
const replaced = (node: string, path: string, text: string): readonly Fault[] => [
  { kind: "file-removed", node, path },
  { kind: "file-written", node, path, text },
];

/** Returns a cluster whose API servers mount the policy as one file, and are known to run with the declared one. */
async function mountingPolicy(count: number): Promise<FileCluster> {
  const cluster = new FileCluster(count).applied();
  const nodes = mapValues(cluster.controlPlane.nodes, (node) => {
    const pod = structuredClone(node.staticPods["kube-apiserver"]);
    pod.spec.volumes.push({ name: "policy", hostPath: { path: policy, type: "File" } });
    pod.spec.containers[0].volumeMounts.push({ name: "policy", mountPath: policy });
    return { ...node, staticPods: { ...node.staticPods, "kube-apiserver": pod } };
  });
  cluster.controlPlane = { ...cluster.controlPlane, nodes };
  await cluster.repair();
  return cluster;
}

/** Leaves the API servers with an edited policy, although the declared one is back on the hosts. */
function withStalePolicy(cluster: FileCluster, nodes: readonly string[]): FileCluster {
  const [text] = cluster.texts(policy);
  return cluster.suffer(nodes.flatMap((node) => [{ ...edited, node }, ...replaced(node, policy, text)]));
}

describe("a file that a container mounts directly", function () {
  this.timeout(60_000);

  it("is given to the container by a restart, after an edit in place is repaired", async () => {
    const cluster = (await mountingPolicy(1)).suffer([edited]);
    expectWording(cluster.preview().steps.map(renderStepLine));
    expect(await cluster.repair()).to.deep.equal(["cp-0 writeFile policy.yaml", "cp-0 restartPod kube-apiserver"]);
  });

  it("needs no restart if the container has kept the declared content", async () => {
    const cluster = await mountingPolicy(1);
    for (const faults of [[removed], replaced("cp-0", policy, cluster.texts(policy)[0].replace("Metadata", "None"))]) {
      const { drifts, steps } = cluster.suffer(faults).preview();
      expect([drifts.length, steps.length]).to.deep.equal([1, 1]);
      expect(await cluster.repair()).to.deep.equal(["cp-0 writeFile policy.yaml"]);
    }
  });

  it("gets a note if it was rewritten in place, for a pod that is no declared reader", () => {
    const cluster = new FileCluster(1);
    cluster.world = withPods(cluster.world, [mountingPod("kube-vip", policy)]);
    const noted = () => cluster.preview().notes.filter(({ kind }) => kind === "file-newer-than-reader");
    expect(noted()).to.deep.equal([]);
    cluster.suffer([edited, { ...edited, from: "None", to: "Metadata" }]);
    expect(noted().map(({ variant }) => variant)).to.include("kube-vip");
  });

  it("is drift while the container has other content, and is remounted on one node at a time", async () => {
    const cluster = withStalePolicy(await mountingPolicy(3), ["cp-0", "cp-1", "cp-2"]);
    expectWording(cluster.preview().drifts.map(renderDrift));
    const serving: number[] = [];
    const onEvent = (event) => {
      if (event.kind === "step-ended")
        serving.push(
          event.observations.filter(({ containers }) =>
            containers.value.containers.some(({ name, ready }) => name === "kube-apiserver" && ready),
          ).length,
        );
    };
    const { steps, plan } = await cluster.up({ onEvent });
    expect(steps).to.deep.equal(["cp-0", "cp-1", "cp-2"].map((node) => `${node} restartPod kube-apiserver`));
    expect([serving, plan.drifts]).to.deep.equal([[3, 3, 3], []]);
  });

  it("is repaired at once while a peer is down, but its reader keeps running", async () => {
    const cluster = (await mountingPolicy(3)).suffer([edited, { kind: "power-lost", node: "cp-2" }]);
    const { steps, reasons, plan } = await cluster.up();
    expect(steps).to.deep.equal(["cp-0 writeFile policy.yaml"]);
    expect(reasons).to.include("file-needs-healthy-peers");
    expect(plan.drifts.map(({ kind }) => kind)).to.include("mount-stale");
  });

  it("is not remounted while another file of the pod is faulty [guard: restart-onto-faulty-file]", async () => {
    const other = "/etc/kubernetes/pki/extra.yaml";
    const cluster = withStalePolicy(await mountingPolicy(1), ["cp-0"]);
    const { drifts, steps } = cluster.declare(other, () => ({ kind: "configuration", content: "a: 1\n" })).preview();
    expect(drifts.map(({ kind }) => kind)).to.deep.equal(["file-missing", "mount-stale"]);
    expect(steps.map(({ kind }) => kind)).not.to.include("restartPod");
  });

  it("is not remounted if it has an encryption key that the new file lacks", async () => {
    const { world, controlPlane, recorded } = withStalePolicy(await mountingPolicy(1), ["cp-0"]);
    const node = observeNode(world, "cp-0", controlPlane);
    node.containers.value.staleMounts[0].hasOtherKey = true;
    const { steps, blockers } = planOnce({ controlPlane, observations: [node], history: { ...recorded, backups: [] } });
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["file-not-loadable"]]);
    expectWording(blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
  });

  it("restarts an undeclared pod after an edit of the declaration, but no pod that mounts its directory", async () => {
    const cluster = new FileCluster(3);
    cluster.world = withPods(cluster.world, [mountingPod("reader", policy), mountingPod("parent", "/etc/kubernetes")]);
    await cluster.repair();
    await cluster.edit(policy, "Metadata", "Request").repair();
    expect(["reader", "parent"].map((pod) => restartsOf(cluster.world, pod))).to.deep.equal([
      [1, 1, 1],
      [0, 0, 0],
    ]);
  });

  function withReplaced(path: string) {
    const cluster = new FileCluster(1);
    cluster.world = withPods(advance(putFile(cluster.world, "cp-0", path, textContent("old")), 1), [
      mountingPod("reader", path),
    ]);
    return cluster.suffer(replaced("cp-0", path, "new")).preview();
  }

  it("is reported, but not remounted, if nothing is known about the new file [guard: restart-onto-unchecked-file]", () => {
    const { steps, blockers } = withReplaced("/etc/kubernetes/vip.yaml");
    expect([steps, blockers.map(({ reason }) => reason)]).to.deep.equal([[], ["file-not-loadable"]]);
    expectWording(blockers.flatMap(({ message, nextStep }) => [message, nextStep]));
  });

  it("is no drift if a package or log rotation has replaced it", () => {
    for (const path of ["/etc/localtime", "/etc/ssl/certs/ca-certificates.crt", "/var/log/kubernetes/audit.log"])
      expect(withReplaced(path).drifts, path).to.deep.equal([]);
  });
});
