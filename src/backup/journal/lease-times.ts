// Adds the granted time of each lease to a watch's updates. A watch reports only the ID of a key's lease, so the member is asked.

import { Readable } from "node:stream";
import type { EtcdConnection, WatchUpdate } from "../../etcd/connection";
import type { LeaseTimes } from "../../etcd-data/leases";

const timeoutMs = 2000;
/** A client can grant a revoked lease's ID again with another time, so an answer is reused only briefly. */
const reuseMs = 1000;
/** After a timeout, nothing is asked for this long. A write without its lease's time is better than a journal that falls behind. */
const restMs = 10_000;
/** Requests overlap, so that a cluster with a lease for each key does not cost a round trip for each write. */
const updatesAhead = 32;
const requestsPerUpdate = 16;

/** Keeps the order of the updates. `leases` lacks a lease that is already revoked, or that the member did not report. */
export function withLeaseTimes(
  updates: AsyncIterable<WatchUpdate>,
  connection: Pick<EtcdConnection, "grantedSeconds">,
  nowMs: () => number,
): AsyncIterable<{ readonly update: WatchUpdate; readonly leases: LeaseTimes }> {
  const answers = new Map<bigint, Promise<number | undefined>>();
  let clearedAtMs = nowMs();
  let restsUntilMs = 0;
  const ask = async (lease: bigint): Promise<number | undefined> => {
    if (nowMs() < restsUntilMs) return undefined;
    const answer = await connection.grantedSeconds(lease, timeoutMs);
    if (answer.kind === "seen") return answer.value;
    if (answer.failure === "no-answer") restsUntilMs = nowMs() + restMs;
    return undefined;
  };
  const addTimes = async (update: WatchUpdate) => {
    const events = update.kind === "events" ? update.events : [];
    // A revocation shows only as deletions.
    if (nowMs() - clearedAtMs > reuseMs || events.some(({ kind }) => kind === "delete")) {
      answers.clear();
      clearedAtMs = nowMs();
    }
    const leases = new Map<bigint, number>();
    const ids = new Set(events.map(({ lease }) => lease).filter((lease) => lease !== 0n));
    const add = async (lease: bigint): Promise<void> => {
      const seconds = await answers.getOrInsertComputed(lease, ask);
      if (seconds !== undefined) leases.set(lease, seconds);
    };
    if (ids.size > 0) await Readable.from(ids).forEach(add, { concurrency: requestsPerUpdate });
    return { update, leases };
  };
  return Readable.from(updates, { highWaterMark: 1 }).map(addTimes, { concurrency: updatesAhead });
}
