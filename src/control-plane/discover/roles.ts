// Decides the role of each node. A control-plane node that has lost its manifests looks like a worker, so only an inventory or a
// declaration can make a Node of the cluster a worker.

import { mapValues } from "../../core/json";
import { isKubelet } from "../../nodes/declaration";
import { type NodeObservation, type ObservedNode, observedNode, valueIn } from "../../nodes/observation";
import { controlPlaneComponents } from "../../nodes/pod";
import { isPodService, type NodeRole, type NodeRoles } from "../../nodes/role";
import type { ControlPlaneDeclaration } from "../declaration";
import { externalEtcdHosts, isNodeAt } from "./external-etcd";

/** A control plane with the roles that are known for its nodes. */
export type ControlPlaneWithRoles = ControlPlaneDeclaration & { readonly roles?: NodeRoles };

/** Returns the known roles. A declaration implies them if it declares etcd and an API server. */
export function rolesOf({ roles, nodes, etcd }: ControlPlaneWithRoles): NodeRoles {
  if (roles !== undefined) return roles;
  const hasApiServer = Object.values(nodes).some(({ staticPods }) => "kube-apiserver" in staticPods);
  if (etcd === undefined || !hasApiServer) return {};
  return mapValues(nodes, ({ staticPods, services }): NodeRole => {
    if (controlPlaneComponents.some((pod) => pod in staticPods)) return "control-plane";
    return Object.keys(services).some(isKubelet) ? "worker" : "etcd-only";
  });
}

/** Completes the known roles from the first probe. A bare etcd cluster has no roles, because all of its hosts are alike. */
export function discoverRoles(known: ControlPlaneWithRoles, observations: readonly NodeObservation[]): NodeRoles {
  const observed = observations.filter((node) => node.kind === "observed");
  const isKubernetes =
    Object.values(known.roles ?? {}).includes("control-plane") || observed.some(hasControlPlaneManifest);
  if (!isKubernetes) return {};
  const external = externalEtcdRoles(known, observations);
  return mapValues(known.nodes, (_, name): NodeRole => {
    const node = observedNode(observations, name);
    if (node !== undefined && hasControlPlaneManifest(node)) return "control-plane";
    return (
      known.roles?.[name] ??
      external[name] ??
      (node !== undefined && runsOnlyEtcd(node) ? "etcd-only" : "control-plane")
    );
  });
}

/** Returns the roles of the hosts of an external etcd. They need a kubelet only if etcd is a static pod. */
function externalEtcdRoles(known: ControlPlaneWithRoles, observations: readonly NodeObservation[]): NodeRoles {
  const hosts = externalEtcdHosts(known, observations);
  if (hosts.length === 0) return {};
  const names = Object.keys(known.nodes).filter((name) => {
    const node = observedNode(observations, name);
    const isListed = hosts.some((host) => isNodeAt(host, name, known, observations));
    if (node === undefined) return isListed;
    return valueIn(node.host)?.isStandalone === true && (isListed || hasEtcdManifest(node) || hasEtcdUnit(node));
  });
  const observed = names.flatMap((name) => observedNode(observations, name) ?? []);
  const role = observed.some(hasEtcdManifest) ? "worker" : "etcd-only";
  return Object.fromEntries(names.map((name) => [name, role]));
}

function hasEtcdManifest({ manifests }: ObservedNode): boolean {
  return (valueIn(manifests) ?? []).some(({ fileName }) => fileName.startsWith("etcd"));
}

export function hasEtcdUnit({ services, etcdInstallation }: ObservedNode): boolean {
  if (valueIn(etcdInstallation)?.runner.kind === "systemd") return true;
  return (valueIn(services) ?? []).some(({ name, state }) => name === "etcd.service" && state !== "missing");
}

function hasControlPlaneManifest({ manifests }: ObservedNode): boolean {
  const files = valueIn(manifests) ?? [];
  return files.some(({ fileName }) => controlPlaneComponents.some((pod) => fileName.startsWith(pod)));
}

function runsOnlyEtcd(node: ObservedNode): boolean {
  const podServices = (valueIn(node.services) ?? []).filter(({ name }) => isPodService(name));
  const cannotRunPods = podServices.length > 0 && podServices.every(({ state }) => state === "missing");
  return hasEtcdUnit(node) && cannotRunPods && valueIn(node.manifests)?.length === 0;
}
