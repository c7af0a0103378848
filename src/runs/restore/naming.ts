// Names a restore. It takes the name from the nodes' record or from the local record, and otherwise generates one.

import { randomBytes } from "node:crypto";
import { nameFromRecord } from "../../control-plane/plan/restore/command";
import { knownFields } from "../../core/known-fields";
import type { NodeObservation } from "../../nodes/observation";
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
  const { stack, site } = session;
  const naming = nameFromRecord(
    { ...session, history: site.history() },
    source,
    observations,
    sessionConsents(session, observations),
  );
  if (naming.kind === "refused") throw Object.assign(refusal(naming.reason, naming), { risks: naming.risks });
  if (naming.kind === "resumed") return { name: naming.name, isResumed: true };
  const fresh = `${new Date().toISOString().slice(0, 10).replaceAll("-", "")}-${randomBytes(4).toString("hex")}`;
  if (naming.kind === "new")
    return { name: fresh, isResumed: false, ...knownFields({ alreadyDone: naming.alreadyDone }) };
  const key = [site.resource, source.key, site.history().lastClusterId ?? "unrecorded"].join(", ");
  const pending = pendingRestoreName(stack, key);
  return { name: pending ?? fresh, isResumed: pending !== undefined };
}
