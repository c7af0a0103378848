// The fields are those of cri-dockerd's core/container_status.go and CRI-O's server/container_status.go. They are not recordings.

import { expect } from "chai";
import { parseCrictl } from "../../../src/nodes/probe/containers/crictl";

function parse(info: object) {
  const labels = { "io.kubernetes.pod.name": "kube-apiserver-cp-0", "io.kubernetes.container.name": "kube-apiserver" };
  const status = { id: "a", labels, state: "CONTAINER_RUNNING", mounts: [{ hostPath: "/etc/pki/tls/certs" }] };
  return parseCrictl(JSON.stringify({ containers: [status] }), [JSON.stringify({ status, info })])[0];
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
