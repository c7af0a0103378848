// The interface for local file storage. Writes are atomic and survive a power failure.

import type { Readable, Writable } from "node:stream";
import type { FileSums, LocalFile } from "./step";

/** The result of writing a file. `filled` is the value that `fill` resolved with. */
export type WriteOutcome<T> =
  | { readonly kind: "kept"; readonly filled: T; readonly sums: FileSums }
  | { readonly kind: "refused"; readonly filled: T }
  | { readonly kind: "failed"; readonly message: string };

export interface LocalFiles {
  /**
   * Writes a file with mode 0600. `fill` must write the data to the sink, end the sink and then resolve. An existing file is replaced
   * only if `isComplete` returns true and all data is synced to disk. If `snapshot` is given, the data must match its `sha256`, and
   * also the checksum at the end of an etcd snapshot. Never throws.
   */
  write<T>(
    file: LocalFile,
    fill: (sink: Writable) => Promise<T>,
    isComplete: (filled: T) => boolean,
    snapshot?: { readonly sha256?: string },
  ): Promise<WriteOutcome<T>>;
  /** Streams a file's data. A read error destroys `data` with that error. `sums` is valid once the stream has ended. */
  read(file: LocalFile): { readonly data: Readable; sums(): FileSums };
}
