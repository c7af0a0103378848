// Tests logins as sites have them, with a real sshd, sudo and PAM: profiles that print, other shells, passwords and I/O logging.

import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { Readable } from "node:stream";
import { expect } from "chai";
import type { Context } from "mocha";
import type { NodeLink } from "../../../src/adapters/node-link";
import type { LogCheck } from "../../../src/adapters/node-shell";
import { SshLinkPool } from "../../../src/adapters/open-ssh-node/link-pool";
import { collectThrough } from "../../../src/adapters/script-run";
import { packageRoot } from "../../../src/core/package-root";
import { quoteWord } from "../../../src/core/quote";
import { excludeFromSudoLog } from "../../../src/nodes/sudo-log";
import { awkward, sumOf } from "../../adapters/transfer-contract";
import { newKey } from "../../backup/repository/stored-backups";
import { skip } from "../../skip";
import { writeKeysThrough } from "./etcd-lab";
import { declare } from "./etcd-project";
import { type LabHost, labOrSkip, openSystemdEtcdLab, openTimeoutMs, type SystemdEtcdLab } from "./lab";
import { applyVariants, type HostVariantName } from "./layouts/host-variants";
import { expectExit, Project } from "./project";

const password = "planted 비밀 'p\\a$s\"";
const rule = "ops ALL=(root) /usr/bin/timeout";
const openRule = "ops ALL=(root) NOPASSWD: /usr/bin/timeout";
const certificates = "/etc/ssl/etcd/ssl";

/** Every login of ops prints without a newline, on both streams, before and after the command. Three failures lock the account. */
const hardening = `set -e
printf '%s\\n' ${quoteWord(`ops:${password}`)} | chpasswd
mkdir -p /home/ops/.config/fish /run/faillock
echo 'printf hello; sh -c "printf Permission denied >&2"' | tee /home/ops/.bashrc /home/ops/.tcshrc >/home/ops/.config/fish/config.fish
chown -R ops /home/ops
cat >/usr/local/bin/audited <<'END'
#!/bin/sh
printf %s "$SSH_ORIGINAL_COMMAND"
"$SHELL" -c "$SSH_ORIGINAL_COMMAND"
printf bye
printf bye >&2
END
chmod 755 /usr/local/bin/audited
cat >/etc/pam.d/common-auth <<END
auth requisite pam_faillock.so preauth deny=3 nodelay
auth [success=1 default=bad] pam_unix.so nodelay
auth [default=die] pam_faillock.so authfail deny=3 nodelay
auth sufficient pam_faillock.so authsucc deny=3 nodelay
END
sed -i 's/^MaxSessions.*/MaxSessions 2/' /etc/ssh/sshd_config
printf 'KexAlgorithms curve25519-sha256\\nMatch User ops\\n  ForceCommand /usr/local/bin/audited\\n' >>/etc/ssh/sshd_config
systemctl restart ssh
mount -t tmpfs -o noexec none /tmp`;

