// Types for the differences between a node and its declaration.

import type { PropertyChange } from "../core/property-diff";
import type { FileDrift } from "./files/drift";
import type { ManifestContent } from "./observation";

/** A manifest that must be written. `evidence` describes the pod's containers that are not running. */
export type ManifestDrift = { readonly node: string; readonly pod: string; readonly evidence?: string | undefined } & (
  | { readonly kind: "manifest-differs"; readonly changes: readonly PropertyChange[] }
  | { readonly kind: "manifest-missing" }
  | { readonly kind: "manifest-unreadable"; readonly reason: string }
);

/** A problem with a pod whose manifest content matches the declaration. */
type PodDrift = { readonly node: string; readonly pod: string } & (
  | { readonly kind: "manifest-owner"; readonly observed: string; readonly desired: string }
  | {
      readonly kind: "pod-not-running";
      readonly reason: string;
      /** The pod is running but not ready. */
      readonly isUnready?: boolean;
      /** The pod is running, but the kubelet has just started and has not probed it yet. */
      readonly isUnprobed?: boolean;
    }
  | { readonly kind: "pod-outdated"; readonly reason: string }
  /** The host's file or directory at `path` was replaced, and a container still has the former one. */
  | { readonly kind: "mount-stale"; readonly path: string }
);

/** Any other drift. */
type OtherDrift = { readonly node: string } & (
  | { readonly kind: "manifest-stray"; readonly fileName: string; readonly reason: string }
  /** `isRefused` is true if the certificate is already rejected, and false if it only expires soon. */
  | { readonly kind: "certificate"; readonly path: string; readonly fault: string; readonly isRefused: boolean }
  /** `check` names the request that failed. `about` is the component that does not work. */
  | {
      readonly kind: "api-check-failed";
      readonly check: string;
      readonly about: string;
      readonly problem: string;
      readonly detail: string;
    }
  /** The API server rejects a component that started before its kubeconfig was replaced. */
  | {
      readonly kind: "credentials-not-loaded";
      readonly component: string;
      readonly kubeconfig: string;
      readonly detail: string;
    }
  /** The component has run since before etcd's data was replaced. */
  | { readonly kind: "restore-not-loaded"; readonly component: string }
  | { readonly kind: "node-unregistered"; readonly reason: string }
  | { readonly kind: "service-not-running"; readonly service: string; readonly state: string; readonly detail: string }
  /** The service would not start after a reboot. It may be running now. `isOfMember`: it is the unit of an etcd member. */
  | { readonly kind: "service-not-enabled"; readonly service: string; readonly isOfMember?: true }
);

/** One difference between the declaration and a node's files, containers or services. */
export type NodeDrift = ManifestDrift | PodDrift | FileDrift | OtherDrift;

/**
 * The finding kind for a running pod that a newly started kubelet has not probed yet. Such a finding is never reported by itself,
 * only as a symptom of another finding.
 */
export const podUnprobedKind = "pod-unprobed";

export function isManifestDrift(drift: { readonly kind: string }): drift is ManifestDrift {
  return drift.kind === "manifest-missing" || drift.kind === "manifest-unreadable" || drift.kind === "manifest-differs";
}

export function describeManifestDrift(drift: ManifestDrift): string {
  const subject = `the manifest of ${drift.pod}`;
  if (drift.kind === "manifest-missing") return `${subject} is missing`;
  if (drift.kind === "manifest-unreadable") return `${subject}: ${drift.reason}`;
  return `${subject} differs at ${[...new Set(drift.changes.map((change) => change.flag ?? change.path))].join(", ")}`;
}

/** Explains why a manifest does not contain a usable Pod. */
export function describeUnreadable(content: Exclude<ManifestContent, { kind: "pod" }>): string {
  switch (content.kind) {
    case "empty":
      return "the file is empty";
    case "not-yaml":
      return `the file is not valid YAML: ${content.reason}`;
    case "not-a-pod":
      return `${content.pod === undefined ? "the file does not contain a Pod" : "the kubelet rejects the file"}: ${content.reason}`;
    case "unread":
      return `could not read the file: ${content.reason}`;
  }
}
