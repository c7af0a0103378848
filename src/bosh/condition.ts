// The conditions that an instance can be in. Some are normal, and the others each need a different repair.
import type { FullDisk, InstanceRef } from "./deployment";
import type { BoshProblem } from "./problem";
import type { UnfinishedAction } from "./unfinished-action";

export interface FailingProcess {
  readonly name: string;
  /** The state reported by the director: "failing", "unknown" or "starting". */
  readonly state: string;
  /** The status reported by monit; undefined if monit was not queried. */
  readonly monitStatus: string | undefined;
  /** Why monit can neither start nor stop the process; undefined if it can, or if monit was not queried. */
  readonly obstacle: string | undefined;
  readonly expiredCertificate?: string | undefined;
}

export type InstanceCondition =
  | { readonly kind: "running" }
  | { readonly kind: "starting" }
  /** No VM and none expected: not a fault. */
  | { readonly kind: "errand" }
  | { readonly kind: "stopped-on-purpose" /** Its VM is gone too. */; readonly isHard: boolean }
  /** A recreate, restart or start did not finish and left the instance stopped. */
  | { readonly kind: "left-stopped"; readonly action: UnfinishedAction }
  | { readonly kind: "ignored" }
  | {
      readonly kind: "process-failing";
      /** Sorted by name. Empty if the agent reports the instance as not running but lists no failing process. */
      readonly processes: readonly FailingProcess[];
    }
  | { readonly kind: "agent-unresponsive" }
  | {
      readonly kind: "vm-missing" /** True when the director itself has no VM on record, as after delete-vm. */;
      readonly isForgotten: boolean;
    }
  /** The persistent disk is not mounted correctly. `problems` is empty if the agent reports this but no scan has found it yet. */
  | { readonly kind: "disk-problem"; readonly problems: readonly BoshProblem[] }
  /** It has a VM, but its agent was not queried. */
  | { readonly kind: "not-observed" };

export interface DiagnosedInstance {
  readonly instance: InstanceRef;
  readonly zone: string | undefined;
  readonly vmCid: string | undefined;
  readonly condition: InstanceCondition;
  readonly fullDisks: readonly FullDisk[];
  /** True if the director has a VM on record whose agent did not respond. An ignored or stopped instance can be silent too. */
  readonly isSilent?: boolean;
}

export function failingProcesses(condition: InstanceCondition): readonly FailingProcess[] {
  return condition.kind === "process-failing" ? condition.processes : [];
}

export const etcdProcess = "etcd";

/**
 * Checks whether etcd is failing on a responsive VM. BOSH must not repair this: both a monit restart and a new VM with the same disk
 * would start etcd on a data directory that has not been checked against the quorum. The control plane's plan repairs it instead.
 * But only a new VM brings back etcd's own job files.
 */
export function isEtcdFailing(condition: InstanceCondition): boolean {
  return failingProcesses(condition).some(({ name, obstacle }) => name === etcdProcess && obstacle === undefined);
}

/** Checks whether etcd is the only failing process. */
export function isOnlyEtcdFailing(condition: InstanceCondition): boolean {
  return isEtcdFailing(condition) && failingProcesses(condition).length === 1;
}

/** Checks whether the condition needs a repair. */
export function instanceNeedsRepair(condition: InstanceCondition): boolean {
  switch (condition.kind) {
    case "process-failing":
    case "agent-unresponsive":
    case "vm-missing":
    case "disk-problem":
    case "left-stopped":
      return true;
    default:
      return false;
  }
}
