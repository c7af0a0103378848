// Checks that this machine can run a lab, and installs missing Debian packages.

import { existsSync } from "node:fs";
import { join } from "node:path";
import { isCgroupV2 } from "./cgroups";
import { runProcess } from "./run-process";

/** This machine cannot run the lab. This is not a test failure. */
export interface LabSkipped {
  readonly kind: "skipped";
  /** One sentence for the person who reads the test report. */
  readonly reason: string;
}

/** The directory of the shell scripts that run as root on this machine. */
export const shellDirectory = join(__dirname, "shell");

/** Returns a skip result with its reason. */
export function skipped(reason: string): LabSkipped {
  return { kind: "skipped", reason };
}

/** A program and the Debian package that provides it. */
export type Program = readonly [program: string, debianPackage: string];

const programs: readonly Program[] = [
  ["/lib/systemd/systemd", "systemd"],
  ["/usr/bin/dbus-daemon", "dbus"],
  ["/usr/bin/sudo", "sudo"],
  ["/usr/sbin/sshd", "openssh-server"],
  ["/usr/bin/ssh", "openssh-client"],
  ["/usr/bin/monit", "monit"],
  ["/usr/bin/etcd", "etcd-server"],
  ["/usr/bin/etcdctl", "etcd-client"],
  ["/usr/bin/containerd", "containerd"],
  ["/usr/sbin/runc", "runc"],
  ["/usr/lib/cni/bridge", "containernetworking-plugins"],
  ["/usr/sbin/conntrack", "conntrack"],
  ["/usr/sbin/iptables", "iptables"],
  ["/usr/sbin/ethtool", "ethtool"],
  ["/usr/sbin/haproxy", "haproxy"],
  ["/usr/bin/socat", "socat"],
  ["/usr/bin/ip", "iproute2"],
  ["/usr/bin/curl", "curl"],
  ["/usr/bin/jq", "jq"],
  ["/usr/bin/openssl", "openssl"],
];

/** Prepares the machine, or returns the reason to skip. Changes nothing if everything is installed. */
export async function prepareMachine(): Promise<LabSkipped | undefined> {
  if (process.env.QUORATE_TEST_LAB === "0") return skipped("QUORATE_TEST_LAB=0 asks for no lab");
  if (process.platform !== "linux") return skipped(`the lab needs Linux, this is ${process.platform}`);
  if (process.getuid?.() !== 0) return skipped("the lab needs root, to make namespaces and mounts");
  const { exitCode } = await runProcess("test", ["-w", isCgroupV2 ? "/sys/fs/cgroup" : "/sys/fs/cgroup/systemd"]);
  if (exitCode !== 0) return skipped("the lab needs to create cgroups below /sys/fs/cgroup");
  return installPrograms(programs);
}

/** Installs the Debian packages of missing programs, or returns the reason to skip. */
export async function installPrograms(wanted: readonly Program[]): Promise<LabSkipped | undefined> {
  const missing = wanted.filter(([program]) => !existsSync(program)).map(([, debianPackage]) => debianPackage);
  if (missing.length === 0) return undefined;
  if (process.getuid?.() !== 0) return skipped(`not installed, and only root could: ${missing.join(", ")}`);
  if (!existsSync("/usr/bin/apt-get")) return skipped(`not installed, and this is not Debian: ${missing.join(", ")}`);
  const installed = await runProcess("bash", [join(shellDirectory, "packages.sh"), ...missing]);
  if (installed.exitCode === 0) return undefined;
  return skipped(`apt-get cannot install ${missing.join(", ")}: ${lastLine(installed.stderr)}`);
}

/** Returns the last nonblank line of a program's output. */
export function lastLine(output: string): string {
  return output.trim().split("\n").at(-1) ?? "";
}
