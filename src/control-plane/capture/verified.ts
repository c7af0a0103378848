// Decides when `capture --update` removes the marks that `init` put on the nodes of a broken cluster.

import { mapValues } from "../../core/json";
import type { NodeObservation } from "../../nodes/observation";
import type { History } from "../plan/history";
import { planOnce } from "../plan/planner";
import type { DeclarationUpdate } from "./declaration";

/** Returns the marked nodes if the whole cluster works with the updated declaration, and none otherwise. */
export function findVerifiedNodes(
  { declaration, kept }: DeclarationUpdate,
  observations: readonly NodeObservation[],
  history: History,
): readonly string[] {
  const marked = Object.keys(declaration.nodes).filter((node) => declaration.nodes[node]?.unverified !== undefined);
  if (marked.length === 0 || kept.length > 0) return [];
  // The observations were not made for the files that this update adds.
  const nodes = mapValues(declaration.nodes, ({ files: _files, ...node }) => node);
  // The API checks may still be pending after a repair, and do not bear on the declaration.
  const seen = observations.map((node) => (node.kind === "observed" ? { ...node, api: undefined } : node));
  const { drifts, blockers, problems } = planOnce({
    controlPlane: { ...declaration, nodes },
    observations: seen,
    history,
  });
  // guard: verify-broken-cluster
  if (drifts.length + blockers.length + problems.length > 0) return [];
  return marked;
}
