// Frames gRPC messages, and splits a stream of bytes into them.

/** A gRPC message starts with a compression flag and its length in four bytes. */
export const prefixBytes = 5;
/** etcd's own limit for a request is 1.5 MiB by default, and operators raise it to a few dozen. */
const messageBytesMax = 128 * 1024 * 1024;

export function framed(message: Buffer): Buffer {
  const prefix = Buffer.alloc(prefixBytes);
  prefix.writeUInt32BE(message.length, 1);
  return Buffer.concat([prefix, message]);
}

export class MessageSplitter {
  private chunks: Buffer[] = [];
  private bytes = 0;
  private neededBytes = prefixBytes;

  get hasPartialMessage(): boolean {
    return this.bytes > 0;
  }

  /** Returns the messages that this chunk completes, or undefined if a message is compressed or too large. */
  push(chunk: Buffer): readonly Buffer[] | undefined {
    this.chunks.push(chunk);
    this.bytes += chunk.length;
    if (this.bytes < this.neededBytes) return [];
    let rest = this.chunks.length === 1 ? chunk : Buffer.concat(this.chunks, this.bytes);
    const messages: Buffer[] = [];
    for (;;) {
      this.neededBytes = prefixBytes;
      if (rest.length < prefixBytes) break;
      if (rest[0] !== 0 || rest.readUInt32BE(1) > messageBytesMax) return undefined;
      this.neededBytes += rest.readUInt32BE(1);
      if (rest.length < this.neededBytes) break;
      messages.push(rest.subarray(prefixBytes, this.neededBytes));
      rest = rest.subarray(this.neededBytes);
    }
    this.chunks = rest.length === 0 ? [] : [rest];
    this.bytes = rest.length;
    return messages;
  }
}
