// What is wrong with an instance, told apart so that each trouble gets its own remedy, and what is not wrong at all.
import type { FullDisk, InstanceRef } from "./deployment";
import type { BoshProblem } from "./problem";
import type { UnfinishedAction } from "./unfinished-action";

export interface FailingProcess {
  readonly name: string;
  /** The director's word: "failing", "unknown", "starting". */
  readonly state: string;
  /** monit's own words when somebody looked; undefined otherwise. */
  readonly monitStatus: string | undefined;
  /** Why monit can neither start nor stop it; undefined when it can, or when nobody looked. */
  readonly obstacle: string | undefined;
}

export type InstanceCondition =
  | { readonly kind: "running" }
  | { readonly kind: "starting" }
  /** No VM and none expected: not a fault. */
  | { readonly kind: "errand" }
  | { readonly kind: "stopped-on-purpose" /** Its VM is gone too. */; readonly isHard: boolean }
  /** A recreate, restart or start stopped it or found it stopped, and did not finish. */
  | { readonly kind: "left-stopped"; readonly action: UnfinishedAction }
  | { readonly kind: "ignored" }
  | {
      readonly kind: "process-failing";
      /** Sorted by name. Empty when its agent does not call it running and yet tells of no process that fails. */
      readonly processes: readonly FailingProcess[];
    }
  | { readonly kind: "agent-unresponsive" }
  | {
      readonly kind: "vm-missing" /** True when the director itself has no VM on record, as after delete-vm. */;
      readonly isForgotten: boolean;
    }
  /** Its persistent disk is not where it belongs. Without a problem the agent alone says so: nobody has scanned since. */
  | { readonly kind: "disk-problem"; readonly problems: readonly BoshProblem[] }
  /** It has a VM, but nobody asked its agent. */
  | { readonly kind: "not-observed" };

export interface DiagnosedInstance {
  readonly instance: InstanceRef;
  readonly zone: string | undefined;
  readonly vmCid: string | undefined;
  readonly condition: InstanceCondition;
  readonly fullDisks: readonly FullDisk[];
}

const etcdProcess = "etcd";

/**
 * Is etcd what fails, on a machine that answers? Nothing of BOSH may mend that: monit, and a new VM over the same disk, would
 * start it over a directory that no count of votes has admitted. The control plane's own plan does.
 */
export function isEtcdFailing(condition: InstanceCondition): boolean {
  return condition.kind === "process-failing" && condition.processes.some(({ name }) => name === etcdProcess);
}

/** Is there nothing beside etcd that fails? */
export function isOnlyEtcdFailing(condition: InstanceCondition): boolean {
  return isEtcdFailing(condition) && condition.kind === "process-failing" && condition.processes.length === 1;
}

/** Is it something that a repair is for? */
export function isTrouble(condition: InstanceCondition): boolean {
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
