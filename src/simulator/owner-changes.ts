// Simulates deliberate changes that a cluster's owner makes on one node without updating the declaration.

import { type JsonObject, objectAt, objectsAt } from "../core/json";
import { manifestFileName } from "../nodes/declaration";
import { encryptionFlag } from "../nodes/encryption";
import { versionedImage } from "../nodes/image";
import { type EtcdDataObservation, type NodeObservation, valueIn } from "../nodes/observation";
import { containersIn, controlPlaneComponents } from "../nodes/pod";
import { writeManifest } from "../nodes/world/manifest-files";
import { commandOf, flagOf, programOf } from "./container-start";
import { copyDataTo, directoryOf, removeDirectory, useDirectory } from "./data-directories";
import { encryptionDirectory, encryptionFile, loadEncryptionKeys } from "./encryption-keys";
import { memberOn, syncMembersWithNodes } from "./etcd-on-nodes";
import { hasPath, withoutPath } from "./paths";
import { nodeNames, nodeOf, recordIncident, type World, withNode } from "./world";

export type OwnerChange = { readonly node: string } & (
  | /** An upgrade, as `kubeadm upgrade` performs it. The values are image tags, such as v1.34.3 and 3.6.5-0. */
  { readonly kind: "owner-upgraded"; readonly kubernetes?: string; readonly etcd?: string }
  | { readonly kind: "owner-enabled-encryption" }
  /** Stops etcd, copies its data to the directory `to`, and changes the hostPath in its manifest. The old copy stays by default. */
  | { readonly kind: "owner-moved-data"; readonly to: string; readonly removesOld?: boolean }
  /** Pulls other versions of the node's images, for a declared upgrade. */
  | { readonly kind: "images-pulled"; readonly images: readonly string[] }
);

/**
 * Marker file that shows that the simulated owner has enabled encryption at rest. A simulated copy of a live node never has this file,
 * because the copy includes only the files that a Pod refers to.
 */
const inUseMark = `${encryptionDirectory}/in-use`;
/** Marker file that shows that the probe found encrypted data on the live node that this node was copied from. */
const reportedMark = `${encryptionDirectory}/reported`;
const file = { kind: "file", isEmpty: false } as const;

export function applyOwnerChange(world: World, change: OwnerChange): World {
  const { node } = change;
  if (change.kind === "images-pulled") return pullImages(world, node, change.images);
  if (change.kind === "owner-enabled-encryption") return enableEncryption(world, node);
  if (change.kind === "owner-moved-data") return moveData(world, node, change.to, change.removesOld === true);
  const withEtcd = upgradePod(world, node, "etcd", change.etcd);
  return controlPlaneComponents.reduce((next, pod) => upgradePod(next, node, pod, change.kubernetes), withEtcd);
}

/** Records an incident if an API server starts without encryption at rest on a node where encryption was enabled before. */
export function checkEncryption(world: World, node: string, container: JsonObject): World {
  if (programOf(container) !== "kube-apiserver") return world;
  if (flagOf(container, encryptionFlag) !== undefined) return loadEncryptionKeys(world, node);
  if (world.encryption === undefined && !hasPath(nodeOf(world, node).files, inUseMark)) return world;
  return recordIncident(
    world,
    node,
    `kube-apiserver on ${node} started without ${encryptionFlag}: Secrets are unreadable`,
  );
}

/** Returns the encryption that the probe detects in a node's etcd data, or undefined if no data was encrypted. */
export function encryptionOn(world: World, node: string): EtcdDataObservation["encryption"] {
  const has = (name: string, path: string): boolean => hasPath(nodeOf(world, name).files, path);
  if (
    world.encryption === undefined &&
    !has(node, reportedMark) &&
    !nodeNames(world).some((name) => has(name, inUseMark))
  )
    return undefined;
  return { configurationFiles: has(node, encryptionFile) ? [encryptionFile] : [] };
}

/** Marks the simulated copy of a live node as having encrypted data, if the live node reports such data. */
export function copyEncryption(world: World, observation: NodeObservation): World {
  const encryption = observation.kind === "observed" ? valueIn(observation.etcdData)?.encryption : undefined;
  if (encryption === undefined) return world;
  const configuration = encryption.configurationFiles.length === 1 ? { [encryptionFile]: file } : {};
  const { files } = nodeOf(world, observation.node);
  return withNode(world, observation.node, { files: { ...files, ...configuration, [reportedMark]: file } });
}

