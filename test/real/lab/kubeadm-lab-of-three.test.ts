// Tests the three-node kubeadm lab itself, including its behavior when a node is down.

import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { Project } from "./project";

describe("openKubeadmLab (three nodes)", function () {
  this.timeout(300_000);
  let lab: KubeadmLab;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
  });

  after(async () => {
    await lab?.close();
  });

  const host = (index: number) => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);

  it("runs one stacked etcd member on each node", async () => {
    const members = await lab.etcdctl("member list", host(2));
    expect(members.match(/, started, cp-[012], /g)).to.have.lengthOf(3);
  });

  it("has a load balancer, encryption at rest, ECDSA keys and crictl, except on the old release", async () => {
    const isCurrent = lab.release !== "1.33";
    const server = await lab.kubectl("config view -o jsonpath={.clusters[0].cluster.server}", host(1));
    expect(server).to.equal(isCurrent ? "https://api.lab:8443" : "https://api.lab:6443");
    await lab.kubectl("create secret generic sample --from-literal=a=b", host(1));
    const stored = await lab.etcdctl("get /registry/secrets/default/sample", host(2));
    expect(stored.includes("k8s:enc:aescbc:v1:key1")).to.equal(isCurrent);
    const certificate = await host(2).run("openssl x509 -noout -text -in /etc/kubernetes/pki/apiserver.crt");
    expect(certificate).to.contain(isCurrent ? "prime256v1" : "rsaEncryption");
    expect((await host(1).ssh("command -v crictl")).exitCode === 0).to.equal(isCurrent);
  });

  it("is captured as an in-sync declaration whose nodes differ only by name and address", async () => {
    const project = new Project("lab");
    try {
      await project.capture(lab.sshConfig, ...lab.hosts.map(({ name }) => `${name}=root@${name}`));
      const { config } = parse(readFileSync(join(project.folder, "stacks/Pulumi.lab.yaml"), "utf8"));
      expect(Object.values(config["quorate:nodes"]).map((node) => Object.keys(node as object).sort())).to.deep.equal(
        Array(3).fill(["access", "values"]),
      );
      await project.succeed("stack", "init", "lab");
      expect((await project.up()).exitCode).to.equal(0);
      const preview = await project.preview("--expect-no-changes");
      expect(preview.exitCode, preview.output).to.equal(0);
    } finally {
      project.remove();
    }
  });

  it("keeps serving while the first node is powered off, and lets it rejoin", async () => {
    await host(0).powerOff();
    await waitUntil("the second node's API server writes", () => lab.kubectl("create configmap kept", host(1)));
    // Electing a new controller manager takes 15 s, and the node monitor grace period takes 50 s more.
    const notReady = async () => / NotReady /.test(await lab.kubectl("get node cp-0 --no-headers", host(2)));
    await waitUntil("the third node calls the first one not ready", notReady, { deadlineMs: 180_000 });
    await host(0).powerOn();
    await lab.waitHealthy();
    expect(await lab.kubectl("get configmap kept -o name", host(0))).to.equal("configmap/kept");
  });

  it("returns to its initial state after a reset, even if all etcd data was lost", async () => {
    await Promise.all(lab.hosts.map((each) => each.powerOn()));
    await Promise.all(lab.hosts.map((each) => each.run("rm -rf /var/lib/etcd/member; pkill -KILL -x etcd")));
    await lab.reset();
    expect(await lab.kubectl("get configmap -o name")).not.to.contain("configmap/kept");
    expect((await lab.etcdctl("member list", host(1))).match(/, started, /g)).to.have.lengthOf(3);
  });
});
