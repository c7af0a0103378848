// What a BOSH director knows: itself, its deployments, their instances and the processes on them. Problems, tasks, locks
// and resurrection have files of their own beside this one. Data and predicates on one value only.

import type { Version } from "../core/version";

/** Names one instance: its group and its UUID. The index is deliberately no part of it: it changes when a group shrinks. */
export interface InstanceRef {
  /** Instance group, such as "master". */
  readonly group: string;
  /** The instance's UUID, 36 characters, lower case. */
  readonly id: string;
}

export type DirectorAuthentication =
  | { readonly kind: "basic" }
  | { readonly kind: "uaa" /** Where tokens are issued, without a trailing slash. */; readonly url: string }
  | { readonly kind: "other" /** The word the director used. */; readonly type: string };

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
 * One instance as the synchronous listing shows it (`GET /deployments/D/instances` without `format`): from the director's
 * database, no task, no agent asked. This is the one to use on a director in trouble.
 */
export interface InstancePlacement {
  readonly instance: InstanceRef;
  /** The director's index, for names that an operator recognises. Requests never use it. */
  readonly index?: number | undefined;
  /** Availability zone; undefined when the deployment has none. */
  readonly zone: string | undefined;
  /** The VM's id in the IaaS; undefined when the director has no VM for the instance. */
  readonly vmCid: string | undefined;
  /** False for errands and for instances stopped hard; such an instance without a VM is fine. */
  readonly expectsVm: boolean;
}

/** A file system of a VM on which nothing can be written any more, or soon. */
export interface FullDisk {
  /** As `bosh instances --vitals` names them: "system" is the root, "ephemeral" has /var/vcap/data, "persistent" /var/vcap/store. */
  readonly name: string;
  /** Used, 95 or more. */
  readonly percent: number;
  readonly of: "space" | "inodes";
}

/** One instance as the full listing shows it; making that listing queues a task and asks every agent. */
export interface BoshInstance {
  readonly instance: InstanceRef;
  /**
   * Of all processes together: "running", "failing", "starting", "stopped" or "unknown" in the agent's words, "unresponsive agent" in
   * the director's. Undefined when the instance has no VM.
   */
  readonly jobState: string | undefined;
  /** Sorted by name. Empty when the agent did not answer. "unknown" is monit's "not monitored". */
  readonly processes: readonly { readonly name: string; readonly state: string }[];
  /** What the operator (not the monitor) wants: "started", "stopped", or "detached", which is stopped without a VM. */
  readonly desiredState: string;
  readonly diskCids: readonly string[];
  /** Is its persistent disk mounted, as the agent sees it? Undefined when it has none or the agent does not tell. */
  readonly isDiskMounted: boolean | undefined;
  readonly fullDisks: readonly FullDisk[];
  /** Set by `bosh ignore`: scans, resurrection and state changes leave it alone. */
  readonly isIgnored: boolean;
}

/** "group/uuid", as the director and the `bosh` CLI write it. */
export function instanceName(instance: InstanceRef): string {
  return `${instance.group}/${instance.id}`;
}

const instanceNamePattern = /^([A-Za-z0-9][A-Za-z0-9_.-]*)\/([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})$/;

/**
 * Reads "group/uuid"; undefined for anything else. An IP address or a bare group is refused on purpose: the `bosh` CLI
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

/** Orders by group, then id, so that lists read and compare the same every time. */
export function compareInstances(a: InstanceRef, b: InstanceRef): number {
  const left = instanceName(a);
  const right = instanceName(b);
  return left < right ? -1 : left > right ? 1 : 0;
}
