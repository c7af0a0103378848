// The versions of the programs that read a file. A file is recorded with them, because an upgrade may rewrite it on purpose.

import { mapValues } from "../../../core/json";
import { compareVersions, newestOf, parseVersion } from "../../../core/version";
import { answered } from "../../../etcd/observation";
import type { DeclaredFiles, FileDeclaration } from "../../../nodes/files/declaration";
import { readersOf, withoutUnitSuffix } from "../../../nodes/files/readers";
import { type ObservedNode, valueIn } from "../../../nodes/observation";
import { discoverFiles } from "../../discover/files";
import type { Cluster } from "./flag-rules";
import { listPodContainers, liveImage, mainContainer, type PodContainer } from "./live-pod";

export type Versions = Readonly<Record<string, string>>;

export const apiServer = "kube-apiserver";

/** `kubeadm upgrade` rewrites these files before the kubelet is upgraded. Until then, only the API server's version shows the upgrade. */
export function isWrittenByKubeadm(path: string): boolean {
  return /\/kubelet\/((instance-)?config\.yaml|kubeadm-flags\.env)$/.test(path);
}

export function isNewer(version = "", than = ""): boolean {
  const [left, right] = [parseVersion(version), parseVersion(than)];
  return left !== undefined && right !== undefined && compareVersions(left, right) > 0;
}

export const unknownVersion = "unknown";

/** Marks the services of a configuration file. A pod needs no mark: its manifest shows whether its image has changed. */
export function unknownVersions({ kind, services = [] }: FileDeclaration): Versions {
  return Object.fromEntries(
    kind === "configuration" ? services.map((name) => [withoutUnitSuffix(name), unknownVersion]) : [],
  );
}

/** Returns the known versions of a file's readers on a node. */
export function liveVersions(
  node: ObservedNode,
  path: string,
  file: FileDeclaration,
  places: readonly PodContainer[],
): Versions {
  const versions: Record<string, string> = {};
  for (const { service, version: installed } of valueIn(node.files)?.readers ?? []) {
    // A script may start etcd in a container.
    const version =
      installed ?? (withoutUnitSuffix(service) === "etcd" ? answered(valueIn(node.etcd)?.status)?.version : undefined);
    if (version !== undefined && readersOf(file).includes(withoutUnitSuffix(service)))
      versions[withoutUnitSuffix(service)] = version;
  }
  for (const pod of [...(file.pods ?? []), ...(isWrittenByKubeadm(path) ? [apiServer] : [])]) {
    const all = places.filter((place) => place.pod === pod && place.declared === mainContainer(place.declaredPod, pod));
    const own = all.filter((place) => place.node.node === node.node);
    const image = newestOf((own.length > 0 ? own : all).flatMap((place) => liveImage(place, places) ?? []));
    if (image !== undefined) versions[pod] = image.version.join(".");
  }
  return versions;
}

/** Records the live versions in a file's entry. Keys and certificates do not depend on a version. */
export function withVersions(
  node: ObservedNode,
  path: string,
  file: FileDeclaration,
  places: readonly PodContainer[],
): FileDeclaration {
  if (file.kind !== "configuration" && file.kind !== "packaged") return file;
  const versions = { ...unknownVersions(file), ...file.versions, ...liveVersions(node, path, file, places) };
  return Object.keys(versions).length === 0 ? file : { ...file, versions };
}

/** Returns the files that the search found on a node. */
export function captureFiles(cluster: Cluster, node: ObservedNode): DeclaredFiles {
  const places = listPodContainers(cluster);
  return mapValues(discoverFiles(node), (file, path) => withVersions(node, path, file, places));
}
