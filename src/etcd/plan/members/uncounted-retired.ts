// Handles retired members that could not be queried but may still vote. A quorum that depends on such a vote cannot be confirmed.

import type { NextAction } from "../../../core/next-action";
import type { EtcdBlocker } from "../../etcd-plan";
import { answered } from "../../observation";
import type { Planning } from "../../planning";
import { retiredNodeOf } from "../../retired";
import { uncountedServers } from "../assess/timeouts";
import { findMembership } from "../assess/voters";
import type { Advice } from "../restore/recovery-advice";

interface UncountedRetired {
  readonly node: string;
  /** False if the node is declared without `access`, so it is never contacted. */
  readonly hasAccess: boolean;
  /** The action that would let the next observation count this member's vote. */
  readonly remedy: NextAction;
}

/** Returns the unreachable retired nodes, followed by the retired nodes that etcd still lists and that have no `access`. */
function findUncountedRetired({ input: { etcd, views, history, retirement } }: Planning): readonly UncountedRetired[] {
  const unreachable = (retirement?.views ?? [])
    .filter(({ kind }) => kind === "unreachable")
    .map(({ node }): UncountedRetired => ({ node, hasAccess: true, remedy: { kind: "bring-back", node } }));
  const withoutAccess = (findMembership(etcd, views, history).members ?? [])
    .flatMap(({ name = "", peerUrls }) => retiredNodeOf(etcd, { name, peerUrls }) ?? [])
    .filter((node) => etcd.retired?.[node]?.access === undefined)
    .sort()
    .map((node): UncountedRetired => ({ node, hasAccess: false, remedy: { kind: "investigate" } }));
  return [...unreachable, ...withoutAccess];
}

/** Returns the next step for a cluster in an unknown state, or undefined if no retired member can be the cause. */
export function adviseOnRetired(planning: Planning): Advice | undefined {
  const uncounted = findUncountedRetired(planning);
  if (uncounted.length === 0) return undefined;
  const unreachable = uncounted.filter(({ hasAccess }) => hasAccess);
  const withoutAccess = uncounted.filter(({ hasAccess }) => !hasAccess);
  const remedies = withoutAccess.map(({ node }) => `add \`access\` back to etcd.retired.${node}`);
  if (unreachable.length > 0) remedies.unshift(`make ${unreachable.map(({ node }) => node).join(" and ")} reachable`);
  return {
    text: `a retired member may still vote: ${remedies.join(", or ")}, or power off the machine`,
    actions: [...unreachable, ...withoutAccess.slice(0, 1)].map(({ remedy }) => remedy),
  };
}

/** For a cluster that appears to be forked, returns a blocker for each unreachable retired node in its member list. */
export function retiredForkBlockers(planning: Planning): readonly EtcdBlocker[] {
  const { etcd, views } = planning.input;
  const listed = uncountedServers(views).flatMap((view) => answered(view.etcd.members) ?? []);
  return findUncountedRetired(planning)
    .filter(({ node, hasAccess }) => hasAccess && listed.some((entry) => retiredNodeOf(etcd, entry) === node))
    .map(({ node, remedy }) => ({
      reason: "etcd-member-unknown",
      where: node,
      message: `retired node ${node} is unreachable, and the quorum may depend on its vote`,
      nextStep: `make ${node} reachable, or power it off`,
      nextActions: [remedy],
    }));
}
