// `quorate restore` on real hosts with etcd under systemd, from the backups that the releases wrote.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { releasedPassphrase, releasedStores } from "../../compat/site";
import { runAccepting } from "../../printed-ids";
import { systemdProject } from "./etcd-project";
import { labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, type Project } from "./project";

describe("quorate restore of a released backup", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ etcdVersion: "3.5" }));
    project = await systemdProject(lab);
    fs.writeFileSync(path.join(project.folder, "passphrase"), releasedPassphrase);
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  for (const { release, format, path: store } of releasedStores) {
    it(`restores a ${format}'s backup that ${release} wrote`, async () => {
      await lab.etcdctl("put /fixture changed", lab.hosts[0]);
      const secrets = format === "stack" ? ["--passphrase-file", "passphrase"] : [];
      const source = ["--store", store, ...secrets];
      const request = ["--roll-back", "--files", "none", "--yes"];
      const restore = (...accept: string[]) =>
        project.run("restore", "-s", project.stack, ...source, ...request, ...accept);
      expectExit(await runAccepting(["unsealed-backup", "foreign-source", "other-members"], restore), 0);
      for (const member of lab.hosts)
        expect((await lab.etcdctl("get /fixture --print-value-only", member)).trim()).to.equal("from the backup");
    });
  }
});
