// Models what a repair's observations leave out or reuse. As on a real node, a section is reused only while a check shows that it has not
// changed. Here that check compares the node's records in the world (the state of the simulated cluster), which are immutable.

import {
  requestFor,
  reuseSecondsMax,
  type SectionName,
  type SectionRequests,
  withReadings,
} from "../control-plane/sections";
import type { NodeObservation } from "../nodes/observation";
import type { World } from "./world";

/** The sections that describe only the node's own files. The others also depend on time or on other nodes, so they are always read. */
const reusableSections: readonly SectionName[] = [
  "manifests",
  "residue",
  "clues-certificates",
  "etcd-tool",
  "etcd-data",
  "etcd-definition",
  "etcd-certificates",
  "etcd-snapshots",
];

type Observe = (world: World, full: NodeObservation, requests: SectionRequests | undefined) => NodeObservation;

/** Returns a function that narrows a full observation to the requested sections. Use one function for one run. */
export function partialObservations(): Observe {
  const lastRead = new Map<string, { readonly files: unknown; readonly member: unknown; readonly atMs: number }>();
  return (world, full, requests) => {
    const { node } = full;
    if (full.kind === "unreachable") lastRead.delete(node);
    if (full.kind === "unreachable" || requests === undefined) return full;
    const now = { files: world.nodes[node], member: world.etcd?.nodes[node], atMs: world.timeMs };
    const last = lastRead.get(node);
    const reusedAtMs: Record<string, number> = {};
    if (
      last === undefined ||
      last.files !== now.files ||
      last.member !== now.member ||
      now.atMs - last.atMs > reuseSecondsMax * 1000
    )
      lastRead.set(node, now);
    else
      for (const section of reusableSections)
        if (requestFor(requests, section) === "if-changed") reusedAtMs[section] = last.atMs;
    return withReadings(full, requests, now.atMs, reusedAtMs);
  };
}
