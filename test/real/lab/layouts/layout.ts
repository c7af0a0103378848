// The ways in which sites set up etcd and its hosts, and a seeded draw that combines them.

import { createPrng } from "../../../../src/core/prng";
import type { HostVariantName } from "./host-variants";

/** The first value of each choice is the usual one. */
const choices = {
  etcd: ["3.5", "3.4", "3.6", "3.7"],
  start: ["environment", "drop-in", "config-file", "flags", "docker"],
  user: ["root", "etcd"],
  certificates: ["kubespray", "pki", "two-cas"],
  tools: ["usr-local", "opt", "link"],
  data: ["var-lib", "elsewhere", "per-member", "mount", "link"],
  wal: ["with-data", "separate", "other-disk", "link"],
  network: ["ipv4", "ipv6", "dual-stack", "dns"],
  urls: ["one", "several"],
  listen: ["with-loopback", "own", "wildcard"],
  ports: ["usual", "other"],
  auth: ["off", "certificate", "password"],
  system: ["debian", "uutils", "rhel"],
  openssl: ["system", "1.0.2", "3.5"],
  hardened: ["no", "yes"],
  locale: ["c", "korean"],
  sudo: ["no-password", "password"],
  shell: ["bash", "tcsh", "fish"],
  profile: ["quiet", "prints"],
  /** With "files", the nodes that lose their data also lose their certificates. */
  restore: ["backup", "survivor", "files"],
} as const;

export type Layout = { readonly [Name in keyof typeof choices]: (typeof choices)[Name][number] };

export function drawLayout(seed: string): Layout {
  const prng = createPrng(seed);
  const drawn = Object.fromEntries(Object.entries(choices).map(([name, all]) => [name, prng.fork(name).pick(all)]));
  // The image has no libraries for Debian's etcd 3.4, and only root may use Docker.
  if (drawn.start === "docker") return { ...drawn, user: "root", etcd: drawn.etcd.replace("3.4", "3.5") };
  return drawn;
}

/** Lists the unusual choices, such as "network=ipv6 wal=separate". */
export function describeLayout(layout: Layout): string {
  const unusual = Object.entries(layout).filter(([name, value]) => value !== choices[name][0]);
  return unusual.map((entry) => entry.join("=")).join(" ");
}

/** The inverse of `describeLayout`. */
export function parseLayout(text: string): Layout {
  const given = (text.match(/\S+/g) ?? []).map((word) => word.split("="));
  for (const [name, value] of given) if (!choices[name]?.includes(value)) throw new Error(`no choice ${name}=${value}`);
  return Object.fromEntries([...Object.entries(choices).map(([name, [usual]]) => [name, usual]), ...given]);
}

export function variantsOf(layout: Layout): readonly HostVariantName[] {
  return [
    layout.start === "docker" && "docker",
    ...{ debian: [], uutils: ["sudo-rs", "uutils"], rhel: ["rhel"] }[layout.system],
    layout.openssl !== "system" && `openssl-${layout.openssl}`,
    layout.hardened === "yes" && "hardened",
    layout.locale === "korean" && "korean",
    layout.sudo === "password" && "sudo-password",
    layout.profile === "prints" && "printing-profile",
    layout.shell !== "bash" && layout.shell,
  ].filter((name) => name !== false);
}
