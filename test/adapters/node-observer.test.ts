// The kubelet gets less time while the node's etcd has no leader. That must not hide a container that is not ready once a leader is back.

import { expect } from "chai";
import { openObserver } from "../../src/adapters/node-observer";
import type { NodeShell } from "../../src/adapters/node-shell";
import { controlPlaneSchema } from "../../src/control-plane/declaration";
import type { ProbeSection } from "../../src/core/probe-output";
import { valueIn } from "../../src/nodes/observation";
import { declare } from "../etcd/plan/builders";

const controlPlane = controlPlaneSchema.parse({ nodes: { "cp-0": { access: { kind: "local" } } }, etcd: declare(1) });
const encode = (value: object) => Buffer.from(JSON.stringify(value)).toString("base64");
const unreadyPod = {
  metadata: { name: "kube-apiserver-cp-0", namespace: "kube-system" },
  spec: { containers: [{ name: "kube-apiserver" }] },
  status: { containerStatuses: [{ name: "kube-apiserver", ready: false, state: { running: {} } }] },
};

/** Opens a node whose kubelet answers after `kubeletSeconds`. Returns a function that observes one round. */
function openNode(kubeletSeconds: number, { timeoutSeconds = 10, hasContainerd = true } = {}) {
  let leader = 0;
  let limits: number[] = [];
  const print = (name: string, text: string): string => {
    const header = { cluster_id: 1, member_id: 2, revision: 3 };
    if (name === "etcd-status") return JSON.stringify([{ Status: { header, leader, raftTerm: 1, raftIndex: 1 } }]);
    if (name !== "containers") return "";
    const limit = Number(/--max-time '?(\d+)'? --cacert/.exec(text)?.[1]);
    limits.push(limit);
    if (limit < kubeletSeconds) return `skip kubelet-api %timeout\n${hasContainerd ? "containerd" : ""}\n`;
    return `kubelet-api ${encode({ kind: "PodList", items: [unreadyPod] })}\n`;
  };
  const ended = (stdout: string): ProbeSection => ({ kind: "ended", stdout, stderr: "", exitCode: 0 });
  const shell: NodeShell = {
    runSections: async ({ sections }) => ({
      sections: new Map(sections.map(({ name, text }) => [name, ended(print(name, text))])),
      connection: "",
    }),
    openChannel: async () => ({ schemaVersion: 1, kind: "unreachable", node: "cp-0", level: "connect", message: "" }),
  };
  const observer = openObserver(controlPlane, "cp-0", shell);
  return async (etcd: "leader" | "no leader") => {
    [leader, limits] = [etcd === "leader" ? 2 : 0, []];
    const observed = await observer.observe({ timeoutSeconds });
    const listed = observed.kind === "observed" ? valueIn(observed.containers) : undefined;
    return { limits, ready: listed?.containers[0]?.ready };
  };
}

describe("the timeout of the request to the kubelet", () => {
  it("is 1 s after a round without a leader, and 5 s otherwise", async () => {
    const observe = openNode(0);
    const limits = [];
    for (const etcd of ["leader", "no leader", "no leader", "leader", "leader"] as const)
      limits.push((await observe(etcd)).limits);
    expect(limits).to.deep.equal([[5], [5], [1], [1], [5]]);
  });

  it("scales with the probe timeout", async () => {
    const observe = openNode(0, { timeoutSeconds: 40 });
    expect((await observe("no leader")).limits).to.deep.equal([20]);
    expect((await observe("no leader")).limits).to.deep.equal([4]);
  });

  it("is not extended while there is no leader", async () => {
    const observe = openNode(Number.POSITIVE_INFINITY);
    await observe("no leader");
    expect((await observe("no leader")).limits).to.deep.equal([1]);
  });

  it("does not make the containers unknown if only the kubelet can list them", async () => {
    const observe = openNode(2, { hasContainerd: false });
    await observe("no leader");
    expect(await observe("no leader")).to.deep.equal({ limits: [1, 5], ready: false });
  });

  it("does not hide a slow kubelet's readiness in the first round with a leader", async () => {
    const observe = openNode(2);
    await observe("no leader");
    expect(await observe("leader")).to.deep.equal({ limits: [1, 5], ready: false });
  });
});
