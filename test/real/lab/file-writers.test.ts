// Files that a script rewrites at each start of a real unit, and named files that a capture leaves out.

import { expect } from "chai";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";

const dropIn = "/etc/systemd/system/etcd.service.d/20-site.conf";
const siteCa = "/etc/ssl/certs/site.pem";

/** The script's variable hides its output from any reading of its text. */
const prepare = `mkdir -p /etc/systemd/system/etcd.service.d /etc/ssl/certs /usr/share/site
cat >/usr/local/bin/prepare <<'END'
#!/bin/sh
for out in $(cat /etc/outputs); do echo "STARTED=$(date +%s%N)" >"$out"; done
END
chmod 755 /usr/local/bin/prepare
echo /etc/first.env /run/site.env >/etc/outputs
echo STARTED=0 >/etc/second.env
echo data >/usr/share/site/ca.pem
cp /etc/ssl/etcd/ssl/ca.pem ${siteCa}
cat >${dropIn} <<END
[Service]
ExecStartPre=/usr/local/bin/prepare
EnvironmentFile=-/etc/first.env
EnvironmentFile=-/etc/second.env
EnvironmentFile=-/run/site.env
Environment=SSL_CERT_FILE=${siteCa} SITE_CA_FILE=/usr/share/site/ca.pem
END
systemctl daemon-reload; systemctl restart etcd`;

describe("the files of a unit that has an ExecStartPre script", function () {
  this.timeout(openTimeoutMs);
  let lab: SystemdEtcdLab;
  let host: LabHost;
  let project: Project;
  const update = (...more: string[]) => project.succeed("capture", "--update", "-s", "prod", ...more);

  before(async function () {
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["node1"] }));
    [host] = lab.hosts;
    project = new Project("prod");
    await lab.writeKeys(5);
    await host.run(prepare);
    await lab.waitHealthy();
    const nodes = ["--node", `${host.name}=root@${host.name}`, "--ssh-config", lab.sshConfig];
    const output = await project.succeed("capture", "-s", "prod", "-C", project.folder, ...nodes);
    expect(output).to.contain("/etc/first.env").and.contain("/usr/local/bin/prepare");
    await project.initStack("prod");
    expectExit(await project.up(), 0);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  async function restart(command = ":"): Promise<void> {
    await host.run(`${command}; systemctl restart etcd`);
    await lab.waitHealthy();
  }

  it("are declared, or listed with a reason", async () => {
    expect(await update("--preview-only")).to.contain("/run/site.env");
    const output = await update("--preview-only", "--json");
    const { leftOut } = JSON.parse(output.slice(output.indexOf("{"), output.lastIndexOf("}") + 1)).details;
    const byPath = Object.fromEntries(leftOut.map((file) => [file.path, file]));
    expect(byPath["/run/site.env"]).to.have.property("writtenBy");
    expect(byPath["/usr/share/site/ca.pem"]).to.include({ node: host.name, mustExist: true });
    expect(byPath).not.to.have.any.keys(siteCa, "/etc/first.env");
  });

  it("are in sync after a restart, and the script is named", async () => {
    await restart();
    expect(expectExit(await project.up(), 0))
      .to.contain("nothing was changed")
      .and.contain("/usr/local/bin/prepare");
  });

  it("are not reverted once the script writes them too, until a capture records that", async () => {
    await restart("echo /etc/second.env >>/etc/outputs");
    expect((await project.up()).output).to.contain("file-has-other-writer");
    await update("--yes");
    await restart();
    expect(expectExit(await project.up(), 0)).to.contain("nothing was changed");
  });

  it("are not in sync if a named file is gone, whether or not it is declared", async () => {
    await host.run(`mv ${siteCa} /usr/share/site/ca.pem /root/`);
    expect((await project.preview()).output)
      .to.contain(`${siteCa} is missing`)
      .and.contain(`/usr/share/site/ca.pem is missing, but ${dropIn} names it`);
  });
});
