// Excerpts of what a real director answered, and a simulated director with the same deployments.

import * as fs from "node:fs";
import * as path from "node:path";
import type { HttpRequest } from "../../../src/bosh/client/http";
import { manifestOf } from "../../../src/bosh/simulated/manifests";
import { buildDeployment } from "../../../src/bosh/simulated/scenarios";
import type { SimulatedDirector } from "../../../src/bosh/simulated/simulated-director";
import type { SimulatedDeployment } from "../../../src/bosh/simulated/world";
import { practiceDirector, startMs } from "../../bosh/simulated/practice-director";

export interface Exchange {
  readonly request: Pick<HttpRequest, "method" | "path" | "headers"> & { readonly body: string };
  readonly response: {
    readonly status: number;
    readonly headers: { readonly location?: string };
    readonly body: string;
  };
}

interface ListedInstance {
  readonly job_name: string;
  readonly index: number;
  readonly id: string;
  readonly az: string;
  readonly ips: readonly string[];
  readonly vm_cid: string | null;
  readonly vm_type: string | null;
  readonly disk_cid: string | null;
  readonly processes: readonly { readonly name: string }[];
}

const folder = path.join(__dirname, "real-director");

export const excerptNames = fs.readdirSync(folder).map((file) => path.basename(file, ".ndjson"));

export function parseLines<Line>(text: string): Line[] {
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => JSON.parse(line));
}

export function readExcerpt(name: string): readonly Exchange[] {
  return parseLines(fs.readFileSync(path.join(folder, `${name}.ndjson`), "utf8"));
}

/** Returns a healthy deployment with the instances of an excerpt's first listing. `groups` are in the manifest's order. */
function deploymentOf(name: string, excerpt: string, groups: readonly string[]): SimulatedDeployment {
  const listing = readExcerpt(excerpt).find(({ request }) => request.path.endsWith("type=result"));
  const listed = parseLines<ListedInstance>(listing?.response.body ?? "").sort((a, b) => a.index - b.index);
  const layouts = groups.map((group) => {
    const rows = listed.filter((row) => row.job_name === group);
    return {
      group,
      vmType: rows[0]?.vm_type ?? "small",
      lifecycle: rows[0]?.vm_cid === null ? ("errand" as const) : ("service" as const),
      jobs: rows.at(-1)?.processes.map((process) => process.name) ?? [],
      instances: rows.map(({ id, az, ips, vm_cid: cid, disk_cid: diskCid }) => ({
        id,
        zone: az,
        address: ips[0] ?? "",
        ...(cid === null ? {} : { vm: { cid, agentId: id, createdAtMs: startMs } }),
        ...(diskCid === null ? {} : { diskCid }),
      })),
    };
  });
  const sizes = layouts.map(({ group, instances }) => [group, instances.length] as const);
  const stemcells = [{ name: "ubuntu-stemcell", version: "1" }];
  return buildDeployment({ name, releases: [], stemcells, manifest: manifestOf(name, sizes) }, layouts);
}

/** The recorded director with both of its deployments healthy. */
export function recordedDirector(): SimulatedDirector {
  return practiceDirector({
    name: "rig",
    uuid: "4781acb1-0aef-44cb-9530-af5a9f6fb002",
    version: "283.1.6 (00000000)",
    hostPublicKeyOf: () => "ssh-ed25519 REMOVED root@vm",
    deployments: [
      deploymentOf("cf", "01-healthy", ["mysql", "diego_cell"]),
      deploymentOf("service-instance_1", "02-ignored-stopped-failing", ["master", "worker", "smoke-tests"]),
    ],
  });
}
