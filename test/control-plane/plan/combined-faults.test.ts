// Plans and reports for faults that overlap on one node.

import { expect } from "chai";
import { fileMissing } from "../../../src/causes/pods/file-missing";
import { changesEtcd, disturbsClients } from "../../../src/control-plane/converge/dependents";
import { controlPlaneSchema } from "../../../src/control-plane/declaration";
import { findFileFaults } from "../../../src/control-plane/doctor/file-findings";
import { isRepaired } from "../../../src/control-plane/doctor/repaired-causes";
import { groupUnderReplacedCas } from "../../../src/control-plane/plan/certificates/replaced-ca-findings";
import { isWait } from "../../../src/control-plane/step";
import { findingsOf } from "../../../src/control-plane/text/findings";
import { fault } from "../../../src/core/finding";
import { findingLines } from "../../../src/core/finding-text";
import { observedService } from "../../../src/nodes/files/readers";
import { containersOf } from "../../../src/nodes/observation";
import { filesRequest } from "../../../src/nodes/probe/files-request";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { observeNode } from "../../../src/simulator/observe/node";
import { planOf } from "../../../src/simulator/rehearsal/subject";
import { exitedContainer, withContainers } from "../../causes/builders";
import { FileCluster, stepName } from "../converge/file-cluster";

const node = "cp-0";
const observe = ({ world, controlPlane }: FileCluster) => structuredClone(observeNode(world, node, controlPlane));
const planFor = (cluster: FileCluster, seen) => planOf(cluster.subject, cluster.world, [seen]);

