// Detects a server that is configured with an address that the node does not have, usually after an address change.

import { isIP } from "node:net";
import { type Advice, advice, inProject, quorate } from "../../core/advice";
import { quoteWord } from "../../core/quote";
import { hostOfUrl, includesHost, isLoopbackHost, isWildcardHost, withoutBrackets } from "../../core/url";
import { blamesIn } from "../blame";
import type { Cause, CauseFinding } from "../cause";
import { depthOf } from "../dependencies";
import { firstMatch, listNames, matchServerErrors } from "../log-search";
import type { NodeFacts, ServerFacts } from "../node-facts";

/** The flags with the address by which the cluster knows the node. */
const identityFlags = ["initial-advertise-peer-urls", "advertise-address"];

const addressFlags = [
  "listen-client-urls",
  "listen-peer-urls",
  "advertise-client-urls",
  ...identityFlags,
  "bind-address",
];

export const addressMissing: Cause = {
  code: "address-missing",
  blocksStart: { shownBy: "log", error: /cannot assign requested address/ },
  explanation: {
    meaning: "A manifest or systemd unit uses an address that the node does not have.",
    cause: "The node's address changed, or a manifest was copied from another node.",
    act: "The quickest fix is to give the node its old address back. Otherwise, run `quorate readdress NODE=ADDRESS` and `quorate up`, which update its certificates, its manifests and its etcd member.",
    avoid: "Do not change the address only in the etcd manifest: the other members still use the old address.",
  },
  find: (node, peers) => {
    const own = node.clues.network?.addresses ?? [];
    if (own.length === 0) return [];
    const errors = matchServerErrors(
      node,
      /listen tcp \[?([0-9a-fA-F.:]+?)\]?:\d+: bind: cannot assign requested address/,
    );
    const reported = new Set(errors.map(({ server }) => server.name));
    const found: readonly AddressUse[] = [
      ...errors.map(({ server, match, line }) => ({ server, address: match[1] ?? "", line })),
      ...node.servers.flatMap((server) => {
        const [missing] = addressesOf(server).filter((address) => !includesHost(own, address));
        return server.isWell || reported.has(server.name) || missing === undefined
          ? []
          : [{ server, address: missing }];
      }),
    ];
    const addresses = [...new Set(found.map(({ address }) => address))];
    const servers = addresses.map((address) =>
      describe(
        node,
        peers,
        address,
        found.filter((use) => use.address === address),
      ),
    );
    // If the node's address has changed, the finding for the servers covers the kubelet too.
    return servers.length > 0 ? servers : findNodeIp(node, own);
  },
};

/** Finds a kubelet that cannot report its address. Source: kubernetes pkg/kubelet/nodestatus/setters.go. */
function findNodeIp(node: NodeFacts, own: readonly string[]): readonly CauseFinding[] {
  const found = firstMatch(node.recentErrors("kubelet"), /node IP: [\\"]*([\da-f.:]+)[\\"]* not found in the host/);
  const address = found?.match[1];
  if (address === undefined || includesHost(own, address)) return [];
  return [
    {
      about: "kubelet",
      cause: `the kubelet's --node-ip is ${address}, which this node does not have`,
      evidence: found?.line,
      nextStep: `assign ${address} to the node again; or correct --node-ip in /var/lib/kubelet/kubeadm-flags.env or /etc/default/kubelet, and run \`systemctl restart kubelet\``,
    },
  ];
}

interface AddressUse {
  readonly server: ServerFacts;
  readonly address: string;
  readonly line?: string;
}

function describe(
  node: NodeFacts,
  peers: readonly NodeFacts[],
  address: string,
  uses: readonly AddressUse[],
): CauseFinding {
  const servers = uses.map(({ server }) => server).sort((a, b) => depthOf(a.name) - depthOf(b.name));
  const files = servers.map(({ fileName }) => fileName).join(" and ");
  const own = (node.clues.network?.addresses ?? []).filter((candidate) => !/^(127\.|::1$|fe80)/.test(candidate));
  return {
    about: servers[0]?.name ?? "host",
    cause: `${listNames(servers)} ${servers.length > 1 ? "are" : "is"} configured to use ${address}, which this node does not have (it has ${own.slice(0, 4).join(", ")})`,
    blames: blamesIn(uses[0]?.line ?? ""),
    evidence: uses[0]?.line,
    nextStep: hasMoved(node, peers, address)
      ? moveAdvice(node.node, address, own)
      : `fix the address in ${files} if it was copied from another node; otherwise, ${assignAdvice(address, own)}`,
  };
}

/** After a move, no server is configured with an address that the node has. A typo or a copied manifest leaves some that are. */
function hasMoved({ servers, clues }: NodeFacts, peers: readonly NodeFacts[], address: string): boolean {
  const configured = servers.flatMap(addressesOf).filter((candidate) => !isLoopbackHost(candidate));
  const isOfPeer = peers.some((peer) => includesHost(peer.clues.network?.addresses, address));
  const isAdvertised = servers.some((server) => includesHost(addressesIn(server, identityFlags), address));
  return (
    isAdvertised && !isOfPeer && !configured.some((candidate) => includesHost(clues.network?.addresses, candidate))
  );
}

function moveAdvice(node: string, old: string, own: readonly string[]): Advice {
  // A node also has the addresses of its bridges and tunnels. The one that is nearest to the old address is the likeliest.
  const sharedLength = (address: string) => [...old].findIndex((character, index) => address[index] !== character);
  const candidates = own
    .filter((address) => isIP(address) === isIP(old))
    .sort((a, b) => sharedLength(b) - sharedLength(a));
  const [address = "ADDRESS"] = candidates;
  const init = inProject("", advice`${quorate("init")}, `);
  return advice`if ${address} is the node's new address, run ${init}${quorate("readdress", `${node}=${address}`)}, then ${quorate("up")}; or, ${assignAdvice(old, candidates)}`;
}

function assignAdvice(address: string, own: readonly string[]): string {
  return `if no other machine has it, assign ${address} to the node again${assignment(address, own)}`;
}

function addressesOf(server: ServerFacts): readonly string[] {
  return addressesIn(server, addressFlags);
}

function addressesIn(server: ServerFacts, flags: readonly string[]): readonly string[] {
  const texts = flags.flatMap((flag) => server.flag(flag)?.split(",") ?? []);
  return texts
    .map((text) => hostOfUrl(text) ?? withoutBrackets(text))
    .filter((address) => isIP(address) > 0 && !isWildcardHost(address));
}

/** Returns the command that adds the address to the interface of the node's first address. */
function assignment(address: string, [current]: readonly string[]): string {
  if (current === undefined) return "";
  const device = `"$(ip -o address show to ${quoteWord(current)} | awk '{ print $2; exit }')"`;
  return ` with \`ip address add ${quoteWord(address)} dev ${device}\`, and in its network configuration`;
}
