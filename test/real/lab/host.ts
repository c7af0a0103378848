// One lab host. Over ssh, it looks like a separate machine.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { dirname, join } from "node:path";
import { limitCpu } from "./cgroups";
import { shellDirectory } from "./requirements";
import { outputOf, type ProcessResult, runProcess } from "./run-process";
import { waitUntil } from "./wait-until";

/** How a command is run on a host. */
export interface SshOptions {
  /** "root" (default), "ops" (sudo without a password) or "nosudo". */
  readonly user?: "root" | "ops" | "nosudo";
  /** Text for the command's stdin; nothing by default. */
  readonly input?: string;
  /** Default 120 s. */
  readonly timeoutMs?: number;
}

/** A host's lab slot, and how the lab reaches it. */
export interface HostPlace {
  readonly slot: number;
  readonly subnet: string;
  /** The directory of the lab's disks, in the keeper's mount namespace. */
  readonly machines: string;
  readonly keeperPid: number;
  readonly sshConfig: string;
}

/** A host. The lab switches it on when it opens. */
export class LabHost {
  private power: ChildProcess | undefined;

  constructor(
    /** Its host name, and its name in the lab's ssh configuration. */
    readonly name: string,
    private ownAddress: string,
    /** Its public host key, as in a known_hosts line: "ssh-ed25519 AAAA...". */
    readonly hostKey: string,
    private readonly place: HostPlace,
  ) {}

  /** Its IPv4 address; this machine reaches it directly. */
  get address(): string {
    return this.ownAddress;
  }

  /** Sets the address for the next boot. */
  moveTo(address: string): void {
    if (this.isOn) throw new Error(`${this.name} is on: an address changes while it is off`);
    this.ownAddress = address;
  }

  /** Whether the host is powered on. It may still be booting. */
  get isOn(): boolean {
    return this.power !== undefined;
  }

  /**
   * Runs a shell command over real ssh with strict host key checking. Does not throw when it fails: exit code 255 is
   * an ssh failure, and 124 is a timeout.
   */
  ssh(command: string, options: SshOptions = {}): Promise<ProcessResult> {
    const args = ["-F", this.place.sshConfig, "-l", options.user ?? "root", this.name, command];
    return runProcess("ssh", args, { input: options.input ?? "", timeoutMs: options.timeoutMs ?? 120_000 });
  }

  /** Runs a shell command that must succeed, and returns its output without trailing whitespace. */
  async run(command: string, options: SshOptions = {}): Promise<string> {
    const result = await this.ssh(command, options);
    if (result.exitCode !== 0) {
      throw new Error(`${this.name}: ${command}: exit code ${result.exitCode}: ${result.stdout}${result.stderr}`);
    }
    return result.stdout.trimEnd();
  }

  /** Writes a file, and creates its directory. */
  async writeFile(path: string, input: string, mode = "644"): Promise<void> {
    await this.run(`mkdir -p ${dirname(path)} && cat > ${path} && chmod ${mode} ${path}`, { input });
  }

  /** Switches the host on and waits until sshd answers. Does nothing when it is on. */
  async powerOn(): Promise<void> {
    if (this.power !== undefined) return;
    const { slot, subnet, machines } = this.place;
    const args = [String(slot), this.name, this.address, subnet, machines];
    // The parent-death signal kills the host when the process that opened the lab exits, for any reason.
    const power = spawn("setpriv", ["--pdeathsig", "KILL", "nsenter", ...this.inKeeper("boot.sh", args)], {
      detached: true,
      stdio: ["ignore", "ignore", "pipe"],
    });
    let complaints = "";
    power.stderr.setEncoding("utf8").on("data", (text: string) => (complaints += text));
    this.power = power;
    power.once("close", () => {
      if (this.power === power) this.power = undefined;
    });
    await waitUntil(
      `${this.name}: sshd answers`,
      async () => {
        if (this.power !== power) throw new Error(`the host ended: ${complaints}`);
        return sshdGreets(this.address);
      },
      { deadlineMs: 120_000 },
    );
  }

  /** Simulates a power loss: kills every process at once, and keeps the disk. */
  async powerOff(): Promise<void> {
    const power = this.power;
    this.power = undefined;
    const ended = power === undefined || power.exitCode !== null ? undefined : once(power, "close");
    power?.kill("SIGKILL");
    await this.keeperRun("power-off.sh", [String(this.place.slot), this.name]);
    await ended;
  }

  /** Limits the whole host to this share of one CPU; undefined lifts the limit. */
  limitCpu(share: number | undefined): void {
    limitCpu(this.liveDirectory, share);
  }

  /** Takes the network link down, so that packets are dropped silently. */
  async cutNetwork(): Promise<void> {
    await outputOf("ip", ["link", "set", this.port, "down"]);
  }

  /** Brings the network link back up. */
  async restoreNetwork(): Promise<void> {
    await outputOf("ip", ["link", "set", this.port, "up"]);
  }

  /** The name of the host's veth peer on this machine, for `tc` or `tcpdump`. */
  get port(): string {
    return `q${this.place.slot}-${this.name}`;
  }

  /** The host's disk as seen from this machine. Read it at any time, or inject faults while the host is off. */
  get diskDirectory(): string {
    return `/proc/${this.place.keeperPid}/root${this.place.machines}/${this.name}/disk`;
  }

  /** The root directory as the running host sees it, with /run and every other mount. */
  get liveDirectory(): string {
    return `/proc/${this.power?.pid}/root`;
  }

  /** Removes directories from a powered-off host, including separate mounts such as /var/lib/kubelet. */
  async erase(...folders: readonly string[]): Promise<void> {
    await this.keeperRun("erase.sh", [this.place.machines, this.name, ...folders]);
  }

  /** Restores the disk of a powered-off host from the lab's snapshot. */
  async restoreDisk(): Promise<void> {
    await this.keeperRun("restore.sh", [this.place.machines, this.name]);
  }

  private keeperRun(script: string, args: readonly string[]): Promise<unknown> {
    return outputOf("nsenter", this.inKeeper(script, args));
  }

  private inKeeper(script: string, args: readonly string[]): readonly string[] {
    return [`--mount=/proc/${this.place.keeperPid}/ns/mnt`, "bash", join(shellDirectory, script), ...args];
  }
}

/** True when the port sends sshd's greeting: an open port alone may belong to a host that is still booting. */
function sshdGreets(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect({ host: address, port: 22, timeout: 1000 });
    const answer = (greets: boolean): void => {
      socket.destroy();
      resolve(greets);
    };
    socket.once("connect", () => socket.setTimeout(10_000));
    socket.once("data", (greeting) => answer(greeting.toString().startsWith("SSH-")));
    socket.once("error", () => answer(false));
    socket.once("timeout", () => answer(false));
  });
}
