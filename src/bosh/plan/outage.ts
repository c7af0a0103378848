// Several losses with one cause that is none of theirs: a zone without hosts, or a director that no agent can reach.

import type { DiagnosedInstance, InstanceCondition } from "../condition";

/** Instances whose agents are silent for one reason. */
export interface Outage {
  /** Undefined: those of all zones. */
  readonly zone: string | undefined;
  /** Two at least. */
  readonly silent: readonly DiagnosedInstance[];
}

/**
 * Finds zones, or the whole deployment, of which nobody answers who ought to. A forgotten VM is none: the director itself has given it up, and
 * of one silent instance nobody can tell whether it is the zone. An agent that was not asked may well answer.
 */
export function findOutages(diagnoses: readonly DiagnosedInstance[]): readonly Outage[] {
  const expected = diagnoses.filter(({ condition }) => isExpectedToAnswer(condition));
  if (expected.length > 1 && expected.every(isLost)) return [{ zone: undefined, silent: expected }];
  const zones = [...new Set(expected.flatMap(({ zone }) => zone ?? []))].sort();
  return zones.flatMap((zone) => {
    const silent = expected.filter((diagnosed) => diagnosed.zone === zone);
    return silent.length > 1 && silent.every(isLost) ? [{ zone, silent }] : [];
  });
}

const isLost = ({ condition: { kind } }: DiagnosedInstance): boolean =>
  kind === "agent-unresponsive" || kind === "vm-missing";

function isExpectedToAnswer(condition: InstanceCondition): boolean {
  switch (condition.kind) {
    case "errand":
    case "stopped-on-purpose":
    case "left-stopped":
    case "ignored":
      return false;
    case "vm-missing":
      return !condition.isForgotten;
    default:
      return true;
  }
}
