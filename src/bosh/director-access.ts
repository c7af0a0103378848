// The high-level interface to a BOSH director. The client in client/ implements it for both real and simulated directors, and
// handles URLs, headers and ranges.

import type { Section } from "../nodes/observation";
import type { BoshInstance, DirectorCertificate, DirectorInfo, InstancePlacement, InstanceRef } from "./deployment";
import type { LoadBalancers } from "./load-balancers";
import type { ManifestSummary } from "./manifest-summary";
import type { MaxInFlight } from "./max-in-flight";
import type { BoshProblem, ProblemResolution } from "./problem";
import type { DirectorLock, DirectorTask, TaskEvent, TaskOutcome, TaskState } from "./task";

/** Receives each task event once, in order, as soon as it is read. */
export type TaskProgress = (event: TaskEvent, taskId: number) => void;

export interface InstanceChange {
  readonly instance: InstanceRef;
  readonly action: "start" | "recreate";
  /**
   * "one-instance" changes this instance only. "converge" deploys the last successful manifest to every instance, which reverts a
   * deploy that failed partway. Only drills (simulated incidents) use "converge", to imitate an operator's `bosh` command.
   */
  readonly scope: "converge" | "one-instance";
}

export type ScanOutcome =
  | { readonly kind: "scanned"; readonly problems: readonly BoshProblem[] }
  | { readonly kind: "not-scanned"; readonly outcome: Exclude<TaskOutcome, { kind: "done" }> };

/** The result of the full listing, which queries every agent. */
export type InstancesOutcome =
  | { readonly kind: "listed"; readonly instances: readonly BoshInstance[] }
  | { readonly kind: "not-listed"; readonly outcome: Exclude<TaskOutcome, { kind: "done" }> };

export interface DirectorConfig {
  /** The director's id of this version, a decimal string. */
  readonly id: string;
  readonly name: string;
  /** YAML text. */
  readonly content: string;
}

/** Connection details for a temporary ssh user on one instance. */
export interface ShellUser {
  /** Address of the VM's default network. */
  readonly ip: string;
  /** The VM's RSA host key, on one line. Undefined if the agent does not report it; the host must then not be trusted. */
  readonly hostPublicKey: string | undefined;
  /** Jump host that the director proposes; undefined when none. */
  readonly gateway: { readonly host: string; readonly user: string } | undefined;
}

export type ShellOutcome =
  { readonly kind: "ready"; readonly user: ShellUser } | { readonly kind: "not-ready"; readonly message: string };

/** Access to one director. An unreachable director throws a RecoveryError; a failed task is returned as a value. */
export interface DirectorAccess {
  observeDirector(): Promise<DirectorInfo>;
  /** Lists the director's own certificates. Returns "unknown" after any failure. */
  observeCertificates(): Promise<Section<readonly DirectorCertificate[]>>;
  /** Lists the names of the deployments that the client may see. Returns "unknown" after any failure. */
  observeDeployments(): Promise<Section<readonly string[]>>;
  /** Lists instances and VMs from the director's database, sorted by instance. Starts no task and queries no agent. */
  observePlacements(deployment: string): Promise<readonly InstancePlacement[]>;
  /** Reads whether an instance should be "started", "stopped" or "detached". Starts no task and queries no agent. */
  observeDesiredState(deployment: string, instance: InstanceRef): Promise<string>;
  /** Lists instances with their processes. Queues a task that queries every agent, so avoid it on an overloaded director. */
  observeInstances(deployment: string): Promise<InstancesOutcome>;
  /** Lists the locks. Returns "unknown" if the client has only team scopes. */
  observeLocks(): Promise<Section<readonly DirectorLock[]>>;
  /** Lists tasks of any type in one of these states, newest first. */
  observeTasks(states: readonly TaskState[]): Promise<readonly DirectorTask[]>;
  /** Lists a deployment's latest deploys, errands and single-instance actions, newest first. */
  observeHistory(deployment: string): Promise<readonly DirectorTask[]>;
  /** Lists all of a deployment's tasks that the director has kept, newest first. There can be thousands. */
  observeAllTasks(deployment: string): Promise<readonly DirectorTask[]>;
  observeMaxInFlight(deployment: string): Promise<MaxInFlight>;
  /** Summarizes the manifest of the last successful deploy. Returns "unknown" after any failure. */
  observeManifest(deployment: string): Promise<Section<ManifestSummary>>;
  /** Reads the load balancers in the cloud configs that the client may see. Returns "unknown" after any failure. */
  observeLoadBalancers(): Promise<Section<LoadBalancers>>;
  followTask(taskId: number, onProgress?: TaskProgress): Promise<TaskOutcome>;
  /** Scans a deployment's VMs and disks and returns the problems found. Needs the deployment lock but does not wait for it. */
  scanProblems(deployment: string, onProgress?: TaskProgress): Promise<ScanOutcome>;
  /**
   * Lists the problems from the last scan. The next scan invalidates their ids. Returns "unknown" if the client is read-only or the
   * director responds with status 500.
   */
  observeProblems(deployment: string): Promise<Section<readonly BoshProblem[]>>;
  /** Resolves the given problems by id, and ignores the other problems. If all succeed, the director runs post-deploy on every VM. */
  applyResolutions(
    deployment: string,
    resolutions: readonly ProblemResolution[],
    onProgress?: TaskProgress,
  ): Promise<TaskOutcome>;
  /** Starts or recreates one instance. */
  changeInstance(deployment: string, change: InstanceChange, onProgress?: TaskProgress): Promise<TaskOutcome>;
  /** Deletes a VM by its IaaS id, with no stop, drain or deployment lock. An unknown id succeeds with a warning. */
  deleteVm(vmCid: string, onProgress?: TaskProgress): Promise<TaskOutcome>;
  /** Reads the resurrector's global switch. Returns "unknown" for non-admin clients, and before director version 270.8. */
  isResurrectionOn(): Promise<Section<boolean>>;
  /** Sets the resurrector's global switch, for every deployment of the director. */
  setResurrection(isOn: boolean): Promise<void>;
  /** Returns the latest version of each resurrection config, sorted by name. */
  observeConfigs(): Promise<readonly DirectorConfig[]>;
  /** Writes a config if its latest version is `expectedLatestId` ("0" for a new config). Returns false otherwise. */
  writeConfig(name: string, content: string, expectedLatestId: string): Promise<boolean>;
  /** Removes all versions of a config, if it exists. */
  removeConfig(name: string): Promise<void>;
  /** Creates a user on one instance with this public key (an authorized_keys line). */
  createShellUser(deployment: string, instance: InstanceRef, user: string, publicKey: string): Promise<ShellOutcome>;
  /** Removes the users on one instance whose names match the regular expression and start with "bosh_". */
  removeShellUsers(deployment: string, instance: InstanceRef, userPattern: string): Promise<TaskOutcome>;
}

