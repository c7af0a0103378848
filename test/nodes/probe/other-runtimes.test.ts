// The fields are those of cri-dockerd's core/container_status.go and CRI-O's server/container_status.go. They are not recordings.

import { expect } from "chai";
import { seen } from "../../../src/nodes/observation";
import { assessPodHealth, isFromOlderManifest } from "../../../src/nodes/plan/pod-health";
import { parseCrictl } from "../../../src/nodes/probe/containers/crictl";
import { parseKubeletPods } from "../../../src/nodes/probe/containers/kubelet-api";
import { nowSeconds, observed } from "../../builders";

function parse(info: object, listed: object = {}) {
  const labels = { "io.kubernetes.pod.name": "kube-apiserver-cp-0", "io.kubernetes.container.name": "kube-apiserver" };
  const status = {
    id: "a",
    labels,
    image: { image: "mirror/api:v1" },
    state: "CONTAINER_RUNNING",
    mounts: [{ hostPath: "/etc/pki/tls/certs" }],
  };
  return parseCrictl(JSON.stringify({ containers: [{ ...status, ...listed }] }), [JSON.stringify({ status, info })])[0];
}

describe("a container in crictl's output", () => {
  it("has an unknown command under cri-dockerd", () => {
    expect(parse({ pid: 1 })).to.deep.include({
      state: "running",
      command: undefined,
      hostPaths: ["/etc/pki/tls/certs"],
    });
  });

  it("has unknown host paths under CRI-O, which resolves their links", () => {
    const runtimeSpec = { process: { args: ["kube-apiserver"] }, annotations: { "io.container.manager": "cri-o" } };
    expect(parse({ runtimeSpec })).to.deep.include({ command: ["kube-apiserver"], hostPaths: undefined });
  });
});

describe("a container that is reported with another image tag than its manifest has", () => {
  const spec = { containers: [{ name: "kube-apiserver", image: "registry/api:v1" }] };
  const isOutdated = (container) =>
    isFromOlderManifest({ content: { kind: "pod", pod: { spec } }, modifiedAtSeconds: 0 }, container);

  it("is not judged by the first tag, which cri-dockerd reports", () => {
    expect([parse({ pid: 1 }), parse({ runtimeSpec: {} })].map(isOutdated)).to.deep.equal([false, true]);
  });

  it("is waited for after its manifest was written, if Docker was not read", () => {
    const pod = { metadata: { name: "kube-apiserver", namespace: "kube-system" }, spec };
    const containers = [{ ...parse({ pid: 1 }), namespace: "kube-system", createdAtSeconds: nowSeconds - 9000 }];
    const node = observed("cp-0", [pod], { containers: seen({ source: "crictl", skipped: [], containers }) });
    const healthAfter = (seconds: number) =>
      assessPodHealth(node, pod, { content: { kind: "pod", pod }, modifiedAtSeconds: nowSeconds - seconds }, 90).kind;
    expect([0, 59, 60, 600].map(healthAfter)).to.deep.equal(["pending", "pending", "running", "running"]);
  });

  it("is not judged by the kubelet's report, if it runs in Docker", () => {
    const items = ["docker://a", "containerd://a"].map((containerID) => ({
      spec,
      status: { containerStatuses: [{ name: "kube-apiserver", image: "mirror/api:v1", containerID }] },
    }));
    expect(parseKubeletPods(JSON.stringify({ kind: "PodList", items })).map(isOutdated)).to.deep.equal([false, true]);
  });

  it("is judged by the name that the kubelet asked for, if the runtime lists it", () => {
    const asked = (userSpecifiedImage: string) => parse({ runtimeSpec: {} }, { image: { userSpecifiedImage } });
    expect(["registry/api:v1", "registry/api:v0"].map(asked).map(isOutdated)).to.deep.equal([false, true]);
  });
});
