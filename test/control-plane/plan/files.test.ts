// Single plans for declared files, their findings in doctor, and the paths that may be declared.

import { expect } from "chai";
import { isSettled } from "../../../src/control-plane/control-plane-plan";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { findFileFaults } from "../../../src/control-plane/doctor/file-findings";
import { isForecast } from "../../../src/control-plane/step";
import { adviceText } from "../../../src/core/advice";
import { fault } from "../../../src/core/finding";
import { observedFile } from "../../../src/nodes/files/readers";
import { unknown } from "../../../src/nodes/observation";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { observeNode } from "../../../src/simulator/observe/node";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { FileCluster, stepName } from "../converge/file-cluster";

const config = kubeadmPaths.kubeletConfiguration;
const observe = ({ world, controlPlane }: FileCluster) => structuredClone(observeNode(world, "cp-0", controlPlane));

describe("planning declared files", function () {
  this.timeout(30_000);

  const gaps = {
    "the section is unknown": (node) => Object.assign(node, { files: unknown("cut off") }),
    "the section is absent": (node) => Object.assign(node, { files: undefined }),
    "one file is unknown": (node) => Object.assign(observedFile(node, config), { state: "unknown" }),
    "one file is not listed": (node) => node.files.value.files.pop(),
  };
  for (const [name, cut] of Object.entries(gaps))
    it(`is not in sync if ${name}`, () => {
      const cluster = new FileCluster(1);
      expect(isSettled(cluster.preview())).to.equal(true);
      const node = observe(cluster);
      cut(node);
      const { steps, blockers } = planOf(cluster.subject, cluster.world, [node]);
      expect(steps).to.deep.equal([]);
      expect(blockers.map(({ reason }) => reason)).to.deep.equal(["observation-unknown"]);
    });

  it("takes a file back 30 s after the kubelet has dropped the static pods, and leaves etcd alone", async () => {
    const cluster = new FileCluster(1).edit(config, "110", "120");
    let ended = 0;
    await cluster.up({
      onEvent: ({ kind }) => (ended += Number(kind === "step-ended")),
      isCancelled: () => ended === 2,
    });
    const changesAfter = (seconds: number) => {
      const node = observe(cluster.suffer([], seconds));
      node.containers.value.containers = [];
      const failure = { kind: "failed", failure: "refused", message: "connection refused" };
      Object.assign(node.etcd.value, {
        status: failure,
        members: failure,
        read: failure,
        alarms: failure,
        hash: failure,
      });
      Object.assign(node.etcd.value.service, { state: "stopped", hasProcess: false });
      return planOf(cluster.subject, cluster.world, [node])
        .steps.filter((step) => !isForecast(step))
        .map(stepName);
    };
    expect(changesAfter(10)).to.deep.equal([]);
    expect(changesAfter(25)).to.deep.equal(["cp-0 takeBack config.yaml"]);
  });

  it("restores only the declared entries of a hosts file", async () => {
    const cluster = new FileCluster(1)
      .suffer([
        { kind: "file-written", node: "cp-0", path: "/etc/hosts", text: "127.0.0.1 localhost\n192.0.2.9 api\n" },
      ])
      .declare("/etc/hosts", () => ({ kind: "shared", entries: { api: ["192.0.2.1"] }, services: ["kubelet"] }))
      .accepting();
    expect(await cluster.repair()).to.deep.equal(["cp-0 writeFile hosts", "cp-0 settleFiles finished"]);
    expect(cluster.texts("/etc/hosts")).to.deep.equal(["127.0.0.1 localhost\n192.0.2.1 api\n"]);
  });

  it("refuses a misspelled reader, and a mode with which a program cannot start", () => {
    const { steps, blockers } = new FileCluster(1)
      .declare(config, () => ({ content: "maxPods: 1\n", services: ["kublet"] }))
      .declare(kubeadmPaths.kubeletProgram, () => ({ mode: "0644" }))
      .accepting()
      .preview();
    expect(steps).to.deep.equal([]);
    expect(blockers.map(({ reason }) => reason)).to.deep.equal(["file-not-loadable", "file-not-loadable"]);
  });

  it("gives doctor the keys that differ, without their values", () => {
    const cluster = new FileCluster(1).edit(config, "110", "120");
    const causes = findFileFaults(cluster.controlPlane, [observe(cluster)]).map(({ cause }) => cause);
    expect(causes).to.deep.equal([`${config} differs from the declaration at maxPods`]);
  });

  it("lets doctor offer to keep a change only on a node without a fault", () => {
    const cluster = new FileCluster(1).edit(config, "110", "120");
    const adviceWith = (where: string) => {
      const crash = fault("pod-not-running", where, "etcd is not running", { about: "etcd" });
      return adviceText(findFileFaults(cluster.controlPlane, [observe(cluster)], [crash])[0].nextStep);
    };
    expect(adviceWith("cp-1")).to.include("capture --update");
    expect(adviceWith("cp-0")).to.equal("run `quorate preview` to see the repair plan");
  });

  it("refuses a path that belongs to something else [guard: declare-foreign-file]", () => {
    const isValid = (path: string) => {
      const files = { [path]: { kind: "configuration", absent: true } };
      return controlPlaneSchema.safeParse({ nodes: { "cp-0": { access: { kind: "local" }, files } } }).success;
    };
    const allowed = ["/etc/containerd/certs.d/*/hosts.toml", "/etc/default/kubelet", "/etc/kubernetes/manifests.conf"];
    const refused = [
      "/etc/kubernetes/manifests/etcd.yaml",
      "/etc/kubernetes//manifests/etcd.yaml",
      "/etc/kubernetes/*/etcd.yaml",
      "/etc/kubernetes/pki/*.key",
      "/etc/*",
      "/var/lib/etcd/member/snap/db",
      "/var/lib/quorate/archive/pending/*",
      "/var/vcap/jobs/etcd/bin/etcd",
    ];
    expect([...allowed, ...refused].filter(isValid)).to.deep.equal(allowed);
  });
});
