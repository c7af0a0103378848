// Compares the declared, last applied and live settings, and finds live settings that are unsafe to revert.

import { blamesIn } from "../../../causes/blame";
import type { Consents } from "../../../core/consent";
import type { Risk } from "../../../core/consent/risk";
import { compareVersions, minorsAhead, newestOf, parseVersion } from "../../../core/version";
import { manifestFileName } from "../../../nodes/declaration";
import { type VersionedImage, versionedImage, withTag } from "../../../nodes/image";
import { imageSetting, type LastApplied, type LiveChange } from "../../../nodes/live-change";
import { type NodeObservation, valueIn } from "../../../nodes/observation";
import { manifestOf } from "../../../nodes/plan/drift";
import { podEvidence } from "../../../nodes/plan/pod-health";
import { isPodStable } from "../../../nodes/plan/pod-stability";
import type { ControlPlaneDeclaration } from "../../declaration";
import { consentsOf } from "../consents";
import { hasName, hasPodNeverWorked, hasValue } from "../differences/blamed";
import { podDigest } from "./applied-pods";
import { storedVersion } from "./etcd-downgrade";
import { type Cluster, type FlagRule, flagRulesFor, flagValues, losesValues } from "./flag-rules";
import { appliedVersion, wasFlagApplied, wereValuesApplied } from "./last-applied";
import {
  isBeingUpgraded,
  keptPod,
  listPodContainers,
  liveContainer,
  liveImage,
  manifestPod,
  type PodContainer,
  peersOf,
  writtenImage,
} from "./live-pod";

export interface Comparison extends Cluster {
  /** Every declared container on every observed node. In this file, a `place` is one such container on one node. */
  readonly places: readonly PodContainer[];
  readonly applied: LastApplied | undefined;
  readonly consents: Consents;
}

export function compare(
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
  applied: LastApplied | undefined,
  consents: Consents = consentsOf({ controlPlane, observations }),
): Comparison {
  return { controlPlane, observations, applied, consents, places: listPodContainers({ controlPlane, observations }) };
}

/** A live setting that the declared manifest would revert. */
export interface Reversal {
  readonly place: PodContainer;
  readonly change: LiveChange;
  /** True if the live value is the last applied value. The difference then comes from an edit of the declaration, not of the node. */
  readonly isDeclared: boolean;
  /** True if no manifest or container has the setting, and only etcd's data or the node's images suggest that it was used. */
  readonly isInferred?: boolean;
  /** The live value: an image tag, or --flag=value. */
  readonly from: string;
}

/** Finds the reversals in every pod whose manifest differs from the declared one. */
export function findReversals(comparison: Comparison): readonly Reversal[] {
  return comparison.places
    .filter(({ drift }) => drift !== undefined)
    .flatMap((place) => {
      const rules = place.family === undefined ? [] : flagRulesFor(place.declaredPod);
      const found = [versionReversal(place, comparison), ...rules.map((rule) => flagReversal(place, rule, comparison))];
      return found.filter((reversal) => reversal !== undefined);
    });
}

export function riskOf({ place, change, from, isInferred }: Reversal): Risk {
  const { node, pod, setting, declared } = change;
  if (isInferred === true && setting === imageSetting) {
    const tag = versionedImage(declared[0])?.tag ?? "";
    return versionGuess(place, tag, `start the declared Kubernetes ${tag}, if the newer images were only pulled`);
  }
  const facts = { pod, from, to: declared.join(), changedAt: manifestOf(place.node, pod)?.modifiedAtSeconds };
  return { kind: "revert-setting", where: node, facts, summary: `revert ${pod} from ${from}, although ${change.risk}` };
}

/** A pod that has started with a version shows the next one which to take, so one consent covers the whole cluster. */
export function versionGuess({ family, pod }: PodContainer, value: string, summary: string): Risk {
  return { kind: "guessed-setting", where: "", facts: { subject: family ?? pod, value }, summary };
}

/** An image version and the node on which it was observed. */
export type SeenImage = VersionedImage & { readonly seenOn: string };

type RelatedImage = SeenImage & { readonly at: PodContainer };

/** Returns the same pod's versions on the other nodes. Falls back to the versions of the other Kubernetes components. */
export function relatedImages(place: PodContainer, places: readonly PodContainer[]): readonly RelatedImage[] {
  const imagesOf = (others: readonly PodContainer[]) =>
    others.flatMap((at) => {
      const image = liveImage(at, places);
      return image === undefined ? [] : [{ ...image, seenOn: at.node.node, at }];
    });
  const peers = imagesOf(peersOf(place, places));
  if (peers.length > 0 || place.family !== "kubernetes") return peers;
  return imagesOf(places.filter(({ family, pod }) => family === "kubernetes" && pod !== place.pod));
}

