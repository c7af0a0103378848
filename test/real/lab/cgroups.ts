// What differs between cgroup v1 and v2. The hosts use the version of this machine.

import { existsSync, readFileSync, writeFileSync } from "node:fs";

const controllersFile = "/sys/fs/cgroup/cgroup.controllers";

export const isCgroupV2 = existsSync(controllersFile);

/** Returns the controllers that a kubelet needs and a running host does not have. `root` is the host's root directory. */
export function missingControllers(root: string): readonly string[] {
  const has = (name: string) =>
    isCgroupV2
      ? readFileSync(root + controllersFile, "utf8")
          .split(/\s/)
          .includes(name)
      : existsSync(`${root}/sys/fs/cgroup/${name}`);
  return ["cpu", "cpuset", "memory", "pids"].filter((name) => !has(name));
}

/** Limits a running host to this share of one CPU; undefined lifts the limit. */
export function limitCpu(root: string, share: number | undefined): void {
  const periodMicroseconds = 1_000_000;
  const quota = share === undefined ? undefined : share * periodMicroseconds;
  const settings = isCgroupV2
    ? { "cpu.max": `${quota ?? "max"} ${periodMicroseconds}` }
    : { "cpu/cpu.cfs_period_us": periodMicroseconds, "cpu/cpu.cfs_quota_us": quota ?? -1 };
  for (const [file, value] of Object.entries(settings)) writeFileSync(`${root}/sys/fs/cgroup/${file}`, String(value));
}

/** Returns the CPU time that a running host has used. */
export function usedCpuMs(root: string): number {
  const read = (file: string) => readFileSync(`${root}/sys/fs/cgroup/${file}`, "utf8");
  if (isCgroupV2) return Number(/^usage_usec (\d+)/.exec(read("cpu.stat"))?.[1]) / 1e3;
  return Number(read("cpuacct/cpuacct.usage")) / 1e6;
}
