// Decides when the members' data hashes are needed. Hashing reads a member's whole store, so an observation may leave the hash out.

import { advice, quorate } from "../../../core/advice";
import { observedViews } from "../../assessment";
import type { EtcdBlocker } from "../../etcd-plan";
import { answered, type EtcdObservation } from "../../observation";
import type { Planning } from "../../planning";
import { blocker } from "../plan-part";

/** Checks whether a member could have reported its hash, but was not asked. A learner never reports one. */
export function isHashSkipped({ status, hash }: EtcdObservation): boolean {
  return hash.kind === "not-requested" && answered(status)?.isLearner === false;
}

/**
 * Checks whether a member's state cannot be judged without hashes. They confirm or refute a CORRUPT alarm, lift a quarantine (the mark
 * on bad data), and show how far a full database has been compacted.
 */
export function dependsOnHashes({ status, alarms, data }: EtcdObservation): boolean {
  return status.kind === "seen" && (data.isQuarantined || (answered(alarms) ?? []).length > 0);
}

/** Returns a blocker if the plan depends on hashes that were not requested. Without them, an alarm could blame the wrong member. */
export function missingHashes({ input }: Planning): EtcdBlocker | undefined {
  const views = observedViews(input.views);
  const skipped = views.find(({ etcd }) => isHashSkipped(etcd));
  if (skipped === undefined || !views.some(({ etcd }) => dependsOnHashes(etcd))) return undefined;
  const what = `cannot plan the repair: it depends on the members' data hashes, and the hash of ${skipped.node} was not requested`;
  return blocker("etcd-unknown", skipped.node, what, advice`run ${quorate("preview")}, which reads the hashes`);
}
