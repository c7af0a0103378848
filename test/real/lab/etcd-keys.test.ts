// Repairs the CA and the certificates of a real etcd under systemd, in a project made by `quorate init`.

import { join } from "node:path";
import { expect } from "chai";
import { acceptWords } from "../../printed-ids";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, Project } from "./project";
import { printedCaRestore } from "./restore-project";

describe("the keys and certificates of two etcd hosts", function () {
  this.timeout(4 * 60_000);
  const ssl = "/etc/ssl/etcd/ssl";
  let lab: SystemdEtcdLab;
  let project: Project;
  let original: readonly string[];

  const keyFile = () => join(project.folder, "key.txt");
  const run = async (exitCode: number, ...args: readonly string[]) =>
    expectExit(
      await project.start([...args, "--cwd", "site"], { QUORATE_AGE_IDENTITY_FILE: keyFile() }).ended,
      exitCode,
    );
  const cas = () =>
    Promise.all(lab.hosts.map((host) => host.run(`sha256sum ${ssl}/ca*; stat -c '%a %U:%G' ${ssl}/ca*`)));

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["node1", "node2"] }));
    await lab.writeKeys(10);
    project = new Project("prod");
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]);
    const backups = ["--backup-to", join(project.folder, "backups"), "--backup-key", keyFile()];
    await project.succeed("init", "site", ...nodes, "--ssh-config", lab.sshConfig, ...backups);
    await run(0, "stack", "init", "prod");
    await run(0, "up", "--yes", "--skip-preview");
    await run(0, "backup", "create");
    original = await cas();
  });
  afterEach(async () => {
    await lab.waitHealthy();
    expect(await cas()).to.deep.equal(original);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("come back from the peer and from the backup, and start the member again", async () => {
    await lab.hosts[0].run(`: > ${ssl}/ca-key.pem`);
    await lab.hosts[1].run(`systemctl stop etcd; rm -r ${ssl}`);
    expect(await run(0, "up", "--yes"))
      .to.include("ca.pem from node1")
      .and.include("ca-key.pem from backup");
  });

  it("come back by the printed command after a new CA has signed a certificate", async () => {
    await lab.hosts[1].run(`cd ${ssl}; systemctl stop etcd
      openssl req -x509 -newkey rsa:2048 -nodes -days 900 -subj /CN=etcd-ca -keyout ca-key.pem -out ca.pem
      openssl req -new -key member-node2-key.pem -subj /CN=node2 |
        openssl x509 -req -days 300 -set_serial 1 -CA ca.pem -CAkey ca-key.pem -out member-node2.pem`);
    expect(await run(2, "doctor")).to.include("CA was replaced");
    const command = printedCaRestore(await run(3, "up", "--yes"));
    const replaced = await cas();
    const consents = acceptWords(await run(3, ...command), "replace-files");
    expect(await cas()).to.deep.equal(replaced);
    await run(0, ...command, ...consents);
    await run(0, "preview");
  });
});
