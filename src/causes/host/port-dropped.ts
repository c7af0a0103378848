// Detects a firewall rule that blocks a control-plane port.

import { quoteWord } from "../../core/quote";
import { apiComponent } from "../../nodes/api/failures";
import type { Cause, CauseFinding } from "../cause";
import { etcdPortsOf } from "../etcd/member";
import type { NodeFacts } from "../node-facts";
import { rejectionsOf } from "../requests/rejections";

/** Returns the component that needs each port. Source: kubernetes.io/docs/reference/networking/ports-and-protocols. */
function portsOf(node: NodeFacts): Readonly<Record<number, string>> {
  const { client, peer } = etcdPortsOf(node);
  return {
    ...Object.fromEntries([...client, ...peer].map((port) => [port, "etcd"])),
    [Number(node.server("kube-apiserver")?.flag("secure-port")) || 6443]: "kube-apiserver",
    10250: "kubelet",
  };
}

export const portDropped: Cause = {
  code: "port-dropped",
  isOutsideFiles: true,
  explanation: {
    meaning: "The node's firewall drops packets to a port that other nodes must reach.",
    cause: "A rule was added by hand, or a firewall service restarted without the rules for Kubernetes.",
    act: "Allow the other nodes to reach the API server, etcd and the kubelet. Their default ports are 6443, 2379, 2380 and 10250.",
    avoid: "Do not flush all rules: kube-proxy and the pod network depend on theirs.",
  },
  find: (node, peers) => {
    // If every node is healthy, the firewall is not blocking anything important.
    if ([node, ...peers].every(({ isHealthy }) => isHealthy)) return [];
    const closed = findClosedByDefault(node, peers);
    if (closed !== undefined) return [closed];
    const unreached = unreachedPorts(node);
    const endpointPorts: Record<string, string> = Object.fromEntries(unreached.map((port) => [port, apiComponent]));
    return Object.entries<string>({ ...endpointPorts, ...portsOf(node) }).flatMap(([port, about]) => {
      const names = new RegExp(`dports? [^-]*\\b${port}\\b`);
      const [first] = (node.clues.network?.rules ?? []).filter(
        (rule) => names.test(rule) && (unreached.includes(port) || !isSelectiveDrop(rule)),
      );
      if (first === undefined || isAccept(first)) return [];
      const cause = `the firewall drops packets to port ${port}, which ${about === apiComponent ? "the control plane endpoint" : about} needs`;
      return [
        {
          about,
          cause,
          evidence: first,
          nextStep: adviseRemoval(first, port),
        },
      ];
    });
  },
};

function adviseRemoval(rule: string, port: string): string {
  const otherwise = "or add an earlier rule that allows the other nodes";
  if (!rule.startsWith("-A "))
    return `find the rule's table, chain and handle with \`nft -a list ruleset | grep -E ${quoteWord(`table|chain|${port}`)}\`, and delete it with nft delete rule; ${otherwise}`;
  const words = (rule.slice(3).match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? []).map((word) =>
    quoteWord(word.startsWith('"') ? word.slice(1, -1).replace(/\\(.)/g, "$1") : word),
  );
  const program = /icmp6|-[sd] \S*:/.test(rule) ? "ip6tables" : "iptables";
  return `delete that rule with \`${program} -D ${words.join(" ")}\`, and from the firewall's saved configuration; ${otherwise}`;
}

/** Detects a firewall that drops everything but a list of ports, if the port of a failing server is not on that list. */
function findClosedByDefault(node: NodeFacts, peers: readonly NodeFacts[]): CauseFinding | undefined {
  const hasPeers = peers.length > 0;
  const { defaultRules = [], rules = [] } = node.clues.network ?? {};
  const drop = defaultRules.find((rule) => !isAccept(rule));
  // Without peers, all traffic passes through the loopback interface.
  const isNarrow = (rule: string) =>
    /--(ct)?state [A-Z,]*(ESTABLISHED|RELATED)|-p (icmp|udp)/.test(rule) || (hasPeers && / -i lo /.test(rule));
  if (drop === undefined || !defaultRules.filter(isAccept).every(isNarrow)) return undefined;
  const accepted = rules.filter(isAccept).flatMap((rule) => /dports? (\S+)/.exec(rule)?.[1]?.split(",") ?? []);
  const isOpen = (port: number) =>
    accepted.some((range) => {
      const [low = 0, high = low] = range.split(":").map(Number);
      return !(port < low || port > high);
    });
  const ports = portsOf(node);
  const closed = Object.keys(ports)
    .map(Number)
    .filter((port) => !isOpen(port));
  const about = closed.map((port) => ports[port] ?? "").find((component) => !node.isWell(component));
  if (about === undefined) return undefined;
  const addresses = peers.flatMap(({ clues }) => clues.network?.addresses ?? []);
  const sources = [...new Set(addresses.filter((address) => /^(?!127\.)[\d.]+$/.test(address)))];
  const allowPeers =
    sources.length === 0
      ? ""
      : ` and \`iptables -I INPUT -s ${quoteWord(sources.join(","))} -p tcp -m multiport --dports ${closed.join(",")} -j ACCEPT\``;
  return {
    about,
    cause: `the firewall drops packets by default, and no rule allows ports ${closed.join(", ")}`,
    evidence: drop,
    nextStep: `allow loopback, replies, and those ports from the cluster's nodes: \`iptables -I INPUT -i lo -j ACCEPT && iptables -I INPUT -m conntrack --ctstate ESTABLISHED,RELATED -j ACCEPT\`${allowPeers}; then allow the workers and clients too, and save the rules`,
  };
}

/** Returns the ports that this node's API checks could not connect to. */
function unreachedPorts(node: NodeFacts): readonly string[] {
  return rejectionsOf(node).flatMap(({ response }) =>
    response?.outcome === "not-connected" && URL.canParse(response.server)
      ? [new URL(response.server).port || "443"]
      : [],
  );
}

const isAccept = (rule: string) => /accept/i.test(rule);

/** Checks whether a rule drops only some traffic. Such a rule may still let the other nodes through. */
function isSelectiveDrop(rule: string): boolean {
  return !isAccept(rule) && /(^| )(-s|-d|-i|!|--match-set|--ctstate|saddr|daddr|iifname|ct state)( |$)/.test(rule);
}
