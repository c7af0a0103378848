// Small Cloud Foundry deployments for the simulated director, with manifests in the shapes of cf-deployment and TAS.

import { stringify } from "yaml";
import { cfDeployment } from "../../src/bosh/simulated/scenarios";
import { mapValues } from "../../src/core/json";
import { practiceDirector, startMs } from "./simulated/practice-director";

/** Every manifest and cloud config contains this password. */
export const credential = "vq7Kx2mPlain9Zr";

export interface GroupFixture {
  /** Instances in z1, z2 and z3. */
  readonly counts: readonly number[];
  readonly jobs: readonly (string | object)[];
  readonly vm_extensions?: readonly string[];
  readonly lifecycle?: "errand";
}

export type Groups = Readonly<Record<string, GroupFixture>>;

export const webdav = { blobstore_type: "webdav", webdav_config: { password: credential } };
export const s3 = { fog_connection: { provider: "AWS", aws_secret_access_key: credential } };

export function controller(store: object, more: object = {}) {
  const cc = { buildpacks: store, droplets: store, packages: store, resource_pool: store };
  return { name: "cloud_controller_ng", properties: { cc, ...more } };
}

/** Colocated jobs in groups with unusual names, with an external database and blobstore. */
export const renamed = {
  brains: { counts: [1, 1, 1], jobs: [controller(s3), "bbs", "auctioneer", "uaa", "nats-tls", "consul_agent"] },
  edge: { counts: [1, 1, 1], jobs: ["gorouter"], vm_extensions: ["web"] },
  runners: { counts: [1, 1, 1], jobs: ["garden", "rep"] },
} satisfies Groups;

/** Returns a director with the deployment "cf". `web` has the cloud properties of the VM extension with that name. */
export function directorWith(groups: Groups, { head = {}, web = {} }: { head?: object; web?: object } = {}) {
  const zones = ["z1", "z2", "z3"];
  const manifest = stringify({
    name: "cf",
    properties: { admin: credential },
    ...head,
    instance_groups: Object.entries(groups).map(([name, { counts, jobs, ...rest }]) => ({
      name,
      azs: zones,
      instances: counts.reduce((sum, count) => sum + count, 0),
      jobs: jobs.map((job) => (typeof job === "string" ? { name: job } : job)),
      ...rest,
    })),
  });
  const size = { deployment: "cf", zones, groups: mapValues(groups, ({ counts }) => counts), persistent: [] };
  const director = practiceDirector({
    deployments: [{ ...cfDeployment(startMs, size), manifest }],
    hasHostKeys: false,
  });
  const content = stringify({ vm_extensions: [{ name: "web", cloud_properties: { ...web, key: credential } }] });
  director.configs.store({ type: "cloud", name: "default", content, expectedLatestId: undefined, nowMs: startMs });
  return director;
}
