// Hides obstacles in a healthy cluster on real hosts. Each must be reported, and be gone after its fix.

import { expect } from "chai";
import type { RunResult } from "../../../src/reports/run-result";
import { expectWording } from "../../wording";
import { declare, pksProject, systemdProject } from "./etcd-project";
import { labOrSkip, openPksLab, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { expectExit, type Project } from "./project";

/** The exit code is not checked, because a preflight also reports that the lab's etcd is too old for its next upgrade. */
function preflight(project: Project): Promise<RunResult> {
  const check = async () => {
    const { output } = await project.run("doctor", "--preflight", "--json");
    const result: RunResult = JSON.parse(output);
    if (result.details?.recoverability === "not-checked") throw new Error(output);
    return result;
  };
  return waitUntil("every member is observed in time", check, { deadlineMs: 120_000 });
}

const obstaclesIn = ({ findings }: RunResult) => findings.filter(({ kind }) => kind === "recovery-obstacle");
const codesIn = (result: RunResult) => obstaclesIn(result).map(({ where, code }) => `${where} ${code}`);

async function expectRecoverable(project: Project): Promise<void> {
  const { details, findings } = await preflight(project);
  expect(details?.recoverability, JSON.stringify(findings, undefined, 2)).to.equal("recoverable");
  expect(findings.filter(({ code }) => code === "etcd-settings-differ")).to.deep.equal([]);
}

describe("the recoverability of etcd under systemd", function () {
  this.timeout(openTimeoutMs);
  let lab: SystemdEtcdLab;
  let project: Project;
  const host = (index: number) => lab.hosts[index] ?? expect.fail();

  before(async function () {
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = await systemdProject(lab);
    await lab.writeKeys(10);
    expectExit(await project.up(), 0);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  /** Declares the lab's etcd with more settings. */
  function declareSettings(more: object): void {
    const members = lab.hosts.map(({ name, address }, index) => [
      name,
      { name: `etcd${index + 1}`, peerUrl: `https://${address}:2380`, clientUrl: `https://${address}:2379` },
    ]);
    const etcd = { runner: { kind: "systemd" }, members: Object.fromEntries(members), owner: "root:root" };
    declare(project, { "quorate:etcd": { ...etcd, storedSnapshots: `${project.folder}/snapshots`, ...more } });
  }

  it("reports each obstacle while etcd is healthy, and none after the fixes", async () => {
    await host(0).run("chown ops /usr/local/bin/etcdctl; mv /usr/bin/tar /root/");
    await host(1).run("mv /usr/bin/flock /root/; mkdir -m 0777 /var/lib/etcd-snapshots");
    await host(2).run("mv /etc/etcd.env /etc/etcd.real; ln -s etcd.real /etc/etcd.env; chown -h ops /etc/etcd.env");
    await host(2).run("cp /bin/sleep /root/kube-apiserver; systemd-run -q -u kube-apiserver /root/kube-apiserver 1000");

    const found = await preflight(project);
    expect(codesIn(found)).to.have.members([
      "node1 etcd-tool-failure",
      "node1 archive-tool-missing",
      "node2 etcd-tool-failure",
      "node2 etcd-node-unready",
      "node3 etcd-node-unready",
      "node3 etcd-node-unready",
    ]);
    expectWording(obstaclesIn(found).map(({ cause, evidence, nextStep }) => `${cause}\n  ${evidence}\n  ${nextStep}`));
    const preview = JSON.parse(expectExit(await project.preview("--expect-no-changes", "--json"), 0));
    expect(codesIn(preview)).to.deep.equal(codesIn(found));

    await host(0).run("chown root /usr/local/bin/etcdctl; mv /root/tar /usr/bin/");
    await host(1).run("mv /root/flock /usr/bin/; chmod 0700 /var/lib/etcd-snapshots");
    await host(2).run("chown -h root /etc/etcd.env");
    declareSettings({ writers: [{ kind: "service", manager: "systemd", name: "kube-apiserver" }] });
    await expectRecoverable(project);
    await host(2).run("systemctl stop kube-apiserver");
  });

  it("lets doctor use declared paths that nothing on the nodes names, and report where a node differs", async () => {
    const move = (name: string) =>
      `cd /etc/ssl/etcd/ssl; mv admin-${name}.pem /root/client.crt; mv admin-${name}-key.pem /root/client.key; cp member-${name}.pem /root/copy.crt`;
    await Promise.all(lab.hosts.map((each) => each.run(move(each.name))));
    declareSettings({
      client: { certificate: "/root/client.crt", key: "/root/client.key" },
      certificates: [{ role: "server", path: "/root/copy.crt" }],
    });
    const { findings }: RunResult = JSON.parse(expectExit(await project.run("doctor", "--json"), 0));
    expect(findings.map(({ where, code }) => `${where} ${code}`)).to.deep.equal(
      lab.hosts.map(({ name }) => `${name} etcd-settings-differ`),
    );
    expectExit(await project.up(), 0);
  });
});

describe("the recoverability of PKS masters", function () {
  this.timeout(openTimeoutMs);

  it("has no obstacle, until the file for the member list is lost", async function () {
    const lab = labOrSkip(this, await openPksLab({ etcdVersion: "3.4" }));
    let project: Project | undefined;
    try {
      project = await pksProject({ ...lab, hostNames: lab.hosts.map(({ name }) => name) });
      await expectRecoverable(project);
      await lab.hosts[1]?.run("rm /var/vcap/jobs/etcd/bin/utils.sh");
      const found = await preflight(project);
      expect(codesIn(found), JSON.stringify(found.findings)).to.deep.equal(["master-1 etcd-node-unready"]);
    } finally {
      project?.remove();
      await lab.close();
    }
  });
});
