// Adopts a cluster that the unmodified kubespray set up, and repairs it without an edit of the captured nodes.

import { mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { declare } from "../../lab/etcd-project";
import { waitUntil } from "../../lab/lab";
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

    it("is adopted without a finding, backed up, and repaired after a member is wiped", async () => {
      const { lab, project, expectRecovered } = await start();
      const inventory = ["--inventory", lab.inventory];
      const expectHealthy = (...nodes: readonly string[]) =>
        waitUntil("doctor finds nothing", () => project.succeed("doctor", ...nodes), { deadlineMs: 240_000 });
      await expectHealthy(...inventory);

      // init needs an empty directory.
      project.remove();
      mkdirSync(project.folder, { mode: 0o700 });
      expect(await project.succeed("init", ...inventory))
        .to.contain("etcd: 3 voters")
        .and.not.contain("is broken");
      mkdirSync(join(project.folder, "state"));
      const { config } = parse(readFileSync(join(project.folder, "stacks/Pulumi.prod.yaml"), "utf8"));
      expect(config["quorate:nodes"][etcdHost].role).to.equal(role);
      expect(config["quorate:etcd"].members).to.have.all.keys(...layout.etcd);
      expect(readdirSync(join(project.folder, "stacks/prod/manifests"))).to.have.members([
        "kube-apiserver.yaml",
        "kube-controller-manager.yaml",
        "kube-scheduler.yaml",
      ]);

      declare(project, {
        "quorate:etcd": { ...config["quorate:etcd"], storedSnapshots: join(project.folder, "snapshots") },
      });
      await declareBackups(project, { kind: "directory", path: join(lab.directory, "backups") });
      await project.succeed("stack", "init", "prod");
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
        const startedAtMs = Date.now();
        expectExit(await project.up(), 0);
        console.log(`      up replaced the member on ${name} in ${(Date.now() - startedAtMs) / 1000} s`);
        await expectRecovered();
        await expectHealthy("--stack", "prod");
      }
      expectExit(await project.preview("--expect-no-changes"), 0);

      await lab.host("node2").run("rm /etc/kubernetes/manifests/*");
      expect(expectExit(await project.run("doctor", ...inventory), 2)).to.contain(
        "manifest for kube-apiserver not found",
      );
    });
  });
}
