// Decides which nodes are healthy enough to be captured.

import { isIP } from "node:net";
import type { DiscoveredControlPlane } from "../control-plane/converge/discover";
import type { BrokenNode } from "../control-plane/plan/capture";
import { noHistory } from "../control-plane/plan/etcd";
import { findFaults } from "../control-plane/plan/findings";
import { hostUnreachableError, inputError } from "../core/errors";
import type { Finding } from "../core/finding";
import { findingSentence } from "../core/finding-text";
import { hostOfUrl } from "../core/url";
import { startedEmptyNotes } from "../etcd/plan/unused-data";
import { viewOf } from "../etcd/plan/views";
import { type ObservedNode, observedNode } from "../nodes/observation";
import { isControlPlaneRole } from "../nodes/role";

/**
 * Splits the nodes into healthy and broken. Capturing a broken node would turn its fault into the desired state, so its declaration
 * is derived from the healthy nodes instead. The healthy nodes must be the majority.
 */
export function partitionByHealth({ controlPlane, observations }: DiscoveredControlPlane): {
  readonly healthy: readonly ObservedNode[];
  readonly broken: readonly BrokenNode[];
  readonly faults: readonly Finding[];
} {
  const faults = findFaults(controlPlane, observations).filter(({ severity }) => severity === "fault");
  const names = Object.keys(controlPlane.nodes);
  const bad = [...new Set(faults.map(({ where }) => where))];
  const healthy = names.filter((name) => !bad.includes(name)).flatMap((name) => observedNode(observations, name) ?? []);
  const areAllNodes = bad.every((name) => names.includes(name));
  const unreachable = observations.filter((observation) => observation.kind !== "observed");
  if (unreachable.length === names.length)
    throw hostUnreachableError("connect", "could not reach any of the nodes", {
      problems: unreachable.map(({ node, message }) => `${node}: ${message}`),
      hint: "test the connection with `ssh`, then pass the address and user that work",
    });
  const healthyNames = healthy.map(({ node }) => node);
  const controlPlaneCount = (nodes: readonly string[]) =>
    nodes.filter((node) => isControlPlaneRole(controlPlane.roles?.[node])).length;
  // Only control-plane nodes have the manifests that a broken control-plane node needs.
  const canDeriveBroken =
    areAllNodes && healthy.length > bad.length && controlPlaneCount(healthyNames) > controlPlaneCount(bad);
  if (bad.length > 0 && !canDeriveBroken) {
    const subject = bad.length === 1 ? `node ${bad[0]} is` : `nodes ${bad.join(", ")} are`;
    throw inputError(`${subject} not healthy; capturing now would make the faults part of the declaration`, {
      problems: faults.map(({ where, cause, evidence }) =>
        findingSentence({ where, cause, evidence: evidence || undefined }),
      ),
      hint: "repair the faults, then capture again; at most one node of three may be broken",
    });
  }
  const broken = bad.map((node) => {
    const address = hostOfUrl(controlPlane.etcd?.members[node]?.peerUrl ?? "") ?? "";
    return { node, observed: observedNode(observations, node), address: isIP(address) > 0 ? address : undefined };
  });
  return { healthy, broken, faults };
}

/** Warns of an etcd that is younger than the data next to it. The project is still written, because a restore needs one. */
export function earlierDataLines({ controlPlane: { etcd }, observations }: DiscoveredControlPlane): readonly string[] {
  if (etcd === undefined) return [];
  return startedEmptyNotes({ etcd, views: observations.map(viewOf), history: noHistory }).flatMap(
    ({ cause, nextStep }) => [
      `warning: ${cause}`,
      `  ${nextStep}`,
      "  the running cluster was not adopted; to keep it, set the consent that `quorate preview` prints",
    ],
  );
}
