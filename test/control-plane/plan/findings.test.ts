import { expect } from "chai";
import { findFaults } from "../../../src/control-plane/doctor/findings";
import { mapValues } from "../../../src/core/json";
import {
  container,
  controlPlane,
  etcdData,
  file,
  nowSeconds,
  observed,
  pod,
  seen,
  service,
  unreachableNode,
} from "../../builders";
import { expectWording } from "../../wording";

const scheduler = pod("kube-scheduler");
const nodes = controlPlane(["cp-0"], []);
const faultsOn = (...args: Parameters<typeof observed>) => findFaults(nodes, [observed(...args)]);

/** Asserts the kinds of the findings, and compares their messages with the golden file. */
function expectKinds(found: ReturnType<typeof findFaults>, kinds: readonly string[]): void {
  expect(found.map(({ kind }) => kind)).to.deep.equal(kinds);
  expectWording(found.map(({ cause }) => cause));
}

describe("findFaults", () => {
  it("finds nothing on a healthy node", () => expect(faultsOn("cp-0", [scheduler])).to.deep.equal([]));

  it("reports a pod that is not running, with the container's error", () => {
    const crashed = container("cp-0", "kube-scheduler", {
      state: "exited",
      reason: "Error",
      message: "no such file",
      createdAtSeconds: 1_799_999_000,
    });
    const [finding] = findFaults(nodes, [
      observed("cp-0", [scheduler], { containers: seen({ source: "containerd", skipped: [], containers: [crashed] }) }),
    ]);
    expect(finding).to.include({ kind: "pod-not-running", where: "cp-0", about: "kube-scheduler" });
    expectWording(finding?.cause);
    expect(finding?.evidence).to.contain("no such file");
  });

  it("reports a single finding for a machine without any control-plane component", () => {
    const services = seen([service("kubelet", { state: "missing" }), service("containerd", { state: "unknown" })]);
    expectKinds(faultsOn("cp-0", [], { services, etcdData: etcdData("missing") }), ["node-bare"]);
  });

  it("does not report a machine as blank if its manifests or kubelet could not be observed", () => {
    const gone = { etcdData: etcdData("missing"), services: seen([service("kubelet", { state: "missing" })]) };
    const unseen = { manifests: { kind: "unknown" as const, reason: "it ended early" } };
    const silent = { services: seen([service("kubelet", { state: "unknown" })]) };
    for (const change of [unseen, silent]) {
      const found = faultsOn("cp-0", [], { ...gone, ...change });
      expect(found.map(({ kind }) => kind))
        .to.include("observation-unknown")
        .and.not.include("node-bare");
      expectWording(found.map(({ cause }) => cause));
    }
  });

  it("needs no containers on a PKS master whose etcd is not declared", () => {
    const services = { fluentd: { manager: "monit", state: "running" } } as const;
    const [node] = Object.values(nodes.nodes);
    const pks = { ...nodes, nodes: { "cp-0": { ...(node ?? expect.fail("no node")), services } } };
    const containers = { kind: "unknown", reason: "there is no container runtime" } as const;
    const master = observed("cp-0", [], { containers, services: seen([service("fluentd", { manager: "monit" })]) });
    expect(findFaults(pks, [master])).to.deep.equal([]);
    expectKinds(faultsOn("cp-0", [scheduler], { containers }), ["observation-unknown"]);
  });

  it("does not expect static pods from a kubelet that it could not observe, which may not exist", () => {
    const slow = service("kubelet", { state: "unknown", detail: "systemctl timed out" });
    for (const services of [seen([service("containerd"), slow]), { kind: "unknown", reason: "timed out" }]) {
      const found = faultsOn("cp-0", [], { services, timedOut: ["services"] });
      expect(found.map(({ kind }) => kind)).to.deep.equal(["observation-timeout"]);
    }
  });

  it("reports only the timeout if neither the kubelet nor the etcd data could be observed", () => {
    const timedOut = { kind: "unknown", reason: "it timed out" } as const;
    const kindsWith = (state: "unknown" | "stopped") =>
      faultsOn("cp-0", [], {
        services: seen([service("containerd"), service("kubelet", { state })]),
        manifests: timedOut,
        etcdData: timedOut,
        timedOut: ["manifests", "etcd-data", "services"],
      }).map(({ kind }) => kind);
    expect(kindsWith("unknown")).to.deep.equal(["observation-timeout"]);
    expect(kindsWith("stopped")).to.include("etcd-data-unknown");
  });

  it("reports missing static pods only on a node with a declared kubelet", () => {
    const bare = observed("cp-0", []);
    expectKinds(findFaults(nodes, [bare]), ["no-manifests"]);
    const [master] = Object.values(nodes.nodes);
    const processes = { ...nodes, nodes: { "cp-0": { ...(master ?? expect.fail()), services: {} } } };
    expect(findFaults(processes, [bare])).to.deep.equal([]);
  });

  it("reports an expired etcd certificate even if etcd is not declared, and warns against a restart", () => {
    const findAt = (notAfterSeconds: number) => {
      const data = { directory: "/var/lib/etcd", state: "present" as const, detail: "" };
      const certificates = [{ path: "/pki/peer.crt", notAfterSeconds }];
      return findFaults(nodes, [observed("cp-0", [scheduler], { etcdData: seen({ ...data, certificates }) })]);
    };
    const [finding] = findAt(nowSeconds - 60);
    expect(finding?.kind).to.equal("etcd-certificate-expired");
    expect(finding?.cause).to.match(/\/pki\/peer\.crt.*2027-01-15/);
    expect(finding?.nextStep).to.contain("kubeadm certs renew");
    expectWording([finding?.cause, finding?.nextStep]);
    expect(findAt(nowSeconds + 60)).to.deep.equal([]);
  });

  it("distinguishes a paused service from a stopped one, and an unready pod from a stopped one", () => {
    const unready = container("cp-0", "kube-scheduler", { state: "running", ready: false });
    const found = findFaults(nodes, [
      observed("cp-0", [scheduler], {
        containers: seen({ source: "crictl", skipped: [], containers: [unready] }),
        services: seen([service("containerd"), service("kubelet", { paused: true })]),
      }),
    ]);
    expect(found.map(({ about }) => about)).to.have.members(["kube-scheduler", "kubelet"]);
    expect(found.find(({ about }) => about === "kubelet")?.nextStep).to.match(/unmask/);
    expectWording(found.map(({ cause }) => cause));
  });

  it("advises monit commands for a monit process", () => {
    const services = { "kube-apiserver": { manager: "monit", state: "running" } } as const;
    const declared = { ...nodes, nodes: mapValues(nodes.nodes, (node) => ({ ...node, services })) };
    for (const fields of [{ state: "failed" }, { state: "not-monitored", paused: true }] as const) {
      const down = service("kube-apiserver", { manager: "monit", ...fields });
      const [finding] = findFaults(declared, [observed("cp-0", [scheduler], { services: seen([down]) })]);
      expect(finding?.nextStep)
        .to.match(/monit (re)?start kube-apiserver/)
        .and.not.to.match(/journalctl|systemctl/);
    }
  });

  const cases = [
    { name: "an unreachable node", observation: unreachableNode("cp-0"), kinds: ["node-unreachable"] },
    {
      name: "a stopped service",
      observation: observed("cp-0", [scheduler], {
        services: seen([service("containerd"), service("kubelet", { state: "stopped" })]),
      }),
      kinds: ["service-not-running"],
    },
    {
      name: "a stray file",
      observation: observed("cp-0", [scheduler], {
        manifests: seen([file("kube-scheduler.yaml", scheduler), file("kube-scheduler.yaml.bak", scheduler)]),
      }),
      kinds: ["manifest-stray"],
    },
    {
      name: "an empty manifest",
      observation: observed("cp-0", [], { manifests: seen([file("kube-scheduler.yaml", { kind: "empty" })]) }),
      kinds: ["manifest-unreadable", "no-manifests"],
    },
  ];
  for (const { name, observation, kinds } of cases) {
    it(`reports ${name} with a next step`, () => {
      const findings = findFaults(nodes, [observation]);
      expectKinds(findings, kinds);
      expect(findings.every((finding) => finding.nextStep !== "")).to.equal(true);
    });
  }

  it("reports a pod that only this node lacks, and a node without any manifest", () => {
    const three = controlPlane(["cp-0", "cp-1", "cp-2"], []);
    const etcd = pod("etcd", ["etcd"]);
    const found = findFaults(three, [
      observed("cp-0", [etcd, pod("kube-apiserver"), scheduler]),
      observed("cp-1", [etcd, pod("kube-apiserver")]),
      observed("cp-2", []),
    ]);
    expect(found.map(({ where }) => where)).to.deep.equal(["cp-1", "cp-2"]);
    expect(found[0]?.about).to.equal("kube-scheduler");
    expectKinds(found, ["manifest-missing", "no-manifests"]);
  });

  it("reports no missing pod for a dedicated etcd node, or for a pod that only one node has", () => {
    const three = controlPlane(["cp-0", "cp-1", "etcd-0"], []);
    const found = findFaults(three, [
      observed("cp-0", [scheduler]),
      observed("cp-1", [scheduler, pod("kube-vip")]),
      observed("etcd-0", [pod("etcd", ["etcd"])]),
    ]);
    expect(found.map(({ cause }) => cause)).to.deep.equal([]);
  });

  it("reports a service whose manager does not respond", () => {
    const services = seen([service("containerd"), service("kubelet", { state: "unknown", detail: "cannot connect" })]);
    const found = faultsOn("cp-0", [scheduler], { services });
    expectKinds(found, ["observation-unknown"]);
    expect(found[0]?.cause).to.match(/kubelet.*cannot connect/);
  });
});
