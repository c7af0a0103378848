// Takes a marked Secret and the CA's key through every command that moves them, and then searches the operator's machine and the logs of
// the nodes. test/real/ansible/kubespray/secrets.test.ts does the same for a kubespray recovery. The cases share a lab and run in order.

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { expect } from "chai";
import { idsIn } from "../../printed-ids";
import { findMarkers, keyMarker, type Markers, searchFiles, searchLogs } from "../leak-search";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab, waitUntil } from "./lab";
import { Newcomer } from "./newcomer";

const secret = "marked-value-of-a-secret";
const secretKey = "/registry/secrets/shop/db";

/** The rule that Quorate prints. sudo still records every other command. */
const sudoers = "Defaults log_input,log_output\nops ALL=(root) NOPASSWD: NOLOG_INPUT: NOLOG_OUTPUT: /usr/bin/timeout\n";

describe("a Secret and a key, with an encrypted backup policy", function () {
  this.timeout(15 * 60_000);
  let lab: SystemdEtcdLab;
  /** HOME and TMPDIR hold the project, its state, the stored snapshots and the store. */
  let user: Newcomer;
  let nodes: string;
  let markers: Markers;
  let printed = "";

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const wipe = (member: LabHost) => member.run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  const inSite = (command: string) =>
    `cd site && export PULUMI_CONFIG_PASSPHRASE=x QUORATE_AGE_IDENTITY_FILE=${user.at("key.txt")} && ${command}`;

  /** Runs a command. If it is refused for risks, runs it again and accepts them. */
  async function run(command: string): Promise<string> {
    const { exitCode, output } = await user.start(command).ended;
    printed += output;
    const ids = idsIn(output).filter((id) => !command.includes(id));
    if (exitCode === 3 && ids.length > 0) return run(`${command} --accept ${ids.join(" --accept ")}`);
    expect(exitCode, output).to.equal(0);
    return output;
  }

  async function expectNoLeak(): Promise<void> {
    expect(await lab.etcdctl(`get ${secretKey}`, host(1))).to.contain(secret);
    const found = [
      ...searchFiles(user.at("."), markers),
      ...findMarkers(Buffer.from(printed), markers).map((name) => `output: ${name}`),
      ...(await searchLogs(lab.hosts, markers)),
    ];
    expect(found).to.deep.equal([]);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    user = new Newcomer();
    nodes = `${lab.hosts.map(({ name }) => `-n ${name}=ops@${name}`).join(" ")} --ssh-config ${lab.sshConfig}`;
    await lab.etcdctl(`put ${secretKey} ${secret}`, host(0));
    markers = { secret, key: keyMarker(await host(0).run("cat /etc/ssl/etcd/ssl/ca-key.pem")) };
    for (const each of lab.hosts) await each.run("cat >/etc/sudoers.d/zz-audit", { input: sudoers });
  });
  after(async () => {
    user?.remove();
    await lab?.close();
  });

  it("are not left by init and a backup", async () => {
    await run(`quorate init site ${nodes} --backup-to ${user.at("store")} --backup-key key.txt`);
    await run(inSite("quorate stack init prod && quorate up --yes && quorate backup create --verbose"));
    await expectNoLeak();
  });

  it("are not left by the replacement of a member that has also lost the CA's key", async () => {
    await wipe(host(2));
    await host(2).run("rm /etc/ssl/etcd/ssl/ca-key.pem");
    await run(inSite("quorate up --yes --skip-preview --verbose"));
    await expectNoLeak();
  });

  it("are not left by a rollback, or by the way back from it", async () => {
    await lab.etcdctl("put later 1", host(0));
    const output = await run(inSite("quorate restore --roll-back --yes"));
    await expectNoLeak();
    await run(inSite(`${/before the restore: (.*)/.exec(output)?.[1] ?? expect.fail(output)} --yes`));
    await expectNoLeak();
  });

  it("are not left by a restore from a survivor", async () => {
    await Promise.all([wipe(host(1)), wipe(host(2))]);
    await waitUntil("node1 has no leader", async () =>
      (await lab.etcdctl("endpoint status", host(0))).includes("no leader"),
    );
    await run(inSite("quorate restore --survivor node1 --yes"));
    await expectNoLeak();
  });

  it("are not left by a restore from a data directory", async () => {
    await host(0).run("systemctl stop etcd; cp -a /var/lib/etcd /var/lib/old-etcd");
    await Promise.all(lab.hosts.map(wipe));
    await run(inSite("quorate restore --data-dir node1:/var/lib/old-etcd --yes"));
    await expectNoLeak();
  });

  it("are not left by a restore of files, or by a restore without a project", async () => {
    await run(inSite("quorate backup create"));
    await host(1).run("rm /etc/ssl/etcd/ssl/ca-key.pem");
    await run(inSite("quorate restore --files-only --yes"));
    await Promise.all(lab.hosts.map(wipe));
    await Promise.all(lab.hosts.map((member) => member.run("rm -rf /etc/etcd.env /etc/ssl/etcd")));
    await run(`quorate restore --store store --identity key.txt ${nodes} --yes`);
    expect(await host(1).run("cat /etc/ssl/etcd/ssl/ca-key.pem")).to.contain(markers.key);
    await expectNoLeak();
  });

  it("are not in a support bundle, although etcd's log quotes the key", async () => {
    const line = `error: bad key $(sed -n '/-----/!p' /etc/ssl/etcd/ssl/ca-key.pem | tr -d '\\n')`;
    await host(0).run(`echo "${line}" >/run/etcd-error; mkdir -p /run/systemd/system/etcd.service.d`);
    await host(0).run(
      "cat >/run/systemd/system/etcd.service.d/log.conf; systemctl daemon-reload; systemctl restart etcd",
      {
        input: "[Service]\nExecStartPre=/bin/cat /run/etcd-error\n",
      },
    );
    printed += (await user.start(`quorate doctor ${nodes} --bundle bundle.tar.gz --report report.html`).ended).output;
    expect(await user.expect(0, "tar -xzOf bundle.tar.gz")).to.contain("bad key [secret]");
    expect([...searchFiles(user.at("."), markers), ...findMarkers(Buffer.from(printed), markers)]).to.deep.equal([]);
  });

  it("would be found: in an archive, in base64, in the journal and in sudo's log", async () => {
    await host(1).run("sudo cat /etc/ssl/etcd/ssl/ca-key.pem");
    await host(1).run(`logger ${secret}; journalctl --sync`);
    expect((await searchLogs([host(1)], markers)).join("\n"))
      .to.match(/sudo-io.*: key/)
      .and.to.match(/journal: secret/);
    const directory = mkdtempSync(join(tmpdir(), "quorate-control-"));
    writeFileSync(join(directory, "keys"), Buffer.from(await host(1).run("tar -cz /etc/ssl/etcd | base64"), "base64"));
    writeFileSync(
      join(directory, "state"),
      `"${gzipSync(Buffer.from(`a${secret}`).toString("base64")).toString("base64")}"`,
    );
    const found = searchFiles(directory, markers).toSorted();
    rmSync(directory, { recursive: true });
    expect(found).to.deep.equal([`${directory}/keys: key`, `${directory}/state: secret`]);
  });
});
