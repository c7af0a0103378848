// Records the manifests that `up` last found as declared, as digests.

import { isJsonObject, type JsonObject, objectAt, sortKeys } from "../../../core/json";
import { digestOf, type LastApplied } from "../../../nodes/live-change";
import { canonicalPod } from "../../../nodes/plan/canonical-pod";
import { podEvidence } from "../../../nodes/plan/pod-health";
import { formerField } from "./applied-files";
import { manifestPod, type PodContainer } from "./live-pod";

type Entry = Readonly<Record<string, string>>;

export function podDigest(pod: JsonObject): string {
  return digestOf([JSON.stringify(sortKeys(canonicalPod(pod)))]);
}

/** Returns the digests of a manifest that is in sync. If its pod fails, the way back to an earlier declaration is an edit too. */
export function recordPod({ node, pod, declaredPod }: PodContainer, earlier: Entry | undefined): Entry {
  const declared = podDigest(declaredPod);
  const former = podEvidence(node, pod, declaredPod) === undefined ? formerField(earlier, declared) : { former: "" };
  return { live: podDigest(manifestPod(node, pod) ?? {}), declared, ...former };
}

/** Adds the digests that an earlier release did not record. `nodes` is the declaration in the state. */
export function withPodDigests(applied: LastApplied | undefined, nodes: JsonObject): LastApplied | undefined {
  let record = applied;
  for (const node of Object.keys(nodes))
    for (const [name, pod] of Object.entries(objectAt(nodes, node, "staticPods"))) {
      const entry = record?.[node]?.[name];
      if (entry?.live !== undefined || !isJsonObject(pod)) continue;
      const digest = podDigest(pod);
      record = { ...record, [node]: { ...record?.[node], [name]: { ...entry, live: digest, declared: digest } } };
    }
  return record;
}

/** Checks whether the node has the manifest that the last `up` left, and the declared Pod is none that was applied before. */
export function isPodEdited(entry: Entry | undefined, live: JsonObject, declared: JsonObject): boolean {
  return entry?.live === podDigest(live) && !entry.former?.includes(podDigest(declared));
}
