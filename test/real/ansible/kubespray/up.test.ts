// A kubespray recovery through `quorate up`: observes the live hosts, runs Ansible and verifies the result.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { loseControlPlane } from "./control-plane";
import { caseTimeoutMs, chooseRecoveries, type LabCase, useKubesprayLab } from "./kubespray-lab";

describe("quorate up on a kubespray site", function () {
  this.timeout(caseTimeoutMs);
  const suite = useKubesprayLab();

  beforeEach(() => void suite.bench.writeSite(["node1", "node2", "node3"]));

  async function lose(index: number): Promise<void> {
    await suite.bench.reprovision(index);
    await loseControlPlane(suite.host(index));
  }

  const cases: readonly LabCase[] = [
    {
      name: "detects and recovers the broken host, runs cluster.yml without a limit, and then has nothing to do",
      run: async () => {
        const stack = suite.bench.openStack({ observe: true, followUp: true });
        try {
          await stack.init();
          expect(await stack.run("preview")).to.contain("healthy: 3 of 3 voters agree");
          await lose(0);
          const preview = await stack.run("preview");
          expect(preview)
            .to.contain("plan: etcd has quorum")
            .and.to.contain("node1: the kube-apiserver manifest is missing or invalid");
          expect(await suite.lab.etcdctl("member list", suite.host(2)), "a preview changes nothing").to.match(
            /, etcd1, /,
          );
          stack.declare({ observe: true, followUp: true, brokenEtcd: ["node2"] });
          expect(await stack.refused("up", "--yes", "--skip-preview"))
            .to.contain("declared-broken-but-healthy: 'node2'")
            .and.to.contain("observed-broken-not-declared: 'node1'");
          stack.declare({ observe: true, followUp: true });
          const output = await stack.run("up", "--yes", "--skip-preview");
          expect(output)
            .to.match(/PLAY RECAP/)
            .and.to.contain("TASK [Check the leases and the Nodes]");
          await suite.expectRecovered(["etcd2", "etcd3", "node1"]);
          for (const host of suite.lab.hosts)
            expect(await host.run("cat /etc/nginx-proxy.conf")).to.equal("node2 node3 node1");
          await stack.run("preview", "--expect-no-changes");
        } finally {
          stack.project.remove();
        }
      },
    },
    {
      name: "fails if an API server cannot read the Secrets after the playbook, although every etcd member votes",
      run: async () => {
        await suite.bench.reprovision(0);
        await suite.host(1).run("touch /etc/kubernetes/wrong-key");
        const stack = suite.bench.openStack({ observe: true });
        try {
          await stack.init();
          const output = await stack.refused("up", "--yes", "--skip-preview");
          expect(output, output).to.match(/node2: the API server cannot read the Secrets/);
          expect(existsSync(join(suite.folder, "out", "finished"))).to.equal(false);
        } finally {
          stack.project.remove();
        }
      },
    },
    {
      name: "stops Ansible on ^C in the middle of the playbook, and the next up recovers the member",
      run: async () => {
        await lose(0);
        const stack = suite.bench.openStack({ observe: true });
        try {
          await stack.init();
          await suite.bench.interruptUp(stack, "TASK [Add the member");
          const output = await stack.run("up", "--yes", "--skip-preview");
          expect(output).to.contain("resuming the recovery");
          await suite.expectRecovered(["etcd2", "etcd3", "node1"]);
          await suite.host(1).run("test -s /var/lib/quorate/*/etcd-snapshot.db");
          await stack.run("preview", "--expect-no-changes");
        } finally {
          stack.project.remove();
        }
      },
    },
  ];
  for (const one of chooseRecoveries("quorate up", cases)) it(one.name, one.run);
});
