// The parts of a node, and what each needs: a fault in one follows from a fault in another that it needs.

const needs: Readonly<Record<string, readonly string[]>> = {
  host: [],
  runtime: ["host"],
  kubelet: ["runtime"],
  etcd: ["kubelet"],
  // The cluster as a whole: no fault of one node explains its loss.
  quorum: [],
  "kube-apiserver": ["etcd"],
};

/** How many steps it is from a part to one that it needs: 0 for the same part; undefined where it does not need it. */
export function distanceTo(part: string, needed: string): number | undefined {
  if (part === needed) return 0;
  const distances = (needs[part] ?? ["kube-apiserver"]).flatMap((next) => distanceTo(next, needed) ?? []);
  return distances.length === 0 ? undefined : 1 + Math.min(...distances);
}

/** How much hangs on it: 0 for the host itself. */
export function depthOf(part: string): number {
  return distanceTo(part, "host") ?? 0;
}
