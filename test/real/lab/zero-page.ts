// Damages an etcd database the way a lost sector does: the file keeps its size and its meta pages.

import { readFileSync, writeFileSync } from "node:fs";

/** Zeroes the root page of the newest transaction. Source: bbolt internal/common/meta.go. */
export function zeroRootPage(file: string): void {
  const bytes = readFileSync(file);
  const pageBytes = bytes.readUInt32LE(24);
  const newest = bytes.readBigUInt64LE(64) > bytes.readBigUInt64LE(pageBytes + 64) ? 0 : pageBytes;
  const root = Number(bytes.readBigUInt64LE(newest + 32));
  writeFileSync(file, bytes.fill(0, root * pageBytes, (root + 1) * pageBytes));
}
