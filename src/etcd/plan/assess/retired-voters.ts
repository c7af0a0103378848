// Includes retired members in the assessment until they are removed, because they still vote and have data.

import { type ObservedView, observedViews } from "../../assessment";
import { isSameId } from "../../member-id";
import { clusterHeldBy, type EtcdObservation } from "../../observation";
import type { EtcdPlanInput } from "../../planning";
import { retiredNodeOf, withRetiredMembers } from "../../retired";
import { findMembership, memberHeldBy } from "./voters";

/**
 * Returns a copy of the plan input that includes the retired members that are still in etcd's member list. These members are added to
 * `etcd.members` and `views`.
 */
export function withRetiredVoters(input: EtcdPlanInput): EtcdPlanInput {
  if (input.retirement === undefined) return input;
  const listed = stillListed(input, observedViews(input.retirement.views));
  // A restore onto a retired node replaces its data, so that node is included whatever data it has.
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

/** Checks whether the data belongs to the current cluster. A retired machine that returns after a restore must not be counted. */
function holdsOurCluster({ views, history }: EtcdPlanInput, etcd: EtcdObservation): boolean {
  const cluster = clusterHeldBy(etcd);
  if (cluster === undefined) return false;
  const declared = observedViews(views);
  const held = declared.flatMap((view) => clusterHeldBy(view.etcd) ?? []);
  if (held.length > 0) return held.some((id) => isSameId(id, cluster));
  // Every declared member is new, so the retired members are the entire cluster.
  return declared.length === views.length && isSameId(history.lastClusterId ?? cluster, cluster);
}

/** Returns the retired nodes whose member is in the newest member list. If no node has a list, the retired nodes count as members. */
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
