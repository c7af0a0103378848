// Reads the live settings of a static pod's container from its manifest, or from the runtime if the manifest is missing or broken.

import type { JsonObject } from "../../../core/json";
import { knownFields } from "../../../core/known-fields";
import { compareVersions, minorsAhead } from "../../../core/version";
import { podNameOf } from "../../../etcd/runners";
import { manifestFileName } from "../../../nodes/declaration";
import { isManifestDrift, type ManifestDrift } from "../../../nodes/drift";
import { etcdContainer, isEtcdPod } from "../../../nodes/etcd/pod";
import { isSameProgram, type VersionedImage, versionedImage } from "../../../nodes/image";
import {
  type ContainerObservation,
  containersOf,
  intendedPod,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import { declaredPods, diffNode, manifestOf, podChanges } from "../../../nodes/plan/drift";
import { isFromOlderManifest, podEvidence } from "../../../nodes/plan/pod-health";
import { containersIn, controlPlaneComponents } from "../../../nodes/pod";
import { openedAt } from "../../../nodes/restore-record";
import type { Cluster } from "./flag-rules";

/** One declared container on one observed node. Variables of this type are named `place`. */
export interface PodContainer {
  readonly node: ObservedNode;
  readonly pod: string;
  readonly declaredPod: JsonObject;
  readonly container: string;
  readonly declared: JsonObject;
  /** Set for the main container of etcd and of the Kubernetes components. */
  readonly family: "etcd" | "kubernetes" | undefined;
  /** How the pod's manifest differs from the declared one, if it does. */
  readonly drift: ManifestDrift | undefined;
}

/** Lists every declared container on the nodes whose manifests were observed. */
export function listPodContainers({ controlPlane, observations }: Cluster): readonly PodContainer[] {
  return Object.entries(controlPlane.nodes).flatMap(([name, declaredNode]) => {
    const node = observedNode(observations, name);
    if (node?.manifests.kind !== "seen") return [];
    // Usually every manifest is in sync, so skip the pod health checks in that case.
    const isAsDeclared = Object.entries(declaredNode.staticPods).every(([pod, declared]) => {
      const content = manifestOf(node, pod)?.content;
      return content?.kind === "pod" && podChanges(content.pod, declared).length === 0;
    });
    const timeoutSeconds = controlPlane.containerStartTimeoutSeconds;
    const drifts = isAsDeclared ? [] : diffNode(node, declaredNode, timeoutSeconds).filter(isManifestDrift);
    return declaredPods(declaredNode).flatMap(([pod, declaredPod]) => {
      const isEtcd = isEtcdPod(declaredPod) || (controlPlane.etcd && podNameOf(controlPlane.etcd.runner)) === pod;
      const family = isEtcd ? "etcd" : controlPlaneComponents.includes(pod) ? "kubernetes" : undefined;
      const main = mainContainer(declaredPod, pod);
      const drift = drifts.find((candidate) => candidate.pod === pod);
      return containersIn(declaredPod).map((declared): PodContainer => {
        const container = String(declared.name);
        return { node, pod, declaredPod, container, declared, family: declared === main ? family : undefined, drift };
      });
    });
  });
}

export function mainContainer(pod: JsonObject, name: string): JsonObject | undefined {
  const all = containersIn(pod);
  return (isEtcdPod(pod) ? etcdContainer(pod, name) : all.find((container) => container.name === name)) ?? all[0];
}

/** Returns the same container on the other nodes. */
export function peersOf(place: PodContainer, places: readonly PodContainer[]): readonly PodContainer[] {
  return places.filter(
    ({ node, pod, container }) => node !== place.node && pod === place.pod && container === place.container,
  );
}

/** Returns the Pod in the node's manifest, even if the kubelet rejects it. */
export function manifestPod(node: ObservedNode, pod: string): JsonObject | undefined {
  const file = manifestOf(node, pod);
  return file && intendedPod(file.content);
}

/** Returns the Pod that stays if the declared one is held. Undefined if the node has none that the kubelet accepts. */
export function keptPod(node: ObservedNode, pod: string): JsonObject | undefined {
  const content = manifestOf(node, pod)?.content;
  if (content === undefined && controlPlaneComponents.includes(pod)) return pausedPod(node, pod);
  return content?.kind === "pod" ? content.pod : undefined;
}

/** Allows for the time that a pod takes to stop, and for the difference between the nodes' clocks. */
const pauseSlackSeconds = 600;

/** Returns the Pod that a run has paused. The copy stays after a restore or a repair by hand, so it counts only if it is still the last. */
export function pausedPod(node: ObservedNode, pod: string): JsonObject | undefined {
  const file = valueIn(node.pausedManifests)?.find(({ fileName }) => fileName === manifestFileName(pod));
  if (file?.content.kind !== "pod") return undefined;
  const record = valueIn(node.restore);
  const restoringSince = record === undefined || record.phase === "ended" ? Infinity : openedAt(record);
  const etcdRanAt = [valueIn(node.etcd)?.data.writtenAtSeconds, containersOf(node, pod)?.[0]?.createdAtSeconds];
  // Only a restore pauses an API server.
  const inPlaceAt = isEtcdPod(file.content.pod)
    ? Math.max(...etcdRanAt.map((time = 0) => (time < restoringSince ? time : 0)))
    : restoringSince;
  // guard: write-outdated-paused-manifest
  if (inPlaceAt > file.pausedAtSeconds + pauseSlackSeconds) return undefined;
  return file.content.pod;
}

/** Returns the container with that name. If the Pod has only one container, returns it whatever its name, which may have a typo. */
export function containerNamed(pod: JsonObject | undefined, name: string): JsonObject | undefined {
  const all = containersIn(pod ?? {});
  return all.length === 1 ? all[0] : all.find((container) => container.name === name);
}

/** Returns the container from the manifest. Falls back to the command that the runtime last started. */
export function liveContainer(place: PodContainer): JsonObject | undefined {
  const written = containerNamed(manifestPod(place.node, place.pod), place.container);
  const started = startedContainers(place).find(({ command }) => command !== undefined);
  return written ?? (started && knownFields({ command: started.command }));
}

/** Returns the version that the node runs or last ran, or undefined if it is unknown. */
export function liveImage(place: PodContainer, places: readonly PodContainer[]): VersionedImage | undefined {
  const declared = versionedImage(place.declared.image);
  if (place.drift === undefined || declared === undefined) return declared;
  const written = writtenImage(place);
  const paused = place.family === "etcd" ? valueIn(place.node.etcd)?.definition.pausedImage : undefined;
  const candidates = [
    written !== undefined && isRealVersion(place, written, places) ? written : undefined,
    ...startedContainers(place).map(({ image }) => versionedImage(image)),
    versionedImage(paused),
  ];
  return candidates.find((image) => image && (place.family !== undefined || isSameProgram(image, declared)));
}

export function writtenImage({ node, pod, container }: PodContainer): VersionedImage | undefined {
  return versionedImage(containerNamed(manifestPod(node, pod), container)?.image);
}

/**
 * Checks whether the version in a manifest is an upgrade rather than a mistyped tag. A mistyped tag cannot be pulled, so no container
 * starts with it, and it appears in only one manifest. A Kubernetes upgrade gives the same version to the API server, the controller
 * manager and the scheduler.
 */
function isRealVersion(place: PodContainer, written: VersionedImage, places: readonly PodContainer[]): boolean {
  const isSame = (other: VersionedImage | undefined): boolean =>
    other !== undefined && compareVersions(other.version, written.version) === 0;
  if (isSame(versionedImage(place.declared.image)) || containersOf(place.node, place.pod) === undefined) return true;
  const hasStarted = (where: PodContainer): boolean =>
    isSame(writtenImage(where)) &&
    startedContainers(where).some((container) => {
      const image = versionedImage(container.image);
      const file = manifestOf(where.node, where.pod);
      // A runtime may report an image by its id.
      return image === undefined ? file !== undefined && !isFromOlderManifest(file, container) : isSame(image);
    });
  const isInOtherComponent = (other: PodContainer): boolean =>
    place.family === "kubernetes" &&
    other.family === "kubernetes" &&
    other.pod !== place.pod &&
    isSame(writtenImage(other));
  return [place, ...peersOf(place, places)].some(hasStarted) || places.some(isInOtherComponent);
}

/** Checks for the next release in the manifest, whose image may still be on its way. Only the registry can tell that it is a typo. */
export function isBeingUpgraded(place: PodContainer, places: readonly PodContainer[]): boolean {
  const [written, declared] = [writtenImage(place), versionedImage(place.declared.image)];
  if (written === undefined || declared === undefined || isRealVersion(place, written, places)) return false;
  const isNext =
    compareVersions(written.version, declared.version) > 0 && minorsAhead(written.version, declared.version) <= 1;
  const isUnknownTag =
    /\.0\d/.test(written.tag) || /: not found|manifest unknown/.test(podEvidence(place.node, place.pod) ?? "");
  return place.family !== undefined && written.repository === declared.repository && isNext && !isUnknownTag;
}

/** Returns the containers that started at least once, newest first. */
function startedContainers({ node, pod, container }: PodContainer): readonly ContainerObservation[] {
  return (containersOf(node, pod) ?? []).filter(
    ({ name, state, reason }) => name === container && (state !== "waiting" || reason === "CrashLoopBackOff"),
  );
}
