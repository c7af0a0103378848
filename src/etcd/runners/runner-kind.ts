// The interface that every runner (a way to run etcd: monit, systemd or static pod) implements: its defaults, its capabilities and its
// template variables. Each runner has its own module and is listed in index.ts. Other code uses this interface instead of checking the
// runner's kind.
//
// To "pause" etcd is to keep it from starting: its manifest is moved out, its unit is blocked, or monit stops monitoring it.

import type { Advice } from "../../core/advice";
import type { EtcdCertificateFile, EtcdWriter } from "../declared-fields";
import type { InitialMember } from "../membership";
import type { EtcdDefinition } from "../observation";
import type { DiskPurpose } from "../storage-observation";

/** Defaults for the fields that a declaration may omit. */
export interface RunnerDefaults {
  readonly dataDirectory: string;
  /** user:group of the data directory. */
  readonly owner: string;
  readonly command: string;
  readonly ca: string;
  certificate(node: string): string;
  key(node: string): string;
  certificates(node: string): readonly EtcdCertificateFile[];
  /** The API servers to stop while a lost cluster is restored. */
  readonly writers: readonly EtcdWriter[];
}

/** The paths that contain certificates, keys and configuration, and the subpaths to exclude. */
export interface PkiPaths {
  readonly paths: readonly string[];
  readonly excluded: readonly string[];
}

/** Where etcd's static pod manifest is kept: normally in `manifestDirectory`, and in `pausedDirectory` while etcd is paused. */
export interface EtcdManifestLocation {
  readonly fileName: string;
  readonly manifestDirectory: string;
  /** A directory outside the manifest directory, so the kubelet does not see it. */
  readonly pausedDirectory: string;
}

/** Where to write the initial cluster. "nowhere": it cannot be written, so the member must start from its existing data. */
export type EtcdMembershipLocation =
  | { readonly kind: "configuration-file"; readonly path: string }
  | { readonly kind: "inline"; readonly path: string; readonly addsState: boolean }
  | { readonly kind: "nowhere" };

/** The initial cluster settings of a member. */
export interface EtcdMembership {
  readonly initialCluster: readonly InitialMember[];
  readonly token: string;
  /** Undefined means the runner's default location. */
  readonly membershipPlace?: EtcdMembershipLocation;
}

/** One way to run etcd. `Runner` is the type of its declaration. */
export interface EtcdRunnerKind<Runner extends { readonly kind: string }> {
  readonly defaults: RunnerDefaults;
  /** The paths to include in a backup of a node's certificates and keys. */
  readonly pki: PkiPaths;

  /** True if etcd is a pod of the node's kubelet. */
  readonly isPod: boolean;
  /** True if restarts can be prevented while etcd keeps running. Otherwise, pausing etcd also stops it. */
  readonly canPause: boolean;
  /** True if a pause survives a reboot. */
  readonly keepsPause: boolean;
  /** True if an empty member directory makes etcd join the cluster. Without that directory, etcd may bootstrap a new cluster. */
  readonly joinsByMemberDirectory: boolean;
  /** True if the first member bootstrapped alone and the others joined one by one. Otherwise, all bootstrapped together. */
  readonly growsFromFirst: boolean;
  /** True if etcd may run in a container, and so may stop when the container runtime stops. */
  readonly mayBeContained: boolean;
  /** The state that the service manager reports for a member that was stopped on purpose. */
  readonly stoppedState: "stopped" | "not-monitored";
  /** Checks whether this service is the etcd member. */
  isMember(runner: Runner, service: string): boolean;
  /** Checks whether starting this service also starts the member. Does not cover the kubelet or the container runtimes. */
  isStartedBy(service: string): boolean;
  /** Returns where to write the initial cluster. If this method is absent or returns undefined, the default location applies. */
  membershipPlace?(definition: EtcdDefinition): EtcdMembershipLocation | undefined;

  /** How to renew the certificates, as an instruction. A message appends ", then run ..." to it. */
  readonly renewal: Advice;
  /** The command that renews the certificates on the node, if there is one. */
  readonly renewalCommand?: string;
  /** How to issue new certificates from a different CA. */
  readonly issuing: string;
  /** How to prepare a new machine for a member, as an instruction. */
  readonly installing: string;

  /** The template variable that is true for this runner. */
  readonly flag: string;
  /** Returns the template variables for stopping, starting and monitoring etcd. */
  variables(runner: Runner, place: EtcdManifestLocation | undefined): object;
  /** Returns the paths that are written to when the member is stopped and started. `manifests` are those of a static pod. */
  writtenPaths(runner: Runner, manifests: readonly string[]): Partial<Record<DiskPurpose, readonly string[]>>;
  /** Returns the template variables for writing the initial cluster. */
  membershipVariables(membership: EtcdMembership): object;
}
