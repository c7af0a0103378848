// Compares the peer URLs in etcd's member list with the declared ones, for members that may have several.

import { hostOfUrl, includesUrl, isSameHost, withHost } from "../../../core/url";
import type { EtcdDeclaration } from "../../declaration";
import { peerUrlsOf } from "../../membership";
import { type EtcdMemberSettings, isListedAt } from "../../settings";

/** Returns the URLs at which the member should be listed. If `otherPeerUrls` is not declared, it keeps its other listed URLs. */
export function wantedPeerUrls(member: EtcdMemberSettings, listed: readonly string[]): readonly string[] {
  if (member.otherPeerUrls !== undefined || !isListedAt(listed, member)) return peerUrlsOf(member);
  const formerHost = includesUrl(listed, member.peerUrl) ? undefined : hostOfUrl(member.formerPeerUrl ?? "");
  const others = listed
    .filter((url) => !isListedAt([url], member))
    .map((url) => (isSameHost(hostOfUrl(url), formerHost) ? withHost(url, hostOfUrl(member.peerUrl) ?? "") : url));
  return [member.peerUrl, ...others];
}

/** Returns the one URL that stands for a listed member: its declared URL, or else its first. Empty if it has no URL. */
export function mainPeerUrl({ members, retired }: EtcdDeclaration, listed: readonly string[]): readonly string[] {
  if (listed.length < 2) return listed;
  const declared = Object.values({ ...members, ...retired });
  const known = listed.filter((url) => declared.some((member) => isListedAt([url], member)));
  return [...known, ...listed].slice(0, 1);
}
