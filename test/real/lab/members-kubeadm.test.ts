// Real kubeadm nodes that are gone for good are replaced by blank machines with other names and addresses. Only quorate's own commands
// change anything: the test runs no command on a node except to read.

import * as path from "node:path";
import { expect } from "chai";
import { chooseCases } from "../../matrix";
import { CountingWriter } from "./counting-writer";
import { kubeadmProject } from "./kubeadm-etcd";
import { type KubeadmLab, type LabHost, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

describe("changing the members of three real kubeadm nodes", function () {
  this.timeout(20 * 60_000);
  let lab: KubeadmLab;
  let project: Project;
  let writer: CountingWriter;
  let isUsed = false;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3, spares: 2 }));
  });
  beforeEach(async () => {
    if (isUsed) await lab.reset();
    isUsed = true;
    project = await kubeadmProject(lab);
    await setEtcd("storedSnapshots", path.join(project.folder, "snapshots"));
    expectExit(await project.up(), 0);
    await lab.kubectl("create configmap before");
    writer = new CountingWriter([...lab.hosts, ...lab.spares]);
    await writer.waitForWrites();
  });
  afterEach(async () => {
    await writer?.stop();
    project?.remove();
  });
  after(() => lab?.close());

  const host = (index: number) => [...lab.hosts, ...lab.spares][index] ?? expect.fail(`the lab has no host ${index}`);
  const quorate = (...words: readonly string[]) => project.succeed(...words, "--stack", project.stack);
  const setEtcd = (key: string, value: string) => quorate("config", "set", "--path", `quorate:etcd.${key}`, value);

  const addNodes = async (...hosts: readonly LabHost[]) => {
    await Promise.all(hosts.map((each) => each.powerOn()));
    await quorate("add-node", ...hosts.map(({ name, address }) => `${name}=${address}`));
  };

  const expectCluster = async (...hosts: readonly LabHost[]) => {
    await writer.expectNoLoss(lab.etcdctl, hosts);
    await lab.waitHealthy(hosts);
    for (const each of hosts) {
      const listed = (await lab.etcdctl("member list", each)).trim().split("\n");
      expect(listed.map((line) => line.split(", ").slice(1).join(" "))).to.have.members(
        hosts.map(({ name, address }) => `started ${name} https://${address}:2380 https://${address}:2379 false`),
      );
      await lab.kubectl("get configmap before", each);
    }
    expectExit(await project.preview("--expect-no-changes"), 0);
  };

  const expectRetired = async (retired: LabHost) => {
    await retired.run(
      "test ! -e /etc/kubernetes/manifests/etcd.yaml -a ! -e /etc/kubernetes/manifests/kube-apiserver.yaml",
    );
    await retired.run("test ! -e /var/lib/etcd/member && ls /var/lib/etcd-archive/*/member/snap/db");
    await retired.run("! pgrep -x etcd && ! pgrep -x kube-apiserver");
  };

  const replaceOne = async () => {
    await host(2).powerOff();
    await quorate("retire", "cp-2");
    await addNodes(host(3));
    expect(expectExit(await project.preview(), 0)).to.match(/remove member [0-9a-f]+ \(cp-2\)/);
    expectExit(await project.up(), 0);
    await expectCluster(host(0), host(1), host(3));
  };

  const restoreAndGrow = async () => {
    // The survivor has every acknowledged write only if it serves the writer, which starts with the first host.
    await Promise.all([host(1).powerOff(), host(2).powerOff()]);
    await quorate("retire", "cp-1", "cp-2");
    expect(expectExit(await project.up(), 3)).to.contain("etcd-quorum-lost");
    await setEtcd("restore", JSON.stringify({ name: "two-gone", source: { kind: "survivor", node: "cp-0" } }));
    expectExit(await project.up(), 0);
    await writer.waitForWrites();
    await addNodes(host(3), host(4));
    expectExit(await project.up(), 0);
    await expectCluster(host(0), host(3), host(4));
  };

  const retireLive = async () => {
    await quorate("retire", "cp-0");
    expectExit(await project.up(), 0);
    await expectRetired(host(0));
    await host(0).powerOff();
    await host(0).powerOn();
    await waitUntil("cp-0 runs its remaining pods", () => host(0).run("pgrep -x kube-scheduler"), {
      deadlineMs: 120_000,
    });
    await expectRetired(host(0));
    await expectCluster(host(1), host(2));
  };

  const cases = [
    { name: "replaces one that is gone for good", play: replaceOne },
    { name: "restores one and grows back to three when two are gone for good", play: restoreAndGrow },
    { name: "retires the live first node, which stays retired after a reboot", play: retireLive },
  ];
  for (const { name, play } of chooseCases("changing the members of kubeadm nodes", cases, () => "one")) it(name, play);
});
