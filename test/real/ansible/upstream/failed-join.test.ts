// Recoveries with the unmodified kubespray in which a master's first `kubeadm join` fails. From v2.32, kubespray then runs `kubeadm reset`.

import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "chai";
import { skip } from "../../../skip";
import type { LabHost } from "../../lab/lab";
import { plainLayout, stackedLayout } from "./blank-hosts";
import { caseTimeoutMs, type Operator, useUpstreamLab } from "./operator";

/** Makes the first join on a host fail, after it has run `firstJoin` instead. The real kubeadm is then /opt/kubeadm. */
async function failFirstJoin(host: LabHost, firstJoin: string): Promise<void> {
  await host.run("cp /usr/local/bin/kubeadm /opt/kubeadm");
  const script = `#!/bin/bash
set -o pipefail
if [ "$1" = join ] && [ ! -e /root/first-join ]; then
  { ${firstJoin}; } >/root/first-join 2>&1
  exit 1
fi
[ "$1" = reset ] || exec /opt/kubeadm "$@"
/opt/kubeadm "$@" | tee /root/reset
`;
  await host.writeFile("/usr/local/bin/kubeadm", script, "755");
  await host.run("grep -q first-join /usr/local/bin/kubeadm && kubeadm version");
}

function needReset(context: Mocha.Context, { lab }: Operator): void {
  const [tasks = ""] = globSync(join(lab.checkout, "roles/kubernetes/control?plane/tasks/kubeadm-secondary.yml"));
  if (!readFileSync(tasks, "utf8").includes("rescue:")) skip(context, "needs kubespray v2.32 or newer");
}

/** Runs recover.sh, and resumes it: with any_errors_fatal, Ansible counts the other masters as failed even if the retry works. */
async function recoverThroughReset({ lab, runScript, recover }: Operator): Promise<void> {
  const { printed, tail } = await runScript();
  expect(printed, tail).to.match(/^node2 .* failed=0 .* rescued=1/m);
  expect(await lab.host("node2").run("cat /root/reset")).to.contain("[reset] Deleting contents of directories");
  expect(tail).to.contain("recover.sh again to resume it");
  const members = () => lab.host("node1").run("etcdctl.sh member list");
  const joined = await members();
  await recover();
  expect(await members(), "the resumed run keeps the member that has joined").to.equal(joined);
}

/** Loses node2's member and control plane. Its data directory is a mount point, and has an archive from an earlier repair. */
async function loseMaster({ lab }: Operator): Promise<string> {
  const host = lab.host("node2");
  await host.run(`mountpoint /var/lib/etcd && systemctl stop kubelet && { systemctl stop etcd || pkill -KILL -x etcd; }
    pkill -KILL -x kube-apiserver; rm /etc/kubernetes/manifests/kube-apiserver.yaml
    mkdir /var/lib/etcd/quorate-earlier && echo kept >/var/lib/etcd/quorate-earlier/db`);
  await lab.waitForLeader("node1");
  return (await host.run("sha256sum </var/lib/etcd/member/snap/db")).trim();
}

describe("a failed first join with the real kubespray, if etcd is a unit", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab({ ...plainLayout, workers: [] });

  it("keeps the new voter's data, the archives, the encryption key and other static pods through kubeadm reset", async function () {
    const operator = await start({ isDataMounted: true });
    needReset(this, operator);
    const { lab, output, generate, expectRecovered } = operator;
    const host = lab.host("node2");
    const database = await loseMaster(operator);
    await host.run("echo '# A static pod of the site.' >/etc/kubernetes/manifests/own.yaml");
    await failFirstJoin(host, '/opt/kubeadm join phase control-plane-prepare all "$2" "$3"');
    await generate("--broken-etcd", "node2", "--broken-control-plane", "node2");
    await recoverThroughReset(operator);

    const id = readFileSync(join(output, "id"), "utf8").trim();
    expect(await host.run("ls /var/lib/etcd"))
      .to.contain("member")
      .and.contain(`quorate-${id}`);
    expect(await host.run(`sha256sum </var/lib/etcd/quorate-${id}/member/snap/db`)).to.contain(database);
    await host.run("grep kept /var/lib/etcd/quorate-earlier/db && test -s /etc/kubernetes/manifests/own.yaml");
    // A member whose files were deleted votes until it is restarted. Without node3, the quorum needs this vote.
    await host.run("systemctl restart etcd");
    await lab.host("node3").run("systemctl stop etcd");
    await lab.waitForLeader("node2");
    await lab.host("node3").run("systemctl start etcd");
    await expectRecovered();
  });
});

describe("a failed first join with the real kubespray, if kubeadm runs etcd", function () {
  this.timeout(caseTimeoutMs);
  const start = useUpstreamLab({ ...stackedLayout, workers: [] });

  it("removes the new voter before kubeadm reset stops it, and keeps the archives", async function () {
    const operator = await start({ isDataMounted: true });
    needReset(this, operator);
    const { lab, output, generate, expectRecovered } = operator;
    const host = lab.host("node2");
    const database = await loseMaster(operator);
    // The join fails with a voter on the host, and without a Node, which kubeadm reset needs to remove a member.
    await failFirstJoin(host, '/opt/kubeadm "$@" && kubectl --kubeconfig /etc/kubernetes/admin.conf delete node node2');
    await generate("--broken-etcd", "node2", "--broken-control-plane", "node2");
    await recoverThroughReset(operator);

    const archive = `/var/lib/quorate/${readFileSync(join(output, "id"), "utf8").trim()}/etcd`;
    expect(await host.run(`sha256sum <${archive}/member/snap/db`)).to.contain(database);
    await host.run(`grep kept ${archive}/quorate-earlier/db && test -s /var/lib/quorate/reset-*/member/snap/db`);
    await expectRecovered();
  });
});
