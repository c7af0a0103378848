// Runs `doctor --preflight` on real kubeadm nodes: a healthy cluster, several risks at once, and their next steps.

import { execFileSync } from "node:child_process";
import { createHash, randomBytes } from "node:crypto";
import { join } from "node:path";
import { expect } from "chai";
import type { Finding } from "../../../src/core/finding";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, Project } from "./project";

const encryptionConfig = "/etc/kubernetes/enc/enc.yaml";
// The webhook has no server. Nothing fails while the cluster runs, because a kubelet creates its Node only when it starts.
const webhook = `
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: policy}
webhooks:
- name: nodes.policy.test
  admissionReviewVersions: [v1]
  sideEffects: None
  clientConfig: {service: {namespace: policy, name: server}}
  rules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [nodes]}]
`;

describe("doctor --preflight on three kubeadm nodes", function () {
  this.timeout(5 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail("no such host");
  const nodes = () => lab.hosts.map(({ name }) => `${name}=root@${name}`);

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3, release: "1.37" }));
    project = new Project("lab");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  /** Retries, because a kubelet probe may have failed while the hosts were frozen or busy. */
  async function doctor(exitCode: number, ...flags: readonly string[]): Promise<readonly Finding[]> {
    const named = [...nodes().flatMap((node) => ["--node", node]), "--ssh-config", lab.sshConfig];
    let output = "";
    const hasExitCode = async () => {
      output = expectExit(await project.run("doctor", ...named, "--json", ...flags), exitCode);
      return true;
    };
    await waitUntil(`doctor exits with ${exitCode}`, hasExitCode, { deadlineMs: 60_000 });
    return JSON.parse(output.slice(output.indexOf("{"), output.lastIndexOf("}") + 1)).findings;
  }
  const commandOf = ({ nextStep = "" }: Finding): string => /`([^`]+)`/.exec(nextStep)?.[1] ?? expect.fail(nextStep);

  it("finds no fault in a healthy cluster, and notes that the first node would found a new one", async () => {
    const findings = await doctor(0, "--preflight");
    expect(findings.map(({ where, code }) => `${where} ${code}`)).to.deep.equal(["cp-0 etcd-would-found-cluster"]);
  });

  it("names several risks at once, and none after their next steps", async () => {
    const otherKey = randomBytes(32).toString("base64");
    const images = await host(1).run("ctr -n k8s.io images ls -q 2>/dev/null | grep -E '/(pause|kube-apiserver):'");
    const gone = images.trim().split("\n").join(" ");
    await host(0).run("systemctl disable --quiet kubelet haproxy");
    await host(0).run(
      "echo '/swap.img none swap sw 0 0' >> /etc/fstab; sed -i /^failSwapOn/d /var/lib/kubelet/config.yaml",
    );
    // The content stays under the image's ID, so that the running containers keep their files.
    await host(1).run(`ctr -n k8s.io images export /root/images.tar ${gone} && ctr -n k8s.io images rm ${gone}`);
    await host(1).run("mv /etc/kubernetes/pki/sa.pub /root/");
    await host(2).run(
      `cp -p ${encryptionConfig} /root/ && sed -i 's|secret: .*|secret: ${otherKey}|' ${encryptionConfig}`,
    );
    await host(0).run("kubectl --kubeconfig /etc/kubernetes/admin.conf apply -f -", { input: webhook });
    // No risk: containerd is disabled, but the enabled kubelet starts it.
    const dropIn = "/etc/systemd/system/kubelet.service.d/20-runtime.conf";
    await host(2).run(`cat > ${dropIn} && systemctl disable --quiet containerd`, {
      input: "[Unit]\nWants=containerd.service\n",
    });

    const bundle = join(project.folder, "bundle.tgz");
    const faults = (await doctor(2, "--preflight", "--bundle", bundle)).filter(({ severity }) => severity === "fault");
    expect(faults.map(({ where, code }) => `${where} ${code}`)).to.have.members([
      "cp-0 service-not-enabled",
      "cp-0 service-not-enabled",
      "cp-0 swap-at-boot",
      "cp-1 image-gone",
      "cp-1 image-gone",
      "cp-1 file-gone",
      ...lab.hosts.map(({ name }) => `${name} encryption-keys-differ`),
      "cluster webhook-blocks-cold-start",
    ]);
    const packed = execFileSync("tar", ["-xzOf", bundle], { encoding: "utf8", maxBuffer: 2 ** 28 });
    const plainHash = createHash("sha256").update(otherKey).digest("hex").slice(0, 16);
    expect([otherKey, plainHash].filter((text) => packed.includes(text))).to.deep.equal([]);

    for (const finding of faults.filter(({ code = "" }) => /^(service|swap|webhook)-/.test(code)))
      await host(0).run(`export KUBECONFIG=/etc/kubernetes/admin.conf; ${commandOf(finding)}`);
    await host(1).run("ctr -n k8s.io images import /root/images.tar && mv /root/sa.pub /etc/kubernetes/pki/");
    await host(2).run(`cp -p /root/enc.yaml ${encryptionConfig}`);
    await doctor(0, "--preflight");
    await host(0).run("echo 'failSwapOn: false' >> /var/lib/kubelet/config.yaml");
  });

  it("enables a disabled kubelet with `up`, while plain doctor reports no fault", async () => {
    await project.capture(lab.sshConfig, ...nodes());
    await project.succeed("stack", "init", "lab");
    expectExit(await project.up(), 0);
    await host(1).run("systemctl disable --quiet kubelet");
    await doctor(0);
    expect(expectExit(await project.preview("--expect-no-changes"), 7)).to.contain("kubelet is not enabled");
    expectExit(await project.up(), 0);
    expect((await host(1).run("systemctl is-enabled kubelet")).trim()).to.equal("enabled");
  });

  it("refuses to write a static pod that references a Secret", async () => {
    const file = "/etc/kubernetes/manifests/kube-scheduler.yaml";
    const before = await host(0).run(`cat ${file}`);
    const addReference = "s/^spec:$/spec:\\n  imagePullSecrets: [{name: registry}]/";
    const stacks = join(project.folder, "stacks");
    execFileSync("find", [stacks, "-name", "kube-scheduler*.yaml", "-exec", "sed", "-i", addReference, "{}", "+"]);
    expect(expectExit(await project.up(), 3)).to.contain("static-pod-api-reference");
    expect(await host(0).run(`cat ${file}`)).to.equal(before);
  });
});
