// Compares what a journal restores with the writes that a WriteLoad recorded.

import { expect } from "chai";
import { openPoint } from "../../../src/backup/journal/point-in-time";
import { journalReach } from "../../../src/backup/journal/reach";
import { timeToleranceMs } from "../../../src/backup/journal-format";
import type { ObjectStore } from "../../../src/backup/object-store";
import type { Prng } from "../../../src/core/prng";
import { logCommand } from "../lab/project";
import { contentOf, type WriteLoad } from "./write-load";

interface Journal {
  readonly store: ObjectStore;
  readonly identity: string;
}

/** `revision` is the last one that survived the destruction. */
export function expectSmallLoss(label: string, load: WriteLoad, revision: number, destroyedAtMs: number): void {
  const lost = load.writes.filter((write) => write.revision > revision);
  const lostMs = destroyedAtMs - Math.min(destroyedAtMs, ...lost.map((write) => write.acknowledgedAtMs));
  const seconds = (destroyedAtMs - (load.writes[0]?.sentAtMs ?? 0)) / 1000;
  logCommand(`${label}: ${load.writes.length} writes in ${seconds} s; lost ${lost.length} in ${lostMs} ms\n`);
  expect(lostMs).to.be.at.most(5000);
}

export async function expectRandomTimes(label: string, load: WriteLoad, { store, identity }: Journal, prng: Prng) {
  const ranges = (await journalReach(store)).ranges
    .map(({ fromMs, untilMs }) => ({ fromMs: Math.max(fromMs, load.writes[0]?.sentAtMs ?? 0), untilMs }))
    .filter(({ fromMs, untilMs }) => fromMs <= untilMs);
  let latestMissedMs = 0;
  for (let count = 0; count < 100; count += 1) {
    const range = prng.pick(ranges as [(typeof ranges)[number]]);
    const atMs = prng.integer(range.fromMs, range.untilMs);
    const point = await openPoint(store, { kind: "time", atMs }, [identity]);
    const { revision } = point.keys;
    const content = contentOf(point.keys, load.prefix);
    point.close();
    expect(content, `revision ${revision}`).to.deep.equal(load.contentAt(revision));
    // The oldest backup stands for the moment when it was requested, which is just before etcd read it.
    const isFolded = revision > point.record.revision;
    const early = load.writes.filter((write) => isFolded && write.revision <= revision && write.sentAtMs > atMs);
    expect(early, "writes after the requested time").to.deep.equal([]);
    const missed = load.writes.filter((write) => write.revision > revision);
    latestMissedMs = Math.max(latestMissedMs, ...missed.map((write) => atMs - write.acknowledgedAtMs));
  }
  logCommand(`${label}: ${ranges.length} ranges; a write's time was at most ${latestMissedMs} ms late\n`);
  expect(latestMissedMs).to.be.at.most(timeToleranceMs);
}
