// Every member listens on all addresses, and advertises one name that may lead to any of them.

import * as fs from "node:fs";
import { expect } from "chai";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { Newcomer } from "./newcomer";
import { startWriter } from "./operators";

const shared = "https://etcd.lab:2379";

describe("members that advertise one client URL", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let user: Newcomer;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    user = new Newcomer();
    for (const host of lab.hosts) {
      const { name, address } = host;
      const alternativeNames = ["DNS:etcd.lab", `IP:${address}`, "IP:127.0.0.1"];
      const { certificate, key } = await lab.authority.issue({ commonName: `etcd-member-${name}`, alternativeNames });
      await host.run(`cat >/etc/ssl/etcd/ssl/member-${name}.pem`, { input: certificate });
      await host.run(`cat >/etc/ssl/etcd/ssl/member-${name}-key.pem`, { input: key });
      await host.run(`echo '${lab.hosts[1].address} etcd.lab' >>/etc/hosts`);
      const advertise = `s|^\\(ETCD_ADVERTISE_CLIENT_URLS=\\).*|\\1${shared}|`;
      const listen = "s|^\\(ETCD_LISTEN_CLIENT_URLS=\\).*|\\1https://0.0.0.0:2379|";
      await host.run(`sed -i -e '${advertise}' -e '${listen}' /etc/etcd.env && systemctl restart etcd`);
      await lab.waitHealthy();
    }
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("are declared at their own addresses, and the shared URL is refused even where it reaches the right member", async () => {
    const nodes = `${lab.hosts.map(({ name }) => `-n ${name}=root@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    const inProject = "cd site && export PULUMI_CONFIG_PASSPHRASE=x && ";
    await user.expect(0, `quorate init site ${nodes} && ${inProject}quorate stack init prod && quorate up --yes`);
    const file = user.at("site/stacks/Pulumi.prod.yaml");
    const config = fs.readFileSync(file, "utf8");
    const ownUrls = lab.hosts.map(({ address }) => `https://${address}:2379`);
    expect([...config.matchAll(/clientUrl: (\S+)/g)].map(([, url]) => url)).to.deep.equal(ownUrls);

    const stop = startWriter("shared", (key) => lab.etcdctl(`put ${key} x`, lab.hosts[0]));
    let written: readonly string[];
    try {
      await lab.hosts[2].run("systemctl stop etcd && rm -rf /var/lib/etcd/member");
      fs.writeFileSync(file, config.replace(ownUrls[1], shared));
      expect(await user.expect(3, `${inProject}quorate up --yes`))
        .to.contain("etcd-endpoint-misrouted")
        .and.to.contain("is advertised by several members");
      fs.writeFileSync(file, config);
      await user.expect(0, `${inProject}quorate up --yes`);
    } finally {
      written = await stop();
    }
    await lab.waitHealthy();
    const keys = await lab.etcdctl("get w/ --prefix --keys-only", lab.hosts[2]);
    expect(written).not.to.be.empty;
    expect(keys.split(/\s+/)).to.include.members([...written]);
  });
});
