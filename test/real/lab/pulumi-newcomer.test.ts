// A new user installs the package, adopts three real kubeadm nodes, and then uses only the Pulumi CLI.

import { expect } from "chai";
import { needPulumi } from "../clis/pulumi-cli";
import { packTarball, Workstation } from "../workstation";
import { waitForCrash } from "./crashed-pod";
import { loseData, memberIds } from "./kubeadm-etcd";
import { type KubeadmLab, labOrSkip, openKubeadmLab, openTimeoutMs, waitUntil } from "./lab";
import { logCommand } from "./project";

describe("the installed package under the Pulumi CLI, on three kubeadm nodes", function () {
  this.timeout(openTimeoutMs);
  let lab: KubeadmLab;
  let user: Workstation;

  function run(command: string): string {
    const output = user.run(command);
    logCommand(`$ ${command}\n${output}\n`);
    return output;
  }

  before(async function () {
    needPulumi(this);
    user = new Workstation();
    user.runOnline(`npm install -g ${packTarball(user.home)}`);
    delete user.env.PULUMI_BACKEND_URL;
    lab = labOrSkip(this, await openKubeadmLab({ nodes: 3 }));
    const nodes = lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ");
    // `init` does not verify a cluster with a pod that has just restarted and is not ready yet.
    const adopt = async () => run(`rm -rf site && quorate init site ${nodes} --ssh-config ${lab.sshConfig}`);
    await waitUntil("the cluster is adopted", async () => !(await adopt()).includes("not verified"), {
      deadlineMs: 120_000,
    });
    run(`cd site && pulumi login file://${user.home} && pulumi stack init prod && pulumi up --yes`);
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("shows a broken scheduler and a wiped member, and ends both with one up", async () => {
    const [first, , last] = lab.hosts;
    await lab.kubectl("create configmap kept");
    const members = await memberIds(lab);
    await first.run("sed -i 's/- kube-scheduler$/- kube-schedulerrrr/' /etc/kubernetes/manifests/kube-scheduler.yaml");
    await waitForCrash(lab, "kube-scheduler-cp-0");
    await loseData(last, "restarted");

    expect(run("cd site && pulumi preview"))
      .to.contain('cp-0: kube-scheduler: spec.containers[0].command[0]: "kube-schedulerrrr" => "kube-scheduler"')
      .and.contain("remove member")
      .and.contain("add member cp-2");
    expect(run("cd site && pulumi up --yes")).to.contain("All 3 nodes are in sync");
    run("cd site && pulumi preview --expect-no-changes");

    await lab.waitHealthy();
    await first.run("pgrep -x kube-scheduler");
    await lab.kubectl("get configmap kept", last);
    const now = await memberIds(lab);
    expect(now).to.have.length(3);
    expect(now.filter((id) => !members.includes(id))).to.have.length(1);
  });
});
