// Names a restore. The name determines the new cluster's ID, so an interrupted restore resumes only under the same name, and a new
// restore must never reuse one.

import { randomBytes } from "node:crypto";
import { toMinute } from "../../certificates/fault-text";
import { hasClusterOf } from "../../control-plane/plan/restore/recorded-data";
import { findRestoreRecord, standingOf } from "../../control-plane/plan/restore/unfinished";
import { advice, quorate } from "../../core/advice";
import { kindOfId } from "../../core/consent/ids";
import { requireAccepted } from "../../core/consent/require";
import { observedViews } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/assess/views";
import { hasUsableData } from "../../etcd/plan/restore/held-data";
import type { NodeObservation } from "../../nodes/observation";
import type { RestoreRecord } from "../../nodes/restore-record";
import { pendingRestoreName } from "../../stack/pending-restore";
import { refusal } from "./refusal";
import { type RestoreSession, sessionConsents } from "./session";
import type { RestoreData } from "./source";

export interface NamedRestore {
  readonly name: string;
  readonly isResumed: boolean;
  /** Says that a restore of this source has already ended. */
  readonly alreadyDone?: string;
}

/** @throws RecoveryError "blocked" if a rollback would repeat a restore that has ended. */
export function nameRestore(
  session: RestoreSession,
  source: RestoreData,
  observations: readonly NodeObservation[],
): NamedRestore {
  const { stack, site, etcd, options } = session;
  const { lastClusterId } = site.history();
  const fresh = `${new Date().toISOString().slice(0, 10).replaceAll("-", "")}-${randomBytes(4).toString("hex")}`;
  const record = findRestoreRecord(observations);
  if (record === undefined || options.filesOnly === true || !(options.finish === true || hasSource(record, source))) {
    const pending = pendingRestoreName(stack, [site.resource, source.key, lastClusterId ?? "unrecorded"].join(", "));
    return { name: pending ?? fresh, isResumed: pending !== undefined };
  }
  const { name } = record;
  const views = observedViews(observations.map(viewOf));
  if (standingOf(record, observations) === "open") return { name, isResumed: true };
  // A survivor's data has changed since, and a restore that stopped while it prepared has changed nothing.
  if (source.kind === "survivor" || record.phase === "preparing") return { name: fresh, isResumed: false };
  const at = `at ${toMinute(record.startedAtSeconds)} UTC`;
  const isRestored = hasClusterOf(record, etcd, views);
  // The last restarts of a restore that was killed at its very end are still due.
  if (isRestored && record.phase !== "ended") return { name, isResumed: true };
  const alreadyDone = isRestored
    ? `${record.operator} has already restored this source, ${at}`
    : `${record.operator} began to restore this source ${at}, but the cluster has served without it since`;
  const summary = "restore the same source again, and discard the writes since its last restore";
  // The command or its ID may be from before the repair.
  const discards = options.rollBack === true || options.accept?.some((id) => kindOfId(id) === "discard-data");
  // guard: repeat-restore
  if (discards && views.some((view) => hasUsableData(view.etcd)))
    requireAccepted(
      sessionConsents(session, observations),
      [{ kind: "repeat-restore", where: "", facts: { name }, summary }],
      (accept) =>
        refusal("restore-not-needed", {
          message: alreadyDone,
          nextStep: advice`run ${quorate("doctor")} to see what the cluster needs; only to discard the writes since then, ${accept}`,
        }),
    );
  return { name: fresh, isResumed: false, alreadyDone };
}

function hasSource({ source }: RestoreRecord, given: RestoreData): boolean {
  return source.kind === "survivor"
    ? given.kind === "survivor" && given.node === source.node
    : given.kind === "snapshot" && given.sha256 === source.sha256;
}
