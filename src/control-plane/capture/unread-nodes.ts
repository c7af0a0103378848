// Decides from which nodes `quorate capture --update` adopts nothing at all.

import { type NodeObservation, valueIn } from "../../nodes/observation";

function lockOf(observation: NodeObservation | undefined) {
  return observation?.kind === "observed" ? valueIn(observation.host)?.lock : undefined;
}

/** Leaves out the nodes that may be in the middle of a change. kubeadm puts the old manifests back if a later one fails. */
// guard: adopt-from-locked-node
export function withoutLockedNodes(observations: readonly NodeObservation[]): readonly NodeObservation[] {
  return observations.filter(
    (own) => own.kind !== "observed" || (own.host.kind === "seen" && lockOf(own) === undefined),
  );
}

/** Returns why a node's manifests were not compared with the declaration. */
export function whyUnread(
  observations: readonly NodeObservation[],
  name: string,
): { readonly kind: "unobserved" | "locked"; readonly reason: string } {
  const observation = observations.find(({ node }) => node === name);
  const lock = lockOf(observation);
  if (lock !== undefined)
    return { kind: "locked", reason: `the node is locked: ${lock.holder} is running ${lock.step}` };
  const unobserved = (reason: string) => ({ kind: "unobserved", reason }) as const;
  if (observation === undefined) return unobserved("the node was not observed");
  if (observation.kind === "unreachable") return unobserved(`the node is unreachable: ${observation.message}`);
  const { manifests, host } = observation;
  if (manifests.kind === "unknown") return unobserved(`its manifests could not be read: ${manifests.reason}`);
  return unobserved(`its lock could not be read: ${host.kind === "unknown" ? host.reason : ""}`);
}
