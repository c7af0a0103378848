// Frees the buffers of a large transfer early. Node.js allocates a buffer for every chunk, outside V8's heap. Left alone, V8 frees them
// with a collection of the whole heap every few dozen megabytes, which costs more than hashing the data.

import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

type Collect = (options: { readonly type: "minor" }) => void;

const bytesPerCollection = 4 * 1024 * 1024;

let unreleasedBytes = 0;
let collect: Collect | undefined;

/** Counts a chunk, and now and then collects the young generation, which takes under a millisecond. */
export function releaseBuffers(chunkBytes: number): void {
  unreleasedBytes += chunkBytes;
  if (unreleasedBytes < bytesPerCollection) return;
  unreleasedBytes = 0;
  if (collect === undefined) {
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("gc") as Collect;
    // V8 rejects a code cache that was made with other flags.
    setFlagsFromString("--no-expose-gc");
  }
  collect({ type: "minor" });
}
