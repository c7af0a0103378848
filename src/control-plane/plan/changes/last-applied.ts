// Records the image versions, flags and files that `up` last applied. Later plans compare them with the declaration and the live nodes.

import type { JsonObject } from "../../../core/json";
import { parseVersion, type Version } from "../../../core/version";
import { versionedImage } from "../../../nodes/image";
import { digestOf, imageSetting, type LastApplied } from "../../../nodes/live-change";
import { type NodeObservation, observedNode } from "../../../nodes/observation";
import { containersIn } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";
import { IgnoredParts } from "../scope/ignored-parts";
import { markAhead, recordFiles } from "./applied-files";
import { recordPod } from "./applied-pods";
import { flagRulesFor, flagValues } from "./flag-rules";
import { listPodContainers, mainContainer, type PodContainer } from "./live-pod";

/** Returns the last applied settings after a run. A pod whose manifest is in sync counts as applied. Other pods keep their old entry. */
export function recordApplied(
  previous: LastApplied | undefined,
  controlPlane: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): LastApplied | undefined {
  const places = listPodContainers({ controlPlane, observations });
  const ignored = new IgnoredParts(controlPlane);
  // An ignored pod is in sync only because its declaration holds the live values. `up` did not apply them.
  const applied = places.filter(({ drift, node, pod }) => drift === undefined && !ignored.overlapsPod(node.node, pod));
  const record: LastApplied = {};
  for (const [node, declaration] of Object.entries(controlPlane.nodes)) {
    const { staticPods, files } = declaration;
    if (files !== undefined)
      record[node] = recordFiles(previous?.[node], declaration, observedNode(observations, node), places);
    for (const [pod, declared] of Object.entries(staticPods)) {
      const isApplied = applied.some((place) => place.node.node === node && place.pod === pod);
      const earlier = previous?.[node]?.[pod];
      const settings = isApplied ? guardedSettingsOf(declared, pod) : earlier;
      const place = places.find((own) => own.node.node === node && own.pod === pod && own.drift === undefined);
      const digests = place && recordPod(place, earlier);
      if (settings ?? digests) record[node] = { ...record[node], [pod]: { ...settings, ...digests } };
    }
  }
  return Object.keys(record).length === 0 ? undefined : markAhead(record, previous, controlPlane);
}

export function appliedVersion(
  { node, pod, container }: PodContainer,
  applied: LastApplied | undefined,
): Version | undefined {
  return parseVersion(applied?.[node.node]?.[pod]?.[imageKey(container)] ?? "");
}

export function wasFlagApplied({ node, pod }: PodContainer, flag: string, applied: LastApplied | undefined): boolean {
  return applied?.[node.node]?.[pod]?.[flag] !== undefined;
}

export function wereValuesApplied(
  { node, pod }: PodContainer,
  flag: string,
  values: readonly string[],
  applied: LastApplied | undefined,
): boolean {
  return applied?.[node.node]?.[pod]?.[flag] === digestOf(values);
}

/** Returns the versions and flags that are not reverted without consent. */
export function guardedSettingsOf(pod: JsonObject, name: string): Record<string, string> {
  const settings: Record<string, string> = {};
  for (const container of containersIn(pod)) {
    const image = versionedImage(container.image);
    if (image !== undefined) settings[imageKey(String(container.name))] = image.version.join(".");
  }
  for (const { flag } of flagRulesFor(pod)) {
    const values = flagValues(mainContainer(pod, name) ?? {}, flag);
    if (values.length > 0) settings[flag] = digestOf(values);
  }
  return settings;
}

function imageKey(container: string): string {
  return `${imageSetting} ${container}`;
}
