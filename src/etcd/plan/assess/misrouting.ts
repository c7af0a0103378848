// Detects responses that came from the wrong member. A declared address can be misrouted by a load balancer, a gateway, DNS, DNAT or two
// swapped addresses. Such a response says nothing about the node that was queried, and must not count as a second vote of the member that
// responded. It is therefore discarded before the assessment.

import { type EtcdNodeView, observedViews } from "../../assessment";
import type { EtcdDeclaration } from "../../declaration";
import { isSameId } from "../../member-id";
import { isSharedClientUrl } from "../../member-urls";
import { answered, type EtcdDataIdentity, type EtcdObservation, type EtcdStatus } from "../../observation";
import { type EtcdMemberSettings, isListedAt, resolveMembers } from "../../settings";

/** An endpoint that responded. */
interface Responder {
  readonly own: EtcdMemberSettings;
  readonly etcd: EtcdObservation;
  readonly status: EtcdStatus;
}

/** Replaces each misrouted response in the views with a failure. The failure names the member that really responded. */
export function discardMisroutedAnswers(
  etcd: EtcdDeclaration,
  views: readonly EtcdNodeView[],
): readonly EtcdNodeView[] {
  const settings = resolveMembers(etcd);
  const responders = observedViews(views).flatMap(({ node, etcd: seen }): readonly Responder[] => {
    const status = answered(seen.status);
    const own = settings.find((member) => member.node === node);
    return status === undefined || own === undefined ? [] : [{ own, etcd: seen, status }];
  });
  return views.map((view) => {
    const responder = responders.find(({ own }) => own.node === view.node);
    const route = responder && describeWrongRoute(responder, responders, settings, views);
    if (view.kind !== "observed" || responder === undefined || route === undefined) return view;
    const message = `${responder.own.clientUrl}, declared for ${view.node}, ${route}`;
    const failed = { kind: "failed", failure: "misrouted", message } as const;
    const answers = { status: failed, members: failed, alarms: failed, read: failed, keyCount: failed, hash: failed };
    return { ...view, etcd: { ...view.etcd, ...answers } };
  });
}

function describeWrongRoute(...given: Parameters<typeof describeOtherMember>): string | undefined {
  const other = describeOtherMember(...given);
  if (other !== undefined) return `responds as ${other}`;
  // This response came from the right member by chance. The next connection may carry a snapshot or a defragmentation to another.
  const [{ own, etcd }] = given;
  const isShared = isSharedClientUrl(own.clientUrl, answered(etcd.members) ?? []);
  return isShared ? "is advertised by several members, and may reach any of them" : undefined;
}

/** Describes the member that responded, or returns undefined if it is the node's own member. */
function describeOtherMember(
  responder: Responder,
  responders: readonly Responder[],
  settings: readonly EtcdMemberSettings[],
  views: readonly EtcdNodeView[],
): string | undefined {
  const { own, etcd, status } = responder;
  // The response matches the node's own data and process, so it is not misrouted, whatever else is wrong.
  if (etcd.service.hasProcess && hasDataOf(etcd, status)) return undefined;
  const reported = `member ${status.memberId} of cluster ${status.clusterId}`;
  const owner = ownerOf(status, responder, responders, settings);
  if (owner === own.node) return undefined;
  if (owner !== undefined) return `${reported}, which belongs to ${owner}`;
  const holder = observedViews(views).find((view) => view.node !== own.node && hasDataOf(view.etcd, status));
  if (holder !== undefined) return `${reported}, whose data is on ${holder.node}`;
  const { identity, state } = etcd.data;
  if (state === "present" && identity !== undefined && !hasDataOf(etcd, status))
    return `${reported}, but the data on ${own.node} belongs to member ${identity.memberId} of cluster ${identity.clusterId}`;
  const other = responders.find((peer) => peer.own.node !== own.node && isSameMember(peer.status, status));
  return other === undefined ? undefined : `${reported}, and so does the endpoint of ${other.own.node}`;
}

/** Looks up a member's peer URL in the member lists from its cluster. Returns the declared node that has this URL. */
function ownerOf(
  status: EtcdStatus,
  responder: Responder,
  responders: readonly Responder[],
  settings: readonly EtcdMemberSettings[],
): string | undefined {
  const peers = responders.filter((peer) => isSameId(peer.status.clusterId, status.clusterId));
  for (const { etcd } of [responder, ...peers]) {
    const entry = answered(etcd.members)?.find((member) => isSameId(member.id, status.memberId));
    const owner = settings.find((member) => isListedAt(entry?.peerUrls ?? [], member));
    if (owner !== undefined) return owner.node;
  }
  return undefined;
}

/** Checks whether the data on a node belongs to the member that responded. */
function hasDataOf(etcd: EtcdObservation, status: EtcdStatus): boolean {
  const { state, identity } = etcd.data;
  return state === "present" && identity !== undefined && isSameMember(identity, status);
}

function isSameMember(a: EtcdDataIdentity, b: EtcdDataIdentity): boolean {
  return isSameId(a.memberId, b.memberId) && isSameId(a.clusterId, b.clusterId);
}
