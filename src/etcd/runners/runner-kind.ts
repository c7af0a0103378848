// All that differs by how etcd is run, behind one interface: what is usual on such a node, what can be done to a member there, and
// what the templates of steps are given. A module a way; index.ts lists them, and nobody else asks which one it is.

import type { EtcdCertificateFile, EtcdWriter } from "../declared-fields";
import type { InitialMember } from "../membership";
import type { EtcdDefinition } from "../observation";

/** What a declaration may leave out. */
export interface RunnerDefaults {
  readonly dataDirectory: string;
  /** user:group of the data directory. */
  readonly owner: string;
  readonly command: string;
  readonly ca: string;
  certificate(node: string): string;
  key(node: string): string;
  certificates(node: string): readonly EtcdCertificateFile[];
  /** What has to stand still while a lost cluster is rebuilt. */
  readonly writers: readonly EtcdWriter[];
}

/** Where certificates, keys and configuration are, and what in there is none of them. */
export interface PkiPlaces {
  readonly paths: readonly string[];
  readonly excluded: readonly string[];
}

/** Where the manifest of a static etcd pod lies, and where it is kept while it must not run. */
export interface EtcdManifestPlace {
  readonly fileName: string;
  readonly manifestDirectory: string;
  /** Folder outside the manifest directory. */
  readonly pausedDirectory: string;
}

/** Into etcd's own configuration file; or nowhere, where nothing could be written and the member's data says what it belongs to. */
export type EtcdMembershipPlace =
  | { readonly kind: "configuration-file"; readonly path: string }
  | { readonly kind: "nowhere" };

/** What a member is started with. */
export interface EtcdMembership {
  readonly initialCluster: readonly InitialMember[];
  readonly token: string;
  /** undefined: it is written where it usually is. */
  readonly membershipPlace?: EtcdMembershipPlace;
}

/** One way of running etcd. `Runner`: how it is declared. */
export interface EtcdRunnerKind<Runner extends { readonly kind: string }> {
  readonly defaults: RunnerDefaults;
  /** What a backup of a node's certificates and keys holds. */
  readonly pki: PkiPlaces;

  /** Is it a pod of the node's own kubelet? */
  readonly isPod: boolean;
  /** Can it be kept from being started again while it runs on? Otherwise what puts its definition out of reach ends it. */
  readonly canPause: boolean;
  /** Does a pause outlast a reboot? */
  readonly keepsPause: boolean;
  /** Does it join where it finds an empty member directory, and may begin a new cluster where it finds none? */
  readonly joinsByMemberDirectory: boolean;
  /** Did the first member begin alone, and each other one join those before it? Otherwise all began together. */
  readonly growsFromFirst: boolean;
  /** May it run in a container, and so end with the runtime? */
  readonly mayBeContained: boolean;
  /** What its manager calls a member that is not to run. */
  readonly stoppedState: "stopped" | "not-monitored";
  /** Is this service the member itself? */
  isMember(runner: Runner, service: string): boolean;
  /** Does whoever starts this service start the member with it, beside the kubelet and the container runtimes? */
  isStartedBy(service: string): boolean;
  /** Where the membership has to be written for a member to read it; undefined: where it usually is. Absent: it always is there. */
  membershipPlace?(definition: EtcdDefinition): EtcdMembershipPlace | undefined;

  /** How certificates are renewed, the beginning of a sentence. */
  readonly renewal: string;
  /** The command that renews them on the node, where there is one. */
  readonly renewalCommand?: string;
  /** How certificates are made anew by another authority. */
  readonly issuing: string;
  /** How to prepare a new machine for a member, as an instruction. */
  readonly installing: string;

  /** The name by which the templates of steps ask whether it is this one. */
  readonly flag: string;
  /** What they get to stop, start and watch it. */
  variables(runner: Runner, place: EtcdManifestPlace | undefined): object;
  /** What they get to write its membership. */
  membershipVariables(membership: EtcdMembership): object;
}
