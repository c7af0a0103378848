// How data is written on the machine that quorate runs on: completely or not at all, and so that it survives a power cut.

import type { Readable, Writable } from "node:stream";
import type { FileSums, LocalFile } from "./step";

/** How writing a file ended. `filled` is what `fill` resolved with. */
export type WriteOutcome<T> =
  | { readonly kind: "kept"; readonly filled: T; readonly sums: FileSums }
  | { readonly kind: "refused"; readonly filled: T }
  | { readonly kind: "failed"; readonly message: string };

export interface LocalFiles {
  /**
   * Writes a file, mode 0600. `fill` writes the data to the sink, ends the sink and then resolves. The new file replaces an old
   * one only when `isWhole` agrees, the data has the `sha256` that is asked for, and all of it is on the disk; until then the old
   * one stays. Never throws.
   */
  write<T>(
    file: LocalFile,
    fill: (sink: Writable) => Promise<T>,
    isWhole: (filled: T) => boolean,
    sha256?: string,
  ): Promise<WriteOutcome<T>>;
  /** The data of a file. Failing to read or to decrypt it destroys `data` with the reason. `sums` hold at its end. */
  read(file: LocalFile): { readonly data: Readable; sums(): FileSums };
}