/** A process as monit reports it. The director has less detail: it shows monit's "not monitored - restart pending" as "unknown". */
export interface MonitProcess {
  readonly name: string;
  /** monit's status text, such as "not monitored - restart pending". */
  readonly status: string;
  /** Whether the job's directory exists in /var/vcap/jobs. */
  readonly hasJobDirectory: boolean;
  /** The path of the executable that monit would run, if it is missing. */
  readonly missingExecutable: string | undefined;
  /** The path of an expired certificate among the files of the process's job. */
  readonly expiredCertificate?: string | undefined;
}

export type MonitObservation =
  | { readonly kind: "observed" /** Sorted by name. */; readonly processes: readonly MonitProcess[] }
  | { readonly kind: "unreachable"; readonly message: string };

/** Runs commands on an instance, as `bosh ssh` does. Requires a responsive agent. */
export interface InstanceAccess {
  /** Reads monit's status. Never throws for an unhealthy instance. */
  observeMonit(deployment: string, instance: InstanceRef): Promise<MonitObservation>;
  /** Returns whether each address answers a connection from `from`. An address is left out if that could not be told. */
  probeVms(deployment: string, from: InstanceRef, addresses: readonly string[]): Promise<ReadonlyMap<string, boolean>>;
  /** Runs `monit restart PROCESS`. Throws if monit did not accept the command; the restart then does not count as tried. */
  restartProcess(deployment: string, instance: InstanceRef, process: string): Promise<void>;
}

/** The status of an instance group that forms a quorum, as reported by its members and not by the director. */
export type GroupQuorum =
  | { readonly kind: "unknown"; readonly why: string }
  | {
      readonly kind: "known";
      /** All voters. `instance` is undefined for a voter that matches no instance. */
      readonly voters: readonly { readonly instance: InstanceRef | undefined; readonly isHealthy: boolean }[];
      readonly leader: InstanceRef | undefined;
      /** The clock of a member, in Unix seconds. */
      readonly timeSeconds?: number | undefined;
      /** A snapshot was taken and verified in this run, and is stored outside the cluster. */
      readonly hasVerifiedSnapshot: boolean;
    };

export interface GroupMember {
  readonly instance: InstanceRef;
  readonly isSilent?: boolean;
}

/** Queries the members of a quorum group directly, and takes snapshots. */
export interface QuorumAccess {
  /**
   * Returns a group's quorum status. Never throws for unhealthy members; an "unknown" result gives the reason. If the group's etcd is not
   * declared, it is discovered on `instances`. The silent ones among them are not queried.
   */
  observeQuorum(deployment: string, group: string, instances?: readonly GroupMember[]): Promise<GroupQuorum>;
  /**
   * Takes a snapshot from a healthy member, verifies it and stores it outside the cluster. `except` is used only if it is the only
   * one. On failure, the result gives the reason.
   */
  takeSnapshot(deployment: string, group: string, except?: InstanceRef): Promise<SnapshotOutcome>;
}

export type SnapshotOutcome = { readonly kind: "kept" } | { readonly kind: "not-kept"; readonly message: string };

/** Checks whether the run that paused the resurrector may still be running. */
export type IsHolderAlive = (holder: PauseHolder) => boolean;

export interface BoshClients {
  readonly director: DirectorAccess;
  readonly instances: InstanceAccess;
  /** Undefined if no quorum group has an etcd that can be queried. */
  readonly quorum: QuorumAccess | undefined;
  /** If undefined, every resurrector pause is treated as left over from a run that has exited. */
  readonly isHolderAlive?: IsHolderAlive | undefined;
}

/** The run that paused the resurrector. A later run uses these fields to check whether the pausing run is still active or was killed. */
export interface PauseHolder {
  /** Host that quorate runs on. */
  readonly host: string;
  readonly pid: number;
  /** When the pause was set, milliseconds since the epoch. */
  readonly sinceMs: number;
}
