// Keeps the planner from relying on a copy that has taken the place of a running member's files.

import type { EtcdNodeView } from "../../assessment";
import { type ClusterFacts, findForeignCluster } from "./foreign-cluster";

/** Marks each such copy as incomplete. If the serving cluster is the wrong one, the directories may have the real data, and stay as they are. */
export function discardStaleCopies(facts: ClusterFacts): readonly EtcdNodeView[] {
  const views = facts.views.map((view): EtcdNodeView => {
    if (view.kind !== "observed" || view.etcd.data.state !== "present" || !view.etcd.data.isDeletedUnderProcess)
      return view;
    const detail = "its files are not the ones that the running etcd writes to";
    return { ...view, etcd: { ...view.etcd, data: { ...view.etcd.data, state: "incomplete", detail } } };
  });
  const hasCopy = views.some((view, index) => view !== facts.views[index]);
  return hasCopy && findForeignCluster(facts) === undefined ? views : facts.views;
}
