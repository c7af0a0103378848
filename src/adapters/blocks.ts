// Regroups a stream of bytes into large blocks. Each stage of a stream has a cost for every chunk, whatever its size.

/** Yields blocks of `bytes` bytes, and then the rest if there is one. Blocks are never reused. */
export async function* inBlocks(source: AsyncIterable<Buffer>, bytes: number): AsyncGenerator<Buffer> {
  let block: Buffer | undefined;
  let used = 0;
  for await (const chunk of source) {
    for (let offset = 0; offset < chunk.length;) {
      if (block === undefined && chunk.length - offset >= bytes) {
        yield chunk.subarray(offset, offset + bytes);
        offset += bytes;
        continue;
      }
      block ??= Buffer.allocUnsafe(bytes);
      const copied = chunk.copy(block, used, offset);
      used += copied;
      offset += copied;
      if (used < bytes) continue;
      yield block;
      [block, used] = [undefined, 0];
    }
  }
  if (block !== undefined) yield block.subarray(0, used);
}
