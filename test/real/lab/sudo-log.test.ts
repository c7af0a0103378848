// Real sudo with log_input and log_output, on three hosts with etcd under systemd. The cases share a lab and run in order.

import { expect } from "chai";
import { idsIn } from "../../printed-ids";
import { keyMarker, type Markers, searchLogs } from "../leak-search";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";

const secret = "marked-secret-value-in-etcd";
const password = "marked-password-of-etcd";
const proxyPassword = "marked-password-of-the-proxy";

describe("nodes whose sudo records input and output", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;
  let nodes: string;
  let markers: Markers;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const inSite = (command: string) => `cd site && export PULUMI_CONFIG_PASSPHRASE=x && ${command}`;
  const sudoers = (...lines: readonly string[]) =>
    Promise.all(lab.hosts.map((each) => each.run("cat >/etc/sudoers.d/zz-audit", { input: `${lines.join("\n")}\n` })));
  const logging = "Defaults log_input,log_output";

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    user = new Newcomer();
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=ops@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    await lab.etcdctl(`put /registry/secrets/shop/db ${secret}`, host(0));
    const key = keyMarker(await host(0).run("cat /etc/ssl/etcd/ssl/member-node1-key.pem"));
    markers = { secret, key, password, proxyPassword };
    await sudoers(logging);
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("are reported by init and doctor while the cluster is healthy", async () => {
    const outputs = [
      await user.expect(0, `quorate init site ${nodes} --backup-to ${user.at("store")} --backup-key key.txt`),
      await user.expect(0, `quorate doctor ${nodes}`),
      await user.expect(2, `quorate doctor ${nodes} --preflight`),
    ];
    for (const output of outputs) expect(output).to.contain("sudo records input").and.to.contain("NOLOG_OUTPUT");
    await user.expect(0, inSite("quorate stack init prod && quorate up --yes"));
  });

  it("get a repair that moves no secret, without a question", async () => {
    await host(1).run("systemctl stop etcd");
    await user.expect(0, inSite("quorate up --yes --skip-preview"));
    await lab.waitHealthy();
  });

  it("refuse every command that would read etcd's data, and name all nodes at once", async () => {
    for (const command of [
      "backup create",
      "backup stream",
      "undelete -n shop --yes",
      "restore --survivor node1 --yes",
    ])
      expect(idsIn(await user.expect(3, inSite(`quorate ${command}`))), command).to.have.length(3);
    expect(await searchLogs(lab.hosts, markers)).to.deep.equal([]);
  });

  it("are sent no password for etcd", async () => {
    const output = await user.expect(2, `QUORATE_ETCD_PASSWORD=${password} quorate doctor ${nodes}`);
    expect(output).to.contain("etcd's password");
    expect(await searchLogs(lab.hosts, markers)).to.deep.equal([]);
  });

  it("keep a password in etcd's settings, so init refuses", async () => {
    await host(2).run(
      `cp /etc/etcd.env /root; echo HTTPS_PROXY=http://kim:${proxyPassword}@proxy:3128 >>/etc/etcd.env`,
    );
    const output = await user
      .expect(3, `quorate init other ${nodes}`)
      .finally(() => host(2).run("cp /root/etcd.env /etc"));
    expect(idsIn(output)).to.have.length(1);
    expect(await searchLogs(lab.hosts, markers)).to.deep.equal([]);
  });

  it("get a member replaced, because its data comes from its peers, and a backup with the printed rule", async () => {
    await host(2).run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
    await waitUntil("the others have a leader", () => lab.etcdctl("put written 1", host(0)));
    const output = await user.expect(0, inSite("quorate up --yes --skip-preview"));
    await sudoers(logging, /`(ops ALL[^`]*)`/.exec(output.replace(/\s+/g, " "))?.[1] ?? expect.fail(output));
    await user.expect(0, inSite("quorate backup create"));
    expect(await searchLogs(lab.hosts, markers)).to.deep.equal([]);
  });

  it("are backed up with a consent, also a standing one, and their log then has the secrets", async () => {
    await sudoers(logging);
    const ids = idsIn(await user.expect(3, inSite("quorate backup create")));
    const accepted = await user.expect(0, inSite(`quorate backup create --accept ${ids.join(" --accept ")}`));
    expect(accepted).to.contain(ids[0]).and.not.to.contain("accepts nothing");
    const standing = ids.map((id, index) => `quorate config set --path 'quorate:accept[${index}]' ${id}`);
    await user.expect(0, inSite(`${standing.join(" && ")} && quorate backup create`));
    // A refresh uses the recorded declaration, so the notes stay until an update has recorded the IDs.
    await user.expect(0, inSite("quorate up --yes --skip-preview"));
    expect(await user.expect(0, inSite("quorate preview"))).not.to.match(/accepts nothing|would be refused/);
    expect((await searchLogs(lab.hosts, markers)).join("\n"))
      .to.match(/sudo-io.*: secret/)
      .and.to.match(/sudo-io.*: key/);
  });
});
