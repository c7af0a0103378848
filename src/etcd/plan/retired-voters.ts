// A retired member votes and holds data until it is removed. While it does, it is assessed together with the declared members.

import { type ObservedView, observedViews } from "../assessment";
import { isSameId } from "../member-id";
import { clusterHeldBy, type EtcdObservation } from "../observation";
import type { EtcdPlanInput } from "../planning";
import { retiredNodeOf, withRetiredMembers } from "../retired";
import { findMembership, memberHeldBy } from "./voters";

/** Returns the input with the retired members that are still part of the cluster added to `etcd.members` and `views`. */
export function withRetiredVoters(input: EtcdPlanInput): EtcdPlanInput {
  if (input.retirement === undefined) return input;
  const listed = stillListed(input, observedViews(input.retirement.views));
  // A restore onto a retired node replaces its data, so that node takes part whatever it holds.
  const views = input.retirement.views.filter(
    ({ node }) => listed.includes(node) || node === input.etcd.restore?.source.node,
  );
  if (views.length === 0) return input;
  const { etcd } = input;
  const members = Object.entries(withRetiredMembers(etcd).members).filter(
    ([node]) => Object.hasOwn(etcd.members, node) || views.some((view) => view.node === node),
  );
  return { ...input, etcd: { ...etcd, members: Object.fromEntries(members) }, views: [...input.views, ...views] };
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

/** Returns the retired nodes whose member is in the newest member list, or may be because no node has a list. */
function stillListed(input: EtcdPlanInput, retired: readonly ObservedView[]): readonly string[] {
  const ours = retired.filter((view) => holdsOurCluster(input, view.etcd));
  const { members } = findMembership(withRetiredMembers(input.etcd), [...input.views, ...ours], input.history);
  const isListed = ({ node, etcd }: ObservedView) =>
    members?.some(
      ({ id, name = "", peerUrls }) =>
        isSameId(id, memberHeldBy(etcd)) && retiredNodeOf(input.etcd, { name, peerUrls }) === node,
    ) ?? true;
  return ours.filter(isListed).map(({ node }) => node);
}
