// Adopts a cluster that the unmodified kubespray set up, and repairs it without an edit of the captured nodes.

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { expectExit } from "../../lab/project";
import { declareBackups } from "../../lab/restore-project";
import { balancedLayout, plainLayout } from "./blank-hosts";
import { caseTimeoutMs, useUpstreamLab } from "./operator";

const cases = [
  { title: "plain", layout: plainLayout, etcdHost: "node3", role: "etcd-only" },
  { title: "balanced", layout: balancedLayout, etcdHost: "node4", role: "worker" },
];

for (const { title, layout, etcdHost, role } of cases) {
  describe(`a real kubespray cluster with the ${title} layout`, function () {
    this.timeout(caseTimeoutMs);
    const start = useUpstreamLab(layout);

    it("is adopted without a finding, backed up, repaired after a member is wiped, and restored", async () => {
      const { lab, project, adopt, expectHealthy, expectRecovered } = await start();
      const { printed, config } = await adopt();
      expect(printed).to.contain("etcd: 3 voters").and.not.contain("is broken");
      expect(config["quorate:nodes"][etcdHost].role).to.equal(role);
      expect(config["quorate:etcd"].members).to.have.all.keys(...layout.etcd);
      expect(readdirSync(join(project.folder, "stacks/prod/manifests"))).to.have.members([
        "kube-apiserver.yaml",
        "kube-controller-manager.yaml",
        "kube-scheduler.yaml",
      ]);

      const identity = await declareBackups(project, { kind: "directory", path: join(lab.directory, "backups") });
      expect(await project.succeed("backup", "create", "-s", "prod", "--json")).to.match(/"isComplete": ?true/);
      const processes = () =>
        Promise.all(lab.hosts.map((host) => host.run("pgrep -x 'etcd|kubelet|kube-apiserver' || true")));
      const before = await processes();
      expectExit(await project.preview(), 0);
      expectExit(await project.up(), 0);
      expect(await processes()).to.deep.equal(before);
      expectExit(await project.preview("--expect-no-changes"), 0);

      for (const name of ["node1", etcdHost]) {
        await lab.host(name).run("systemctl stop etcd && rm -r /var/lib/etcd/member");
        expectExit(await project.up(), 0);
        await expectRecovered();
        await expectHealthy("--stack", "prod");
      }
      expectExit(await project.preview("--expect-no-changes"), 0);

      const apiServers = () =>
        Promise.all(layout.controlPlane.map((name) => lab.host(name).run("pgrep -x kube-apiserver")));
      const stale = await apiServers();
      await lab.kubectl("delete secret before");
      await project.succeed("restore", "-s", "prod", "--identity", identity, "--roll-back", "--yes");
      await expectRecovered();
      for (const [index, pid] of (await apiServers()).entries()) expect(pid).to.not.equal(stale[index]);

      await lab.host("node2").run("rm /etc/kubernetes/manifests/*");
      expect(expectExit(await project.run("doctor", "--inventory", lab.inventory), 2)).to.contain(
        "manifest for kube-apiserver not found",
      );
    });
  });
}
