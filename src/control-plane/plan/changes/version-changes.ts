// Finds the declared version changes of etcd and the Kubernetes components, and checks them against the skew policies.
// Sources: Kubernetes, "Version Skew Policy"; etcd, "Upgrading etcd clusters and applications".

import { type Advice, advice } from "../../../core/advice";
import type { NextAction } from "../../../core/next-action";
import { compareVersions, minorsAhead, minorText, newestOf, parseVersion, type Version } from "../../../core/version";
import { answered } from "../../../etcd/observation";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { type VersionedImage, versionedImage, withTag } from "../../../nodes/image";
import { kubeletSkew } from "../../../nodes/machine";
import { valueIn } from "../../../nodes/observation";
import { containersIn } from "../../../nodes/pod";
import { describeDowngrade, etcdDataVersion } from "./etcd-downgrade";
import { appliedVersion } from "./last-applied";
import { type Comparison, isAwaitingUpgrade, relatedImages } from "./live-changes";
import { liveImage, type PodContainer } from "./live-pod";
import type { HeldManifest } from "./refusals";

export interface VersionChange {
  readonly place: PodContainer;
  readonly from: VersionedImage;
  readonly to: VersionedImage;
  readonly isUpgrade: boolean;
}

export const apiServer = "kube-apiserver";

/** Lists the upgrades and the rollbacks. */
export function findVersionChanges(comparison: Comparison): readonly VersionChange[] {
  const { places } = comparison;
  return places.flatMap((place) => {
    const to = versionedImage(place.declared.image);
    if (place.family === undefined || place.drift === undefined || to === undefined) return [];
    const from = liveImage(place, places) ?? imageLeftBehind(place, to, places);
    const order = from === undefined ? 0 : compareVersions(to.version, from.version);
    if (from === undefined || order === 0) return [];
    const change = { place, from, to, isUpgrade: order > 0 };
    return change.isUpgrade && isRepair(change, comparison) ? [] : [change];
  });
}

/** Checks whether one pod runs an older version than the cluster already has. Updating that pod repairs drift and is not an upgrade. */
function isRepair({ place, from, to }: VersionChange, { places, applied, observations }: Comparison): boolean {
  if (place.family === "etcd" && describeDowngrade(from.version, etcdDataVersion(place.node.node, observations)))
    return true;
  const isDeclared = (version: Version | undefined): boolean =>
    version !== undefined && compareVersions(version, to.version) === 0;
  return (
    isDeclared(appliedVersion(place, applied)) &&
    places.some((other) => other.family === place.family && isDeclared(liveImage(other, places)?.version))
  );
}

/** For a pod whose manifest is missing, infers the version that it was running. Uses related pods that have not been upgraded yet. */
function imageLeftBehind(
  place: PodContainer,
  to: VersionedImage,
  places: readonly PodContainer[],
): VersionedImage | undefined {
  const newest = newestOf(relatedImages(place, places));
  const isDeclared = newest?.tag === versionedImage(newest?.at.declared.image)?.tag;
  if (newest === undefined || isDeclared || isAwaitingUpgrade(place, newest.at, places)) return undefined;
  return withTag(to, newest.tag);
}

/** Refuses the changes that skip a minor version or violate a skew policy. `kept` lists the pods that keep their live version. */
export function refuseVersionChanges(
  changes: readonly VersionChange[],
  kept: readonly PodContainer[],
  comparison: Comparison,
): readonly HeldManifest[] {
  return changes.flatMap((change) => {
    const { place, from, to } = change;
    const minors = minorsAhead(to.version, from.version);
    if (minors === 0) return [];
    const refuse = (
      reason: ChangeBlocker["reason"],
      why: string,
      advice: Advice,
      first: readonly NextAction[] = [],
    ) => {
      const nextActions = [...first, declareRunning(changes)];
      return [{ place, blocker: versionBlocker(change, { reason, why, advice, nextActions }) }];
    };
    if (Math.abs(minors) > 1) {
      const next = minorText([from.version[0], from.version[1] + Math.sign(minors), 0]);
      return refuse("upgrade-skips-minor", "this would skip a minor version", `declare version ${next} first`);
    }
    if (place.family === "etcd") {
      const members = comparison.observations.map((node) =>
        node.kind === "observed" ? valueIn(node.etcd) : undefined,
      );
      // Source: etcd, "Upgrade etcd from v3.5 to v3.6", Upgrade checklists.
      const isTooOld = minorText(from.version) === "3.5" && change.isUpgrade && from.version[2] < 20;
      if (isTooOld)
        return refuse(
          "version-skew",
          "upgrading to etcd 3.6 requires 3.5.20 or later",
          "declare the latest 3.5 release first",
        );
      if (comparison.controlPlane.etcd === undefined || !change.isUpgrade) return [];
      if (members.some((member) => answered(member?.read) !== undefined)) return [];
      if (isVersionOfSurvivor(to, comparison)) return [];
      return refuse("upgrade-not-ready", "etcd has no quorum, so no snapshot can be saved", "restore quorum first");
    }
    const kubelet = place.pod === apiServer ? skewedKubelet(to.version, comparison) : undefined;
    if (kubelet !== undefined) {
      const fix: NextAction = { kind: "fix-node", node: kubelet.node, problem: "tools" };
      return refuse("version-skew", kubelet.why, `change the kubelet version on ${kubelet.node} first`, [fix]);
    }
    const why = skewedComponent(change, kept, comparison.places);
    return why === undefined
      ? []
      : refuse("version-skew", why, "declare the same minor version for all Kubernetes components");
  });
}

