// `up` reverts a risky setting alone only if the error is that setting's own.

import { expect } from "chai";
import { mapPods } from "../../../src/control-plane/plan/changes/adopt";
import { fileAt } from "../../../src/nodes/world/disk";
import { kubeadmPaths } from "../../../src/simulator/kubeadm-files";
import { reasonsOf, Site, writesOf } from "./changes/site";

const node = "cp-0";
const [apiServer, scheduler] = ["kube-apiserver", "kube-scheduler"];
const { kubeletConfiguration, runtimeConfiguration } = kubeadmPaths;

const podOf = (site: Site, name: string) =>
  structuredClone(site.world.nodes[node].manifests[`${name}.yaml`].content.pod);
const flag = (text: string) => (container) => {
  container.command = [...container.command.filter((own) => own.split("=")[0] !== text.split("=")[0]), text];
};
const resources = (kind: string, values: object) => (container) => {
  container.resources[kind] = values;
};

function edit(site: Site, name: string, change): void {
  const pod = podOf(site, name);
  change(pod.spec.containers[0], pod);
  site.inject({ kind: "manifest-content", node, fileName: `${name}.yaml`, content: { kind: "pod", pod } });
}

/** From now on, the pod exits with its present command line. */
function failWith(site: Site, name: string, message: string): void {
  const [{ image, command }] = podOf(site, name).spec.containers;
  site.world = structuredClone(site.world);
  site.world.nodes[node].images.push({ name: image, executables: [], failure: { command, message } });
  site.inject({ kind: "containers-stopped", node });
}

/** Writes the file, and has its reader exit with that text. */
function writeBroken(site: Site, reader: string, path: string, text: string, message: string): void {
  site.inject({ kind: "file-written", node, path, text });
  site.world = structuredClone(site.world);
  const { readers } = site.world.nodes[node].disk;
  const failures = [...(readers[reader]?.failures ?? []), { file: fileAt(site.world, node, path), message }];
  readers[reader] = { ...readers[reader], failures };
  site.inject({ kind: "reader-restarted", node, reader });
}

const outOfMemory = "runc create failed: unable to start container process: container init was OOM-killed";
const ownFile = "/etc/kubernetes/profiles.yaml";
const auditLog = flag("--audit-log-path=/var/log/audit.log");

