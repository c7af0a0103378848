// Chooses between the two ways to give a consent that a refusal offers: a key or flag, or the IDs of its risks.

import type { NextAction } from "../../core/next-action";
import type { Episode } from "./script";

const consentKeys: readonly string[] = [
  "acceptAuthorities",
  "acceptCluster",
  "acceptRevision",
  "allowRollback",
  "otherCluster",
  "repairSeveral",
  "unverified",
];

export function isConsent(action: NextAction): boolean {
  if (action.kind === "restore")
    return action.source.kind === "same" && (action.rollBack === true || action.otherCluster === true);
  if (action.kind !== "edit-declaration") return action.kind === "accept";
  return action.edits.every(({ path }) => path.some((key) => consentKeys.includes(key)));
}

/** Returns the actions without the way to consent that the operator does not use, if both are offered. */
export function inStyle(actions: readonly NextAction[], style: Episode["consents"]): readonly NextAction[] {
  const own = actions.filter((action) => isConsent(action) && (action.kind === "accept") === (style === "ids"));
  return own.length === 0 ? actions : actions.flatMap((action) => (isConsent(action) ? own : action));
}
