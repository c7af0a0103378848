// The type for a container as its runtime reports it, and the helpers that all container sources share.

import type { ContainerObservation } from "../../observation";

/** The fields that every source provides. */
type Identity = "pod" | "namespace" | "name" | "state";

/** A container's observed fields, with `undefined` for fields that the source does not provide. */
export type ContainerFacts = Pick<ContainerObservation, Identity> & {
  readonly [K in Exclude<keyof ContainerObservation, Identity>]?: ContainerObservation[K] | undefined;
};

export type RuntimeContainer = Omit<ContainerFacts, "ready" | "restartCount"> & {
  readonly id: string;
  readonly podUid: string;
  /** The ID of the image, or a digest, as the runtime recorded it for the container. */
  readonly imageId?: string | undefined;
  /** Starts at 0 and increases with each restart. */
  readonly attempt: number;
};

export const labels = {
  pod: "io.kubernetes.pod.name",
  namespace: "io.kubernetes.pod.namespace",
  uid: "io.kubernetes.pod.uid",
  container: "io.kubernetes.container.name",
} as const;

// The kubelet's own mounts, in the pod's directory: /etc/hosts, the termination log, other kinds of volume, and subPaths.
const addedMounts = /\/pods\/[^/]+\/(etc-hosts$|containers\/|volumes\/|volume-subpaths\/)/;

/** Returns the mount sources that are hostPath volumes, sorted. */
export function hostPathsAmong(sources: readonly string[]): string[] {
  return [...new Set(sources.filter((source) => source.startsWith("/") && !addedMounts.test(source)))].sort();
}

/** Returns the runtime's exit reason, or the kubelet's default if the runtime gives none. */
export function exitReason(reason: string | undefined, exitCode: number | undefined): string {
  return reason ?? (exitCode === 0 ? "Completed" : "Error");
}
