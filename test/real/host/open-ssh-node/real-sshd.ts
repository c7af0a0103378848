// Runs a real sshd on loopback during a test, as an ordinary process with temporary keys and files.

import { type ChildProcess, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { freePort } from "../../free-port";
import { installPrograms } from "../../lab/requirements";

/** Long enough to install a Debian package. */
export const installTimeoutMs = 300_000;

/** Installs sshd if it is missing. Returns the reason why sshd cannot run here, or undefined if it can. */
export async function prepareSshd(): Promise<string | undefined> {
  if (spawnSync("sh", ["-c", "command -v sshd && command -v ssh"]).status !== 0) {
    const unfit = await installPrograms([
      ["/usr/sbin/sshd", "openssh-server"],
      ["/usr/bin/ssh", "openssh-client"],
    ]);
    if (unfit !== undefined) return unfit.reason;
  }
  if (process.getuid?.() !== 0) return undefined;
  // As root, sshd needs this directory for privilege separation. Its systemd unit normally creates it.
  if (spawnSync("mkdir", ["-p", "-m", "0755", "/run/sshd"]).status !== 0) return "could not create /run/sshd";
  return undefined;
}

/** One sshd, its authorized key, and an ssh client configuration that reaches it. */
export class RealSshd {
  readonly root = mkdtempSync(join(tmpdir(), "q-sshd-"));
  /** Programs that a session finds before the system's own. */
  readonly shims = join(this.root, "bin");
  readonly configFile = join(this.root, "config");
  readonly knownHosts = join(this.root, "known_hosts");
  port = 0;
  private child: ChildProcess | undefined;
  private readonly lines: string[] = [];

  /** Generates the keys, starts the daemon and adds its host key to known_hosts. */
  async start(): Promise<void> {
    mkdirSync(this.shims);
    this.makeKey("user");
    writeFileSync(join(this.root, "authorized"), readFileSync(join(this.root, "user.pub")), { mode: 0o600 });
    this.port = await freePort();
    this.configure([]);
    await this.newHostKey();
    this.trustHostKey();
  }

  /** Replaces the host key, as if the machine had been recreated. */
  async newHostKey(): Promise<void> {
    await this.stopDaemon();
    for (const file of ["host", "host.pub"]) rmSync(join(this.root, file), { force: true });
    this.makeKey("host");
    await this.startDaemon();
  }

  /** Restarts the daemon with these lines added to its configuration. */
  async restart(extra: readonly string[]): Promise<void> {
    await this.stopDaemon();
    await this.startDaemon(extra);
  }

  /** Writes the operator's ssh configuration. `extra` comes first, so it takes precedence. */
  configure(extra: readonly string[]): void {
    const lines = [
      ...extra,
      "Host *",
      `  IdentityFile ${this.root}/user`,
      "  IdentitiesOnly yes",
      "  IdentityAgent none",
      `  UserKnownHostsFile ${this.knownHosts}`,
      "  GlobalKnownHostsFile /dev/null",
    ];
    writeFileSync(this.configFile, `${lines.join("\n")}\n`);
  }

  /** Makes the current host key the only entry in known_hosts. */
  trustHostKey(): void {
    writeFileSync(this.knownHosts, `[127.0.0.1]:${this.port} ${this.hostKey}\n`);
  }

  /** The public host key: kind and base64. */
  get hostKey(): string {
    return readFileSync(join(this.root, "host.pub"), "utf8").split(" ").slice(0, 2).join(" ");
  }

  /** The host key's fingerprint, as ssh-keygen reports it. */
  get fingerprint(): string {
    const text = execFileSync("ssh-keygen", ["-l", "-f", join(this.root, "host.pub")], { encoding: "utf8" });
    return text.split(" ")[1] ?? "";
  }

  /** Overrides a system program with a script in every session. */
  shim(name: string, script: string): void {
    writeFileSync(join(this.shims, name), `#!/bin/sh\n${script}\n`);
    chmodSync(join(this.shims, name), 0o755);
  }

  /** Removes all shims. */
  clearShims(): void {
    rmSync(this.shims, { recursive: true });
    mkdirSync(this.shims);
  }

  /** The number of accepted connections. */
  get logins(): number {
    return this.lines.filter((line) => line.includes("Accepted publickey")).length;
  }

  /** Ids of processes whose command line has all of these words. */
  processesWith(...words: readonly string[]): readonly number[] {
    const listing = execFileSync("ps", ["-eo", "pid=,args="], { encoding: "utf8", maxBuffer: 50_000_000 });
    return listing
      .split("\n")
      .filter((line) => words.every((word) => line.includes(word)))
      .map((line) => Number.parseInt(line, 10));
  }

  /** Ids of the processes that serve sessions of this sshd. */
  get sessionProcesses(): readonly number[] {
    const pid = this.child?.pid;
    if (pid === undefined) return [];
    const found = spawnSync("ps", ["-o", "pid=", "--ppid", String(pid)], { encoding: "utf8" });
    return found.stdout
      .split("\n")
      .filter((line) => line.trim() !== "")
      .map(Number);
  }

  /** Stops the daemon and removes its files. */
  async close(): Promise<void> {
    await this.stopDaemon();
    rmSync(this.root, { recursive: true, force: true });
  }

  private makeKey(name: string): void {
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-f", join(this.root, name)]);
  }

  private async startDaemon(extra: readonly string[] = []): Promise<void> {
    const config = [
      ...extra,
      `Port ${this.port}`,
      "ListenAddress 127.0.0.1",
      `HostKey ${this.root}/host`,
      `AuthorizedKeysFile ${this.root}/authorized`,
      "PidFile none",
      "PasswordAuthentication no",
      "KbdInteractiveAuthentication no",
      "UsePAM no",
      "StrictModes no",
      "MaxStartups 100",
      // A separate HOME keeps the shell from reading the real user's startup files, which may be slow.
      // A separate lock directory keeps other tests from finding the node locked.
      `SetEnv HOME=${this.root} QUORATE_LOCK_FOLDER=${this.root}/locks PATH=${this.shims}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
    ];
    writeFileSync(join(this.root, "sshd_config"), `${config.join("\n")}\n`);
    const program = existsSync("/usr/sbin/sshd") ? "/usr/sbin/sshd" : "sshd";
    const words = ["-D", "-e", "-f", join(this.root, "sshd_config")];
    const child = spawn(program, words, { stdio: ["ignore", "ignore", "pipe"] });
    this.child = child;
    await new Promise<void>((resolve, reject) => {
      if (child.stderr === null) throw new Error("sshd has no stderr");
      createInterface({ input: child.stderr }).on("line", (line) => {
        this.lines.push(line);
        if (line.includes("Server listening")) resolve();
      });
      child.once("exit", () => reject(new Error(`sshd exited: ${this.lines.slice(-5).join("; ")}`)));
    });
  }

  private async stopDaemon(): Promise<void> {
    const child = this.child;
    this.child = undefined;
    if (child === undefined || child.exitCode !== null) return;
    const ended = once(child, "exit");
    child.kill();
    await ended;
  }
}