function versionReversal(place: PodContainer, comparison: Comparison): Reversal | undefined {
  const declared = versionedImage(place.declared.image);
  const live = declared && expectedImage(place, declared, comparison);
  if (declared === undefined || live === undefined || compareVersions(live.version, declared.version) <= 0)
    return undefined;
  const applied = appliedVersion(place, comparison.applied);
  // If the pod is failing, its live image repository may have a typo. In that case, use the declared repository with the live tag.
  const isUsable = live.seenOn === place.node.node && isWorking(place);
  const image = isUsable || live.repository === declared.repository ? live : withTag(declared, live.tag);
  return {
    place,
    change: {
      ...subjectOf(place),
      setting: imageSetting,
      live: [image?.image ?? live.image],
      declared: [declared.image],
      seenOn: live.seenOn,
      risk: "the older version may be unable to read data written by the newer version",
    },
    isDeclared: applied !== undefined && compareVersions(applied, live.version) === 0,
    ...(live.isInferred && { isInferred: true }),
    from: live.tag,
  };
}

/**
 * Returns the version that the container should run. The first of these rules that applies decides:
 * - If the container's live version is known, it is used.
 * - If another Kubernetes component on the node is newer than declared, its version is used.
 * - If the related pods (see `relatedImages`) are newer than declared, their newest version is used. For Kubernetes, all of them must be.
 *   For etcd, only the minor version of the member's data counts.
 * - If nothing else shows the node's version, and it has the image of a newer minor version, that is a guess: it may only have been pulled.
 * - Without related pods, the last applied version is used.
 */
function expectedImage(
  place: PodContainer,
  declared: VersionedImage,
  { places, applied }: Comparison,
): (SeenImage & Pick<Reversal, "isInferred">) | undefined {
  const seenOn = place.node.node;
  const isOwnWrite = applied?.[seenOn]?.[place.pod]?.live === podDigest(manifestPod(place.node, place.pod) ?? {});
  const written = writtenImage(place);
  // guard: revert-upgrade-in-progress
  if (written !== undefined && !isOwnWrite && isBeingUpgraded(place, places)) return { ...written, seenOn };
  const own = liveImage(place, places);
  if (own !== undefined) return { ...own, seenOn };
  const components = componentsBeside(place, place.pod, places);
  const beside = newestOf(components.filter(({ isNewer }) => isNewer));
  const asBeside = place.family === "kubernetes" && beside && withTag(declared, beside.tag);
  if (asBeside) return { ...asBeside, seenOn };
  const around = relatedImages(place, places);
  const related = newestRelated(place, around, places);
  if (related !== undefined) {
    const image = related.at.pod === place.pod ? related : withTag(declared, related.tag);
    return image && { ...image, seenOn: related.seenOn };
  }
  const version = around.length === 0 ? appliedVersion(place, applied)?.join(".") : undefined;
  const last = version ? withTag(declared, declared.tag.replace(/[0-9]+(\.[0-9]+)+/, version)) : undefined;
  const pulled = components.length === 0 ? newerPulledImage(place, last ?? declared) : undefined;
  return pulled ? { ...pulled, seenOn, isInferred: true } : last && { ...last, seenOn };
}

function newestRelated(place: PodContainer, around: readonly RelatedImage[], places: readonly PodContainer[]) {
  const stored = place.family === "etcd" ? storedVersion(valueIn(place.node.etcd)) : undefined;
  const newer = around.filter(({ at, version }) => isNewerThanDeclared(at, version));
  if (place.family === "kubernetes" && newer.length < around.length) return undefined;
  const newest = newestOf(newer.filter(({ version }) => stored === undefined || minorsAhead(version, stored) === 0));
  return newest === undefined || isAwaitingUpgrade(place, newest.at, places) ? undefined : newest;
}

/** Returns the node's image of the next minor version that its kubelet allows. etcd needs no such search: its data names its version. */
function newerPulledImage({ node, pod, family }: PodContainer, known: VersionedImage): VersionedImage | undefined {
  if (family !== "kubernetes" || keptPod(node, pod) !== undefined) return undefined;
  const { images = [], kubeletVersion = "" } = valueIn(node.equipment) ?? {};
  const kubelet = parseVersion(kubeletVersion) ?? known.version;
  const newer = images
    .flatMap((name) => versionedImage(name) ?? [])
    .filter(({ repository, version }) => repository === known.repository && minorsAhead(version, known.version) > 0)
    .filter(({ version }) => minorsAhead(version, kubelet) >= 0);
  return newestOf(newer.filter((own) => newer.every(({ version }) => minorsAhead(version, own.version) >= 0)));
}

