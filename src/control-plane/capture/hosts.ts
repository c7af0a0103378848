// Finds the host names that the control plane uses. A hosts file or a certificate may lose any other name.

import { hostOfUrl } from "../../core/url";
import { apiResultsOf } from "../../nodes/api/failures";
import { hostNamesIn } from "../../nodes/files/selection";
import { type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import type { ControlPlaneDeclaration } from "../declaration";
import { settingsOn } from "../discover/files";
import { withLivePods } from "../doctor/live-plan";
import { identityOf, serviceNamesOf } from "../plan/certificates/names";
import type { KeyFacts } from "../plan/keys/sources";
import { valuesOf } from "./pods";

/** Returns the hosts in the node's flags, settings and kubeconfigs. */
function hostsUsedOn(node: ObservedNode): readonly string[] {
  const servers = valueIn(node.certificates)?.credentials?.kubeconfigs.flatMap(({ server }) => server ?? []) ?? [];
  // etcd ignores its first member list once it has data.
  const settings = settingsOn(node).map((text) => text.replace(/initial.cluster["']?[=: ]+\S+/gi, ""));
  return [...settings, ...servers].flatMap(hostNamesIn);
}

/** Checks whether the node still needs a name that its hosts file has lost. */
export function needsHostsEntry({ etcd }: ControlPlaneDeclaration, node: ObservedNode, name: string): boolean {
  const members = Object.values(etcd?.members ?? {}).map(({ peerUrl }) => hostOfUrl(peerUrl));
  const resolved = valueIn(node.clues?.network)?.names.find((other) => other.name === name)?.addresses ?? [];
  return name === "localhost" || ([...hostsUsedOn(node), ...members].includes(name) && resolved.length === 0);
}

/** Returns the hosts under which clients may reach a node's servers, or undefined if the settings of a node are unknown. */
export function hostsLeadingTo({ controlPlane, observations }: KeyFacts, name: string): readonly string[] | undefined {
  const isKnown = (node: ObservedNode | undefined): boolean =>
    node !== undefined && [node.manifests, node.files, node.certificates].every((part) => part?.kind !== "unknown");
  if (!Object.keys(controlPlane.nodes).every((node) => isKnown(observedNode(observations, node)))) return undefined;
  const live = withLivePods(controlPlane, observations);
  const { certificates, etcd } = controlPlane;
  const members = { ...etcd?.retired, ...etcd?.members };
  // kubespray lists every host in each certificate, and issues them again without a host that it has replaced.
  const ofPeers = Object.keys({ ...members, ...controlPlane.nodes })
    .filter((peer) => peer !== name)
    .flatMap((peer) => [peer, hostOfUrl(members[peer]?.peerUrl ?? ""), identityOf(live, peer, observations)?.address]);
  const used = observations
    .flatMap(({ node }) => observedNode(observations, node) ?? [])
    .flatMap(hostsUsedOn)
    .filter((host) => !ofPeers.includes(host));
  const node = observedNode(observations, name);
  return [
    ...used,
    ...Object.values(node === undefined ? {} : valuesOf(node)),
    ...["kubernetes", "kubernetes.default", ...serviceNamesOf(live, name)],
    ...(certificates?.names ?? []),
    ...(certificates?.nodeNames[name] ?? []),
  ];
}

export function whyEndpointIsUnchecked(node: ObservedNode): string | undefined {
  const api = valueIn(node.api);
  return api !== undefined && "skipped" in api ? `the endpoint cannot be checked: ${api.skipped}` : undefined;
}

/** Returns why the node's clients are not known to reach the control plane endpoint. A node without an API server is not checked. */
export function findEndpointProblem(node: ObservedNode): string | undefined {
  if (node.api?.kind === "unknown") return `the control plane endpoint could not be checked: ${node.api.reason}`;
  const responseTo = (name: string) => apiResultsOf(node)?.responses.find(({ check }) => check === name);
  // The endpoint is not asked if the node's own API server does not respond.
  const response = responseTo("endpoint") ?? responseTo("readyz");
  if (response === undefined || response.outcome === "answered") return undefined;
  return `a request to ${response.server} fails: ${response.message ?? response.outcome}`;
}
