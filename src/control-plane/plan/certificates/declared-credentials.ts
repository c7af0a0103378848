// Looks up a node's declared key material, certificates and kubeconfigs.

import { idsOf } from "../../../certificates/key-material";
import type { CertificatesObservation, RecordedCas } from "../../../certificates/observation";
import type { IssuedFacts } from "../../../certificates/plan/issued";
import { type JsonObject, mapValues } from "../../../core/json";
import { joinHostPort } from "../../../core/url";
import type { NodeDeclaration } from "../../../nodes/declaration";
import type { FileDeclaration } from "../../../nodes/files/declaration";
import { containerFlag, hostPathOf } from "../../../nodes/pod";
import type { ControlPlaneDeclaration } from "../../declaration";

export type KeyEntry = Extract<FileDeclaration, { kind: "key" }>;

export function filesOfKind<Kind extends "key" | "issued">(
  { nodes }: ControlPlaneDeclaration,
  name: string,
  kind: Kind,
) {
  return Object.entries(nodes[name]?.files ?? {}).filter(
    (entry): entry is [string, Extract<FileDeclaration, { kind: Kind }>] => entry[1].kind === kind,
  );
}

/** Returns the cluster's CAs: as the last `up` recorded them, or else as they were captured. */
export function knownCas(controlPlane: ControlPlaneDeclaration, recorded: RecordedCas | undefined): RecordedCas {
  const captured: RecordedCas = {};
  for (const name of Object.keys(controlPlane.nodes)) {
    for (const [path, entry] of filesOfKind(controlPlane, name, "key")) {
      if (entry.contains === "certificate") captured[path] = [...new Set([...(captured[path] ?? []), ...idsOf(entry)])];
    }
  }
  return { ...captured, ...recorded };
}

export function issuedFactsOf(
  controlPlane: ControlPlaneDeclaration,
  name: string,
  seen: CertificatesObservation,
): IssuedFacts {
  const serverOf = (node: string) => apiServerUrl(controlPlane.nodes[node]?.staticPods["kube-apiserver"]);
  return {
    entries: Object.fromEntries(filesOfKind(controlPlane, name, "issued")),
    seen,
    ownServer: serverOf(name),
    servers: Object.keys(controlPlane.nodes).flatMap((node) => serverOf(node) ?? []),
  };
}

/** Fills in the default server of each kubeconfig, for a caller that replaces the declared pods. */
export function withDeclaredServer(node: NodeDeclaration): NodeDeclaration {
  const server = apiServerUrl(node.staticPods["kube-apiserver"]);
  if (node.files === undefined || server === undefined) return node;
  return { ...node, files: mapValues(node.files, (file) => (file.kind === "issued" ? { server, ...file } : file)) };
}

export function apiServerUrl(pod: JsonObject = {}): string | undefined {
  const address = containerFlag(pod, "--advertise-address");
  return address && `https://${joinHostPort(address, containerFlag(pod, "--secure-port") ?? 6443)}`;
}

/** Returns the host's path of the file that a flag names. */
export function flaggedPath(pod: JsonObject | undefined, flag: string): string | undefined {
  const value = pod && containerFlag(pod, flag);
  return pod && value && hostPathOf(pod, value);
}
