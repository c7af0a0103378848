// Adopts an undeclared control plane, starting from an empty directory and the packed package. `init` writes the whole declaration,
// the first `up` changes nothing, and a later `up` replaces a member that lost its data.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { parse } from "yaml";
import { chooseCases } from "../../matrix";
import { needPulumi } from "../clis/pulumi-cli";
import type { EtcdLab } from "./etcd-lab";
import { loseData } from "./kubeadm-etcd";
import {
  type KubeadmLab,
  labOrSkip,
  openKubeadmLab,
  openPksLab,
  openSystemdEtcdLab,
  openTimeoutMs,
  waitUntil,
} from "./lab";
import { OwnProject } from "./own-project";

const pks = {
  name: "PKS masters",
  open: () => openPksLab({ etcdVersion: "3.4" }),
  topology: "pks",
  stop: "/var/vcap/bosh/bin/monit stop etcd",
  data: "/var/vcap/store/etcd",
};
const kubespray = {
  name: "hosts with etcd as a unit",
  open: () => openSystemdEtcdLab(),
  topology: "kubespray",
  stop: "systemctl stop etcd",
  data: "/var/lib/etcd",
};

for (const { name, open, topology, stop, data } of chooseCases(
  "adopted control planes",
  [pks, kubespray],
  () => "one",
)) {
  describe(`an undeclared control plane: ${name}`, function () {
    this.timeout(10 * 60_000);
    let lab: EtcdLab & { readonly kind: string };
    let project: OwnProject;

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await open());
      project = new OwnProject();
    });
    after(async () => {
      project?.remove();
      await lab?.close();
    });

    const run: OwnProject["runTo"] = (code, ...words) => project.runTo(code, ...words);
    const up = () => run(0, "up", "-s", "prod", "--yes", "--skip-preview");
    const preview = (code: number) => run(code, "preview", "-s", "prod", "--expect-no-changes");

    it("is declared by init, adopted without changes, and has a lost member replaced", async () => {
      const nodes = lab.hosts.flatMap((host) => ["--node", `${host.name}=root@${host.name}`]);
      const made = run(0, "init", ...nodes, "--ssh-config", lab.sshConfig);
      expect(made)
        .to.contain("recovery: no obstacle found\netcd: 3 voters, declared")
        .and.to.contain("next: npx --no-install quorate stack init prod");
      const { config } = parse(fs.readFileSync(path.join(project.folder, "stacks/Pulumi.prod.yaml"), "utf8"));
      expect(config["quorate:topology"]).to.equal(topology);
      run(0, "stack", "init", "prod");
      up();
      preview(0);

      const last = lab.hosts[2] ?? expect.fail();
      await last.run(stop);
      await waitUntil("etcd has exited", async () => (await last.ssh("pgrep -x etcd")).exitCode === 1);
      await last.run(`rm -rf ${data}/*`);
      preview(7);
      up();
      await lab.waitHealthy();
      preview(0);
      expect(run(0, "history", "-s", "prod").match(/ up .*All 3 nodes are in sync/g)).to.have.length(2);
    });
  });
}

describe("an undeclared control plane: three kubeadm nodes", function () {
  this.timeout(15 * 60_000);
  let lab: KubeadmLab;
  let project: OwnProject;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    project = new OwnProject();
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  const run: OwnProject["runTo"] = (code, ...words) => project.runTo(code, ...words);

  it("is declared by init, adopted without changes, and has a scheduler typo and a wiped member repaired by one up", async () => {
    const nodes = lab.hosts.flatMap((host) => ["--node", `${host.name}=root@${host.name}`]);
    expect(run(0, "init", ...nodes, "--ssh-config", lab.sshConfig)).to.contain("etcd: 3 voters, declared");
    run(0, "stack", "init", "prod");
    expect(run(0, "up", "-s", "prod", "--yes")).to.contain("All 3 nodes are in sync; nothing was changed.");

    const [first, , last] = lab.hosts;
    await first?.run("sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' /etc/kubernetes/manifests/kube-scheduler.yaml");
    await loseData(last ?? expect.fail(), "stopped");
    const shown = run(7, "preview", "-s", "prod", "--expect-no-changes");
    expect(shown)
      .to.contain('"kube-schedulerrrr" => "kube-scheduler"')
      .and.to.match(/cp-2: etcd member cp-2 .*\([a-z-]+\)/);
    expect(run(0, "up", "-s", "prod", "--yes", "--skip-preview")).to.match(
      /All 3 nodes are in sync; .*etcd kept quorum/,
    );
    await lab.waitHealthy();
    run(0, "preview", "-s", "prod", "--expect-no-changes");
  });

  it("is repaired by the Pulumi CLI, if installed, from the same directory and state", async function () {
    needPulumi(this);
    const pulumi = (code: number, ...words: readonly string[]) => {
      const { exitCode, output } = project.pulumi(...words, "--stack", "prod");
      expect(exitCode, output).to.equal(code);
      return output;
    };
    pulumi(0, "preview", "--expect-no-changes");
    await lab.hosts[1]?.run(
      "sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' /etc/kubernetes/manifests/kube-scheduler.yaml",
    );
    expect(pulumi(0, "up", "--yes", "--skip-preview")).to.contain(
      "write /etc/kubernetes/manifests/kube-scheduler.yaml",
    );
    await lab.waitHealthy();
    run(0, "preview", "-s", "prod", "--expect-no-changes");
  });
});
