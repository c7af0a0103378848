// Names a restore. The name determines the new cluster's ID, so an interrupted restore resumes only under the same name, and a new
// restore must never reuse one.

import { randomBytes } from "node:crypto";
import { toMinute } from "../../certificates/fault-text";
import { hasClusterOf } from "../../control-plane/plan/restore/recorded-data";
import { findRestoreRecord } from "../../control-plane/plan/restore/unfinished";
import { advice } from "../../core/advice";
import { requireAccepted } from "../../core/consent/require";
import { observedViews } from "../../etcd/assessment";
import { viewOf } from "../../etcd/plan/assess/views";
import type { NodeObservation } from "../../nodes/observation";
import type { RestoreRecord } from "../../nodes/restore-record";
import { pendingRestoreName } from "../../stack/pending-restore";
import { type ConsentOptions, sourceConsents } from "../backup/source";
import { refusal } from "./refusal";
import type { RestoreSession } from "./session";
import type { RestoreData } from "./source";

export interface NamedRestore {
  readonly name: string;
  readonly isResumed: boolean;
  /** Says that the cluster already comes from this source. */
  readonly alreadyDone?: string;
}

/** @throws RecoveryError "blocked" if a rollback would repeat the restore that the serving cluster comes from. */
export function nameRestore(
  { stack, site, etcd, options }: RestoreSession & { readonly options: ConsentOptions },
  source: RestoreData,
  observations: readonly NodeObservation[],
): NamedRestore {
  const { lastClusterId } = site.history();
  const fresh = `${new Date().toISOString().slice(0, 10).replaceAll("-", "")}-${randomBytes(4).toString("hex")}`;
  const record = findRestoreRecord(observations);
  if (record === undefined || options.filesOnly === true || !(options.finish === true || hasSource(record, source))) {
    const pending = pendingRestoreName(stack, [site.resource, source.key, lastClusterId ?? "unrecorded"].join(", "));
    return { name: pending ?? fresh, isResumed: pending !== undefined };
  }
  const { name } = record;
  const views = observedViews(observations.map(viewOf));
  if (record.phase !== "ended") return { name, isResumed: true };
  // A survivor's data has changed since.
  if (!hasClusterOf(record, etcd, views) || source.kind === "survivor") return { name: fresh, isResumed: false };
  const alreadyDone = `${record.operator} has already restored this source, at ${toMinute(record.startedAtSeconds)} UTC`;
  const summary = "restore the same source again, and discard the writes since its last restore";
  // guard: repeat-restore
  if (options.rollBack === true && views.some((view) => view.etcd.read.kind === "seen"))
    requireAccepted(
      sourceConsents(options),
      [{ kind: "repeat-restore", where: "", facts: { name }, summary }],
      (accept) =>
        refusal("restore-not-needed", {
          message: `${alreadyDone}, and that cluster is serving`,
          nextStep: advice`nothing is left to do; only to discard the writes since then, ${accept}`,
        }),
    );
  return { name: fresh, isResumed: false, alreadyDone };
}

function hasSource({ source }: RestoreRecord, given: RestoreData): boolean {
  return source.kind === "survivor"
    ? given.kind === "survivor" && given.node === source.node
    : given.kind === "snapshot" && given.sha256 === source.sha256;
}
