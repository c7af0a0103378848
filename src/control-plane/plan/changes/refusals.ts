// Refuses every downgrade of etcd. Also refuses to revert a live image or flag (a reversal), or to switch etcd's directory,
// without consent.

import { advice, commandFor, doing, quorate } from "../../../core/advice";
import { minorsAhead, minorText, newestOf, parseVersion, type Version } from "../../../core/version";
import type { ChangeBlocker } from "../../../nodes/change-reasons";
import { versionedImage } from "../../../nodes/image";
import { imageSetting, type LiveChange } from "../../../nodes/live-change";
import { valueIn } from "../../../nodes/observation";
import type { Objection } from "../change";
import { hasLiveValue } from "./adopt";
import { findDataSwitch } from "./data-switch";
import { describeDowngrade, etcdDataVersion, storedVersion } from "./etcd-downgrade";
import {
  type Comparison,
  isWorking,
  type Reversal,
  relatedImages,
  riskOf,
  subjectOf,
  versionGuess,
} from "./live-changes";
import { isBeingUpgraded, keptPod, manifestPod, type PodContainer, peersOf } from "./live-pod";

/** An objection to the declared manifest of a pod. */
export interface HeldManifest extends Objection {
  readonly place: PodContainer;
}

const update = advice`run ${commandFor({ kind: "update-declaration" })}`;

export function refuseReversals(reversals: readonly Reversal[], comparison: Comparison): readonly HeldManifest[] {
  const downgrades = comparison.places.flatMap((place) => refuseDowngrade(place, reversals, comparison) ?? []);
  const isDowngrade = ({ place, change }: Reversal): boolean =>
    change.setting === imageSetting && downgrades.some((downgrade) => downgrade.place === place);
  const refused = reversals
    .filter((reversal) => !isDowngrade(reversal))
    .map((reversal) => ({ ...refuseReversal(reversal, comparison), risk: riskOf(reversal) }));
  return [...downgrades, ...refused];
}

/** The gate would refuse these manifests too. Knowing that early, the planner starts etcd as the node has it. */
export function refuseDataSwitches({ controlPlane, places }: Comparison): readonly HeldManifest[] {
  return places.flatMap((place) => {
    const found = place.drift && findDataSwitch(controlPlane, place.node, place.declaredPod);
    // etcd's plan itself refuses a Pod that contradicts the declared member.
    return found && !found.isOfDeclaration ? [{ place, blocker: found.refusal, risk: found.risk }] : [];
  });
}

function refuseReversal(reversal: Reversal, { places }: Comparison): HeldManifest {
  const { place, change, isDeclared, isInferred } = reversal;
  const { node, setting, risk } = change;
  const isImage = setting === imageSetting;
  const declaredFlag = change.declared.length === 0 ? "does not set it" : "has a different value";
  const declared = isImage ? `has ${versionedImage(change.declared[0])?.tag}` : declaredFlag;
  const origin = isDeclared ? " (last applied)" : "";
  const isUnstarted = isImage && isBeingUpgraded(place, places);
  const canUpdate = change.live.length > 0 && !isUnstarted;
  const byHand = isUnstarted ? `let the upgrade finish, or import ${change.live[0]}` : `declare ${setting} again`;
  const keep = canUpdate ? update : doing({ kind: "investigate" }, byHand);
  const liveReason = isImage ? "version-newer-than-declared" : "setting-not-revertible";
  return {
    place,
    blocker: {
      reason: isDeclared ? "rollback-needs-consent" : liveReason,
      where: node,
      message: `node ${node}: ${describeLive(reversal)}${origin}, but the declaration ${declared}; refusing to revert it because ${risk}`,
      nextStep: advice`to keep it, ${keep}`,
    },
    ...(canUpdate && (isDeclared ? { change } : needFor(place, change, places, isInferred))),
  };
}

/** Says whether the pod needs a live value. If that is unknown and no manifest on the node has it, starting with it is a guess. */
function needFor(
  place: PodContainer,
  change: LiveChange,
  places: readonly PodContainer[],
  isInferred = false,
): Pick<Objection, "change" | "isNeeded" | "guess"> {
  if (!isInferred && isNeededAt(place, change, places)) return { change, isNeeded: true };
  const { node, pod, setting, live } = change;
  if (setting !== imageSetting) {
    if (keptPod(place.node, pod) !== undefined) return { change };
    const value = `${setting}=${live.join(",")}`;
    const summary = `start ${pod} with ${value}`;
    return { change, guess: { kind: "guessed-setting", where: node, facts: { subject: pod, value }, summary } };
  }
  const value = versionedImage(live[0])?.tag ?? "";
  const summary =
    place.family === "etcd"
      ? `finish the upgrade to etcd ${value}, which cannot be undone`
      : `start Kubernetes ${value}, if the cluster was upgraded`;
  return { change, guess: versionGuess(place, value, summary) };
}

