// Writes the smallest bbolt file that holds an etcd member list.

import { mkdirSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import type { EtcdMember } from "../../src/etcd/observation";

const pageBytes = 4096;

function leafPage(pairs: readonly (readonly [string, Buffer])[]): Buffer {
  const head = Buffer.alloc(16 + 16 * pairs.length);
  head.writeUInt16LE(2, 8);
  head.writeUInt16LE(pairs.length, 10);
  let end = head.length;
  for (const [index, [key, value]] of pairs.entries()) {
    const at = 16 + 16 * index;
    head.writeUInt32LE(end - at, at + 4);
    head.writeUInt32LE(key.length, at + 8);
    head.writeUInt32LE(value.length, at + 12);
    end += key.length + value.length;
  }
  return Buffer.concat([head, ...pairs.flatMap(([key, value]) => [Buffer.from(key), value])]);
}

export function writeSnapshotFile(file: string, members: readonly EtcdMember[]): void {
  const entries = members.map(
    ({ id, name, peerUrls }) => [id, Buffer.from(JSON.stringify({ peerURLs: peerUrls, name }))] as const,
  );
  const bytes = Buffer.alloc(3 * pageBytes);
  bytes.writeUInt32LE(0xed0cdaed, 16);
  bytes.writeUInt32LE(pageBytes, 24);
  bytes.writeBigUInt64LE(2n, 32);
  leafPage([["members", Buffer.concat([Buffer.alloc(16), leafPage(entries)])]]).copy(bytes, 2 * pageBytes);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, bytes);
}
