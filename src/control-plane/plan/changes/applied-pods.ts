// Records the manifests that `up` last found as declared, as digests.

import { isJsonObject, type JsonObject, objectAt, sortKeys } from "../../../core/json";
import { digestOf, type LastApplied } from "../../../nodes/live-change";
import { canonicalPod } from "../../../nodes/plan/canonical-pod";
import { podEvidence } from "../../../nodes/plan/pod-health";
import { type Entry, goesBack, podSettings, withFormer } from "./former";
import { manifestPod, type PodContainer } from "./live-pod";

export function podDigest(pod: JsonObject): string {
  return digestOf([JSON.stringify(sortKeys(canonicalPod(pod)))]);
}

/** Returns the digests of a manifest that is in sync. If its pod fails, the way back to an earlier declaration is an edit too. */
export function recordPod({ node, pod, declaredPod }: PodContainer, earlier: Entry | undefined): Entry {
  const entry = { ...digestsOf(declaredPod), live: podDigest(manifestPod(node, pod) ?? {}) };
  return podEvidence(node, pod, declaredPod) === undefined ? withFormer(earlier, entry) : { ...entry, former: "" };
}

function digestsOf(pod: JsonObject): Entry {
  const declared = podDigest(pod);
  return { live: declared, declared, settings: podSettings(pod) };
}

/** Adds the digests that an earlier release did not record. `nodes` is the declaration in the state. */
export function withPodDigests(applied: LastApplied | undefined, nodes: JsonObject): LastApplied | undefined {
  let record = applied;
  for (const node of Object.keys(nodes))
    for (const [name, pod] of Object.entries(objectAt(nodes, node, "staticPods"))) {
      const entry = record?.[node]?.[name];
      if (entry?.live !== undefined || !isJsonObject(pod)) continue;
      const derived = { ...entry, ...digestsOf(pod), isDerived: "true" };
      record = { ...record, [node]: { ...record?.[node], [name]: derived } };
    }
  return record;
}

/** Leaves out the added digests that `nodes` still yields. Pulumi would show each of them as a change. */
export function withoutPodDigests(applied: LastApplied | undefined, nodes: JsonObject): LastApplied | undefined {
  const record: LastApplied = {};
  for (const [node, entries] of Object.entries(applied ?? {})) {
    const kept = Object.entries(entries).flatMap(([name, { isDerived, ...entry }]) => {
      const isImplied = isDerived && entry.declared === podDigest(objectAt(nodes, node, "staticPods", name));
      if (!isImplied) return [[name, entry] as const];
      const { live: _live, declared: _declared, settings: _settings, ...recorded } = entry;
      return Object.keys(recorded).length === 0 ? [] : [[name, recorded] as const];
    });
    if (kept.length > 0 || Object.keys(entries).length === 0) record[node] = Object.fromEntries(kept);
  }
  return Object.keys(record).length === 0 ? undefined : record;
}

/** Checks whether the declared Pod only takes recent changes back. */
export function isFormerPod(entry: Entry | undefined, declared: JsonObject): boolean {
  return entry?.former !== undefined && goesBack(entry, podDigest(declared), podSettings(declared));
}

/** Checks whether the node has the manifest that the last `up` left, and the declared Pod is no former one. */
export function isPodEdited(entry: Entry | undefined, live: JsonObject, declared: JsonObject): boolean {
  return entry?.live === podDigest(live) && !isFormerPod(entry, declared);
}
