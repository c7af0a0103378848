// Checks the --target values of a run.

import { withNextStep } from "../core/finding-text";
import { isDefaultProvider, matchesTarget, parseUrn, stackType } from "./urn";

/** Returns the error for targets that match no URN. Otherwise a misspelled target would make the run do nothing and still succeed. */
export function unknownTargetsText(targets: readonly string[], urns: readonly string[]): string | undefined {
  const unknown = targets.filter((target) => !urns.some((urn) => matchesTarget(urn, target)));
  if (unknown.length === 0) return undefined;
  const names = urns
    .filter((urn) => !isDefaultProvider(urn) && parseUrn(urn).type !== stackType)
    .map((urn) => parseUrn(urn).name);
  return withNextStep(
    `target ${unknown.join(", ")} not found in this stack`,
    `use one of these resources: ${names.join(", ")}`,
  );
}
