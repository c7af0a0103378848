// Reads etcd's write-ahead log (WAL), from etcd 3.4 to 3.7. It never writes to the files.

import { FileValues } from "./file-values";
import { readWal } from "./log";
import { Replay, unknownStart } from "./replay";

export { readWal } from "./log";

export interface WalPut {
  /** latin1, like `KeyInfo.key`. */
  readonly key: string;
  readonly value: Buffer;
  readonly lease: bigint;
  readonly raftIndex: number;
  /** True if the transaction may have failed: the log does not show the key's earlier state. */
  readonly isGuess: boolean;
}

/**
 * Yields the values that the log wrote to keys with `prefix`, oldest first, whether or not they were deleted later. Transactions that
 * are known to have failed and damaged records are left out. @throws RecoveryError if the directory has no WAL files.
 */
export function* walPuts(directory: string, prefix: string): Iterable<WalPut> {
  const values = new FileValues();
  const replay = new Replay(unknownStart, values.inEntry);
  try {
    for (const entry of readWal(directory).entries())
      for (const { key, state } of replay.apply(entry))
        if (state.value !== undefined && key.startsWith(prefix))
          yield { key, value: state.value.read(), lease: state.lease, raftIndex: entry.index, isGuess: state.isGuess };
  } finally {
    values.close();
  }
}
