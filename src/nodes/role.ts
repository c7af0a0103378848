// The roles of a cluster's nodes. kubespray can run etcd on hosts that have no API server.

import { z } from "zod";
import { componentOfService } from "./declaration";

export const roleSchema = z.enum(["control-plane", "worker", "etcd-only"]);
export type NodeRole = z.infer<typeof roleSchema>;

/** Node name -> its role. */
export type NodeRoles = Readonly<Record<string, NodeRole>>;

/** Checks whether a role runs the static pods that the control-plane nodes share. A node without a role does. */
export function isControlPlaneRole(role: string | undefined): boolean {
  return role === undefined || role === "control-plane";
}

/** Checks whether a service is the kubelet or a container runtime. */
export function isPodService(name: string): boolean {
  return ["kubelet", "runtime"].includes(componentOfService(name));
}

/** Returns the cluster's services that apply to a role. An etcd-only host has no kubelet and no container runtime. */
export function servicesOfRole<T>(
  services: Readonly<Record<string, T>>,
  role: NodeRole | undefined,
): Readonly<Record<string, T>> {
  if (role !== "etcd-only") return services;
  return Object.fromEntries(Object.entries(services).filter(([name]) => !isPodService(name)));
}
