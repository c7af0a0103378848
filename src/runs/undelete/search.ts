// Searches etcd's history, then the backups and their journal from the newest on, for the deletions of the selected objects.

import { systemClock } from "../../adapters/system-clock";
import { type JournalRun, readJournalIndex } from "../../backup/journal/reach";
import { foldJournal } from "../../backup/journal/replay";
import { findBackups, type NodeBackup } from "../../backup/repository/node-backups";
import { type DataRequest, openData } from "../../backup/repository/open-data";
import { inputError, isRecoveryError, type RecoveryError } from "../../core/errors";
import { openSnapshot, type Snapshot } from "../../etcd-data/snapshot";
import { burstMs, contenders, type Deletion, findDeletions } from "../../objects/plan/deletions";
import { clusterUidIn } from "../../objects/plan/plan-undelete";
import { matches } from "../../objects/plan/selection";
import { datedRevisions } from "../../objects/undelete/history";
import { type Lives, type Moment, type Origin, recordStretch } from "../../objects/undelete/lives";
import { type IndexOptions, indexVersions, type ObjectIndex } from "../../objects/undelete/object-index";
import { safeLine } from "../../objects/undelete/undelete-text";
import type { UndeleteRequest } from "./request";
import { optionsFor, originOf } from "./sources";
import type { Target, Workspace } from "./workspace";

const hourMs = 3_600_000;
/** The search goes at least this far back, in case an earlier deletion is the one that is meant. */
const depthMs = { named: hourMs, open: 24 * hourMs };

/** A time between two sources, of which no write is recorded. */
export interface Gap {
  readonly from: Moment;
  readonly until: Moment;
}

export interface SearchResult {
  readonly deletions: readonly Deletion[];
  /** The oldest state that was searched. */
  readonly since: Moment | undefined;
  readonly gaps: readonly Gap[];
  /** The kube-system namespace of a source that is from another cluster. */
  readonly foreign: ObjectIndex | undefined;
  /** Why parts of the store were not searched. */
  readonly errors: readonly RecoveryError[];
  readonly warnings: readonly string[];
}

/** Checks whether the arguments identify a deletion, so that no unrelated one can be taken for it. */
export function isSpecific({ selection: { selectors }, deletion }: UndeleteRequest, found: readonly Deletion[]) {
  const areNamed = selectors.every(({ type, name }) => name !== undefined && type !== "namespace");
  return deletion !== undefined || (selectors.length > 0 && areNamed) || found.some(({ isWhole }) => isWhole);
}

export class Search {
  private readonly lives: Lives = new Map();
  private readonly errors: RecoveryError[] = [];
  private readonly warnings: string[] = [];
  private readonly gaps: Gap[] = [];
  private since: Moment | undefined;
  private foreign: ObjectIndex | undefined;

  constructor(
    private readonly workspace: Workspace,
    private readonly target: Target,
    private readonly request: UndeleteRequest,
  ) {}

  async run(): Promise<SearchResult> {
    const { source } = this.request;
    const { etcd, hasStore, options } = this.target;
    if (source.kind === "data") await this.readData(source.request);
    if (etcd !== undefined && (source.kind === "history" || source.kind === "automatic")) {
      const snapshot = this.workspace.own(openSnapshot(etcd.file));
      const origin = { kind: "history", name: "etcd's history" } as const;
      const read = this.readSnapshot(snapshot, origin, options, systemClock().nowMs());
      read?.stretch.finish(read.end);
    }
    if (source.kind === "backup" || (source.kind === "automatic" && hasStore))
      await this.tolerating(() => this.readStore());
    const { since, gaps, foreign, errors, warnings } = this;
    return { deletions: this.deletions(), since, gaps, foreign, errors, warnings };
  }

  private deletions(): readonly Deletion[] {
    return findDeletions(this.lives, this.target.objects, this.request.selection);
  }

  private async readStore(): Promise<void> {
    const places = await this.target.sources.places();
    const { backups, unreadable } = await findBackups(places);
    for (const { id, reason } of unreadable) this.warnings.push(`backup ${id} is unreadable: ${reason}`);
    if (backups.length === 0 && this.since === undefined)
      throw inputError("the store has no readable backup", { hint: "check --store and the backup policy" });
    const records = backups.flatMap((backup) => (backup.kind === "policy" ? [backup.record] : []));
    const runs = places.store === undefined ? [] : (await readJournalIndex(places.store, records)).runs;
    for (const backup of backups) {
      if (this.isSettled()) return;
      const run = runs.findLast(({ bases }) => bases.some(({ id }) => id === backup.id));
      const takenAtMs = Date.parse(backup.record.takenAt);
      const isInJournal = runs.some(({ ranges }) =>
        ranges.some(({ fromMs, untilMs }) => fromMs < takenAtMs && takenAtMs < untilMs),
      );
      // It would hide the journal's later writes.
      if (run === undefined && isInJournal) continue;
      this.workspace.notify(`search backup ${backup.id}${run === undefined ? "" : " and the journal"}`);
      await this.tolerating(() => this.readData({ kind: "backup", id: backup.id }, run && { backup, run }));
    }
  }

