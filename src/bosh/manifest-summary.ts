// Reduces a deployment manifest to the facts that the availability rules need. The summary holds no credentials.
// Source: cloudfoundry/cf-deployment cf-deployment.yml and operations/; the metadata of the PAS tile.

import { type JsonObject, type JsonValue, objectsAt, stringsAt, textAt, valueAt } from "../core/json";
import { type Section, seen } from "../nodes/observation";
import { parseDirectorYaml } from "./director-yaml";
import { type Component, componentsNamed } from "./foundation-components";

interface ManifestGroup {
  readonly name: string;
  readonly isErrand: boolean;
  /** Undefined if the manifest does not name the group's jobs. */
  readonly components: readonly Component[] | undefined;
  readonly vmType: string | undefined;
  readonly vmExtensions: readonly string[];
}

/**
 * Where the Cloud Controller stores blobs. "fog-variable" is a fog connection that is hidden in a variable. "other" is WebDAV, a file
 * system, a store on a BOSH VM, or settings that could not be read.
 */
type BlobStorage = "object-store" | "fog-variable" | "other";

export interface ManifestSummary {
  readonly groups: readonly ManifestGroup[];
  /** One entry for each kind of blob and each Cloud Controller job. */
  readonly blobStorage: readonly BlobStorage[];
  readonly isCfDeployment: boolean;
  /** The PAS release, such as "2.4", if the Cloud Controller's `build` property has it. */
  readonly release: string | undefined;
}

interface Job {
  readonly name: string | undefined;
  property(...path: readonly string[]): JsonValue | undefined;
}

const blobKinds = ["buildpacks", "droplets", "packages", "resource_pool"];

export function summarizeManifest(text: string): Section<ManifestSummary> {
  const parsed = parseDirectorYaml(text);
  if (parsed.kind === "unknown") return parsed;
  const manifest = parsed.value;
  // Older manifests call instance groups `jobs`, and jobs `templates`.
  const groups = [...objectsAt(manifest, "instance_groups"), ...objectsAt(manifest, "jobs")];
  const controllers = groups
    .filter(({ instances }) => instances !== 0)
    .flatMap((group) => jobsOf(group, manifest))
    .filter(({ name }) => name === "cloud_controller_ng");
  return seen({
    groups: groups.map((group) => ({
      name: textAt(group, "name") ?? "",
      isErrand: group.lifecycle === "errand",
      components: componentsOf(jobsOf(group, manifest)),
      vmType: textAt(group, "vm_type"),
      vmExtensions: stringsAt(group, "vm_extensions") ?? [],
    })),
    blobStorage: controllers.flatMap((job) => blobKinds.map((kind) => blobStorageOf(job.property("cc", kind)))),
    isCfDeployment: /^v\d/.test(textAt(manifest, "manifest_version") ?? ""),
    release: /^(\d+\.\d+)\.\d+-build\.\d+$/.exec(textAt(controllers[0]?.property("build")) ?? "")?.[1],
  });
}

function jobsOf(group: JsonObject, manifest: JsonObject): readonly Job[] {
  return [...objectsAt(group, "jobs"), ...objectsAt(group, "templates")].map((job) => {
    // A job with its own properties inherits none.
    const scopes = job.properties === undefined ? [group, manifest] : [job];
    return {
      name: textAt(job, "name"),
      property: (...path) =>
        scopes.map((scope) => valueAt(scope, "properties", ...path)).find((value) => value !== undefined),
    };
  });
}

function componentsOf(jobs: readonly Job[]): readonly Component[] | undefined {
  if (jobs.length === 0 || jobs.some(({ name }) => name === undefined || isVariable(name))) return undefined;
  const names = jobs.filter(servesFoundation).map(({ name = "" }) => name);
  return componentsNamed("jobs", names);
}

/** Returns false for a Consul client, and for an isolation segment's cells and routers, which cannot replace the shared ones. */
function servesFoundation({ name, property }: Job): boolean {
  if (name === "consul_agent") return property("consul", "agent", "mode") === "server";
  if (name === "rep") return (stringsAt(property("diego", "rep", "placement_tags")) ?? []).length === 0;
  if (name === "gorouter") return property("router", "routing_table_sharding_mode") !== "segments";
  return true;
}

function blobStorageOf(settings: JsonValue | undefined): BlobStorage {
  const type = textAt(settings, "blobstore_type") ?? "fog";
  if (type !== "fog" && type !== "storage-cli") return "other";
  const connection = valueAt(settings, type === "fog" ? "fog_connection" : "connection_config");
  if (type === "fog" && isVariable(textAt(connection) ?? "")) return "fog-variable";
  const provider = type === "fog" ? textAt(connection, "provider") : textAt(settings, "blobstore_provider");
  if (provider === undefined || isVariable(provider) || /^(local|(web)?dav)/i.test(provider)) return "other";
  const endpoint = textAt(connection, "endpoint") ?? textAt(connection, "host") ?? "";
  return /\.(cf\.internal|bosh)([:/]|$)/.test(endpoint) ? "other" : "object-store";
}

function isVariable(text: string): boolean {
  return text.includes("((");
}
