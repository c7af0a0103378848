// What etcd prints when it crashes over damaged files.

import type { MemberData } from "./etcd-world";

/** Messages that etcd 3.4 prints for a zeroed database page and for a bad write-ahead log record. */
export const damageMessages = {
  database: "panic: freepages: failed to get all reachable pages (page 0: invalid type: unknown<00>)",
  log: "C | etcdserver: read wal error (walpb: crc mismatch) and cannot be repaired",
} as const;

/** Returns etcd's last line. If the start of the write-ahead log is zeroed, that line says nothing about the data. */
export function crashOver({ damage, lacksWalHeader }: MemberData): string {
  if (damage === "database") return damageMessages.database;
  return lacksWalHeader
    ? "panic: runtime error: invalid memory address or nil pointer dereference"
    : damageMessages.log;
}