/** A restore starts the survivor alone, which upgrades its data. The others can then join only with its version. */
function isVersionOfSurvivor(image: VersionedImage, { controlPlane, places }: Comparison): boolean {
  const source = controlPlane.etcd?.restore?.source;
  const survivor = places.find(
    ({ family, node }) => family === "etcd" && source?.kind === "survivor" && node.node === source.node,
  );
  return survivor !== undefined && liveImage(survivor, places)?.tag === image.tag;
}

interface VersionBlockerParts {
  readonly reason: ChangeBlocker["reason"];
  readonly why: string;
  readonly advice: Advice;
  readonly nextActions: readonly NextAction[];
}

export function versionBlocker(
  { place, from, to }: VersionChange,
  { reason, why, advice: first, nextActions }: VersionBlockerParts,
): ChangeBlocker {
  const { node } = place.node;
  return {
    reason,
    where: node,
    message: `node ${node}: cannot change ${place.pod} from ${from.tag} to ${to.tag}: ${why}`,
    nextStep: advice`${first}, or declare the running versions again (${place.pod}: ${from.tag})`,
    nextActions,
  };
}

/** Returns the edit that sets the versions in the declaration back to the versions that are running. */
export function declareRunning(changes: readonly VersionChange[]): NextAction {
  const edits = changes.map(({ place, from }) => {
    const index = String(containersIn(place.declaredPod).indexOf(place.declared));
    const path = ["nodes", place.node.node, "staticPods", place.pod, "spec", "containers", index, "image"];
    return { path, value: from.image };
  });
  return { kind: "edit-declaration", edits };
}

function skewedKubelet(server: Version, { observations }: Comparison): { node: string; why: string } | undefined {
  for (const observation of observations) {
    const text = observation.kind === "observed" ? valueIn(observation.host)?.kubeletVersion : undefined;
    const version = parseVersion(text ?? "");
    const skew = version && kubeletSkew(version, server);
    if (skew !== undefined)
      return { node: observation.node, why: `kubelet ${text} on ${observation.node} is too ${skew} for that version` };
  }
  return undefined;
}

/**
 * Returns why a change violates the skew policy, or undefined. API servers must be within one minor version of each other. The other
 * components must have the same minor version as the API servers, or be one behind.
 */
function skewedComponent(
  { place, to, isUpgrade }: VersionChange,
  kept: readonly PodContainer[],
  places: readonly PodContainer[],
): string | undefined {
  for (const other of places) {
    if (other === place || other.family !== "kubernetes" || ![place.pod, other.pod].includes(apiServer)) continue;
    const live = liveImage(other, places);
    const final = kept.includes(other) ? live : versionedImage(other.declared.image);
    // API servers are upgraded first and rolled back last. A component that changes later still runs its live version until then.
    const changesLater = other.pod === apiServer ? place.pod === apiServer || !isUpgrade : isUpgrade;
    const clash = [final, changesLater ? live : undefined].find((image) => {
      if (image === undefined) return false;
      const ahead = minorsAhead(to.version, image.version);
      if (place.pod === other.pod) return Math.abs(ahead) > 1;
      return ![0, place.pod === apiServer ? 1 : -1].includes(ahead);
    });
    if (clash !== undefined)
      return `the version skew policy does not allow that version together with ${other.pod} ${clash.tag} on ${other.node.node}`;
  }
  return undefined;
}
