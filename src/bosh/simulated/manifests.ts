// Generates the manifests of the sample deployments.

import { usualJobsOf } from "../foundation-components";

type GroupSizes = readonly (readonly [group: string, size: number])[];

/** Returns a manifest that updates one instance at a time. */
export function manifestOf(name: string, sizes: GroupSizes, jobsOf?: (group: string) => readonly object[]): string {
  const lines = [
    `name: ${name}`,
    "update: {canaries: 1, max_in_flight: 1, canary_watch_time: 1000-2000, update_watch_time: 1000-2000}",
    "instance_groups:",
  ];
  for (const [group, size] of sizes) {
    lines.push(`- name: ${group}`, `  instances: ${size}`);
    if (jobsOf !== undefined) lines.push(`  jobs: ${JSON.stringify(jobsOf(group))}`);
  }
  return `${lines.join("\n")}\n`;
}

/** Returns a Cloud Foundry's manifest, in which each group has its usual jobs. Without a blobstore VM, blobs are stored in S3. */
export function cfManifestOf(name: string, sizes: GroupSizes): string {
  const hasBlobstore = sizes.some(([group, size]) => size > 0 && usualJobsOf(group).includes("blobstore"));
  const store = hasBlobstore ? { blobstore_type: "webdav" } : { fog_connection: { provider: "AWS" } };
  const properties: Readonly<Record<string, object>> = {
    cloud_controller_ng: { cc: { buildpacks: store, droplets: store, packages: store, resource_pool: store } },
    consul_agent: { consul: { agent: { mode: "server" } } },
  };
  return manifestOf(name, sizes, (group) => {
    const jobs = usualJobsOf(group);
    return (jobs.length > 0 ? jobs : [group]).map((job) => ({ name: job, properties: properties[job] }));
  });
}
