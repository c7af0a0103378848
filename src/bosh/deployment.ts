// Types and simple helpers for a BOSH director, its deployments, their instances and their processes. Problems, tasks, locks and
// resurrection are in separate files.

import type { Version } from "../core/version";

/** Identifies an instance by group and UUID. The index is left out on purpose: it changes when a group shrinks. */
export interface InstanceRef {
  /** Instance group, such as "master". */
  readonly group: string;
  /** The instance's UUID, 36 characters, lower case. */
  readonly id: string;
}

export type DirectorAuthentication =
  | { readonly kind: "basic" }
  | { readonly kind: "uaa" /** Where tokens are issued, without a trailing slash. */; readonly url: string }
  | { readonly kind: "other" /** The type that the director reported. */; readonly type: string };

/** The director's own description (`GET /info`). */
export interface DirectorInfo {
  readonly uuid: string;
  /** Undefined for a development build. */
  readonly version: Version | undefined;
  /** The name that the director records for our tasks; undefined if it did not accept our credentials. */
  readonly user: string | undefined;
  readonly authentication: DirectorAuthentication;
}

/**
 * One instance in the synchronous listing (`GET /deployments/D/instances` without `format`). The director answers that request from
 * its database. It starts no task and queries no agent, so the request is safe even on an overloaded director.
 */
export interface InstancePlacement {
  readonly instance: InstanceRef;
  /** The director's index, for names that an operator recognises. Requests never use it. */
  readonly index?: number | undefined;
  /** Availability zone; undefined when the deployment has none. */
  readonly zone: string | undefined;
  /** The VM's id in the IaaS; undefined when the director has no VM for the instance. */
  readonly vmCid: string | undefined;
  /** The VM's first IP address. Old directors do not list it. */
  readonly address?: string | undefined;
  /** False for errands and hard-stopped instances, which are expected to have no VM. */
  readonly expectsVm: boolean;
  /** Read only for an instance that has a problem and was not listed. */
  readonly desiredState?: string | undefined;
}

/** One of the director's own certificates. */
export interface DirectorCertificate {
  /** Its property in the director's manifest, such as "nats.tls.ca". */
  readonly name: string;
  /** An ISO 8601 time. */
  readonly expiry: string;
  readonly daysLeft: number;
  readonly isExpired: boolean;
}

/** A VM file system that is full or nearly full. */
export interface FullDisk {
  /** As in `bosh instances --vitals`: "system" is the root, "ephemeral" is /var/vcap/data, "persistent" is /var/vcap/store. */
  readonly name: string;
  /** Percentage used, 95 or more. */
  readonly percent: number;
  readonly of: "space" | "inodes";
}

/** One instance in the full listing, which queues a task and queries every agent. */
export interface BoshInstance {
  readonly instance: InstanceRef;
  /**
   * The combined state of all processes. The agent reports "running", "failing", "starting", "stopped" or "unknown"; the director
   * reports "unresponsive agent". Undefined if the instance has no VM.
   */
  readonly jobState: string | undefined;
  /** Sorted by name. Empty if the agent did not respond. "unknown" is monit's "not monitored". */
  readonly processes: readonly { readonly name: string; readonly state: string }[];
  /** The state set by the operator (not the health monitor): "started", "stopped", or "detached" (stopped without a VM). */
  readonly desiredState: string;
  readonly diskCids: readonly string[];
  /** Whether the agent reports the persistent disk as mounted. Undefined if there is no such disk or the agent does not report it. */
  readonly isDiskMounted: boolean | undefined;
  readonly fullDisks: readonly FullDisk[];
  /** The names of the disks that may be full, because the agent responded but their usage could not be read. Absent if there are none. */
  readonly unreadDisks?: readonly string[];
  /** Set by `bosh ignore`: scans, resurrection and state changes skip the instance. */
  readonly isIgnored: boolean;
}

/** Returns "group/uuid", the format used by the director and the `bosh` CLI. */
export function instanceName(instance: InstanceRef): string {
  return `${instance.group}/${instance.id}`;
}

const instanceNamePattern = /^([A-Za-z0-9][A-Za-z0-9_.-]*)\/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;

/**
 * Parses "group/uuid"; returns undefined for anything else. An IP address or a bare group is rejected on purpose: the `bosh` CLI
 * turns an IP into "every instance of the deployment". Source: cloudfoundry/bosh-cli director/instance_slug parsing.
 */
export function parseInstanceName(text: string): InstanceRef | undefined {
  const match = instanceNamePattern.exec(text);
  if (match?.[1] === undefined || match[2] === undefined) return undefined;
  return { group: match[1], id: match[2] };
}

export function isSameInstance(a: InstanceRef, b: InstanceRef): boolean {
  return a.group === b.group && a.id === b.id;
}

/** Orders by group, then id, so that lists are deterministic. */
export function compareInstances(a: InstanceRef, b: InstanceRef): number {
  const left = instanceName(a);
  const right = instanceName(b);
  if (left === right) return 0;
  return left < right ? -1 : 1;
}
