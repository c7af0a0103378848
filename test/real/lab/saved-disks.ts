// Saves the disks of a lab's hosts, so that later labs boot the same cluster instead of setting up another.

import { mkdirSync, renameSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import type { LabHost } from "./host";
import { outputOf } from "./run-process";

/** Every lab has its own ssh keys, and starts without containers. */
const excluded = [".ssh", "disk/etc/ssh", "disk/var/log/*", "var-lib-containerd", "var-lib-kubelet/pods"];

/** Saves the disks as of the lab's snapshot, or the disks of hosts that are off. */
export async function saveDisks(
  hosts: readonly LabHost[],
  from: "snapshot" | "host",
  directory: string,
): Promise<void> {
  const partial = `${directory}.partial`;
  mkdirSync(partial, { recursive: true, mode: 0o700 });
  const options = ["--numeric-owner", ...excluded.map((path) => `--exclude=${path}`)];
  for (const { name, diskDirectory } of hosts) {
    const source = from === "host" ? dirname(diskDirectory) : join(diskDirectory, "../../snapshot", name);
    await outputOf("tar", ["-C", source, "-cf", join(partial, name), ...options, "disk", "mounts"]);
  }
  rmSync(directory, { recursive: true, force: true });
  renameSync(partial, directory);
}

/** Writes the saved files over the disks of blank hosts that are off. */
export async function loadDisks(hosts: readonly LabHost[], directory: string): Promise<void> {
  for (const { name, diskDirectory } of hosts)
    await outputOf("tar", ["--numeric-owner", "-C", dirname(diskDirectory), "-xf", join(directory, name)]);
}
