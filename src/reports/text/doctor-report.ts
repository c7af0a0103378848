// What `doctor` has found, as a report.

import type { Report } from "../report";
import type { RunResult } from "../run-result";
import { actionOf, notesOf } from "./report-parts";

export function reportOfDoctor({
  about,
  verdict,
  nodes,
  skipped = [],
  findings,
  seconds,
  exitCode,
}: RunResult): Report {
  const faults = findings.filter(({ severity }) => severity === "fault");
  const notes = findings.filter(({ severity }) => severity === "note");
  return {
    origin: "doctor",
    title: about,
    summary: verdict,
    isGood: exitCode === 0 && faults.length === 0 && nodes.every(({ health }) => health === "up"),
    facts: [],
    author: undefined,
    startsAt: undefined,
    seconds,
    actions: faults.map(({ where, cause, code = "", evidence, explains = [], nextStep = "" }) =>
      actionOf({
        title: `${where}: ${cause}`,
        what: nextStep,
        why: evidence ?? "",
        reason: code,
        story: explains.map((one) => `so that ${one}`),
      }),
    ),
    figures: [],
    tallies: [],
    lanes: [],
    events: [],
    steps: [],
    topologies: [{ caption: "What was looked at", places: [{ name: "nodes", items: nodes }] }],
    tables: [],
    notes: notesOf("Worth knowing", [
      ...notes.map(
        ({ where, cause, evidence }) => `${where}: ${cause}${evidence === undefined ? "" : `: ${evidence}`}`,
      ),
      ...skipped.map(({ name, detail }) => `${name}: ${detail}`),
    ]),
  };
}
