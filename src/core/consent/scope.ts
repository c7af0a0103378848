// What every risk ID covers besides the risk's own facts: which cluster it is for, and which outage.

import { createHash } from "node:crypto";

export interface Scope {
  /** The cluster's identity. No ID is made without it. */
  readonly cluster: string;
  /** The UTC day, counted from 1970. Absent if no clock was read. */
  readonly day?: number | undefined;
  /** Changes when a machine boots, or when the cluster is restored. On BOSH, it changes with each repair. */
  readonly machines?: string | undefined;
  /** Changes when etcd elects a leader, or when a member without a leader gets other data. */
  readonly data?: string | undefined;
}

/** The parts of a scope that tell one outage from the next. */
export type OutageMark = Exclude<keyof Scope, "cluster">;

/** For a risk whose own facts can be the same in the next outage. */
export const ofMachines: readonly OutageMark[] = ["day", "machines"];

/** For a risk of a restore. The restore's record keeps the scope while the restore changes the data. */
export const ofData: readonly OutageMark[] = ["day", "machines", "data"];

/** Takes the median of several clocks, because one of them may be the fault. */
export function dayOf(...timesSeconds: readonly number[]): number | undefined {
  const median = timesSeconds.toSorted((a, b) => a - b)[timesSeconds.length >> 1];
  return median === undefined ? undefined : Math.floor(median / 86_400);
}

/** Returns 16 hex digits. */
export function digestOf(value: unknown): string {
  return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
}
