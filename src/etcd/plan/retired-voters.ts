// A retired member votes and holds data until it is removed. While it does, it is assessed together with the declared members.

import { type ObservedView, observedViews } from "../assessment";
import { isSameId } from "../member-id";
import { answered, clusterHeldBy, type EtcdObservation } from "../observation";
import type { EtcdPlanInput } from "../planning";
import { retiredNodeOf, withRetiredMembers } from "../retired";

/** Returns the input with the retired members that are still part of the cluster added to `etcd.members` and `views`. */
export function withRetiredVoters(input: EtcdPlanInput): EtcdPlanInput {
  // A restore onto a retired node replaces its data, so that node takes part whatever it holds.
  const views = (input.retirement?.views ?? []).filter(
    (view) =>
      view.node === input.etcd.restore?.source.node ||
      (view.kind === "observed" && holdsOurCluster(input, view.etcd) && mayBeListed(input, view)),
  );
  if (views.length === 0) return input;
  const { etcd } = input;
  const members = Object.entries(withRetiredMembers(etcd).members).filter(
    ([node]) => Object.hasOwn(etcd.members, node) || views.some((view) => view.node === node),
  );
  return { ...input, etcd: { ...etcd, members: Object.fromEntries(members) }, views: [...input.views, ...views] };
}

/** Returns the id of the member that runs on a node, or whose data is stored there. */
export function memberHeldBy({ status, data }: EtcdObservation) {
  return answered(status)?.memberId ?? data.identity?.memberId;
}

/** A retired machine that comes back after a restore holds the old cluster, and must not be counted. */
function holdsOurCluster({ views, history }: EtcdPlanInput, etcd: EtcdObservation): boolean {
  const cluster = clusterHeldBy(etcd);
  if (cluster === undefined) return false;
  const declared = observedViews(views);
  const held = declared.flatMap((view) => clusterHeldBy(view.etcd) ?? []);
  if (held.length > 0) return held.some((id) => isSameId(id, cluster));
  // Every declared member is new, so the retired ones are the whole cluster.
  return declared.length === views.length && isSameId(history.lastClusterId ?? cluster, cluster);
}

function mayBeListed({ etcd: declaration, views }: EtcdPlanInput, { node, etcd }: ObservedView): boolean {
  const lists = observedViews(views)
    .filter((view) => isSameId(clusterHeldBy(view.etcd), clusterHeldBy(etcd)))
    .map((view) => answered(view.etcd.members))
    .filter((list) => list !== undefined);
  if (lists.length === 0) return true;
  return lists
    .flat()
    .some((entry) => isSameId(entry.id, memberHeldBy(etcd)) && retiredNodeOf(declaration, entry) === node);
}
