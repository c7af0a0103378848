import { expect } from "chai";
import { captureNodes } from "../../../src/control-plane/capture/pods";
import { file, observed, pod, seen } from "../../builders";
import { expectError } from "../../wording";

const apiServer = (address: string) =>
  pod("kube-apiserver", ["kube-apiserver", `--advertise-address=${address}`, `--bind-address=${address}1`]);
const etcd = (name: string, address: string) =>
  pod("etcd", [
    "etcd",
    `--name=${name}`,
    `--listen-peer-urls=https://${address}:2380`,
    `--initial-cluster=${name}=https://${address}:2380`,
  ]);

describe("captureNodes", () => {
  const nodes = [
    observed("cp-0", [apiServer("10.0.0.1"), etcd("cp-0", "10.0.0.1")]),
    observed("cp-1", [apiServer("10.0.0.2"), etcd("cp-1", "10.0.0.2")]),
  ];

  it("merges Pods that differ only in the node's name and address", () => {
    const captured = captureNodes(nodes);
    expect(Object.keys(captured.common)).to.deep.equal(["etcd"]);
    expect(JSON.stringify(captured.common.etcd)).to.contain("--name={{name}}").and.contain("https://{{address}}:2380");
    expect(captured.values).to.deep.equal({ "cp-0": { address: "10.0.0.1" }, "cp-1": { address: "10.0.0.2" } });
  });

  it("does not replace a longer address that starts with the node's address", () => {
    expect(JSON.stringify(captureNodes(nodes).own["cp-0"])).to.contain("--bind-address=10.0.0.11");
  });

  it("omits etcd's membership flags", () => {
    expect(JSON.stringify(captureNodes(nodes))).not.to.contain("initial-cluster");
  });

  it("keeps a Pod that only one node has with that node", () => {
    const captured = captureNodes([
      nodes[0] ?? expect.fail(),
      observed("cp-1", [...[apiServer("10.0.0.2"), etcd("cp-1", "10.0.0.2")], pod("kube-vip")]),
    ]);
    expect(Object.keys(captured.own["cp-1"] ?? {})).to.include("kube-vip");
    expect(captured.common).not.to.have.property("kube-vip");
  });

  it("declares a broken node like its peers, at its known address, and keeps its extra pods", () => {
    const healthy = ["10.0.0.2", "10.0.0.3"].map((address, index) => {
      const server = pod("kube-apiserver", ["kube-apiserver", `--advertise-address=${address}`]);
      return observed(`cp-${index + 1}`, [server, pod("kube-scheduler")]);
    });
    const misspelled = pod("kube-scheduler", ["kube-schedulerrrr"]);
    const broken = { node: "cp-0", observed: observed("cp-0", [misspelled, pod("kube-vip")]), address: "10.0.0.1" };
    const captured = captureNodes(healthy, [broken]);
    expect(captured.values["cp-0"]).to.deep.equal({ address: "10.0.0.1" });
    expect(JSON.stringify(captured.common["kube-scheduler"])).not.to.contain("rrrr");
    expect(Object.keys(captured.own)).to.deep.equal(["cp-0"]);
    expect(Object.keys(captured.own["cp-0"] ?? {})).to.deep.equal(["kube-vip"]);
  });

  it("refuses to declare a broken node when the healthy nodes differ in a shared pod", () => {
    const broken = { node: "cp-2", observed: undefined, address: "10.0.0.3" };
    expect(() => captureNodes(nodes, [broken])).to.throw(/cp-2.*kube-apiserver/);
    expectError(() => captureNodes(nodes, [broken]), "input");
  });

  it("lists the files that it skipped", () => {
    const odd = observed("cp-0", [], {
      manifests: seen([file("other.yaml", pod("kube-scheduler")), file("broken.yaml", { kind: "empty" })]),
    });
    expect(captureNodes([odd]).skipped).to.have.length(2);
  });
});
