// Takes generated layouts from `init` to a restore, with a writer and without any edit of the captured etcd settings.

import * as fs from "node:fs";
import * as path from "node:path";
import { expect } from "chai";
import { createPrng } from "../../../src/core/prng";
import { runsAll, testSeed } from "../../matrix";
import { CountingWriter } from "./counting-writer";
import { labOrSkip, openTimeoutMs, waitUntil } from "./lab";
import { sudoPassword } from "./layouts/host-variants";
import { unitOf } from "./layouts/installation";
import { describeLayout, drawLayout, parseLayout } from "./layouts/layout";
import { etcdLogin, openLayoutLab } from "./layouts/layout-lab";
import { expectExit, Project } from "./project";
import { declareBackups } from "./restore-project";

const hard =
  "start=config-file user=etcd certificates=pki tools=opt data=link wal=other-disk network=ipv6 urls=several listen=own " +
  "ports=other auth=password system=rhel hardened=yes sudo=password profile=prints restore=files";

function chooseLayouts() {
  const { QUORATE_TEST_LAYOUT: given, QUORATE_TEST_RUNS: runs = runsAll ? 40 : 1 } = process.env;
  if (given !== undefined) return [["the given layout", parseLayout(given)]];
  const drawn = Array.from({ length: Number(runs) }, (_, index) => drawLayout(`${testSeed} layout ${index}`));
  return [["the hard layout", parseLayout(hard)], ...drawn.map((layout, index) => [`layout ${index + 1}`, layout])];
}

for (const [name, layout] of chooseLayouts())
  describe(`${name} (${describeLayout(layout)})`, function () {
    this.timeout(15 * 60_000);
    let [lab, project, writer] = [];
    const secrets = {
      ...(layout.sudo === "password" && { QUORATE_SUDO_PASSWORD: sudoPassword }),
      ...(layout.auth === "password" && {
        QUORATE_ETCD_USER: etcdLogin.user,
        QUORATE_ETCD_PASSWORD: etcdLogin.password,
      }),
    };

    before(async function () {
      this.timeout(openTimeoutMs);
      lab = labOrSkip(this, await openLayoutLab(layout));
      project = new Project("prod");
      Object.assign(project.environment, { XDG_STATE_HOME: path.join(project.folder, "snapshots") });
    });
    after(async () => {
      await writer?.stop();
      project?.remove();
      await lab?.close();
    });

    async function quorate(code, ...words) {
      const output = expectExit(await project.start(words, secrets).ended, code);
      expect(output).not.to.contain(sudoPassword).and.not.to.contain(etcdLogin.password);
      return output;
    }
    const inSite = (code, ...words) => quorate(code, ...words, "-C", "site");
    const up = (code) => inSite(code, "up", "--yes", "--skip-preview");

    function wipe(host, ...more) {
      const { data, wal = "" } = lab.memberOn(host);
      return host.run(`systemctl stop ${unitOf(layout)} && rm -r ${data}/member ${wal} ${more.join(" ")}`);
    }

    /** Lists what a recovery must keep: each member's URLs, the location of its WAL, and its certificates and keys. */
    async function readShape() {
      await lab.waitHealthy();
      const listed = (await lab.etcdctl("member list", lab.hosts[0])).split("\n");
      const files = lab.hosts.map((host) => {
        const { data, wal = `${data}/member/wal`, tls } = lab.memberOn(host);
        const keys = `${tls.directory}/*`;
        return host.run(`set -e; realpath ${data}/member/* ${wal}; stat -c '%n %U %a' ${keys}; sha256sum ${keys}`);
      });
      return [listed.map((line) => line.split(/, ?/).slice(1).sort().join(" ")).sort(), await Promise.all(files)];
    }

    it("is adopted, and recovers from a wiped member and from a lost quorum", async () => {
      const shape = await readShape();
      const nodes = lab.hosts.flatMap((host) => ["--node", `${host.name}=ops@${host.name}`]);
      expect(await quorate(0, "init", "site", ...nodes, "--ssh-config", lab.sshConfig))
        .to.contain("3 voters, declared")
        .and.to.contain("recovery: no obstacle found");
      await inSite(0, "stack", "init", "prod");
      expect(await up(0)).to.contain("nothing was changed");
      await inSite(0, "doctor", "-s", "prod");

      const [replaced, ...others] = createPrng(describeLayout(layout)).shuffle(lab.hosts);
      writer = new CountingWriter(lab.hosts, lab.put, 500);
      await writer.waitForWrites();
      await wipe(replaced);
      expect(await up(0)).to.contain(`repaired ${replaced.name}`);
      expect(await readShape()).to.deep.equal(shape);

      const site = { folder: path.join(project.folder, "site"), stack: "prod" };
      const identity = await declareBackups(site, { kind: "directory", path: path.join(project.folder, "store") });
      // A backup cannot hold later writes.
      if (layout.restore !== "survivor") await writer.stop();
      await inSite(0, "backup", "create");

      // Only the leader is sure to have every acknowledged write.
      await lab.lead(replaced);
      const lostFiles = layout.restore === "files" ? [lab.memberOn(replaced).tls.directory] : [];
      await Promise.all(others.map((host) => wipe(host, ...lostFiles)));
      await waitUntil("the survivor has no leader", async () =>
        (await lab.etcdctl("endpoint status", replaced)).includes("no leader"),
      );
      // A login with a password needs a quorum, so only the survivor's files can be compared with the backup.
      if (layout.auth === "password" && layout.restore !== "survivor")
        await replaced.run(`systemctl stop ${unitOf(layout)}`);
      const source = layout.restore === "survivor" ? ["--survivor", replaced.name] : ["--identity", identity];
      await inSite(0, "restore", "--yes", ...source);
      expect(await readShape()).to.deep.equal(shape);
      await writer.expectHeld(lab.etcdctl, lab.hosts);
      await quorate(0, "doctor", ...nodes, "--ssh-config", lab.sshConfig);

      const stored = ["site/stacks", "state"].flatMap((directory) =>
        fs.readdirSync(path.join(project.folder, directory), { recursive: true, withFileTypes: true }),
      );
      for (const file of stored.filter((entry) => entry.isFile()))
        expect(fs.readFileSync(path.join(file.parentPath, file.name), "utf8"), file.name).not.to.match(
          /\$udo|pass:word/,
        );
    });
  });