/** Checks whether a node-by-node upgrade has not reached this node yet: its other components still run the declared version. */
export function isAwaitingUpgrade(
  place: PodContainer,
  upgraded: PodContainer,
  places: readonly PodContainer[],
): boolean {
  const areNewerOn = (at: PodContainer) => componentsBeside(at, place.pod, places).map(({ isNewer }) => isNewer);
  const own = areNewerOn(place);
  return own.length > 0 && !own.includes(true) && areNewerOn(upgraded).includes(true);
}

/** Returns the live versions of the Kubernetes components on a node, other than `pod`. */
function componentsBeside({ node }: PodContainer, pod: string, places: readonly PodContainer[]) {
  return places
    .filter((other) => other.node === node && other.family === "kubernetes" && other.pod !== pod)
    .flatMap((other) => {
      const image = liveImage(other, places);
      return image === undefined ? [] : [{ ...image, isNewer: isNewerThanDeclared(other, image.version) }];
    });
}

function isNewerThanDeclared(place: PodContainer, version: VersionedImage["version"]): boolean {
  const declared = versionedImage(place.declared.image);
  return declared !== undefined && compareVersions(version, declared.version) > 0;
}

function flagReversal(place: PodContainer, rule: FlagRule, comparison: Comparison): Reversal | undefined {
  const { flag, risk } = rule;
  const declared = flagValues(place.declared, flag);
  const peers = peersOf(place, comparison.places).toSorted((a, b) => Number(isWorking(b)) - Number(isWorking(a)));
  const reversalOf = (live: readonly string[], seenOn: string, isDeclared: boolean): Reversal => ({
    place,
    change: { ...subjectOf(place), setting: flag, live, declared, seenOn, risk },
    isDeclared,
    from: live.length === 0 ? flag : `${flag}=${live.join(",")}`,
  });
  // A failing pod may have lost the flag, so also check which value its peers use.
  const sources = isWorking(place) ? [place] : [place, ...peers];
  for (const source of sources) {
    const live = liveValues(source, flag);
    const losesAt = (at: PodContainer): boolean => losesValues(rule, live, flagValues(at.declared, flag), comparison);
    if (!losesAt(place) || !losesAt(source) || isMistake(source, rule, comparison)) continue;
    const isDeclared = wereValuesApplied(source, flag, live, comparison.applied);
    if (!isDeclared || rule.followsDeclaration !== true) return reversalOf(live, source.node.node, isDeclared);
  }
  if (rule.isNeverDropped !== true || declared.length > 0 || liveContainer(place) !== undefined) return undefined;
  const isUnseen = sources.every((source) => liveContainer(source) === undefined);
  if (isUnseen && wasFlagApplied(place, flag, comparison.applied)) return reversalOf([], place.node.node, true);
  const candidates = rule.traceOn?.(place.node);
  if (candidates === undefined) return undefined;
  return { ...reversalOf(candidates.length === 1 ? candidates : [], place.node.node, false), isInferred: true };
}

/**
 * Checks whether a live flag value is a fault to repair. It is a fault if no node runs the pod successfully with that value, and the
 * pod's error blames it.
 */
function isMistake(place: PodContainer, rule: FlagRule, { places }: Comparison): boolean {
  const { flag } = rule;
  if (rule.isNeverDropped === true && flagValues(place.declared, flag).length === 0) return false;
  const live = liveValues(place, flag);
  const worksWithIt = (other: PodContainer): boolean =>
    isWorking(other) && String(liveValues(other, flag)) === String(live);
  if ([place, ...peersOf(place, places)].some(worksWithIt)) return false;
  const change = { path: "", flag, observed: live.join(), desired: flagValues(place.declared, flag).join() };
  const writtenAt = manifestOf(place.node, place.pod)?.modifiedAtSeconds ?? 0;
  return blamesIn(podEvidence(place.node, place.pod) ?? "").some(
    ({ settings, value, isOfNode }) =>
      (settings?.some((name) => hasName(change, name)) ?? (value !== undefined && hasValue(change, value))) &&
      (isOfNode !== true || hasPodNeverWorked(place.node, place.pod, writtenAt)),
  );
}

function liveValues(place: PodContainer, flag: string): readonly string[] {
  return flagValues(liveContainer(place) ?? {}, flag);
}

/** Checks whether the pod is running from the node's current manifest and has stayed up. */
export function isWorking({ node, pod }: PodContainer): boolean {
  return isPodStable(node, pod, manifestFileName(pod));
}

export function subjectOf({ node, pod, container }: PodContainer): Pick<LiveChange, "node" | "pod" | "container"> {
  return { node: node.node, pod, container };
}
