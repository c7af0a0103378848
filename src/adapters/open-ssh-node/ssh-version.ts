// Finds out what the operator's ssh supports, because it exits on an unknown option. `IgnoreUnknown` cannot be used instead: ssh takes
// only its first value, so ours would replace the one in the operator's configuration.

import { spawnSync } from "node:child_process";

/** The first release with each feature. Everything else that Quorate uses is in 7.2. Source: openssh readconf.c of each release. */
const firstRelease = {
  ProxyJump: [7, 3],
  Include: [7, 3],
  RemoteCommand: [7, 6],
  "accept-new": [7, 6],
  KnownHostsCommand: [8, 5],
  "CheckHostIP off by default": [8, 5],
} as const;

/** The output of `ssh -V`, by PATH. */
const banners = new Map<string | undefined, string>();

/** An unknown version counts as a new one. No check is then left out, and ssh names an option that it lacks. */
export function sshSupports(feature: keyof typeof firstRelease): boolean {
  const { PATH } = process.env;
  const banner = banners.get(PATH) ?? String(spawnSync("ssh", ["-V"], { timeout: 30_000 }).stderr);
  banners.set(PATH, banner);
  const [, major, minor] = /OpenSSH_\D*(\d+)\.(\d+)/.exec(banner)?.map(Number) ?? [];
  if (major === undefined || minor === undefined) return true;
  const [firstMajor, firstMinor] = firstRelease[feature];
  return major > firstMajor || (major === firstMajor && minor >= firstMinor);
}

/** Returns the option that turns a feature off, unless this ssh does not have the feature. */
export function turnOff(feature: "RemoteCommand" | "KnownHostsCommand"): readonly string[] {
  return sshSupports(feature) ? [`${feature}=none`] : [];
}
