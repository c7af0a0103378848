// The facts of a restore's risks, and the options that request them.

/** `source` identifies the data or the backup that is restored. */
export interface RestoreRiskFacts {
  "discard-data": {
    readonly cluster: string;
    readonly source: string;
    readonly hasQuorum: boolean;
    /** Absent with a quorum, because clients keep writing. */
    readonly revision: number | undefined;
    /** True if the restore was declared for an earlier outage. */
    readonly isLeftOver: boolean;
  };
  "roll-back": { readonly clusters: readonly string[] };
  "repeat-restore": { readonly name: string };
  "member-gone": { readonly peerUrl: string };
  "other-members": { readonly source: string; readonly declared: readonly string[] };
  "foreign-source": { readonly source: string };
  "disputed-backup": { readonly source: string };
  "unsealed-backup": { readonly source: string };
  "drop-settings": { readonly source: string; readonly settings: readonly string[] };
  "replace-files": { readonly source: string; readonly replacedDigest?: string | undefined };
  "unchecked-files": { readonly source: string };
  "disable-etcd-auth": { readonly source: string };
}

/** What a request needs to know about discarded data. It can change during a restore, so the ID does not cover it. */
export interface DiscardDetails {
  /** True if the data is only what clients wrote to an emptied member. */
  readonly isRefilled: boolean;
}

export interface RestoreConsents {
  /** Set if the restore comes from a command. Otherwise it is declared. */
  readonly isCommand?: boolean | undefined;
  readonly replacesClusters?: readonly string[] | undefined;
  readonly disableEtcdAuth?: boolean | undefined;
  readonly files?: string | undefined;
  readonly settings?: string | undefined;
}
