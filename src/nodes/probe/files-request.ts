// Decides what the probe's files section reads of each file, and which services it reports on.

import { posix } from "node:path";
import { limits } from "../../core/limits";
import type { NodeDeclaration } from "../declaration";
import type { DeclaredFiles, FileDeclaration } from "../files/declaration";
import { issuedKeysOf } from "../files/issued-keys";
import { hostsFile } from "../files/known-readers";
import type { FoundFile } from "../files/observation";
import { isPattern, treeOf } from "../files/patterns";
import { copyDirectory, recordDirectory } from "../files/record";
import { headerBytes } from "./program-damage";

export const textBytesMax = limits.manifestBytes.max;
/** Hashing a larger file could make the whole section time out. */
export const hashedBytesMax = 256 * 1024 * 1024;

/** How much of a file is read. */
type Depth = "attributes" | "hash" | "text";

const depthOf: Readonly<Record<FileDeclaration["kind"] | FoundFile["role"], Depth>> = {
  packaged: "attributes",
  key: "hash",
  issued: "hash",
  configuration: "text",
  shared: "text",
  text: "text",
  optional: "text",
};

export interface FilesRequest {
  readonly declared: DeclaredFiles;
  /** By path or pattern. */
  readonly depths: ReadonlyMap<string, Depth>;
  /** A search reads the checksum of every packaged file. Other probes read only the declared ones. */
  readonly isSearch: boolean;
  readonly readers: readonly {
    readonly service: string;
    readonly programs: readonly string[];
    readonly paths: readonly string[];
  }[];
}

/** Returns the request for a node's declared files, and for those that a search has found. */
export function filesRequest(
  { files: declared = {}, services }: Pick<NodeDeclaration, "files" | "services">,
  found: readonly FoundFile[] = [],
): FilesRequest {
  const all = [
    ...Object.entries(declared).map(([path, file]) => ({
      path,
      depth: depthOf[file.kind],
      units: file.services ?? [],
    })),
    ...issuedKeysOf(declared).map(({ path }) => ({ path, depth: depthOf.key, units: [] as string[] })),
    // A damaged configuration file can look like a key.
    ...found.map(({ path, role, services: units }) => ({
      path,
      depth: depthOf[declared[path]?.kind === "configuration" ? "text" : role],
      units,
    })),
  ];
  // If any entry takes a file for key material, its text stays on the node.
  const ordered = (["attributes", "text", "hash"] as const).flatMap((depth) =>
    all.filter((file) => file.depth === depth),
  );
  const units = [...new Set(all.flatMap((file) => file.units))].filter((name) => services[name]?.manager !== "monit");
  const programsOf = (service: string) =>
    all.filter((file) => file.depth === "attributes" && file.units.includes(service)).map(({ path }) => path);
  return {
    declared,
    depths: new Map(ordered.map(({ path, depth }) => [path, depth])),
    isSearch: found.length > 0,
    readers: units.sort().map((service) => ({
      service,
      programs: programsOf(service),
      paths: all.filter((file) => file.units.includes(service)).map(({ path }) => path),
    })),
  };
}

export function declaredChecksum({ declared }: FilesRequest, path: string): string | undefined {
  const file = declared[path];
  return file?.kind === "packaged" ? file.checksum : undefined;
}

/** Returns the variables of templates/nodes/probe/files.hbs. */
export function filesVariables(request: FilesRequest, archiveDirectory: string) {
  const all = [...request.depths].map(([path, depth]) => ({ path, depth }));
  const patterns = all
    .filter(({ path }) => isPattern(path) && treeOf(path) === undefined)
    .map(({ path }) => ({ path, literals: path.split("*"), directory: posix.dirname(path.replace(/\*.*/, "*")) }));
  const trees = all.flatMap(({ path }) => (treeOf(path) === undefined ? [] : { path, ...treeOf(path) }));
  const paths = all.filter(({ path }) => !isPattern(path));
  const packaged = paths
    .filter(({ depth }) => depth === "attributes")
    .map(({ path }) => ({
      path,
      hasReader: request.readers.some(({ programs }) => programs.includes(path)),
      checksum: declaredChecksum(request, path) ?? "",
      isSummed: request.isSearch || declaredChecksum(request, path) !== undefined,
    }));
  return {
    paths,
    trees,
    isSearch: request.isSearch,
    packaged,
    headerBytes,
    patterns,
    readers: request.readers,
    textBytesMax,
    hashedBytesMax,
    hostsFiles: paths
      .map(({ path }) => path)
      .filter((path) => path === hostsFile || request.declared[path]?.kind === "shared"),
    cloudInit: { directory: "/etc/cloud", instance: "/var/lib/cloud/instance" },
    copyDirectory: copyDirectory(archiveDirectory),
    recordDirectory: recordDirectory(archiveDirectory),
  };
}
