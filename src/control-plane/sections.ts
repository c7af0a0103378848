// Names the sections of an observation, such as the manifests or etcd's member list, and defines how a caller requests each of them.
// The names are the ones that the probe (the script that inspects a node) uses in its output.

import { knownFields } from "../core/known-fields";
import { type EtcdProbeSection, etcdProbeSections } from "../etcd/probe-sections";
import type { ObservedNode, SectionReadings } from "../nodes/observation";
import { type NodeSection, nodeSections } from "../nodes/probe-sections";

export type SectionName = NodeSection | `etcd-${EtcdProbeSection}`;

export const sectionNames: readonly SectionName[] = [
  ...nodeSections,
  ...etcdProbeSections.map((section) => `etcd-${section}` as const),
];

/** The votes: the sections from which quorum is judged. They are never reused. */
export const voteSections = ["etcd-status", "etcd-members", "etcd-alarms", "etcd-read"] as const;

/**
 * "read": read the section now. "if-changed": an earlier result may be reused if a check, made now, shows that it has not changed.
 * Reading the section instead is always correct.
 */
type Freshness = "read" | "if-changed";

/** How to get each section. A section that is not listed is read. Only the hash can be left out, because it reads etcd's whole store. */
export type SectionRequests = {
  readonly [Name in Exclude<SectionName, "etcd-hash" | (typeof voteSections)[number]>]?: Freshness;
} & { readonly "etcd-hash"?: "read" | "not-requested" };

/** Returns how a section was requested. */
export function requestFor(requests: SectionRequests | undefined, section: string): Freshness | "not-requested" {
  const byName: Readonly<Record<string, Freshness | "not-requested" | undefined>> | undefined = requests;
  return byName?.[section] ?? "read";
}

/**
 * Records in an observation how each section was obtained. `atMs` is when the observation started. `reusedAtMs` lists the reused
 * sections, with the time at which each was last read. Without `requests`, everything was read, and the observation is returned as it is.
 */
export function withReadings(
  observed: ObservedNode,
  requests: SectionRequests | undefined,
  atMs: number,
  reusedAtMs: Readonly<Record<string, number>> = {},
): ObservedNode {
  if (requests === undefined) return observed;
  const readings: SectionReadings = {};
  for (const section of sectionNames) {
    const readAtMs = reusedAtMs[section];
    if (requestFor(requests, section) === "not-requested") readings[section] = { state: "not-requested" };
    else if (readAtMs === undefined) readings[section] = { state: "read", readAtMs: atMs };
    else readings[section] = { state: "reused", readAtMs, checkedAtMs: atMs };
  }
  return { ...(requests["etcd-hash"] === "not-requested" ? withoutHash(observed) : observed), readings };
}

/** Marks the hash as not requested, so that its missing output does not count as a fault. */
function withoutHash(observed: ObservedNode): ObservedNode {
  if (observed.etcd?.kind !== "seen") return observed;
  const { unseen, timedOut, ...etcd } = observed.etcd.value;
  const others = (sections: readonly EtcdProbeSection[] = []) => {
    const left = sections.filter((section) => section !== "hash");
    return left.length === 0 ? undefined : left;
  };
  const faults = knownFields({ unseen: others(unseen), timedOut: others(timedOut) });
  const value = { ...etcd, hash: { kind: "not-requested" } as const, ...faults };
  return { ...observed, etcd: { kind: "seen", value } };
}