function pullImages(world: World, node: string, names: readonly string[]): World {
  const { images } = nodeOf(world, node);
  const pulled = names
    .filter((name) => !images.some((image) => image.name === name))
    .flatMap((name) => {
      const other = images.find((image) => versionedImage(image.name)?.repository === versionedImage(name)?.repository);
      return other === undefined ? [] : [{ ...other, name }];
    });
  return withNode(world, node, { images: [...images, ...pulled] });
}

function upgradePod(world: World, node: string, name: string, tag: string | undefined): World {
  const pod = podOn(world, node, name);
  const repository = versionedImage(containersIn(pod ?? {})[0]?.image)?.repository;
  if (pod === undefined || repository === undefined || tag === undefined) return world;
  const image = `${repository}:${tag}`;
  return writePod(pullImages(world, node, [image]), node, name, withFirstContainer(pod, { image }));
}

/** Adds a flag, a mount and a volume to the API server's manifest. Source: Kubernetes, "Encrypting Confidential Data at Rest". */
export function withEncryptionFlag(pod: JsonObject): JsonObject {
  const [container = {}] = containersIn(pod);
  const edited = withFirstContainer(pod, {
    command: [...commandOf({ command: container.command ?? [] }), `${encryptionFlag}=${encryptionFile}`],
    volumeMounts: [
      ...objectsAt(container, "volumeMounts"),
      { name: "enc", mountPath: encryptionDirectory, readOnly: true },
    ],
  });
  const volume = { name: "enc", hostPath: { path: encryptionDirectory, type: "DirectoryOrCreate" } };
  const spec = { ...objectAt(edited, "spec"), volumes: [...objectsAt(pod, "spec", "volumes"), volume] };
  return { ...edited, spec };
}

function enableEncryption(world: World, node: string): World {
  const pod = podOn(world, node, "kube-apiserver");
  const [container] = containersIn(pod ?? {});
  if (pod === undefined || container === undefined || flagOf(container, encryptionFlag) !== undefined) return world;
  // As in the Kubernetes guide, the configuration is copied to every control-plane node before the first API server gets the flag.
  const withFile = (next: World, name: string) =>
    withNode(next, name, { files: { ...nodeOf(next, name).files, [encryptionFile]: file } });
  const copied = nodeNames(world).reduce(withFile, world);
  const files = { ...nodeOf(copied, node).files, [inUseMark]: file };
  return writePod(withNode(copied, node, { files }), node, "kube-apiserver", withEncryptionFlag(pod));
}

function moveData(world: World, node: string, to: string, removesOld: boolean): World {
  const pod = podOn(world, node, "etcd");
  const member = memberOn(world, node);
  if (pod === undefined || member === undefined) return world;
  const from = directoryOf(member);
  const volumes = objectsAt(pod, "spec", "volumes").map((volume) => {
    const hostPath = objectAt(volume, "hostPath");
    return hostPath?.path === from ? { ...volume, hostPath: { ...hostPath, path: to } } : volume;
  });
  const { containers, files } = nodeOf(world, node);
  const stopped = withNode(world, node, {
    containers: containers.filter((container) => programOf(container) !== "etcd"),
    files: removesOld ? withoutPath(files, from) : files,
  });
  const copied = useDirectory(copyDataTo(syncMembersWithNodes(stopped), node, to), node, to);
  const moved = removesOld ? removeDirectory(copied, node, from) : copied;
  return writePod(moved, node, "etcd", { ...pod, spec: { ...objectAt(pod, "spec"), volumes } });
}

function podOn(world: World, node: string, name: string): JsonObject | undefined {
  const content = nodeOf(world, node).manifests[manifestFileName(name)]?.content;
  return content?.kind === "pod" ? (content.pod as JsonObject) : undefined;
}

function writePod(world: World, node: string, name: string, pod: JsonObject): World {
  return writeManifest(world, node, manifestFileName(name), { kind: "pod", pod });
}

function withFirstContainer(pod: JsonObject, fields: JsonObject): JsonObject {
  const containers = containersIn(pod).map((container, index) =>
    index === 0 ? { ...container, ...fields } : container,
  );
  return { ...pod, spec: { ...objectAt(pod, "spec"), containers } };
}
