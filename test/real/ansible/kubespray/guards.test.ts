// Makes the guards of the generated playbooks fire, with real Ansible and real etcd. test/kubespray covers the guards of their scripts.

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { readHostStates } from "../host-state";
import { caseTimeoutMs, useKubesprayLab } from "./kubespray-lab";

describe("the guards of a kubespray recovery", function () {
  this.timeout(caseTimeoutMs);
  const suite = useKubesprayLab();

  /** Runs a program, expects its exit code and that no host has changed, and returns its output. */
  async function runUnchanging(exitCode: number, program: string, ...args: readonly string[]): Promise<string> {
    const before = await readHostStates(suite.lab.hosts);
    const result = await suite.bench.runClean(program, args);
    expect(result.exitCode, result.stdout + result.stderr).to.equal(exitCode);
    expect(await readHostStates(suite.lab.hosts)).to.deep.equal(before);
    expect(existsSync(join(suite.folder, "out/started"))).to.equal(false);
    return result.stdout;
  }
  const play = (out: string, name: string) =>
    runUnchanging(2, "env", "-C", __dirname, suite.tools.playbook, "-i", join(out, "hosts.ini"), join(out, name));
  const fires = (guard: string, when: string, test: () => Promise<void>) =>
    it(`stop the playbook ${when} [guard: ${guard}]`, test);

  fires("preflight-failed", "for the wrong host, also if prepare.yml is run by hand", async () => {
    await suite.host(1).run("systemctl stop etcd");
    expect(await play(suite.bench.writeByQuorate({ brokenEtcd: ["node3"] }), "prepare.yml"))
      .to.contain("etcd-not-broken: node3")
      .and.to.contain("survivor-down: node2");
    const script = join(suite.bench.writeByQuorate({ brokenEtcd: ["node2"] }), "recover.sh");
    expect(await runUnchanging(0, script, "--preflight")).to.contain("The preflight passed.");
  });

  for (const [guard, from, to, message] of [
    ["inventory-groups", "[broken_etcd]\n", "[broken_etcd]\nnode3\n", "group broken_etcd is ['node3'], expected []"],
    ["inventory-member-names", "name=node3", "name=etcd1", "etcd_member_name of node3 is etcd1, expected node3"],
  ] as const) {
    fires(guard, "for an edited inventory", async () => {
      await suite.host(2).run("systemctl stop etcd");
      const out = suite.bench.writeByQuorate({ brokenEtcd: ["node3"] });
      writeFileSync(join(out, "hosts.ini"), readFileSync(join(out, "hosts.ini"), "utf8").replace(from, to));
      expect(await play(out, "prepare.yml")).to.contain(message);
    });
  }

  fires("verify-one-cluster", "if a member reports another cluster ID", async () => {
    const input = `#!/bin/sh\n/opt/etcdctl "$@" | sed 's/^"ClusterID" : .*/"ClusterID" : 1/'\n`;
    await suite.host(2).run("cd /usr/local/bin && mv etcdctl /opt && cat > etcdctl && chmod +x etcdctl", { input });
    const out = suite.bench.writeByQuorate({ brokenEtcd: ["node3"] });
    expect(await play(out, "verify.yml")).to.contain("node3 and node1 belong to different etcd clusters");
  });

  it("fails verify.yml if no host has manifests", async () => {
    for (const host of suite.lab.hosts) await host.run("rm /etc/kubernetes/manifests/*");
    const out = suite.bench.writeByQuorate({ brokenEtcd: ["node3"] });
    expect(await play(out, "verify.yml")).to.contain("kube-apiserver.yaml is missing");
  });
});
