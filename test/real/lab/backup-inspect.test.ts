// Verifies, restores in a sandbox and compares the backup of a real kubeadm cluster that encrypts its Secrets.

import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { expect } from "chai";
import { declare } from "./etcd-project";
import { kubeadmProject } from "./kubeadm-etcd";
import { buildRelease } from "./kubeadm-releases";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

describe("the backup of a real kubeadm node", function () {
  this.timeout(5 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let programFlags: readonly string[];
  const backup = (...args: readonly string[]) =>
    project.run("backup", ...args, "--stack", project.stack, "--identity", "key.txt");

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    const { etcd, kubernetes } = labOrSkip(this, await buildRelease(lab.release));
    programFlags = [`--etcd=${etcd.directory}/etcd`, `--kube-apiserver=${kubernetes.directory}/kube-apiserver`];
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    const old = await host.run("pidof kube-apiserver");
    await host.run(readFileSync(join(__dirname, "shell/enable-encryption.sh"), "utf8"));
    const isReplaced = async () => !(await host.run("pidof kube-apiserver")).includes(old);
    await waitUntil("a new API server runs", isReplaced, { deadlineMs: 180_000 });
    await lab.waitHealthy();
    project = await kubeadmProject(lab);
    const identity = await generateX25519Identity();
    writeFileSync(join(project.folder, "key.txt"), identity);
    const store = { kind: "directory", path: join(project.folder, "store") };
    declare(project, { "quorate:backupPolicy": { store, recipients: [await identityToRecipient(identity)] } });
    // `up` records the CAs that `backup verify` compares.
    declare(project, { "quorate:certificates": {} });
    expectExit(await project.up(), 0);
    await lab.kubectl("create namespace shop");
    await lab.kubectl("-n shop create secret generic db --from-literal=password=hunter2");
    await lab.kubectl("-n shop create configmap settings");
    await waitUntil("the namespace is filled", () => lab.kubectl("-n shop get sa/default cm/kube-root-ca.crt"));
    await project.succeed("backup", "create", "--stack", project.stack);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("restores in a scratch etcd and API server without any finding", async () => {
    const output = expectExit(await backup("verify", "--restore", ...programFlags), 0);
    expect(output).to.contain("the API server's is from the CA in the snapshot");
    expect(output).to.contain("decrypted from k8s:enc:aescbc:v1:key1").and.to.contain("The backup restores.");
    expect(output).not.to.match(/^note:|hunter2/m);
  });

  it("differs from the live cluster in exactly the objects that were changed since", async () => {
    await lab.kubectl("-n shop delete secret db");
    await lab.kubectl("-n shop label serviceaccount default tier=front");
    await lab.kubectl("-n shop delete configmap settings");
    await lab.kubectl("-n shop create configmap settings");
    await lab.kubectl("-n shop create serviceaccount robot");
    const output = expectExit(await backup("diff", "latest", "--namespace", "shop"), 0);
    expect(output.match(/^\w+ +\w+ +shop\/.*/gm)?.map((line) => line.replace(/ +/g, " "))).to.deep.equal([
      "recreated ConfigMap shop/settings",
      "removed Secret shop/db",
      "added ServiceAccount shop/robot",
      "changed ServiceAccount shop/default",
    ]);
  });
});