describe("overlapping faults", function () {
  this.timeout(30_000);

  function changesWithExpiry(faults, kubelet = {}) {
    const cluster = new FileCluster(1).suffer([...faults, { kind: "service-stopped", node, service: "kubelet" }], 1);
    cluster.controlPlane = controlPlaneSchema.parse({ ...cluster.controlPlane, certificates: {} });
    const seen = observe(cluster);
    seen.certificates.value.certificates.find(({ path }) => path.endsWith("/apiserver.crt")).notAfterSeconds = 1;
    containersOf(seen, "kube-apiserver")[0].state = "exited";
    Object.assign(observedService(seen, "kubelet"), kubelet);
    return planFor(cluster, seen)
      .steps.filter((step) => !isWait(step))
      .map(({ kind }) => kind);
  }

  it("reloads or unmasks the kubelet's unit before a renewal starts it", () => {
    const removed = { kind: "file-removed", node, path: kubeadmPaths.kubeletDropIn };
    expect(changesWithExpiry([removed])).to.deep.equal(["writeFile", "reloadUnits", "renewCertificates"]);
    expect(changesWithExpiry([], { isMasked: true })).to.deep.equal(["startService"]);
  });

  it("gives dependent pods time after a renewal for etcd and a start of the runtime", () => {
    expect([true, false].map((isOfEtcd) => changesEtcd({ kind: "renewCertificates", isOfEtcd }))).to.deep.equal([
      true,
      false,
    ]);
    expect(
      ["containerd", "kubelet"].map((service) => disturbsClients({ kind: "startService", service })),
    ).to.deep.equal([true, false]);
  });

  it("waits for the next crash of a pod with a guarded flag, and then reverts it", () => {
    const pod = "kube-controller-manager";
    const cluster = new FileCluster(1);
    const stepsWith = (upSeconds: number, container = {}) => {
      const seen = observe(cluster);
      const { command } = seen.manifests.value.find(({ fileName }) => fileName === `${pod}.yaml`).content.pod.spec
        .containers[0];
      command.push("--cluster-cidr=10.10.0.0/16");
      const startedAtSeconds = seen.host.value.timeSeconds - upSeconds;
      Object.assign(containersOf(seen, pod)[0], { command, restartCount: 1, startedAtSeconds, ...container });
      return planFor(cluster, seen).steps.map(({ kind }) => kind);
    };
    expect(stepsWith(12)).to.deep.equal(["waitForPod"]);
    expect(stepsWith(100)).to.deep.equal([]);
    const message = "cidr 10.244.0.0/24 is out the range of cluster cidr 10.10.0.0/16";
    expect(stepsWith(25, { state: "exited", message })).to.include("writeManifest");
  });

  it("restores the mode of a certificate's private key, without reading the key", () => {
    const path = "/etc/site/server.key";
    const cluster = new FileCluster(1)
      .suffer(
        [
          { kind: "file-written", node, path, text: "key" },
          { kind: "file-mode-set", node, path, mode: "0000" },
        ],
        1,
      )
      .declare("/etc/site/server.crt", () => ({ kind: "issued", subject: "/CN=a", mode: "0644", keyMode: "0600" }));
    const [step] = cluster.preview().steps;
    expect([stepName(step), step.mode]).to.deep.equal(["cp-0 setFileAttributes server.key", "0600"]);
    expect(filesRequest(cluster.controlPlane.nodes[node]).depths.get(path)).to.equal("hash");
  });

  it("reports a missing file once, with the readers that still have it, and does not offer to keep it", async () => {
    const path = kubeadmPaths.kubeletConfiguration;
    const cluster = new FileCluster(1).suffer([{ kind: "reader-restarted", node, reader: "kubelet" }]);
    await cluster.repair();
    cluster.suffer([{ kind: "file-removed", node, path }], 1);
    expect(cluster.preview().drifts[0].notLoadedBy).to.deep.equal(["kubelet"]);
    const faults = (causes) => findFileFaults(cluster.controlPlane, [observe(cluster)], causes);
    expect(String(faults([])[0].nextStep)).not.to.contain("capture");
    expect(faults([fault("any", node, "down", { evidence: `open ${path}: no such file` })])).to.deep.equal([]);
  });

  it("does not call a file missing that the node has", () => {
    const ownErrors = ["open /etc/kubernetes/pki/etcd/server.crt: no such file or directory"];
    const servers = [{ name: "etcd", ownErrors, onHost: (path) => path }];
    const [found] = fileMissing.find({ servers, unitErrors: () => [], file: () => ({ kind: "file", bytes: 9 }) });
    expect(found.cause).to.contain("is on the node now");
  });

  it("leaves the faults of a stray manifest to the plan, but not those of the original", () => {
    const original = "kube-scheduler.yaml";
    const repaired = (fileName: string) => {
      const cluster = new FileCluster(1).suffer([
        { kind: "manifest-copied", node, fileName: original, to: `${original}.bak` },
      ]);
      const seen = observe(cluster);
      const withFlag = (file) => JSON.parse(JSON.stringify(file).replace('"--kubeconfig', '"--typo=1",$&'));
      const files = seen.manifests.value.map((file) => (file.fileName === fileName ? withFlag(file) : file));
      const crashed = exitedContainer("kube-scheduler", "Error: unknown flag: --typo", {
        command: withFlag(files.find((file) => file.fileName !== fileName && file.fileName.startsWith(original)))
          .content.pod.spec.containers[0].command,
        createdAtSeconds: Number.MAX_SAFE_INTEGER,
      });
      const broken = withContainers({ ...seen, manifests: { ...seen.manifests, value: files } }, [crashed]);
      return ["manifest-twice", "flag-unknown"].map((code) =>
        isRepaired(fault(code, node, "down", { about: "kube-scheduler", code }), cluster.preview(), broken),
      );
    };
    expect(repaired(`${original}.bak`)).to.deep.equal([true, true]);
    expect(repaired(original)).to.deep.equal([true, false]);
  });

  it("reports a replaced CA first and once", () => {
    const rejected = (where) => fault("any", where, "rejected", { code: "authority-other", explains: ["down"] });
    const replaced = fault("certificates-ca-replaced", node, "replaced");
    const lines = groupUnderReplacedCas([rejected("cp-1"), rejected(node), replaced]).map((one) =>
      findingLines(one).join(),
    );
    expect(lines).to.deep.equal(["cp-0: replaced,  impact: down", "cp-1: rejected (authority-other),  impact: down"]);
    const drifts = ["/a", "/b"].map((path) => ({ kind: "certificate", node, path, fault: "was replaced" }));
    expect(findingsOf({ drifts, problems: [], notes: [] })).to.have.length(1);
  });
});
