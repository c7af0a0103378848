// The parts that all labs share: a slot on this machine (one bridge and one subnet), its hosts, and the operator's ssh files.

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type HostPlace, LabHost } from "./host";
import { shellDirectory } from "./requirements";
import { outputOf } from "./run-process";

/** What distinguishes one lab's hosts from another's. */
export interface SitePlan {
  /** Host names in order; the first has address .2. */
  readonly hostNames: readonly string[];
  /** Further names of a host, in every host's /etc/hosts. */
  readonly aliases?: (index: number) => readonly string[];
  /** Writes what differs between hosts onto a host's disk before it is first switched on. */
  readonly furnish?: (host: HostToFurnish) => Promise<void>;
  /** Directories under `files/` that are copied over every host's root, in this order. */
  readonly trees: readonly string[];
  /** Extra programs to copy from this machine to every host. */
  readonly programs: readonly { readonly from: string; readonly to: string }[];
  /** A containerd root with images, for hosts that run containers. */
  readonly images?: string;
  /** The first slot to try. A lab that caches its disks asks for a rarely used slot, because the slot determines the addresses. */
  readonly slot?: number;
}

/** A host that has a disk and has not been switched on yet. */
export interface HostToFurnish {
  readonly name: string;
  readonly index: number;
  readonly address: string;
  /** Addresses of all hosts, in their order. */
  readonly addresses: readonly string[];
  /** The host's root directory, an overlay on this machine's root. */
  readonly disk: string;
  /** The directory of the operator's files. It is removed when the lab closes. */
  readonly directory: string;
}

/** The part of a lab that does not depend on what runs on its hosts. */
export interface Site {
  readonly hosts: readonly LabHost[];
  /** First three numbers of the hosts' addresses; this machine is `.1`. */
  readonly subnet: string;
  /** Pass it as `ssh -F`: the hosts by name, the identity, strict host key checking against the lab's known_hosts. */
  readonly sshConfig: string;
  readonly knownHosts: string;
  /** Private key that every account of every host accepts. */
  readonly identity: string;
  /** Takes a consistent snapshot of all disks, for `restore`. */
  snapshot(): Promise<void>;
  /** Powers all hosts off, restores their disks from the snapshot, and powers them on. */
  restore(): Promise<void>;
  /** Reboots a host with a new address, and updates every /etc/hosts and the ssh config. `restore` reverts this. */
  readdress(host: LabHost, address: string): Promise<void>;
  /** Closes the lab and removes everything that it created. */
  close(): Promise<void>;
}

const firstSlot = 3; // 172.28.3.0/24 is where the masters of the recorded PKS cluster live.
const lastSlot = 60;
const slotTaken = 75;
const subnetInUse = 76;

/** Creates the hosts and powers them on. */
export async function openSite(plan: SitePlan): Promise<Site> {
  const keeper = await startKeeper(plan.slot ?? firstSlot);
  try {
    return await equip(keeper, plan);
  } catch (error) {
    await keeper.end();
    throw error;
  }
}

interface Keeper {
  readonly slot: number;
  readonly pid: number;
  readonly subnet: string;
  /** The directory of the operator's files. It is removed when the lab closes. */
  readonly directory: string;
  end(): Promise<void>;
}

async function startKeeper(fromSlot: number): Promise<Keeper> {
  for (let slot = fromSlot; slot <= lastSlot; slot += 1) {
    const directory = `/run/quorate-lab-${slot}`;
    const subnet = `172.28.${slot}`;
    const script = join(shellDirectory, "keeper.sh");
    const args = ["--mount", "--propagation", "private", "bash", script, String(slot), directory, subnet];
    const process = spawn("unshare", args, { detached: true, stdio: ["pipe", "pipe", "inherit"] });
    const exitCode = await readyOrExit(process);
    if (exitCode === slotTaken || exitCode === subnetInUse) continue;
    if (exitCode !== undefined || process.pid === undefined) {
      throw new Error(`${script} ended with ${exitCode ?? "no pid"}`);
    }
    const end = async (): Promise<void> => {
      const ended = once(process, "close");
      process.stdin.end();
      await ended;
    };
    return { slot, pid: process.pid, subnet, directory, end };
  }
  throw new Error(`all lab slots ${fromSlot} to ${lastSlot} are taken`);
}

