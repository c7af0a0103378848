// Finds the names that a node's certificates must contain, and the node's peers. The peers' certificates serve as a reference.

import type { NamedPeer, NodeIdentity } from "../../../certificates/plan/missing";
import type { AddressChange } from "../../../certificates/renewal";
import { hostOfUrl, isSameHost } from "../../../core/url";
import { isEtcdPod } from "../../../nodes/etcd/pod";
import { objectName } from "../../../nodes/names";
import {
  containersOf,
  type NodeObservation,
  type ObservedNode,
  observedNode,
  valueIn,
} from "../../../nodes/observation";
import { containerFlag, controlPlaneComponents } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";

/** Returns the other nodes that have the same role and readable certificates. The role matters because a worker needs no CA key. */
export function peersOf(controlPlane: ControlPlaneDeclaration, name: string, observations: readonly NodeObservation[]) {
  const role = roleOf(controlPlane, name);
  if (role === "") return [];
  return observations.flatMap((other): readonly NamedPeer[] => {
    const certificates = other.kind === "observed" ? valueIn(other.certificates) : undefined;
    const identity = identityOf(controlPlane, other.node, observations);
    const isPeer = other.node !== name && certificates !== undefined && certificates.authorities.length > 0;
    return isPeer && identity !== undefined && roleOf(controlPlane, other.node) === role
      ? [{ node: other.node, certificates, identity }]
      : [];
  });
}

/** Lists the control-plane components that a node runs. Empty if none of them needs its own certificates. */
function roleOf({ nodes, etcd }: ControlPlaneDeclaration, name: string): string {
  const pods = Object.entries(nodes[name]?.staticPods ?? {}).flatMap(([pod, definition]) =>
    controlPlaneComponents.includes(pod) || isEtcdPod(definition) ? [pod] : [],
  );
  return [...pods.sort(), ...(etcd?.members[name] === undefined ? [] : ["member of etcd"])].join(", ");
}

/**
 * Checks whether a node's declared API server is not running. If the API server runs on a node where no CA was found, the node's
 * certificates are not lost. They are stored in another location.
 */
export function isApiServerStopped({ nodes }: ControlPlaneDeclaration, node: ObservedNode): boolean {
  const isMaster = nodes[node.node]?.staticPods["kube-apiserver"] !== undefined;
  return isMaster && containersOf(node, "kube-apiserver")?.[0]?.state !== "running";
}

/** Returns the name and address for a node's certificates, or undefined if no address is declared. */
export function identityOf(
  { nodes, etcd }: ControlPlaneDeclaration,
  name: string,
  observations: readonly NodeObservation[],
): NodeIdentity | undefined {
  const flags = Object.values(nodes[name]?.staticPods ?? {}).flatMap(
    (pod) => containerFlag(pod, "--advertise-address") ?? [],
  );
  const peerUrl = etcd?.members[name]?.peerUrl;
  const address = flags[0] ?? (peerUrl === undefined ? undefined : hostOfUrl(peerUrl));
  return address === undefined ? undefined : { name: kubeletNameOf(name, observations), address };
}

/**
 * Returns the node name that the kubelet reports, which may differ from the name in the declaration. There is one exception: if the
 * kubelet on any other node uses its declared name, this kubelet is expected to do the same, so the declared name is returned.
 */
function kubeletNameOf(name: string, observations: readonly NodeObservation[]): string {
  const seenName = (node: string) => valueIn(observedNode(observations, node)?.host)?.kubeletNodeName;
  const areDeclared = observations.some(({ node }) => node !== name && seenName(node) === node);
  const reported = objectName.safeParse(seenName(name));
  return areDeclared || !reported.success ? name : reported.data;
}

/** Returns the in-cluster names of the API server. Source: kubernetes cmd/kubeadm/app/util/pkiutil (GetAPIServerAltNames). */
export function serviceNamesOf({ nodes }: ControlPlaneDeclaration, name: string): readonly string[] {
  const pod = nodes[name]?.staticPods["kube-apiserver"];
  const ranges = (pod && containerFlag(pod, "--service-cluster-ip-range"))?.split(",") ?? [];
  // Use the first address of each IPv4 range. IPv6 ranges are skipped, because an IPv6 address can be written in many ways.
  const first = ranges.flatMap((range) => /^(\d+\.\d+\.\d+)\.0\/\d+$/.exec(range)?.[1] ?? []).map((net) => `${net}.1`);
  return pod === undefined ? [] : ["kubernetes.default.svc", ...first];
}

/** Returns the old and new address of a node that is declared as moved. */
export function moveOf({ etcd }: ControlPlaneDeclaration, name: string): AddressChange | undefined {
  const { peerUrl = "", formerPeerUrl } = etcd?.members[name] ?? {};
  if (formerPeerUrl === undefined) return undefined;
  const [from, to] = [hostOfUrl(formerPeerUrl), hostOfUrl(peerUrl)];
  return from === undefined || to === undefined || isSameHost(from, to) ? undefined : { from, to };
}
