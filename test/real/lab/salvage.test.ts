// The only node of a real kubeadm cluster loses power, and its etcd database is damaged. Salvage and restore bring the cluster back.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { declareStackedEtcd, kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs } from "./lab";
import { expectExit, type Project } from "./project";
import { zeroRootPage } from "./zero-page";

describe("quorate salvage on a single real kubeadm node", function () {
  this.timeout(8 * 60_000);
  let lab: KubeadmLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 1 }));
    project = await kubeadmProject(lab);
    declareStackedEtcd(project, lab);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("brings back the objects that were written just before the power cut", async () => {
    const host = lab.hosts[0] ?? expect.fail("the lab has no host");
    await lab.kubectl("create configmap deleted");
    await lab.kubectl("delete configmap deleted");
    await lab.kubectl("create secret generic login --from-literal=password=swordfish");
    await host.powerOff();
    const data = path.join(host.diskDirectory, "var/lib/etcd");
    zeroRootPage(path.join(data, "member/snap/db"));
    fs.cpSync(data, path.join(project.folder, "copy"), { recursive: true });
    await host.powerOn();
    await host.run("mv /etc/kubernetes/manifests/etcd.yaml /root/");

    const output = expectExit(await project.run("salvage", "copy", "--output", "salvaged.db", "-s", project.stack), 0);
    expect(output).to.contain("has an invalid header").and.not.to.contain("swordfish");
    const printed = /quorate (restore [^`\n]+)/.exec(output)?.[1] ?? expect.fail(output);
    expectExit(await project.run(...printed.split(" "), "--yes"), 0);
    await lab.waitHealthy();
    const password = await lab.kubectl("get secret login -o jsonpath={.data.password}");
    expect(Buffer.from(password, "base64").toString()).to.equal("swordfish");
    expect(await lab.kubectl("get configmaps -o name")).not.to.contain("deleted");
  });
});
