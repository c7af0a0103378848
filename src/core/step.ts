// The outcomes of steps and data transfers.

/** The record of a file that a step replaced. */
export interface ReplacedFile {
  /** The path of the archived file on the node. */
  readonly archived: string;
  /** The new file's modification time on the node, in Unix seconds. A file that still has this time has not been changed since. */
  readonly writtenAtSeconds: number;
}

export type StepOutcome =
  | { readonly kind: "done"; readonly replaced?: ReplacedFile }
  | { readonly kind: "failed"; readonly message: string }
  /** The connection was lost during the step. Its effects are unknown until the node is observed again. */
  | { readonly kind: "interrupted"; readonly message: string }
  /** Nothing was done because the step's precondition was no longer true. */
  | { readonly kind: "changed"; readonly message: string }
  /** Another operator's run or script holds the node's lock. */
  | { readonly kind: "locked"; readonly message: string };

/** The result of asking for a node's lock. "failed" means that no run can lock the node, and "interrupted" that it did not answer. */
export type LockOutcome =
  /** The run has held the lock without a break since it last asked. */
  | { readonly kind: "held" }
  /**
   * The run holds the lock now. Another run may have changed the node until then. `turn` gets a new value each time that this run takes
   * the lock after another one. It is absent if no other run has had the lock since the node's boot.
   */
  | { readonly kind: "taken"; readonly turn?: string }
  | Extract<StepOutcome, { readonly kind: "locked" | "failed" | "interrupted" }>;

/** A file on the machine that quorate runs on. */
export interface LocalFile {
  readonly path: string;
}

/** The checksum and size of the data written to or read from a local file. */
export interface FileSums {
  /** SHA-256 of the data, hex. */
  readonly sha256: string;
  /** Length of the data in bytes. */
  readonly bytes: number;
}

export type TransferOutcome =
  (Extract<StepOutcome, { kind: "done" }> & FileSums) | Exclude<StepOutcome, { kind: "done" }>;
