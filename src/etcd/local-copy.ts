// Where and how a step keeps a copy of etcd's data on the operator's machine.

import type { CopyIdentity } from "./identity";

/** How long a copy is kept once no restore needs it. */
export const copyDaysMax = 14;

export const encryptedSuffix = ".age";

/** The place for copies. */
export interface CopyPlace {
  /** Default: the working directory. */
  readonly directory?: string;
  /** The backup policy's age public keys. Absent: copies are not encrypted. */
  readonly recipients?: readonly string[] | undefined;
  /** The directories that a download writes to. `copies` is how many of them are on that disk. Absent: unknown. */
  readonly disks?:
    | readonly { readonly directory: string; readonly freeBytes: number; readonly copies: number }[]
    | undefined;
}

/** What is recorded next to a copy. */
export interface CopyLabel {
  readonly identity: CopyIdentity;
  /** The restore that needs the copy. It does not expire until the cluster has a quorum again. */
  readonly heldFor?: string | undefined;
}

export function copyPath({ directory = ".", recipients }: CopyPlace, name: string): string {
  return `${directory}/${name}${recipients === undefined ? "" : encryptedSuffix}`;
}

/** Says how a copy is protected. */
export function describeProtection(recipients: readonly string[] | undefined): string {
  const access =
    recipients === undefined
      ? "is not encrypted, only you can read it"
      : `opens only with the private key of ${recipients.join(" or ")}`;
  return `it ${access}, and it expires after ${copyDaysMax} days`;
}