/**
 * Checks whether a live value is right for this node: it is the node's own, or every working peer has it. A member may be the last one on
 * etcd's older minor version, and would then upgrade the data for good, so it gets a peer's image only if its own data has that version.
 */
function isNeededAt(place: PodContainer, change: LiveChange, places: readonly PodContainer[]): boolean {
  if (change.seenOn === place.node.node) return true;
  if (change.setting !== imageSetting) {
    const working = peersOf(place, places).filter(isWorking);
    return working.length > 0 && working.every(({ node, pod }) => hasLiveValue(manifestPod(node, pod) ?? {}, change));
  }
  if (place.family !== "etcd") return true;
  const image = versionedImage(change.live[0])?.version;
  const own = storedVersion(valueIn(place.node.etcd)) ?? versionedImage(place.declared.image)?.version;
  return image !== undefined && own !== undefined && minorsAhead(image, own) === 0;
}

function describeLive({ change: { node, pod, setting, seenOn }, from, isInferred }: Reversal): string {
  const live = setting === imageSetting ? `the newer version ${from}` : from;
  const trace =
    setting === imageSetting ? "the node's images show that it may have run" : "etcd's data shows that it ran";
  if (isInferred === true) return `cannot restore the declared ${pod}: ${trace} with ${live}`;
  return seenOn === node ? `${pod} has ${live}` : `cannot restore the declared ${pod}: ${seenOn} has ${live}`;
}

function refuseDowngrade(
  place: PodContainer,
  reversals: readonly Reversal[],
  comparison: Comparison,
): HeldManifest | undefined {
  const declared = place.family === "etcd" ? versionedImage(place.declared.image) : undefined;
  if (declared === undefined) return undefined;
  const { node } = place.node;
  const reverted = reversals.find(
    (reversal) => reversal.place === place && reversal.change.setting === imageSetting,
  )?.change;
  const data = etcdDataVersion(node, comparison.observations) ?? versionedImage(reverted?.live[0])?.version;
  const why = describeDowngrade(declared.version, data);
  if (data === undefined || why === undefined) return undefined;
  const change = reverted ?? fittingImageChange(place, data, comparison);
  const image = change === undefined ? "" : `; ${change.seenOn} has ${versionedImage(change.live[0])?.tag}`;
  const need = change && needFor(place, change, comparison.places);
  // The data may still be older: etcd raises its version as soon as the last older member is removed.
  const cause = need?.guess === undefined ? why : `every working member runs etcd ${minorText(data)}`;
  const blocker: ChangeBlocker = {
    reason: "etcd-downgrade",
    where: node,
    message: `node ${node}: refusing to write or start the declared ${place.pod} manifest: ${cause}${image}`,
    nextStep: change === undefined ? `declare an etcd ${minorText(data)} image` : update,
  };
  return { place, blocker, ...need };
}

/**
 * Finds an etcd image that can start on the existing data. It is needed if a node's manifest is lost or names an image that is too old.
 * The first choice is the image that a peer runs. The second choice is an image that is stored on this node.
 */
function fittingImageChange(place: PodContainer, data: Version, { places }: Comparison): LiveChange | undefined {
  const stored = (valueIn(place.node.etcd)?.data.images ?? [])
    .flatMap((name) => versionedImage(name) ?? [])
    .map((image) => ({ ...image, seenOn: place.node.node }));
  const found =
    newestOf(relatedImages(place, places).filter(({ version }) => minorsAhead(version, data) >= 0)) ??
    newestOf(stored.filter(({ version }) => minorsAhead(version, data) === 0));
  if (found === undefined) return undefined;
  const images = { live: [found.image], declared: [String(place.declared.image)] };
  return { ...subjectOf(place), setting: imageSetting, ...images, seenOn: found.seenOn, risk: "etcd would not start" };
}

/** Returns node -> why its installed etcd binary must not be started. Applies only if a service manager runs etcd. */
export function refuseOldBinaries({ observations, places }: Comparison): Readonly<Record<string, ChangeBlocker>> {
  if (places.some(({ family }) => family === "etcd")) return {};
  const blockers: Record<string, ChangeBlocker> = {};
  for (const observation of observations) {
    const { node } = observation;
    const server = observation.kind === "observed" ? valueIn(observation.etcd)?.tools.server : undefined;
    const installed = parseVersion(server ?? "");
    const why = installed && describeDowngrade(installed, etcdDataVersion(node, observations));
    if (why === undefined) continue;
    blockers[node] = {
      reason: "etcd-downgrade",
      where: node,
      message: `node ${node}: refusing to start or replace the etcd member: the installed ${why}`,
      nextStep: advice`install the cluster's etcd version on ${node}, then run ${quorate("up")}`,
      nextActions: [{ kind: "fix-node", node, problem: "tools" }],
    };
  }
  return blockers;
}
