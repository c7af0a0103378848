// How a Pod that runs etcd is detected, and which container gets the membership flags.

import { expect } from "chai";
import { podWithMembership } from "../../src/etcd/membership";
import { isEtcdPod } from "../../src/nodes/etcd/pod";
import { containersIn } from "../../src/nodes/pod";

const podOf = (...containers: readonly object[]) => ({
  metadata: { name: "etcd" },
  spec: { containers: containers.map((one) => ({ ...one })) },
});
const flags = ["--name=cp-0", "--listen-peer-urls=https://10.0.0.11:2380"];

describe("an etcd Pod", () => {
  it("is detected by its executable, its first argument, its flags or its shell command line", () => {
    const started = [
      { command: ["/usr/local/bin/etcd", ...flags] },
      { command: ["etcd"], args: flags },
      { args: ["etcd", "--name=cp-0"] },
      { args: flags },
      { command: ["sh", "-c", "exec etcd --name=cp-0"] },
    ];
    expect(started.map((container) => isEtcdPod(podOf(container)))).to.deep.equal(started.map(() => true));
    const others = [
      { command: ["kube-apiserver", "--etcd-servers=https://127.0.0.1:2379", "--etcd-cafile=/etc/etcd/ca.crt"] },
      { command: ["backup", "--from=/var/lib/etcd"] },
    ];
    expect(others.map((container) => isEtcdPod(podOf(container)))).to.deep.equal([false, false]);
  });

  it("gets the membership flags in the container that runs etcd, regardless of container names", () => {
    const pod = podOf({ name: "metrics", command: ["exporter"] }, { name: "server", command: ["etcd", ...flags] });
    const written = podWithMembership(pod, "etcd", [{ name: "cp-0", peerUrl: "https://10.0.0.11:2380" }], "token");
    const [metrics, server] = containersIn(written);
    expect(metrics?.command).to.deep.equal(["exporter"]);
    expect(server?.command).to.include("--initial-cluster-state=existing");
  });
});
