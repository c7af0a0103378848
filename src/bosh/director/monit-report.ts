// Parses the output of templates/bosh/monit.hbs: monit's status for each process, whether its start program exists, and its job's expired certificates.

import { knownFields } from "../../core/known-fields";
import { decodeText, recordsOf } from "../../core/probe-output";
import { parseMonitSummary } from "../../nodes/managers/monit";
import type { MonitObservation, MonitProcess } from "../director-access";

/** Returns the processes, or an error message if monit did not report them. Never throws. */
export function parseMonitReport(stdout: string): MonitObservation {
  try {
    return readReport(stdout);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    return { kind: "unreachable", message: `monit's output is incomplete: ${why}` };
  }
}

function readReport(stdout: string): MonitObservation {
  const records = recordsOf(stdout);
  const summaryRecord = records.find(([key]) => key === "summary");
  const text = decodeText(summaryRecord?.[2]);
  const summary = parseMonitSummary(text);
  if (summaryRecord?.[1] !== "0" || summary === undefined) {
    const lastLine = text.trim().split("\n").at(-1) ?? "";
    return {
      kind: "unreachable",
      message: lastLine === "" ? "monit printed no output" : `monit reported: ${lastLine.slice(0, 200)}`,
    };
  }
  const programs = new Map(
    records.flatMap((record) => (record[0] === "monitrc" ? [...parseMonitrc(decodeText(record[1]))] : [])),
  );
  const missingPrograms = pathsOf(records, "program-missing");
  const missingDirectories = pathsOf(records, "directory-missing");
  const expired = [...pathsOf(records, "expired")].sort();
  const processes = [...summary]
    .filter(([name]) => !name.startsWith("system_"))
    .map(([name, status]): MonitProcess => {
      const { program, job = name } = programs.get(name) ?? {};
      const expiredCertificate = expired.find((path) => path.startsWith(`/var/vcap/jobs/${job}/`));
      const isMissing = program !== undefined && missingPrograms.has(program);
      const hasJobDirectory = program === undefined || !missingDirectories.has(program);
      const missingExecutable = isMissing ? program : undefined;
      return { name, status, hasJobDirectory, missingExecutable, ...knownFields({ expiredCertificate }) };
    })
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return { kind: "observed", processes };
}

/** Returns the start program and the job of each process in a monitrc. A process name may differ from its job name. */
function parseMonitrc(text: string) {
  const found = new Map<string, { readonly program: string; readonly job: string | undefined }>();
  for (const block of text.split(/^[^\S\n]*(?=check\s)/m)) {
    const name = /^check\s+process\s+"?([^\s"]+)"?/.exec(block)?.[1];
    const program = /start\s+(?:program\s*)?=?\s*["']?(\/var\/vcap\/jobs\/[^"'\s]+)/.exec(block)?.[1];
    const job = /\/bin\/bpm\s+start\s+([\w.-]+)/.exec(block)?.[1] ?? program?.split("/")[4];
    if (name !== undefined && program !== undefined) found.set(name, { program, job });
  }
  return found;
}

function pathsOf(records: readonly (readonly [key: string, ...values: string[]])[], key: string): ReadonlySet<string> {
  return new Set(records.filter((record) => record[0] === key).map((record) => decodeText(record[1])));
}
