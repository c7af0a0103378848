// Recognizes a control plane whose etcd runs on other hosts, from the API servers' --etcd-servers.

import { advice, quorate } from "../../core/advice";
import { type Finding, note } from "../../core/finding";
import { quoteWord } from "../../core/quote";
import { hostOfUrl, isLoopbackHost, isSameHost, withBrackets } from "../../core/url";
import { isEtcdPod } from "../../nodes/etcd/pod";
import { type NodeObservation, observedNode, valueIn } from "../../nodes/observation";
import { containerFlag } from "../../nodes/pod";
import { manifestPods, valuesOf } from "../capture/pods";
import type { ControlPlaneDeclaration } from "../declaration";

type Nodes = Pick<ControlPlaneDeclaration, "nodes">;

export const etcdHostsMissingKind = "etcd-hosts-missing";

/** Returns the hosts in --etcd-servers. The list is empty if a node with an API server shows any sign of a member of its own. */
export function externalEtcdHosts(known: Nodes, observations: readonly NodeObservation[]): readonly string[] {
  const all = new Set<string>();
  for (const [name, { staticPods }] of Object.entries(known.nodes)) {
    const node = observedNode(observations, name);
    const pods = node === undefined ? Object.values(staticPods) : manifestPods(node);
    const urls = pods.flatMap((pod) => containerFlag(pod, "--etcd-servers")?.split(",") ?? []);
    const hosts = urls.map(hostOfUrl).filter((host) => host !== undefined);
    if (hosts.length === 0) continue;
    const hasMember =
      [...pods, ...Object.values(staticPods)].some(isEtcdPod) || valueIn(node?.etcdData)?.state === "present";
    if (hasMember || hosts.some((host) => isLoopbackHost(host) || isNodeAt(host, name, known, observations))) return [];
    for (const host of hosts) all.add(host);
  }
  return [...all];
}

/** Checks whether a host is one of a node's known names and addresses. */
export function isNodeAt(
  host: string,
  name: string,
  { nodes }: Nodes,
  observations: readonly NodeObservation[],
): boolean {
  const { access, staticPods = {} } = nodes[name] ?? {};
  const observation = observations.find(({ node }) => node === name);
  const declared = Object.values(staticPods).map((pod) => containerFlag(pod, "--advertise-address"));
  const observed =
    observation?.kind === "observed"
      ? [
          valueIn(observation.host)?.hostName,
          valuesOf(observation).address,
          ...(valueIn(observation.clues?.network)?.addresses ?? []),
        ]
      : [observation?.address];
  return [name, access?.kind === "ssh" ? access.host : undefined, ...declared, ...observed].some((own) =>
    isSameHost(own, host),
  );
}

/** Names the external etcd hosts that are not among the nodes. Call this only if etcd is neither declared nor discovered. */
export function findMissingEtcdHosts(known: Nodes, observations: readonly NodeObservation[]): Finding | undefined {
  const missing = externalEtcdHosts(known, observations).filter(
    (host) => !Object.keys(known.nodes).some((name) => isNodeAt(host, name, known, observations)),
  );
  if (missing.length === 0) return undefined;
  const options = missing.map((host) => `--node NAME=${quoteWord(withBrackets(host))}`).join(" ");
  return note(
    etcdHostsMissingKind,
    "etcd",
    `the API server uses an external etcd, and the nodes do not include ${missing.join(", ")}`,
    {
      nextStep: advice`add every etcd host to ${quorate("doctor")}, \`init\` or \`capture --force\`: ${options}`,
    },
  );
}
