// `init` and `capture --update` with the files of real hosts that run etcd as a unit.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { stringify } from "yaml";
import { type EtcdLab, labOrSkip, openSystemdEtcdLab, openTimeoutMs } from "./lab";
import { expectExit, Project } from "./project";

describe("capturing the files of hosts with etcd as a unit", function () {
  this.timeout(openTimeoutMs);
  let lab: EtcdLab & { readonly kind: string };
  let project: Project;

  before(async function () {
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = new Project("prod");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  const storedIn = (folder: string) =>
    fs
      .readdirSync(path.join(project.folder, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => fs.readFileSync(path.join(entry.parentPath, entry.name), "utf8"))
      .join("");

  it("stores no key or password in plain text, and adds files to a stack that has none", async () => {
    const dropIns = "/etc/systemd/system/etcd.service.d";
    const proxy = "[Service]\nEnvironment=FTP_PROXY=http://ops:hunter22@127.0.0.1:3128\n";
    for (const host of lab.hosts)
      await host.run(`mkdir -p ${dropIns}; cat > ${dropIns}/proxy.conf; systemctl daemon-reload`, { input: proxy });
    const nodes = [
      ...lab.hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]),
      "--ssh-config",
      lab.sshConfig,
    ];
    const update = (...more: string[]) => project.succeed("capture", "--update", "-s", "prod", "--yes", ...more);

    await project.succeed("init", "site", ...nodes, "--backup-to", "backups", "--backup-key", "backup.key");
    expect(storedIn("site/stacks")).to.contain("quorate:backupPolicy");
    await project.succeed("stack", "init", "prod", "-C", "site");
    expect(await update("-C", "site")).to.contain("The declaration is up to date");

    await project.succeed("capture", "-s", "prod", "-C", project.folder, "--no-files", ...nodes);
    await project.initStack("prod");
    expectExit(await project.up(), 0);
    expect(expectExit(await project.preview(), 0)).to.contain("capture --update");
    expect(await update())
      .to.contain("/etc/etcd.env (entry added)")
      .and.not.contain("hunter22");
    expect(expectExit(await project.up(), 0))
      .to.contain("nothing was changed")
      .and.not.contain("capture --update");
    for (const folder of ["stacks", "site/stacks"])
      expect(storedIn(folder))
        .to.contain("ETCD_DATA_DIR")
        .and.contain("secure:")
        .and.not.match(/hunter22|PRIVATE KEY|AGE-SECRET/);
  });

  it("does not trust the encryption configuration of an API server that runs as a service", async () => {
    const keys = [{ name: "key1", secret: btoa("a".repeat(32)) }];
    const resources = [{ resources: ["secrets"], providers: [{ aescbc: { keys } }] }];
    const input = stringify({ apiVersion: "apiserver.config.k8s.io/v1", kind: "EncryptionConfiguration", resources });
    // Only the process's name and its flag matter.
    const unit = `[Service]
ExecStart=/usr/local/bin/kube-apiserver -c "sleep infinity; :" --encryption-provider-config=/etc/encryption.yaml
[Install]
WantedBy=multi-user.target`;
    for (const host of lab.hosts) {
      await host.run("cat > /etc/encryption.yaml; cp /bin/dash /usr/local/bin/kube-apiserver", { input });
      await host.run("cat > /etc/systemd/system/kube-apiserver.service; systemctl enable --now kube-apiserver", {
        input: unit,
      });
    }
    const nodes = lab.hosts.flatMap(({ name }) => ["--node", `${name}=root@${name}`]);
    await project.succeed("init", "other", "--service", "kube-apiserver", ...nodes, "--ssh-config", lab.sshConfig);
    expect(storedIn("other/stacks")).to.contain("/etc/encryption.yaml").and.contain("fingerprint: unverified");
  });
});