describe("the blame for a failure", function () {
  this.timeout(120_000);

  for (const [what, pod, change, error] of [
    ["an audit log for a full disk", apiServer, auditLog, "open /var/log/audit.log: no space left on device"],
    ["an audit log for a read-only disk", apiServer, auditLog, "open /var/log/audit.log: read-only file system"],
    [
      "an address for a port that is taken",
      scheduler,
      flag("--bind-address=0.0.0.0"),
      "listen tcp 0.0.0.0:10259: bind: address already in use",
    ],
    [
      "--config for a kubeconfig whose repair has that flag",
      scheduler,
      (container, pod) => {
        flag(`--config=${ownFile}`)(container);
        container.volumeMounts.push({ name: "own", mountPath: ownFile });
        pod.spec.volumes.push({ name: "own", hostPath: { path: ownFile, type: "File" } });
      },
      "invalid configuration: no configuration has been provided, try setting KUBERNETES_MASTER environment variable",
    ],
    ["a request for a lack of memory", apiServer, resources("requests", { cpu: "1", memory: "2Gi" }), outOfMemory],
    ["a limit for a lack of CPUs", apiServer, resources("limits", { memory: "8Gi" }), "Pod admission denied: OutOfcpu"],
  ])
    it(`does not fall on ${what}`, async () => {
      const site = await Site.adopted(1);
      site.world = structuredClone(site.world);
      site.world.nodes[node].files[ownFile] = { kind: "file" };
      edit(site, pod, change);
      failWith(site, pod, `"command failed" err="${error}"`);
      const { applied, plan } = await site.up();
      expect(writesOf(applied)).to.deep.equal([]);
      const [refusal] = plan.blockers.filter(({ reason }) => reason === "revert-needs-consent");
      expect(refusal.message).to.contain(`${pod} fails`);
      expect(String(refusal.nextStep)).not.to.contain("capture");
    });

  for (const [memory, writes] of [
    ["4Gi", []],
    ["8Mi", [`${node} ${apiServer}`]],
  ])
    it(`${writes.length === 0 ? "spares" : "falls on"} a memory limit of ${memory} in the place of 1Gi`, async () => {
      const site = await Site.adopted(1);
      site.controlPlane = mapPods(site.controlPlane, (declared, _node, name) => {
        const pod = structuredClone(declared);
        if (name === apiServer) pod.spec.containers[0].resources.limits = { memory: "1Gi" };
        return pod;
      });
      await site.settles();
      edit(site, apiServer, resources("limits", { memory }));
      failWith(site, apiServer, outOfMemory);
      expect(writesOf(site.preview().steps)).to.deep.equal(writes);
    });

  it("falls on a log in a volume that is mounted read-only", async () => {
    const site = await Site.adopted(1);
    edit(site, apiServer, flag("--audit-log-path=/etc/kubernetes/pki/audit.log"));
    failWith(site, apiServer, "open /etc/kubernetes/pki/audit.log: read-only file system");
    await site.settles();
  });

  it("falls on a mistyped mountPath", async () => {
    const site = await Site.adopted(1);
    edit(site, apiServer, ({ volumeMounts }) => {
      volumeMounts.find(({ name }) => name === "k8s-certs").mountPath += "i";
    });
    await site.settles();
  });

  it("falls on a volume's wrong type", async () => {
    const site = await Site.adopted(1);
    edit(site, scheduler, (_container, pod) => {
      pod.spec.volumes[0].hostPath.type = "Directory";
    });
    await site.settles();
  });

  it("spares the working settings next to a wrong one", async () => {
    const site = await Site.withFiles(1);
    const working = `${fileAt(site.world, node, kubeletConfiguration).text}cpuManagerPolicy: static\nsystemReserved:\n  memory: 2Gi\n`;
    const text = `${working}evictionSoft:\n  nodefs.available: 15%\n`;
    const error =
      "failed to run Kubelet: grace period must be specified for the soft eviction threshold nodefs.available";
    writeBroken(site, "kubelet", kubeletConfiguration, text, error);
    const { failures, plan } = await site.up();
    expect([failures, reasonsOf(plan)]).to.deep.equal([[], ["revert-needs-consent"]]);
    expect(fileAt(site.world, node, kubeletConfiguration).text).to.equal(working);
  });

  it("falls on the next setting if that depended on the repaired one", async () => {
    const site = await Site.withFiles(1);
    const enforced = `${fileAt(site.world, node, kubeletConfiguration).text}enforceNodeAllocatable: [pods, kube-reserved]\n`;
    const invalid =
      "invalid configuration: kubeReservedCgroup must be specified when included in enforceNodeAllocatable";
    writeBroken(site, "kubelet", kubeletConfiguration, enforced, invalid);
    const missing = "Failed to enforce Kube Reserved Cgroup Limits on /kubelet.slice";
    writeBroken(site, "kubelet", kubeletConfiguration, `${enforced}kubeReservedCgroup: /kubelet.slice\n`, missing);
    await site.settles();
  });

  it("falls on the one changed setting that an error of its kind is about", async () => {
    const site = await Site.withFiles(1);
    const text = fileAt(site.world, node, runtimeConfiguration).text.replace("/var/lib/containerd", "");
    writeBroken(site, "containerd", runtimeConfiguration, text, "containerd: root must be specified");
    await site.settles();
  });

  it("falls on neither of two such settings", async () => {
    const site = await Site.withFiles(1);
    const text = `${fileAt(site.world, node, kubeletConfiguration).text}kubeReserved:\n  cpu: "500"\nsystemReserved:\n  memory: 2Gi\n`;
    const error =
      "failed to run Kubelet: invalid Node Allocatable configuration. Resource cpu has a reservation of 500";
    writeBroken(site, "kubelet", kubeletConfiguration, text, error);
    expect(reasonsOf((await site.up()).plan)).to.deep.equal(["revert-needs-consent"]);
    expect(fileAt(site.world, node, kubeletConfiguration).text).to.equal(text);
  });
});
