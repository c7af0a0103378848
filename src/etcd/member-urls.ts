// Chooses the URLs to declare for a member from those that it advertises and listens on.

import { isIPv6 } from "node:net";
import { checkNames } from "../certificates/rules";
import { hostOfUrl, includesUrl, isLoopbackHost, isSameHost, isWildcardHost, mayServe, withHost } from "../core/url";
import { isMemberUrl } from "./declared-fields";
import type { EtcdMember } from "./observation";

interface KnownUrls {
  /** From the member list if the member is in it, and otherwise from --initial-advertise-peer-urls. */
  readonly peerUrls: readonly string[];
  /** The advertised client URLs. */
  readonly clientUrls: readonly string[];
  readonly listenClientUrls?: readonly string[] | undefined;
  /** The subject alternative names of the server certificate, such as DNS:cp-0 and IP:10.0.0.10. */
  readonly serverNames?: readonly string[] | undefined;
}

/** Returns the URL fields of a member's declaration, or undefined if it has no usable peer URL or client URL. */
export function pickMemberUrls(known: KnownUrls) {
  const peerUrls = [...new Set(known.peerUrls)].filter(isMemberUrl);
  const peerUrl = peerUrls.find(isRemote) ?? peerUrls[0];
  const clientUrl = pickClientUrl(known, peerUrls.map(hostOf));
  if (peerUrl === undefined || clientUrl === undefined) return undefined;
  const otherPeerUrls = peerUrls.filter((url) => url !== peerUrl);
  return { peerUrl, ...(otherPeerUrls.length > 0 && { otherPeerUrls }), clientUrl };
}

/** Returns the URL that is most likely to reach this member, and no other, from every node. */
function pickClientUrl(
  { clientUrls, listenClientUrls = [], serverNames }: KnownUrls,
  peerHosts: readonly string[],
): string | undefined {
  const atPeerHosts = listenClientUrls.flatMap((listener) =>
    peerHosts.map((host) => withHost(listener, host)).filter((url) => mayServe(listener, url)),
  );
  const isTls = (url: string) => url.startsWith("https:");
  const preferences: readonly ((url: string) => boolean)[] = [
    isRemote,
    (url) => !isTls(url) || serverNames === undefined || checkNames(serverNames, [hostOf(url)]) === undefined,
    (url) => listenClientUrls.some((listener) => mayServe(listener, url)),
    (url) => includesUrl(clientUrls, url),
    // Another host may be a load balancer.
    (url) => peerHosts.some((host) => isSameHost(host, hostOf(url))),
    isTls,
    // OpenSSL 1.0.2 cannot connect over IPv6.
    (url) => !isIPv6(hostOf(url)),
  ];
  let candidates = [...clientUrls, ...atPeerHosts, ...listenClientUrls].filter(isMemberUrl);
  for (const isPreferred of preferences) {
    if (candidates.some(isPreferred)) candidates = candidates.filter(isPreferred);
  }
  return candidates[0];
}

/**
 * Checks whether several members advertise the URL, which then belongs to a load balancer or a DNS name that may reach any of them.
 * Some sites let each member advertise the URLs of all, so a member's own name or peer address is never shared.
 */
export function isSharedClientUrl(url: string, members: readonly EtcdMember[]): boolean {
  const ownHosts = members.flatMap(({ name, peerUrls }) => [name, ...peerUrls.map(hostOf)]);
  if (!isRemote(url) || ownHosts.some((host) => isSameHost(host, hostOf(url)))) return false;
  return members.filter(({ clientUrls }) => includesUrl(clientUrls, url)).length > 1;
}

/** Checks whether the URL means the same machine on every node. */
function isRemote(url: string): boolean {
  return !isLoopbackHost(hostOf(url)) && !isWildcardHost(hostOf(url));
}

function hostOf(url: string): string {
  return hostOfUrl(url) ?? "";
}