describe("sudo on a hardened host whose login prints", function () {
  this.timeout(5 * 60_000);
  let lab: SystemdEtcdLab;
  let host: LabHost;
  let project: Project;

  before(async function () {
    this.timeout(openTimeoutMs);
    lab = labOrSkip(this, await openSystemdEtcdLab({ hostNames: ["node1"] }));
    host = lab.hosts[0] ?? expect.fail();
    await writeKeysThrough(lab.etcdctl, host, 10);
    for (const shell of ["tcsh", "fish"] as const) {
      await apply(this, shell);
      await useShell("bash");
    }
    await host.run("sh -s", { input: hardening });
    project = new Project("site");
  });
  after(async () => {
    project?.remove();
    await lab?.close();
  });

  async function apply(context: Context, variant: HostVariantName): Promise<void> {
    const missing = await applyVariants([host], [variant]);
    if (missing !== undefined) skip(context, missing.reason);
  }

  const useShell = (shell: string) => host.run(`sed -i '/^ops:/s|[^:]*$|/bin/${shell}|' /etc/passwd`);
  const sudoers = (...lines: readonly string[]) =>
    host.run("cat >/etc/sudoers.d/ops; faillock --user ops --reset; rm -rf /var/log/sudo-io", {
      input: `${["Defaults use_pty", ...lines].join("\n")}\n`,
    });
  const failures = async () => Number(await host.run("faillock --user ops | grep -c ' V$' || true"));
  const ioLog = () => host.run("find /var/log/sudo-io -type f -exec zcat -f {} + 2>/dev/null | tr -d '\\000'");

  async function withLink<Result>(sudoPassword: string | undefined, use: (link: NodeLink) => Promise<Result>) {
    const access = { kind: "ssh", host: host.name, user: "ops", configFile: lab.sshConfig, sudoPassword } as const;
    const link = new SshLinkPool().take(host.name, access, { timeoutSeconds: 30 });
    return use(link).finally(link.close);
  }

  async function expectCleanStreams(link: NodeLink): Promise<void> {
    expect(await link.run("id -u", 60)).to.deep.include({ stdout: Buffer.from("0\n") });
    // This channel takes the second session that sshd allows.
    const channel = await link.openChannel("exec cat", 120);
    if ("kind" in channel) return expect.fail(channel.message);
    channel.input.write("ping");
    expect(String(await once(channel.output, "data"))).to.equal("ping");
    const run = await link.run("cat; printf oops >&2; exit 3", 60, { data: Readable.from([awkward]) });
    expect(run).to.include({ stderr: "oops", exitCode: 3 });
    expect("stdout" in run && sumOf(run.stdout)).to.equal(sumOf(awkward));
    await channel.close();
    const path = join(project.folder, "pki.tgz");
    const step = { kind: "collectPki", node: host.name, reason: "test", paths: [certificates], excluded: [] } as const;
    expect(await collectThrough(link.run, step, { path })).to.include({ kind: "done" });
    expect(String(execFileSync("tar", ["-tf", path]))).to.contain("ca.pem");
  }

  async function refusal(sudoPassword?: string): Promise<string> {
    const answer = await withLink(sudoPassword, (link) => link.runSections({ sections: [], timeoutSeconds: 30 }));
    expect(answer, JSON.stringify(answer)).to.include({ level: "sudo" });
    return "message" in answer ? answer.message : "";
  }

  /** Returns the sudoers line that a message suggests. */
  const fixIn = (message = "") => /`((?:ops ALL|Defaults)[^`]*)`/.exec(message)?.[1] ?? expect.fail(message);

  for (const shell of ["tcsh", "fish", "bash"]) {
    it(`passes clean streams through ${shell}`, async () => {
      await sudoers(rule);
      await useShell(shell);
      await withLink(password, expectCleanStreams);
      expect(await failures()).to.equal(0);
    });
  }

  it("names requiretty, with a line that fixes it", async () => {
    await sudoers("Defaults requiretty", openRule);
    await sudoers("Defaults requiretty", openRule, fixIn(await refusal()));
    expect(await withLink(undefined, (link) => link.run("true", 60))).to.include({ exitCode: 0 });
  });

  for (const logging of ["log_input", "log_output", "log_input,log_output"]) {
    it(`detects ${logging} before a key is sent, and names a line that keeps it out of the log`, async () => {
      await sudoers(`Defaults ${logging}`, rule);
      const sendKey = (check?: LogCheck) =>
        withLink(password, (link) => link.run("cat", 60, { data: Readable.from(["marked key"]) }, check));
      const refuse: LogCheck = async (login) => excludeFromSudoLog(login);
      const refused = await sendKey(refuse);
      expect(await ioLog()).not.to.contain("marked key");
      expect(await sendKey()).to.include({ exitCode: 0 });
      expect(await ioLog())
        .to.contain("marked key")
        .and.not.contain("planted");
      await sudoers(`Defaults ${logging}`, rule, fixIn("stderr" in refused ? refused.stderr : ""));
      expect(await sendKey(refuse)).to.include({ exitCode: 0 });
      expect(await ioLog()).to.equal("");
    });
  }

  describe("with the commands", () => {
    const nodes = () => ["--node", "node1=ops@node1", "--ssh-config", lab.sshConfig];
    const run = (given: string, ...args: readonly string[]) =>
      project.start(args, { QUORATE_SUDO_PASSWORD: given }).ended;

    before(async () => {
      await sudoers(rule);
      const output = expectExit(await run(password, "capture", "-s", "site", ...nodes(), "--verbose"), 0);
      expect(output).to.contain("config set --secret quorate:sudoPassword").and.not.contain("planted");
      await project.initStack("site");
      const store = { kind: "directory", path: join(project.folder, "store") };
      declare(project, { "quorate:backupPolicy": { store, recipients: [(await newKey()).recipient] } });
    });

    it("names a missing password, and does not blame ssh or the network", async () => {
      for (const args of [
        ["doctor", ...nodes()],
        ["capture", "-s", "other", ...nodes()],
        ["backup", "create", "-s", "site"],
      ]) {
        const output = expectExit(await project.run(...args), 4);
        expect(output).to.contain(openRule);
        expect(output)
          .to.contain("needs a password for ops")
          .and.not.match(/\bssh\b|network|connection/);
      }
    });

    it("fails once for a wrong password, in the preview and the update together", async () => {
      const { exitCode, output } = await run("mistyped", "up", "-s", "site", "--yes");
      expect(output)
        .to.contain("rejected the password of ops")
        .and.not.match(/\bssh\b|network|reprovision|mistyped/);
      expect([exitCode === 0, await failures()]).to.deep.equal([false, 1]);
    });

    it("asks once on a terminal, and the plugin repairs with the answer", async () => {
      await sudoers("Defaults log_output", rule);
      await host.run("systemctl stop etcd");
      const command = `${process.execPath} ${join(packageRoot, "bin/quorate.js")} up -s site --yes`;
      const child = spawn("script", ["-qec", command, "/dev/null"], {
        cwd: project.folder,
        env: { ...process.env, ...project.environment },
      });
      const prompt = "Enter the sudo password of ops on node1";
      let output = "";
      child.stdout.setEncoding("utf8").on("data", (text: string) => {
        if (!output.includes(prompt) && (output + text).includes(prompt)) child.stdin.write(`${password}\r`);
        output += text;
      });
      expect((await once(child, "close"))[0], output).to.equal(0);
      expect(output.split(prompt), output).to.have.length(2);
      expect(output).not.to.contain("planted");
      expect(await host.run("systemctl is-active etcd")).to.equal("active");
    });

    it("takes a complete backup with a secret of the stack, and writes the password nowhere", async () => {
      await sudoers(rule);
      await project.succeed("config", "set", "-s", "site", "--secret", "quorate:sudoPassword", password);
      expect(expectExit(await project.up("--verbose"), 0)).not.to.contain("planted");
      const { details } = JSON.parse(await project.succeed("backup", "create", "-s", "site", "--json"));
      expect(details.backup.files[1].paths).to.include("/etc/etcd.env");
      expect(String(spawnSync("grep", ["-rl", "planted", project.folder]).stdout)).to.equal("");
      expect(await host.run("journalctl"))
        .to.contain("COMMAND=/usr/bin/timeout")
        .and.not.contain("planted");
    });
  });

  for (const program of ["sudo", "sudo-rs"]) {
    describe(`with ${program}`, () => {
      before(async function () {
        this.timeout(openTimeoutMs);
        if (program === "sudo-rs") await apply(this, program);
      });

      it("works if sudo asks on every channel, and if it never asks", async () => {
        for (const line of [rule, openRule]) {
          await sudoers("Defaults timestamp_timeout=0", line);
          await withLink(password, expectCleanStreams);
        }
      });

      it("names a missing password, without a failed attempt", async () => {
        await sudoers(rule);
        expect(await refusal()).to.contain("needs a password for ops");
        expect(await failures()).to.equal(0);
      });

      for (const tries of [1, 3]) {
        it(`counts one failure for a wrong password with passwd_tries=${tries}`, async () => {
          await sudoers(`Defaults passwd_tries=${tries}`, rule);
          const wrong = `wrong for ${program} ${tries}`;
          const messages = [...(await Promise.all([refusal(wrong), refusal(wrong)])), await refusal(wrong)];
          for (const message of messages) expect(message).to.contain("rejected the password of ops");
          expect(await failures()).to.equal(1);
        });
      }

      it("names a user without a rule, or with a rule for other programs", async () => {
        for (const line of ["", "ops ALL=(root) /usr/bin/id"]) {
          await sudoers(line);
          expect(await refusal(password))
            .to.contain("does not allow ops")
            .and.contain(openRule);
        }
      });
    });
  }
});
