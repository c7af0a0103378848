// Detects running etcd members that cannot connect to each other, even while the cluster keeps its quorum.

import { quoteWord } from "../../core/quote";
import { hostOfUrl, includesHost, includesUrl, parseUrl } from "../../core/url";
import type { Cause } from "../cause";
import { authorityOther } from "../certificates/authority-other";
import { certificateExpired } from "../certificates/expired";
import { keyOther } from "../certificates/key-other";
import { portDropped } from "../host/port-dropped";
import type { NodeFacts } from "../node-facts";
import { etcdctlLine } from "./etcdctl";
import { etcdPortsOf, etcdUrlsOf, listedMembers, memberIdOf, memberOf, settingsFileOf } from "./member";
import { assignLinks, type BrokenLink, brokenLinks, tlsError } from "./peer-links";

export const etcdPeerUnreachable: Cause = {
  code: "etcd-peer-unreachable",
  explanation: {
    meaning:
      "Two running etcd members cannot connect to each other. The cluster may still have a quorum, but the next election or failure can cost it.",
    cause:
      "A firewall, security group or route blocks the peer port, a member is listed at an old address, or a peer certificate is rejected.",
    act: "Allow the peer port (2380 by default) between all members, in both directions. Check the peer URLs in `etcdctl member list`.",
    avoid: "Do not replace the member: a new one would have the same problem.",
  },
  find: (node, peers) => {
    const nodes = [node, ...peers];
    const links = brokenLinks(nodes).filter((link) => !hasOwnFinding(link, nodes));
    const own = assignLinks(links, suspicionOf).get(node);
    if (own === undefined) return [];
    const others = [...new Set(own.map(({ from, to }) => (from === node ? to : from).node))].sort().join(" and ");
    const evidence = own.map(({ from, to, error }) => `${from.node} to ${to.node}: ${error ?? "the peer is inactive"}`);
    return [
      {
        about: "etcd",
        // Both members run with their data, so a lost quorum needs the link repaired, not a restore.
        alsoAbout: ["quorum"],
        cause: `etcd on ${node.node} has no working peer link to ${others}, although the members are running`,
        evidence: evidence.sort().join("; "),
        nextStep: advise(node, own, others),
      },
    ];
  },
};

/** A broken certificate is reported with its file, and a firewall with its rule. */
function hasOwnFinding({ from, to, error = "" }: BrokenLink, nodes: readonly NodeFacts[]): boolean {
  const certificateCauses = [certificateExpired, authorityOther, keyOther];
  const candidates = error === "" || tlsError.test(error) ? [...certificateCauses, portDropped] : [portDropped];
  return [from, to].some((node) => {
    const peers = nodes.filter((other) => other !== node);
    return candidates.flatMap(({ find }) => find(node, peers)).some(({ about }) => about === "etcd");
  });
}

/** Suspects the node with the most broken links, then the node that cannot be reached, then the one without a leader. */
function suspicionOf(node: NodeFacts, links: readonly BrokenLink[]): number {
  const incoming = links.filter(({ to }) => to === node).length;
  const isLeaderless = node.clues.metrics?.values?.hasLeader === false;
  return links.length * 100 + incoming * 10 + Number(isLeaderless);
}

function advise(node: NodeFacts, links: readonly BrokenLink[], others: string): string {
  const caller = links.find(({ to }) => to === node)?.from;
  const listedUrls = listedMembers(caller ?? node)?.find(({ id }) => id === memberIdOf(node))?.peerUrls ?? [];
  const advertisedUrls = etcdUrlsOf(node, "peerUrls") ?? [];
  const listed = listedUrls.join(",");
  const advertised = advertisedUrls.join(",");
  const errors = links.map(({ error = "" }) => error);
  if (caller !== undefined && listed !== "" && hasMoved(node, listedUrls, advertisedUrls)) {
    const line = etcdctlLine(caller, [`member update ${memberIdOf(node)} --peer-urls=${quoteWord(advertised)}`]);
    const where = memberOf(caller)?.read.kind === "seen" ? `on ${caller.node}` : "once the cluster has a quorum";
    return `the cluster lists this member at ${listed}, but it is configured for ${advertised}; restore the old address, or update the member ${where}: \`${line}\``;
  }
  if (errors.some((error) => tlsError.test(error)))
    return `give ${node.node} a peer certificate that names ${listedUrls.map(hostOfUrl).join(", ") || "its peer address"} and is signed by the CA that ${others} trust, and check the peer TLS settings in ${settingsFileOf(node)}`;
  if (errors.some((error) => /lookup /.test(error)))
    return `make the host name in each peer URL resolve on ${node.node} and on ${others}; check DNS and /etc/hosts`;
  const ports = listed === "" ? etcdPortsOf(node).peer : listedUrls.flatMap((url) => parseUrl(url)?.port ?? []);
  const port = [...new Set(ports)].join(" and ");
  const allow = `allow TCP port ${port} from ${node.node} to ${others}, and back: check \`iptables -S\`, \`nft list ruleset\`, security groups and routes`;
  return errors.some((error) => /connection refused/.test(error))
    ? `check that listen-peer-urls in ${settingsFileOf(node)} includes ${listed || "the member's peer URL"}, and ${allow}`
    : allow;
}

/** Checks whether the member's own settings name another of the node's addresses than the member list does. */
function hasMoved(node: NodeFacts, listed: readonly string[], advertised: readonly string[]): boolean {
  const addresses = node.clues.network?.addresses ?? [];
  return advertised.some((url) => !includesUrl(listed, url) && includesHost(addresses, hostOfUrl(url)));
}
