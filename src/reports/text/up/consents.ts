// Collects the consents of a whole run from its records: the accepted risks of every round and resource, and the IDs that were not used.

import { type RiskOutcome, uniqueRisks, unusedIdNotes } from "../../../core/consent/ids";
import type { AcceptedRisk } from "../../../core/consent/risk";
import type { Finding } from "../../../core/finding";
import type { RunEntry } from "../../run-record";
import type { UpRun } from "../../up-run";

type Records = Pick<UpRun, "records" | "accepted">;

/** Drops the entries before the last "began" entry. A resource that is first read and then planned records everything twice. */
export function lastPass(record: readonly RunEntry[]): readonly RunEntry[] {
  return record.slice(record.findLastIndex(({ kind }) => kind === "began"));
}

/** Returns every risk that a plan of the run has accepted. A refresh takes no risk. */
export function acceptedInRun({ records, accepted = [] }: Records): readonly AcceptedRisk[] {
  const planned = records.map(lastPass).filter(([began]) => began?.kind === "began" && began.phase !== "read");
  return uniqueRisks([...accepted, ...acceptedIn(planned.flat())]);
}

/** Returns a note for each given ID that no resource has a risk for. Returns none unless every resource was planned to the end. */
export function unusedInRun({ records, accepted = [] }: Records): readonly Finding[] {
  const passes = records.map(lastPass);
  const ends = passes.flatMap((pass) => pass.findLast((entry) => entry.kind === "ended") ?? []);
  if (ends.length < passes.length) return [];
  const given = passes.flatMap(([began]) => (began?.kind === "began" ? (began.accept ?? []) : []));
  const outcome: RiskOutcome = {
    blockers: ends.flatMap(({ blockers }) => blockers),
    deferredRisks: ends.flatMap(({ deferredRisks = [] }) => deferredRisks),
    accepted: [...accepted, ...acceptedIn(passes.flat())],
  };
  return unusedIdNotes(given, outcome);
}

function acceptedIn(entries: readonly RunEntry[]): readonly AcceptedRisk[] {
  return entries
    .filter((entry) => entry.kind === "seen" || entry.kind === "began")
    .flatMap(({ accepted = [] }) => accepted);
}
