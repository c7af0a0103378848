// Takes a marked Secret and the CAs' keys through a kubespray recovery, and then searches the operator's machine and the logs of the
// hosts. test/real/lab/secrets.test.ts does the same for the other commands.

import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect } from "chai";
import { Newcomer } from "../../lab/newcomer";
import { findMarkers, keyMarker, type Markers, searchFiles, searchLogs } from "../../leak-search";
import { ansibleEnvironment, kubesprayTag } from "../ansible";
import { loseControlPlane } from "./control-plane";
import { caseTimeoutMs, useKubesprayLab } from "./kubespray-lab";

const secret = "marked-value-of-a-secret";
const secretKey = "/registry/secrets/shop/db";
const kubeletUnit = "/etc/systemd/system/kubelet.service";

describe("a Secret and the keys of the CAs, in a kubespray recovery", function () {
  this.timeout(caseTimeoutMs);
  const suite = useKubesprayLab();
  /** HOME and TMPDIR hold the project, the store, the recovery directory and Ansible's temporary files. */
  let user: Newcomer;
  let markers: Markers;

  beforeEach(async () => {
    user = new Newcomer();
    for (const host of suite.lab.hosts) await host.writeFile("/etc/sudoers.d/ops", "ops ALL=(root) NOPASSWD: ALL\n");
    await suite.lab.etcdctl(`put ${secretKey} ${secret}`, suite.host(0));
    const keyIn = async (path: string) => keyMarker(await suite.host(0).run(`cat ${path}`));
    markers = {
      secret,
      etcdKey: await keyIn("/etc/ssl/etcd/ssl/ca-key.pem"),
      kubernetesKey: await keyIn("/etc/kubernetes/ssl/ca.key"),
    };
  });
  afterEach(() => user?.remove());

  /** Generates the recovery, and runs its script as the user ops. */
  function recover(exitCode: number, options: string): Promise<string> {
    const { PATH: _path, HOME: _home, ...ansible } = ansibleEnvironment(suite.tools);
    const variables = Object.entries(ansible).map(([name, value]) => `${name}=${value}`);
    const inventory = suite.bench.writeSite(["node1", "node2", "node3"]);
    writeFileSync(inventory, readFileSync(inventory, "utf8").replace("ansible_user=root", "ansible_user=ops"));
    const kubespray = `--kubespray-dir ${__dirname} --kubespray-version ${kubesprayTag()} --ansible ${suite.tools.playbook}`;
    return user.expect(
      exitCode,
      `export PULUMI_CONFIG_PASSPHRASE=x ${variables.join(" ")} PATH=$PATH:${dirname(suite.tools.playbook)} && quorate inventory -i ${inventory} ${kubespray} ${options} -o ${user.at("recovery")} && sh recovery/recover.sh`,
    );
  }

  async function recoverWithoutLeak(options: string): Promise<void> {
    const printed = await recover(0, options);
    expect(await suite.lab.etcdctl(`get ${secretKey}`, suite.host(0))).to.contain(secret);
    const found = [
      ...[user.at("."), suite.folder].flatMap((directory) => searchFiles(directory, markers)),
      ...findMarkers(Buffer.from(printed), markers).map((name) => `output: ${name}`),
      ...(await searchLogs(suite.lab.hosts, markers)),
    ];
    expect(found).to.deep.equal([]);
  }

  it("are not left by the recovery of one host, whose safety copies stay on another", async () => {
    await suite.bench.reprovision(0);
    await loseControlPlane(suite.host(0));
    const broken = "--broken-etcd node1 --broken-control-plane node1";
    await suite.host(1).run("echo 'Defaults log_input,log_output' >/etc/sudoers.d/zz-audit");
    const refusal = await recover(2, broken);
    expect(refusal.match(/(?<=sudo-log: sudo on )\w+/g))
      .to.include("node2")
      .and.not.to.include("node3");
    const input = /'(Defaults:ops [^']*)'/.exec(refusal)?.[1] ?? expect.fail(refusal);
    await suite.host(1).run("cat >>/etc/sudoers.d/zz-audit", { input: `${input}\n` });
    await recoverWithoutLeak(broken);
    const kept = searchFiles(join(suite.host(1).diskDirectory, "var/lib/quorate"), markers).join("\n");
    expect(kept)
      .to.contain("etcd-snapshot.db: secret")
      .and.to.contain("pki.tar.gz: etcdKey")
      .and.to.contain("pki.tar.gz: kubernetesKey");
  });

  it("are not left by the recovery of all hosts from an encrypted backup", async () => {
    // The fake control plane runs no pods, so `init` gets only its keys.
    for (const host of suite.lab.hosts)
      await host.run(
        `systemctl disable --now kubelet; rm /etc/kubernetes/manifests/*; mv ${kubeletUnit} /root; systemctl daemon-reload; systemctl reset-failed`,
      );
    const nodes = suite.lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ");
    const policy = `--backup-to ${user.at("store")} --backup-key key.txt`;
    await user.expect(0, `quorate init site ${nodes} --ssh-config ${suite.lab.sshConfig} ${policy}`);
    await user.expect(
      0,
      "cd site && export PULUMI_CONFIG_PASSPHRASE=x && quorate stack init prod && quorate backup create",
    );
    for (const host of suite.lab.hosts)
      await host.run(`mv /root/kubelet.service ${kubeletUnit}; systemctl daemon-reload`);
    await suite.bench.reprovision(0, 1, 2);
    for (const host of suite.lab.hosts) await loseControlPlane(host);
    const all = "node1,node2,node3";
    await recoverWithoutLeak(
      `--broken-etcd ${all} --broken-control-plane ${all} --backup latest --cwd site --stack prod --identity ${user.at("key.txt")}`,
    );
  });
});
