// Types for the planner's input from earlier runs: the stack's state and the snapshots on the operator's machine.

import type { KeyMaterial } from "../../certificates/observation";
import type { AcceptedRisk } from "../../core/consent/risk";
import type { EtcdHistory } from "../../etcd/assessment";
import type { CopyPlace } from "../../etcd/local-copy";
import type { LastApplied } from "../../nodes/live-change";
import type { BackupFiles } from "../backup-files";

/** The backups' copies of lost key files. It has no secret. */
export interface BackupKeys {
  /** Newest first. */
  readonly copies: readonly (Pick<KeyMaterial, "path" | "ids" | "keyNames" | "keyDigests"> & {
    readonly backup: string;
    readonly takenAtSeconds?: number;
    readonly node: string;
    readonly sha256: string;
  })[];
  /** Why a backup could not be read. */
  readonly obstacle?: string;
  readonly needs?: "identity" | "passphrase";
}

/** The copies of etcd's data on the operator's machine. */
export type StoredSnapshots = Pick<EtcdHistory, "backups" | "variants" | keyof CopyPlace>;

/** What the last `up` recorded in the stack's state. */
export type RecordedState = Omit<EtcdHistory, keyof StoredSnapshots> & {
  readonly lastApplied?: LastApplied;
  /** The changes of identity that this run has accepted. They are not stored. */
  readonly adoptions?: readonly AcceptedRisk[];
};

export interface KeyHistory extends Pick<RecordedState, "lastAuthorities"> {
  /** Absent if the backups were not searched. */
  readonly backupKeys?: BackupKeys;
}

export type History = KeyHistory &
  RecordedState &
  StoredSnapshots & {
    /** Absent unless a restore has files. */
    readonly backupFiles?: BackupFiles;
  };
