// The vendor's recommended instance counts for high availability, by release.
// Source: pivotal-cf/docs-pcf-install _pcf_scale_table (branches 2.0 to 2.6), pivotal-cf/docs-partials core/2-7 to 2-12.

import type { Component } from "../../foundation-components";

export interface InstanceCountRule {
  readonly job: Component;
  /** Minimum count for high availability. */
  readonly recommended: number;
  /** An additional constraint on the count. */
  readonly condition?: "exactly" | "odd" | "singleton";
  /** Minimum count in each zone. */
  readonly perZone?: number;
  /** No instances are needed if an external database is used. */
  readonly isDatabase?: boolean;
}

const cell: InstanceCountRule = { job: "Diego Cell", recommended: 3 };
const brain: InstanceCountRule = { job: "Diego Brain", recommended: 2, perZone: 1 };
const bbs: InstanceCountRule = { job: "Diego BBS", recommended: 2, perZone: 1 };
const mysql: InstanceCountRule = {
  job: "MySQL Server",
  recommended: 3,
  condition: "exactly",
  isDatabase: true,
};
const proxy: InstanceCountRule = { job: "MySQL Proxy", recommended: 2, isDatabase: true };
const common: readonly InstanceCountRule[] = [
  mysql,
  proxy,
  { job: "NATS Server", recommended: 2 },
  { job: "Cloud Controller", recommended: 2 },
  { job: "Clock Global", recommended: 2 },
  { job: "UAA", recommended: 2 },
];
const pas24: readonly InstanceCountRule[] = [
  cell,
  brain,
  bbs,
  ...common,
  { job: "Router", recommended: 2 },
  { job: "Doppler Server", recommended: 2, perZone: 2 },
  {
    job: "Loggregator Traffic Controller",
    recommended: 2,
    perZone: 2,
  },
  { job: "Syslog Scheduler", recommended: 2, perZone: 1 },
];
const consul: InstanceCountRule = { job: "Consul", recommended: 3, condition: "odd" };
// Zero HAProxy instances is fine too: another load balancer is then in front of the routers.
const haProxy: InstanceCountRule = { job: "HAProxy", recommended: 2 };
const pas20: readonly InstanceCountRule[] = [
  cell,
  { ...brain, recommended: 3 },
  { ...bbs, recommended: 3 },
  ...common,
  { job: "Router", recommended: 3 },
  { job: "Doppler Server", recommended: 3 },
  { job: "Loggregator Traffic Controller", recommended: 3 },
  { job: "Syslog Adapter", recommended: 3 },
  { job: "File Storage", recommended: 1, condition: "singleton" },
  { job: "Cloud Controller Worker", recommended: 2 },
  { job: "CredHub", recommended: 2 },
  consul,
  haProxy,
];
const credhub: InstanceCountRule = { job: "CredHub", recommended: 3, perZone: 1 };

/** The counts for cf-deployment. Source: cloudfoundry/docs-cloudfoundry-concepts high-availability. */
export const cfDeploymentCounts: readonly InstanceCountRule[] = [
  { job: "Diego Cell", recommended: 2 },
  { job: "Diego Brain", recommended: 2 },
  { job: "Diego BBS", recommended: 2 },
  ...common,
  { job: "Cloud Controller Worker", recommended: 2 },
  { job: "Router", recommended: 2 },
  { job: "Doppler Server", recommended: 2 },
  { job: "Loggregator Traffic Controller", recommended: 2 },
];

// Each table applies from the given release onward. Oldest first.
const tables: readonly { readonly from: readonly [number, number]; readonly rules: readonly InstanceCountRule[] }[] = [
  { from: [2, 0], rules: pas20 },
  { from: [2, 1], rules: [...pas24, consul, haProxy] },
  { from: [2, 4], rules: pas24 },
  { from: [2, 8], rules: [...pas24, credhub] },
];

/**
 * Returns the table for a release such as "2.4" or "2.4.11", or the newest table if no release is given. Returns undefined for an
 * invalid release, or one older than the first table.
 */
export function instanceCountRules(release: string | undefined): readonly InstanceCountRule[] | undefined {
  if (release === undefined) return tables.at(-1)?.rules;
  const match = /^(\d+)\.(\d+)(?:\.|$)/.exec(release);
  if (match === null) return undefined;
  const [major, minor] = [Number(match[1]), Number(match[2])];
  return tables.filter(({ from }) => from[0] < major || (from[0] === major && from[1] <= minor)).at(-1)?.rules;
}
