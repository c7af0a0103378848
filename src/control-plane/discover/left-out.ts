// Finds the etcd members that are on none of the nodes that the user has named.

import { advice, quorate } from "../../core/advice";
import { type Finding, fault } from "../../core/finding";
import { observedViews } from "../../etcd/assessment";
import { answered } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { isListedAt } from "../../etcd/settings";
import type { NodeObservation } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import { findInstallations } from "./installations";

/** Returns the peer URLs of those members. Without a quorum, they are read from the newest write-ahead log. */
export function findLeftOutMembers(
  { etcd }: ControlPlaneDeclaration,
  observations: readonly NodeObservation[],
): readonly (readonly string[])[] {
  const views = observedViews(observations.map(viewOf)).map((view) => view.etcd);
  const [newest] = views.toSorted((a, b) => (b.loggedIndex ?? 0) - (a.loggedIndex ?? 0));
  const listed = [...views.flatMap(({ members }) => answered(members) ?? []), ...(newest?.loggedMembers ?? [])];
  const declared = Object.values(etcd?.members ?? {});
  const others = listed.filter(
    ({ peerUrls, isLearner }) => isLearner !== true && !declared.some((member) => isListedAt(peerUrls, member)),
  );
  return [...new Map(others.map(({ peerUrls }) => [peerUrls.join(), peerUrls])).values()];
}

/** Returns the nodes that have etcd's manifest or unit, but no member in the declaration. */
export function unlistedNodes(seen: {
  readonly controlPlane: ControlPlaneDeclaration;
  readonly observations: readonly NodeObservation[];
}): readonly string[] {
  const { etcd } = seen.controlPlane;
  if (etcd === undefined) return [];
  const { installed } = findInstallations(seen.observations, etcd.runner);
  return installed.map(({ node }) => node).filter((node) => !(node in etcd.members));
}

export function notAMember(node: string): Finding {
  return fault("etcd-not-a-member", node, "etcd is installed, but this node is not a member of the cluster", {
    about: "etcd",
    nextStep: advice`if a restore is unfinished, run its command again; if the cluster has gone on without this node, stop its etcd and remove its data; to add it, declare its member and run ${quorate("up")}`,
  });
}
