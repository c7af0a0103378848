// Stores journal segments without writes, for tests that only need the journal's times.

import { encodeSegment, segmentKey } from "../../../src/backup/journal/segment";
import type { ChainReason } from "../../../src/backup/journal-format";
import type { ObjectStore } from "../../../src/backup/object-store";

/** Stores a chain of two segments, for the cluster and revision of `recordAt`. */
export async function storeChain(
  store: ObjectStore,
  sequence: number,
  from: string,
  until: string,
  reason: ChainReason,
) {
  const [fromMs, untilMs] = [Date.parse(from), Date.parse(until)];
  for (const [offset, observedAtMs] of [fromMs, untilMs].entries()) {
    const header = {
      version: 1 as const,
      sequence: sequence + offset,
      writer: { host: "test", process: { pid: 1, machine: "", boot: "", namespace: "", started: "" } },
      chain: { firstSequence: sequence, clusterId: "c1", startedAtMs: fromMs, reason },
      span: { firstSequence: sequence, fromMs, untilMs: observedAtMs, isInterrupted: false },
      ...{ afterRevision: 7, revision: 7, observedAtMs, isEncrypted: false, isLast: false },
    };
    await store.put(segmentKey(header.sequence), await encodeSegment({ header, entries: [] }, []));
  }
}
