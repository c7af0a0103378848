// By what the certificates of a node name it, and the nodes whose certificates are to be like its own.

import type { NamedPeer, NodeIdentity } from "../../certificates/plan/missing";
import type { Move } from "../../certificates/renewal";
import { hostOfUrl } from "../../core/url";
import { objectName } from "../../nodes/declaration";
import { isEtcdPod } from "../../nodes/etcd-pod";
import { containersOf, type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { containerFlag, masterPods } from "../../nodes/pod";
import type { ControlPlaneDeclaration } from "../declaration";

/** The other nodes that are set up for the same, and show their certificates: a worker needs no key of an authority. */
export function peersOf(controlPlane: ControlPlaneDeclaration, name: string, observations: readonly NodeObservation[]) {
  const role = roleOf(controlPlane, name);
  if (role === "") return [];
  return observations.flatMap((one): readonly NamedPeer[] => {
    const certificates = one.kind === "observed" ? valueIn(one.certificates) : undefined;
    const identity = identityOf(controlPlane, one.node, observations);
    const isPeer = one.node !== name && certificates !== undefined && certificates.authorities.length > 0;
    return isPeer && identity !== undefined && roleOf(controlPlane, one.node) === role
      ? [{ node: one.node, certificates, identity }]
      : [];
  });
}

/** What of a control plane a node runs; empty: nothing that needs certificates of its own. */
function roleOf({ nodes, etcd }: ControlPlaneDeclaration, name: string): string {
  const pods = Object.entries(nodes[name]?.staticPods ?? {}).flatMap(([pod, definition]) =>
    masterPods.includes(pod) || isEtcdPod(definition) ? [pod] : [],
  );
  return [...pods.sort(), ...(etcd?.members[name] === undefined ? [] : ["member of etcd"])].join(", ");
}

/** Is no API server seen to run on a node that is declared to have one? Whoever has one that runs keeps its certificates elsewhere. */
export function isIdleMaster({ nodes }: ControlPlaneDeclaration, node: ObservedNode): boolean {
  const isMaster = nodes[node.node]?.staticPods["kube-apiserver"] !== undefined;
  return isMaster && containersOf(node, "kube-apiserver")?.[0]?.state !== "running";
}

/** By what the certificates of a node name it; undefined where no address is declared for it. */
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

/** The declared name where the other nodes go by theirs. A stack may call its nodes otherwise than their kubelets do. */
function kubeletNameOf(name: string, observations: readonly NodeObservation[]): string {
  const seenName = (node: string) => valueIn(observedNode(observations, node)?.host)?.kubeletNodeName;
  const areDeclared = observations.some(({ node }) => node !== name && seenName(node) === node);
  const told = objectName.safeParse(seenName(name));
  return areDeclared || !told.success ? name : told.data;
}

/** What every pod calls the API server. Source: kubernetes cmd/kubeadm/app/util/pkiutil (GetAPIServerAltNames). */
export function serviceNamesOf({ nodes }: ControlPlaneDeclaration, name: string): readonly string[] {
  const pod = nodes[name]?.staticPods["kube-apiserver"];
  const ranges = (pod && containerFlag(pod, "--service-cluster-ip-range"))?.split(",") ?? [];
  // The first address of a range of IPv4; others are spelt in many ways.
  const first = ranges.flatMap((range) => /^(\d+\.\d+\.\d+)\.0\/\d+$/.exec(range)?.[1] ?? []).map((net) => `${net}.1`);
  return pod === undefined ? [] : ["kubernetes.default.svc", ...first];
}

/** What is declared of a machine that has another address than before. */
export function moveOf({ etcd }: ControlPlaneDeclaration, name: string): Move | undefined {
  const { peerUrl = "", formerPeerUrl } = etcd?.members[name] ?? {};
  if (formerPeerUrl === undefined) return undefined;
  const [from, to] = [hostOfUrl(formerPeerUrl), hostOfUrl(peerUrl)];
  return from === undefined || to === undefined || from === to ? undefined : { from, to };
}
