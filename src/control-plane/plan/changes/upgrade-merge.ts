// Merges the manifest from `kubeadm upgrade` with the declared manifest. kubeadm regenerates each manifest from its configuration,
// so it drops the settings that were added to the manifest directly.

import { type JsonObject, textAt } from "../../../core/json";
import type { PropertyChange } from "../../../core/property-diff";
import { compareVersions } from "../../../core/version";
import { versionedImage } from "../../../nodes/image";
import type { LastApplied } from "../../../nodes/live-change";
import { podChanges } from "../../../nodes/plan/drift";
import { repairPod } from "../differences/partial-repair";
import { valuesOf } from "../differences/setting";
import { kubeadmValues } from "./kubeadm-values";
import { appliedVersion } from "./last-applied";
import { mainContainer, manifestPod, type PodContainer } from "./live-pod";

/** What earlier releases of kubeadm wrote, and later ones leave out. Source: kubernetes cmd/kubeadm/app/phases/{controlplane,etcd}. */
const retiredByKubeadm = [
  ...["--insecure-port", "--port", "--address", "--flex-volume-plugin-dir"],
  ...["--experimental-initial-corrupt-check", "--experimental-watch-progress-notify-interval"],
  ...["etc-pki", "flexvolume-dir"],
];

/** Checks whether the live Pod has a newer version than the declared one. */
export function isUpgraded(live: JsonObject, declared: JsonObject, pod: string): boolean {
  const [own, wanted] = [live, declared].map((each) => versionedImage(mainContainer(each, pod)?.image));
  return own !== undefined && wanted !== undefined && compareVersions(own.version, wanted.version) > 0;
}

/** Checks for an upgrade since the last `up` that `capture --update` has merged into the declaration. */
export function isCapturedUpgrade(place: PodContainer, applied: LastApplied | undefined): boolean {
  const live = manifestPod(place.node, place.pod);
  const [before, own] = [appliedVersion(place, applied), versionedImage(place.declared.image)?.version];
  if (live === undefined || before === undefined || own === undefined || compareVersions(own, before) <= 0)
    return false;
  return podChanges(mergeUpgrade(live, place.declaredPod), place.declaredPod).length === 0;
}

/** Returns the live Pod with the site's settings that it has lost. The new version and whatever came with it stay. */
export function mergeUpgrade(live: JsonObject, declared: JsonObject): JsonObject {
  const changes = podChanges(live, declared);
  const hasFileForModes = changes.some(({ flag, desired }) => flag === "--authorization-config" && desired);
  const isDropped = (change: PropertyChange): boolean => {
    const { flag, observed, desired } = change;
    if (observed === undefined) return !retiredByKubeadm.includes(flag ?? textAt(desired, "name") ?? "");
    // The API server does not start with both.
    if (flag === "--authorization-mode" && hasFileForModes) return true;
    return flag !== undefined && desired !== undefined && kubeadmValues[flag] === valuesOf(change)[0];
  };
  const dropped = changes.filter(isDropped);
  // guard: upgrade-drops-site-settings
  if (dropped.length > 0) return repairPod(live, declared, dropped);
  return live;
}