/** Resolves to undefined once the keeper is ready, or to its exit code if it exits first. */
function readyOrExit(process: ChildProcess): Promise<number | undefined> {
  return new Promise((resolve) => {
    process.stdout?.once("data", () => resolve(undefined));
    process.once("close", (code) => resolve(code ?? -1));
  });
}

async function equip(keeper: Keeper, plan: SitePlan): Promise<Site> {
  const { slot, pid, subnet, directory } = keeper;
  const machines = join(directory, "machines");
  const machinesFromHere = `/proc/${pid}/root${machines}`;
  const identity = join(directory, "id_ed25519");
  const sshConfig = join(directory, "ssh_config");
  const knownHosts = join(directory, "known_hosts");
  const place: HostPlace = { slot, subnet, machines, keeperPid: pid, sshConfig };
  const inKeeper = (script: string, ...args: readonly string[]): Promise<unknown> =>
    outputOf("nsenter", [`--mount=/proc/${pid}/ns/mnt`, "bash", join(shellDirectory, script), ...args]);

  await outputOf("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "quorate-lab", "-f", identity]);
  await inKeeper("hide.sh", machines);
  mkdirSync(join(machinesFromHere, "layer"));
  for (const { from, to } of plan.programs) cpSync(from, join(machinesFromHere, "layer", to), { recursive: true });
  if (plan.images !== undefined) await outputOf("cp", ["-a", plan.images, join(machinesFromHere, "images")]);

  const addresses = plan.hostNames.map((_, index) => `${subnet}.${index + 2}`);
  const names = plan.hostNames.map((name, index) => {
    return [addresses[index], name, ...(plan.aliases?.(index) ?? [])].join(" ");
  });
  const hosts: LabHost[] = [];
  for (const [index, name] of plan.hostNames.entries()) {
    const trees = ["every-host", ...plan.trees].map((tree) => join(__dirname, "files", tree));
    await inKeeper("disk.sh", machines, name, `${identity}.pub`, ...trees);
    if (plan.images !== undefined) await inKeeper("containerd-root.sh", machines, name);
    const disk = join(machinesFromHere, name, "disk");
    writeFileSync(join(disk, "etc/hosts"), `127.0.0.1 localhost\n${names.join("\n")}\n`);
    const address = addresses[index] ?? "";
    await plan.furnish?.({ name, index, address, addresses, disk, directory });
    const publicKey = readFileSync(join(disk, "etc/ssh/ssh_host_ed25519_key.pub"), "utf8");
    const hostKey = publicKey.split(" ").slice(0, 2).join(" ");
    hosts.push(new LabHost(name, address, hostKey, place));
  }
  const writeSshFiles = () => {
    writeFileSync(knownHosts, hosts.map((host) => `${host.address},${host.name} ${host.hostKey}\n`).join(""));
    writeFileSync(sshConfig, operatorSshConfig(hosts, identity, knownHosts));
  };
  writeSshFiles();
  await Promise.all(hosts.map((host) => host.powerOn()));

  return {
    hosts,
    subnet,
    sshConfig,
    knownHosts,
    identity,
    snapshot: async () => void (await inKeeper("snapshot.sh", String(slot), machines, ...plan.hostNames)),
    restore: async () => {
      await Promise.all(hosts.map((host) => host.powerOff()));
      for (const host of hosts) {
        await host.restoreDisk();
        if (plan.images !== undefined) await inKeeper("containerd-root.sh", machines, host.name);
      }
      for (const [index, host] of hosts.entries()) host.moveTo(addresses[index] ?? "");
      writeSshFiles();
      await Promise.all(hosts.map((host) => host.powerOn()));
    },
    readdress: async (host, address) => {
      for (const each of hosts) await each.run(`sed -i 's/^${host.address} /${address} /' /etc/hosts`);
      await host.powerOff();
      host.moveTo(address);
      writeSshFiles();
      await host.powerOn();
    },
    close: async () => {
      await Promise.all(hosts.map((host) => host.powerOff()));
      await keeper.end();
    },
  };
}

function operatorSshConfig(hosts: readonly LabHost[], identity: string, knownHosts: string): string {
  const each = hosts.map((host) => `Host ${host.name}\n  HostName ${host.address}\n`).join("");
  return `${each}Host *
  User root
  IdentityFile ${identity}
  IdentitiesOnly yes
  BatchMode yes
  StrictHostKeyChecking yes
  UserKnownHostsFile ${knownHosts}
  GlobalKnownHostsFile /dev/null
  ConnectTimeout 5
`;
}
