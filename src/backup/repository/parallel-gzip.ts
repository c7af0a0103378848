// Writes one ordinary gzip stream (RFC 1952) with several threads, as pigz does. Each block is compressed on its own and ends on a byte
// boundary, so the results can be concatenated.

import { availableParallelism } from "node:os";
import { promisify } from "node:util";
import { constants, crc32, deflateRaw } from "node:zlib";
import { inBlocks } from "../../adapters/blocks";
import { transferBufferBytes } from "../../adapters/checksum-stream";

/** The magic number, the deflate method, no flags, no time, the default level and Unix. */
const header = Buffer.from([0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 3]);
const emptyLastBlock = Buffer.from([3, 0]);
/** How far back deflate looks for a match. */
const historyBytes = 32 * 1024;
/** Node.js has four threads for such work, and file access needs one of them. */
const blocksInProgressMax = Math.min(availableParallelism() + 1, 3);

function compress(block: Buffer, previous: Buffer | undefined): Promise<Buffer> {
  return promisify(deflateRaw)(block, {
    finishFlush: constants.Z_SYNC_FLUSH,
    chunkSize: Math.max(block.length >> 2, constants.Z_DEFAULT_CHUNK),
    ...(previous && { dictionary: previous.subarray(-historyBytes) }),
  });
}

/** Compresses with gzip's default level. */
export async function* parallelGzip(plain: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  yield header;
  const inProgress: Promise<Buffer>[] = [];
  let previous: Buffer | undefined;
  let checksum = 0;
  let bytes = 0;
  for await (const block of inBlocks(plain, transferBufferBytes)) {
    const compressed = compress(block, previous);
    // A failure is thrown when the block's turn comes.
    compressed.catch(() => undefined);
    inProgress.push(compressed);
    previous = block;
    checksum = crc32(block, checksum);
    bytes += block.length;
    if (inProgress.length === blocksInProgressMax) yield* inProgress.splice(0, 1);
  }
  yield* inProgress;
  const trailer = Buffer.alloc(8);
  trailer.writeUInt32LE(checksum, 0);
  trailer.writeUInt32LE(bytes % 2 ** 32, 4);
  yield Buffer.concat([emptyLastBlock, trailer]);
}
