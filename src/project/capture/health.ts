// Decides which nodes are healthy enough to be captured.

import { isIP } from "node:net";
import { type Captured, captureNodes } from "../../control-plane/capture/pods";
import type { DiscoveredControlPlane } from "../../control-plane/converge/discover";
import { findLeftOutMembers } from "../../control-plane/discover/left-out";
import { captureAsFound } from "../../control-plane/discover/manifests";
import { findFaults } from "../../control-plane/doctor/findings";
import { refuseWithheldParts } from "../../control-plane/plan/gate/sudo-log";
import { noHistory } from "../../control-plane/plan/propose/etcd";
import { advice, quorate } from "../../core/advice";
import { hostUnreachableError, inputError } from "../../core/errors";
import type { Finding } from "../../core/finding";
import { findingSentence } from "../../core/finding-text";
import { isInconclusiveCode } from "../../core/inconclusive-codes";
import { mapValues } from "../../core/json";
import { printable } from "../../core/printable";
import { hostOfUrl } from "../../core/url";
import { startedEmptyNotes } from "../../etcd/plan/assess/unused-data";
import { viewOf } from "../../etcd/plan/assess/views";
import { observedNode } from "../../nodes/observation";
import { isControlPlaneRole } from "../../nodes/role";

/**
 * What to do if the healthy nodes are not the majority, and so cannot stand in for the broken ones. `adopt` declares each node as it
 * is found. `restore` does that after any fault, because a restore needs a declaration whatever the nodes' state.
 */
export type BrokenClusterMode = "refuse" | "adopt" | "restore";

export interface CapturedHealth {
  readonly captured: Captured;
  /** The nodes whose files may be declared. */
  readonly healthy: readonly string[];
  /** Node -> the comment to write above it. */
  readonly marks: Readonly<Record<string, string>>;
  /** Node -> why its declaration is not known to work. Empty unless the cluster is broken. */
  readonly unverified: Readonly<Record<string, string>>;
  readonly notes: readonly string[];
}

/** Captures the Pods. A broken node would turn its fault into the desired state, so it gets the Pods of the healthy majority. */
export function captureByHealth(seen: DiscoveredControlPlane, mode: BrokenClusterMode = "refuse"): CapturedHealth {
  const { controlPlane, observations } = seen;
  refuseWithheldParts(observations);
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
  if (bad.length > 0 && (!canDeriveBroken || mode === "restore")) {
    // A slow or starting cluster gives a verified declaration a moment later.
    const isBroken = faults.some(({ code }) => !isInconclusiveCode(code));
    if (mode === "restore" || (mode === "adopt" && isBroken)) return captureBroken(seen, faults);
    const subject = bad.length === 1 ? `node ${bad[0]} is` : `nodes ${bad.join(", ")} are`;
    throw inputError(`${subject} not healthy; capturing now would make the faults part of the declaration`, {
      problems: faults.map(({ where, cause, evidence }) =>
        findingSentence({ where, cause, evidence: evidence || undefined }),
      ),
      hint: isBroken
        ? advice`repair the faults, then capture again; ${quorate("init", "DIR")} adopts a broken cluster into a new project`
        : "run the command again in a minute",
    });
  }
  const broken = bad.map((node) => {
    const address = hostOfUrl(controlPlane.etcd?.members[node]?.peerUrl ?? "") ?? "";
    return { node, observed: observedNode(observations, node), address: isIP(address) > 0 ? address : undefined };
  });
  const markOf = (node: string) =>
    `Broken at capture time (${causesOn(node, faults).join("; ")}). Derived from the healthy nodes: review it.`;
  return {
    captured: captureNodes(healthy, broken, controlPlane.roles),
    healthy: healthyNames,
    marks: Object.fromEntries(bad.map((node) => [node, markOf(node)])),
    unverified: {},
    notes: bad.map(
      (node) => `${node} is broken, so its declaration was derived from the healthy nodes; review it before you run up`,
    ),
  };
}

/** Trusts no node. One without a fault may have been set up again, with other keys and an empty etcd. */
function captureBroken({ controlPlane, observations }: DiscoveredControlPlane, faults: readonly Finding[]) {
  const { lost, ...captured } = captureAsFound(controlPlane, observations);
  const unverified = mapValues(controlPlane.nodes, (_, node) => {
    const [cause = "the other nodes are broken"] = causesOn(node, faults);
    const copies = lost.filter((pod) => pod.node === node).map(({ pod, from }) => `${pod} was copied from ${from}`);
    return printable([cause.replace(/\s+/g, " "), ...copies].join("; "));
  });
  const notes = [
    "not verified, because the cluster is broken: each node's manifests and etcd settings are declared as they were found",
    ...Object.entries(unverified).map(([node, reason]) => `  ${node}: ${reason}`),
    "not declared: the cluster's identity, and the nodes' other files",
  ];
  return { captured, healthy: [], marks: {}, unverified, notes };
}

/** A restore would start a second cluster next to members that the declaration lacks. */
export function refuseLeftOutMembers({ controlPlane, observations }: DiscoveredControlPlane): void {
  const others = controlPlane.etcd === undefined ? [] : findLeftOutMembers(controlPlane, observations);
  // guard: adopt-with-nodes-left-out
  if (others.length > 0)
    throw inputError("etcd has members that are on none of these nodes, and may still be running", {
      problems: others.map((urls) => `a member at ${urls.join(", ")}`),
      hint: "add their nodes with -n, even if they are down",
    });
}

function causesOn(node: string, faults: readonly Finding[]): readonly string[] {
  return faults.filter(({ where }) => where === node).map(({ cause }) => cause);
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
