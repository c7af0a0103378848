// Finds the etcd members that are on none of the nodes that the user has named.

import { observedViews } from "../../etcd/assessment";
import { answered } from "../../etcd/observation";
import { viewOf } from "../../etcd/plan/assess/views";
import { isListedAt } from "../../etcd/settings";
import type { NodeObservation } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";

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
