// Replays a WAL without knowing the state at its start, and works out which revisions the log covers.

import type { FileValues } from "../wal/file-values";
import type { Wal } from "../wal/log";
import { Replay, unknownStart } from "../wal/replay";

export class Inference {
  readonly replay: Replay;
  /** A write whose raft index and revision are both known, because a later transaction compared with that revision. */
  private firstAnchor: { readonly index: number; readonly revision: number } | undefined;
  private lastAnchor: Inference["firstAnchor"];
  /** Key -> the index of its last write, unless that write is a guess. */
  private readonly writtenAt = new Map<string, number>();

  constructor(
    private readonly wal: Wal | undefined,
    values: FileValues,
  ) {
    this.replay = new Replay(unknownStart, values.inEntry);
  }

  /** Applies the entries up to and including `index`. */
  advanceTo(index: number): void {
    for (const entry of this.wal?.entries(this.replay.index) ?? []) {
      if (entry.index > index) break;
      for (const { key, state } of this.replay.apply(entry)) {
        const { replacedRevision = 0 } = state;
        const previous = this.writtenAt.get(key) ?? 0;
        if (!state.isGuess && replacedRevision > 0 && previous > this.replay.lastMissingIndex)
          this.addAnchor(previous, replacedRevision);
        this.writtenAt.set(key, state.isGuess ? 0 : entry.index);
      }
    }
    this.replay.skipTo(index);
  }

  /** Returns a revision after which the log has every write. Infinity if none is known. */
  coveredAfter(): number {
    const anchor = this.firstAnchor;
    return anchor !== undefined && anchor.index > this.replay.lastMissingIndex ? anchor.revision - 1 : Infinity;
  }

  /** Returns an upper bound for the revision after the last applied entry, because each entry adds at most one revision. */
  revisionLimit(): number {
    return this.lastAnchor === undefined
      ? Infinity
      : this.lastAnchor.revision + this.replay.index - this.lastAnchor.index;
  }

  private addAnchor(index: number, revision: number): void {
    if (revision <= this.coveredAfter()) this.firstAnchor = { index, revision };
    if (index > (this.lastAnchor?.index ?? 0)) this.lastAnchor = { index, revision };
  }
}
