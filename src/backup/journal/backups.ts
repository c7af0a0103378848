// Takes a backup whenever the journal needs one, and prunes the journal.

import { type BackupPolicy, defaultRetention } from "../../control-plane/backup-policy";
import { countText } from "../../core/count";
import { isRecoveryError, type RecoveryError } from "../../core/errors";
import { errorText } from "../../core/finding-text";
import { encryptionPrefixOf } from "../../objects/encryption";
import { type Chain, isBaseOf, type StreamNotice } from "../journal-format";
import type { ObjectStore } from "../object-store";
import { isComplete, type PolicyRecord } from "../policy-record";
import { listPolicyBackups } from "../repository";
import { pause } from "./follow";
import { pruneJournal } from "./prune";

const checkEveryMs = 250;
const retryMsMax = 60_000;
const pruneEveryMs = 3_600_000;

export interface BackupSettings {
  readonly store: ObjectStore;
  readonly policy: Pick<BackupPolicy, "recipients" | "keep">;
  readonly takeBackup: (signal: AbortSignal) => Promise<PolicyRecord>;
  /** A backup is taken if the newest one is older than this, because a restore reads the whole journal since then. */
  readonly backupAfterMs: number;
  /** The wall clock. The times in the journal must follow its corrections. */
  readonly nowMs: () => number;
  readonly onNotice: (notice: StreamNotice) => void;
}

/** Returns a failure that is worth a retry, and rethrows a bug. */
export function expected(error: unknown): RecoveryError {
  if (isRecoveryError(error) && error.code !== "invariant") return error;
  throw error;
}

export class JournalBackups {
  /** Encryption prefix -> when the watch first showed it. */
  private readonly prefixes = new Map<string, number>();

  constructor(
    private readonly settings: BackupSettings,
    /** Newest first. */
    private records: readonly PolicyRecord[],
    /** The current chain, and the revision after which its stored segments start. */
    public current: { readonly chain: Chain; readonly afterRevision: number } | undefined,
  ) {}

  /** The newest backup that the current chain continues. */
  get base(): PolicyRecord | undefined {
    const { current } = this;
    return current && this.records.find((record) => isBaseOf(record, current.chain, current.afterRevision));
  }

  noteValue(value: Buffer): void {
    const prefix = encryptionPrefixOf(value);
    if (prefix !== undefined && !this.prefixes.has(prefix)) this.prefixes.set(prefix, this.settings.nowMs());
  }

  async keepBackedUp(isFollowing: () => boolean, signal: AbortSignal): Promise<void> {
    let failures = 0;
    for (; !signal.aborted; await pause(Math.min(retryMsMax, checkEveryMs * 2 ** failures), signal)) {
      if (!isFollowing() || this.reason() === undefined) continue;
      await this.backUp(signal);
      failures = this.reason() === undefined ? 0 : failures + 1;
    }
  }

  /** Waits for `isReady` and for a backup of the current chain, so that a stream that is refused removes nothing. */
  async keepPruned(isReady: () => boolean, signal: AbortSignal): Promise<void> {
    const { store, policy, nowMs, onNotice } = this.settings;
    for (; !signal.aborted; await pause(pruneEveryMs, signal)) {
      while (!signal.aborted && (!isReady() || this.base === undefined)) await pause(checkEveryMs, signal);
      if (signal.aborted) return;
      try {
        const count = await pruneJournal(store, policy.keep ?? defaultRetention, nowMs(), signal, this.base);
        if (count > 0) onNotice({ kind: "pruned", message: `removed ${countText(count, "old segment")}` });
      } catch (error) {
        onNotice({ kind: "prune-failed", message: `could not remove old segments: ${errorText(expected(error))}` });
      }
    }
  }

  private reason(): string | undefined {
    const { base } = this;
    if (base === undefined) return "the journal needs one to start from";
    const takenAtMs = Date.parse(base.takenAt);
    const isNew = ([prefix, seenAtMs]: readonly [string, number]): boolean =>
      seenAtMs > takenAtMs && !base.encryption.some((use) => use.prefix === prefix);
    if ([...this.prefixes].some(isNew)) return "values are now encrypted with another key";
    return this.settings.nowMs() - takenAtMs > this.settings.backupAfterMs ? "the newest one is old" : undefined;
  }

  private async backUp(signal: AbortSignal): Promise<void> {
    const { store, takeBackup, onNotice } = this.settings;
    try {
      // A timer may have taken one.
      this.records = (await listPolicyBackups(store)).records;
      const reason = this.reason();
      if (reason === undefined) return;
      const record = await takeBackup(signal);
      this.records = [record, ...this.records];
      const lack = isComplete(record) ? "" : "; it is incomplete, and `quorate backup create` shows why";
      const message = `stored backup ${record.id} at revision ${record.revision}, because ${reason}${lack}`;
      onNotice({ kind: "backup", message });
    } catch (error) {
      const message = `could not take a backup; retrying: ${errorText(expected(error))}`;
      if (!signal.aborted) onNotice({ kind: "backup-failed", message });
    }
  }
}
