// The ways in which a power cut or a failing disk damages a member's files, drawn from a seed.

import type { Prng } from "../../../src/core/prng";
import type { CrashedMember, Damaged } from "./crashed-member";

export const pageBytes = 4096;

export function zeroed(file: Buffer, start: number, length: number): Buffer {
  return Buffer.from(file).fill(0, Math.min(start, file.length), Math.min(start + length, file.length));
}

/** Returns the length without the preallocated zeros. */
export function usedLength(file: Buffer): number {
  let end = file.length;
  while (end > 0 && file[end - 1] === 0) end -= 1;
  return end;
}

function repeated(member: CrashedMember, random: Prng, unit: number, change: (part: Buffer) => void): Damaged {
  const database = Buffer.from(member.database);
  const units = Math.floor(usedLength(database) / unit);
  for (let count = random.integer(1, 12); count > 0; count -= 1) {
    const start = random.integer(0, units - 1) * unit;
    change(database.subarray(start, start + unit));
  }
  return { database };
}

type Damage = (member: CrashedMember, random: Prng) => Damaged;

/** Damage to the database only. */
export const databaseDamage: Readonly<Record<string, Damage>> = {
  "zeroed pages": (member, random) => repeated(member, random, pageBytes, (page) => page.fill(0)),
  "zeroed sectors": (member, random) => repeated(member, random, 512, (sector) => sector.fill(0)),
  truncation: ({ database }, random) => ({ database: database.subarray(0, random.integer(0, usedLength(database))) }),
  "lost meta pages": ({ database }, random) => ({
    database: zeroed(database, random.pick([0, pageBytes]), random.pick([pageBytes, 2 * pageBytes])),
  }),
  // The disk confirmed writes that it lost afterwards, so some pages still have their earlier content.
  "lost page writes": ({ database, earlierDatabase }, random) => {
    const mixed = Buffer.from(database);
    const share = random.integer(1, 6);
    for (let start = 2 * pageBytes; start < mixed.length; start += pageBytes) {
      if (!random.chance(share, 12)) continue;
      mixed.fill(0, start, start + pageBytes);
      earlierDatabase.subarray(start, start + pageBytes).copy(mixed, start);
    }
    return { database: mixed };
  },
  "a missing file": () => ({ database: null }),
};

/** Zeroes sectors in the WAL, but not among its last records: the loss of those can leave no trace. */
export function damageWal({ wal }: CrashedMember, random: Prng): Damaged {
  const sectors = Math.floor(usedLength(wal) / 512);
  return { wal: zeroed(wal, random.integer(0, sectors - 60) * 512, random.integer(1, 16) * 512) };
}
