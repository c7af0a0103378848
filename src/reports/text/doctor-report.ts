// Builds the report of a `doctor` run.

import { adviceText } from "../../core/advice";
import type { StoredFinding } from "../../core/finding";
import { findingParts, findingSentence } from "../../core/finding-text";
import type { Report } from "../report";
import type { RunResult } from "../run-result";
import { actionOf, actionOfParts, instructionOf, notesOf } from "./html/parts";

export function reportOfDoctor({
  about,
  verdict,
  service,
  nodes,
  skipped = [],
  findings,
  seconds,
  exitCode,
  next,
}: RunResult): Report {
  const faults = findings.filter(({ severity }) => severity === "fault");
  const notes = findings.filter(({ severity }) => severity === "note");
  const first = next && adviceText(next.nextStep);
  const withoutFirstStep = ({ nextStep, ...rest }: StoredFinding): StoredFinding =>
    nextStep === undefined || adviceText(nextStep) === first ? rest : { ...rest, nextStep };
  return {
    origin: "doctor",
    title: about,
    summary: service === undefined ? verdict : `${service.summary} ${verdict}`,
    isGood: exitCode === 0 && faults.length === 0 && nodes.every(({ health }) => health === "up"),
    facts: [],
    author: undefined,
    startsAt: undefined,
    seconds,
    actions: [
      ...(first === undefined ? [] : [actionOf({ title: "Do this first", ...instructionOf(first) })]),
      ...faults.map(withoutFirstStep).map(findingParts).map(actionOfParts),
    ],
    figures: [],
    tallies: [],
    lanes: [],
    events: [],
    steps: [],
    topologies: [{ caption: "Checked nodes", places: [{ name: "nodes", items: nodes }] }],
    tables: [],
    notes: notesOf("Notes", [
      ...notes.map(findingSentence),
      ...skipped.map(({ name, detail }) => `${name}: ${detail}`),
    ]),
  };
}
