// The keys of an etcd cluster at one revision, whichever source they are read from.

/** A key's metadata, as etcd stores it. */
export interface KeyInfo {
  /** The key's bytes, one character each (latin1), so that any key survives unchanged. */
  readonly key: string;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  /** The ID of the key's lease, or 0. */
  readonly lease: bigint;
}

export interface KeyValue extends KeyInfo {
  readonly value: Buffer;
}

/** One write. All events of a transaction have the same revision. */
export type KeyEvent =
  | { readonly kind: "put"; readonly revision: number; readonly entry: KeyValue }
  | { readonly kind: "delete"; readonly revision: number; readonly key: string };

/** Methods throw a RecoveryError with the code "input" if the source is damaged. */
export interface KeySpace {
  readonly revision: number;
  /** Yields each existing key that starts with `prefix` once, in no particular order. Copy a value to keep it after the next one. */
  entries(prefix?: string): Iterable<KeyValue>;
  get(key: string): KeyValue | undefined;
  /** Safe to call twice. */
  close(): void;
}
