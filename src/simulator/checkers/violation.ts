// The result type of all of the simulator's checkers.

/** A broken invariant. */
export interface Violation {
  /** The stable name of the invariant, such as quorum-kept. */
  readonly checker: string;
  /** Human-readable description of the violation. */
  readonly text: string;
}
