// etcd with authentication, where no client certificate is a user. The cases share a lab and run in order.

import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect } from "chai";
import { quoteWord } from "../../../src/core/quote";
import { leadThrough } from "./etcd-lab";
import { declareEtcdctl, systemdProject } from "./etcd-project";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { expectExit, type Project } from "./project";
import { declareBackups } from "./restore-project";
import { waitUntil } from "./wait-until";

const marker = "hunter2-not-for-output";
const password = `${marker} '":$(false)\\é`;
const login = { QUORATE_ETCD_USER: "recovery", QUORATE_ETCD_PASSWORD: password };

describe("etcd with authentication", function () {
  this.timeout(8 * 60_000);
  let lab: SystemdEtcdLab;
  let project: Project;
  let identity: string;

  const host = (index: number): LabHost => lab.hosts[index] ?? expect.fail(`the lab has no host ${index}`);
  const asRoot = (command: string, on = host(0)) => lab.etcdctl(`--user root:secret ${command}`, on);
  const wipe = (index: number) => host(index).run("systemctl stop etcd; rm -rf /var/lib/etcd/member");
  const nodes = () => [...lab.hosts.flatMap(({ name }) => ["-n", `${name}=${name}`]), "--ssh-config", lab.sshConfig];

  async function run(env: NodeJS.ProcessEnv, exitCode: number, ...args: readonly string[]): Promise<string> {
    const output = expectExit(await project.start(args, env).ended, exitCode);
    expect(output).to.not.contain(marker);
    return output;
  }

  async function expectState(value: string): Promise<void> {
    for (const member of lab.hosts) expect(await asRoot("get state --print-value-only", member)).to.equal(value);
  }

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab());
    project = await systemdProject(lab);
    identity = await declareBackups(project, { kind: "directory", path: join(project.folder, "store") });
    for (const command of [
      "put state old",
      "user add root:secret",
      "user grant-role root root",
      `user add ${quoteWord(`recovery:${password}`)}`,
      "user grant-role recovery root",
      "role add all-keys",
      "role grant-permission all-keys readwrite '' --from-key",
      "user add app:app-password",
      "user grant-role app all-keys",
      "auth enable",
    ])
      await lab.etcdctl(command, host(0));
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  it("is named by every command that is denied, with what to pass", async () => {
    const wrong = { ...login, QUORATE_ETCD_PASSWORD: `${marker}-wrong` };
    const outputs = [
      await run({}, 1, "init", "own", "-s", "prod", ...nodes()),
      await run({}, 2, "doctor", ...nodes()),
      await run(wrong, 3, "preview"),
      await run(wrong, 3, "backup", "create"),
    ];
    for (const output of outputs)
      expect(output)
        .to.contain("authentication enabled")
        .and.contain("QUORATE_ETCD_PASSWORD")
        .and.not.match(/repair|drifted/);
  });

  it("replaces a wiped member only as a user with the root role, although a follower gets the steps", async () => {
    await leadThrough(asRoot, lab.hosts, host(1));
    await wipe(2);
    const members = await asRoot("member list");
    const app = { QUORATE_ETCD_USER: "app", QUORATE_ETCD_PASSWORD: "app-password" };
    expect(await run(app, 3, "up", "--yes", "--skip-preview")).to.contain("etcd-access-denied");
    expect(await asRoot("member list")).to.equal(members);
    await run(login, 0, "up", "--yes", "--skip-preview", "--verbose");
    await expectState("old");
  });

  it("restores from a survivor, at which no login is possible, with the password from the stack", async () => {
    await run({}, 0, "config", "set", "--path", "quorate:etcd.client.user", "recovery");
    await run({}, 0, "config", "set", "--secret", "quorate:etcdPassword", password);
    await asRoot("put state survived");
    for (const index of [1, 2]) await wipe(index);
    await waitUntil("no leader", async () => (await lab.etcdctl("endpoint status", host(0))).includes("no leader"));
    expect(await run({}, 3, "preview")).to.contain("etcd-quorum-lost");
    await run({}, 0, "restore", "--survivor", host(0).name, "--yes");
    await expectState("survived");
  });

  it("rolls back to a backup with another password only without its authentication", async () => {
    await asRoot("put state saved");
    await run(login, 0, "backup", "create");
    await asRoot("put state new");
    await lab.etcdctl("--user root:secret user passwd recovery --interactive=false", host(0), `${marker}\n`);
    const rotated = { ...login, QUORATE_ETCD_PASSWORD: marker };
    const rollBack = ["restore", "--identity", identity, "--roll-back", "--yes"];
    expect(await run(rotated, 3, ...rollBack)).to.contain("password of recovery does not match");
    await expectState("new");
    await run(rotated, 0, ...rollBack, "--disable-etcd-auth");
    await lab.etcdctl("auth enable", host(0));
    await expectState("saved");
  });

  it("replaces a member through a declared etcdctl, whose arguments never hold the password", async () => {
    const wrapper =
      '#!/bin/sh\ncat /proc/[0-9]*/cmdline >>/run/arguments 2>/dev/null\nexec /usr/local/bin/etcdctl "$@"\n';
    for (const member of lab.hosts)
      await member.run("cat >/usr/local/bin/ctl; chmod 755 /usr/local/bin/ctl", { input: wrapper });
    declareEtcdctl(project, "/usr/local/bin/ctl");
    await asRoot("put state last");
    await wipe(2);
    await run(login, 0, "up", "--yes", "--skip-preview");
    await expectState("last");
    for (const member of lab.hosts)
      expect(await member.run(`grep -aoE '${marker}|--endpoints' /run/arguments | sort -u`)).to.equal("--endpoints");
  });

  it("leaves the password in no file of the project", () => {
    expect(spawnSync("grep", ["-rl", marker, project.folder], { encoding: "utf8" })).to.include({
      status: 1,
      stdout: "",
    });
  });
});