  private async tolerating(read: () => Promise<void>): Promise<void> {
    try {
      await read();
    } catch (error) {
      if (!isRecoveryError(error) || error.code === "invariant") throw error;
      this.errors.push(error);
    }
  }

  private isSettled(): boolean {
    const { selection, deletion } = this.request;
    if (this.since?.revision === 0) return true;
    const sinceMs = this.since?.atMs ?? Infinity;
    const all = this.deletions();
    const found =
      deletion === undefined ? contenders(all) : all.filter(({ revisions }) => revisions.includes(deletion));
    if (found.some(({ isCut, began }) => isCut || (began.atMs ?? 0) - sinceMs <= burstMs)) return false;
    if (deletion !== undefined) return found.length > 0;
    const known = [...this.lives.values()].map(({ identity }) => identity);
    const named = selection.selectors.filter(({ name }) => name !== undefined);
    if (!named.every((selector) => known.some((object) => matches(selector, object)))) return false;
    const depth = found.length > 0 && isSpecific(this.request, found) ? depthMs.named : depthMs.open;
    return (found.length > 0 || isSpecific(this.request, found)) && systemClock().nowMs() - sinceMs >= depth;
  }

  private async readData(
    request: DataRequest,
    journal?: { readonly backup: NodeBackup; readonly run: JournalRun },
  ): Promise<void> {
    const data = await openData(request, this.target.sources);
    try {
      this.warnings.push(...data.warnings);
      const takenAtMs = data.origin.kind === "backup" ? data.origin.atMs : undefined;
      const newer = this.since;
      const read = this.readSnapshot(data.snapshot, originOf(data), await optionsFor(data, this.target), takenAtMs);
      if (read === undefined) return;
      let { end } = read;
      if (journal?.backup.kind === "policy") {
        const { backup, run } = journal;
        const untilRevision = Math.min(run.last.revision, read.untilRevision);
        const origin = { kind: "backup", name: `${end.origin.name} and the journal` } as const;
        const source = { store: backup.store, run, identities: this.target.sources.secrets.identities };
        // The writes before a damaged segment still count.
        await this.tolerating(async () => {
          await foldJournal(source, data.snapshot, untilRevision, ({ event, atMs }) => {
            end = { revision: event.revision, atMs, origin };
            read.stretch.add(event, end);
          });
        });
      }
      read.stretch.finish(end);
      if (newer !== undefined && end.revision < newer.revision) this.gaps.push({ from: end, until: newer });
    } finally {
      data.close();
    }
  }

  /**
   * Records a database's uncompacted history, up to where a newer source starts: a restore may have used the later revisions again.
   * Returns undefined if it adds nothing, or is another cluster's.
   */
  private readSnapshot(snapshot: Snapshot, origin: Origin, options: IndexOptions, takenAtMs: number | undefined) {
    const identity = indexVersions(clusterNamespace(snapshot), options);
    const [own, liveUid] = [clusterUidIn(identity), clusterUidIn(this.target.objects)];
    // guard: undelete-search-other-cluster
    if (own !== undefined && liveUid !== undefined && own !== liveUid) {
      this.foreign = identity;
      this.warnings.push(safeLine(`${origin.name} is from another cluster, and was skipped`));
      return undefined;
    }
    const { compactedRevision } = snapshot;
    const untilRevision = this.since?.revision ?? Infinity;
    if (compactedRevision >= untilRevision) return undefined;
    const revision = Math.min(snapshot.revision, untilRevision);
    const dated = datedRevisions(snapshot.events(compactedRevision), options.keys);
    // Without leases, a backup still reaches back to the time when it was taken. The live history has no such time.
    let atMs = dated[0]?.atMs ?? (origin.kind === "history" ? undefined : takenAtMs);
    const start = { revision: compactedRevision, atMs, origin };
    const stretch = recordStretch(this.lives, snapshot.entriesAt(compactedRevision), start, options);
    const times = new Map(dated.map((point) => [point.revision, point.atMs]));
    for (const event of snapshot.events(compactedRevision)) {
      if (event.revision > revision) break;
      atMs = times.get(event.revision) ?? atMs;
      stretch.add(event, { revision: event.revision, atMs: dated.length === 0 ? undefined : atMs, origin });
    }
    this.since = start;
    const end: Moment = { revision, atMs: revision === snapshot.revision ? (takenAtMs ?? atMs) : atMs, origin };
    return { stretch, end, untilRevision };
  }
}

/** The key's prefix is not known, because --etcd-prefix can change it. */
function* clusterNamespace(snapshot: Snapshot) {
  for (const entry of snapshot.entries()) if (entry.key.endsWith("/namespaces/kube-system")) yield entry;
}
