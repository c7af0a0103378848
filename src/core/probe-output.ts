// Splits the output of a probe (the script that reads a node's state) into sections, one for each check. A section is valid if it has
// both its begin and end markers, its length matches the one in the end marker (unless that is "any"), and its check was not killed. Any other section is
// reported as lost, with the reason.

import { withoutKeys } from "./key-text";

export type ProbeSection =
  | {
      readonly kind: "ended";
      /** Latin-1: one character for each byte. Values in it are encoded: see `decodeBytes`. */
      readonly stdout: string;
      readonly stderr: string;
      readonly exitCode: number;
      /** Set if a command in the section timed out. */
      readonly isTimedOut?: true;
      /** Set if journalctl timed out. The output is valid, but may lack log lines. */
      readonly lacksJournal?: true;
    }
  | {
      readonly kind: "lost";
      readonly reason: string;
      readonly isTimedOut?: true;
      /** Set if the section stopped early, because its timeout is too short for a database of this size. */
      readonly databaseBytes?: number;
    };

const timedOutSection = { kind: "lost", reason: "it timed out", isTimedOut: true } as const;

/** The line that templates/core/parts/timeout.hbs prints to standard error when a command times out. Never shown to the operator. */
export const timeoutMarker = "@quorate-timeout";

/** The line that the same template prints instead if the command is journalctl. */
export const journalTimeoutMarker = "@quorate-journal-timeout";

/** timeout(1) stops a section with SIGKILL, which also kills timeout itself: 128 + 9. */
const killedExitCode = 137;

/** A probe's sections by name. Sections that never started are absent. */
export type ProbeSections = ReadonlyMap<string, ProbeSection>;

/** Splits the output of a probe in one pass. `boundary` is the random string at the start of its marker lines. Never throws. */
export function splitSections(output: string, boundary: string): ProbeSections {
  // The probe never prints carriage returns, so any that appear were added in transit.
  const text = output.replaceAll("\r\n", "\n");
  const marks = findMarks(text, `@${boundary} `);
  const sections = new Map<string, ProbeSection>();
  marks.forEach(({ label, end }, index) => {
    const name = /^begin (\S+)$/.exec(label)?.[1];
    if (name === undefined || sections.has(name)) return;
    const middle = marks.findIndex((mark, at) => at > index && mark.label === `stderr ${name}`);
    const last = marks.find((mark, at) => middle >= 0 && at > middle && mark.label.startsWith(`end ${name} `));
    sections.set(name, cutBetween(text, end, marks[middle], last));
  });
  return sections;
}

function cutBetween(text: string, from: number, middle: Mark | undefined, last: Mark | undefined): ProbeSection {
  const [, code, length] = /^end \S+ (\d+) (\d+|any)$/.exec(last?.label ?? "") ?? [];
  if (middle === undefined || last === undefined || length === undefined) return lost("the probe output was truncated");
  const stdout = text.slice(from, Math.max(from, middle.start - 1));
  const stderr = text.slice(middle.end, Math.max(middle.end, last.start - 1));
  if (Number(code) === killedExitCode) return timedOutSection;
  // See templates/etcd/parts/database-time.hbs.
  const [, databaseBytes] = /^@quorate-database-bytes (\d{1,15})$/m.exec(stderr) ?? [];
  if (databaseBytes !== undefined) return { ...timedOutSection, databaseBytes: Number(databaseBytes) };
  if (length !== "any" && stdout.length !== Number(length))
    return lost(`the probe sent ${length} bytes but ${stdout.length} were received`);
  return {
    kind: "ended",
    stdout,
    stderr: stderr.replace(new RegExp(`(${timeoutMarker}|${journalTimeoutMarker})\\n?`, "g"), ""),
    exitCode: Number(code),
    ...(stderr.includes(timeoutMarker) && { isTimedOut: true }),
    ...(stderr.includes(journalTimeoutMarker) && { lacksJournal: true }),
  };
}

/** Checks whether the section, or a command in it, timed out. */
export function hasTimedOut(section: ProbeSection): boolean {
  return section.isTimedOut === true;
}

/** Discards each section in which a command timed out, because its missing output would be mistaken for "not found". */
export function requireComplete(sections: ProbeSections, exceptions: readonly string[] = []): ProbeSections {
  const incomplete = [...sections].filter(([name, section]) => hasTimedOut(section) && !exceptions.includes(name));
  return new Map([...sections, ...incomplete.map(([name]) => [name, timedOutSection] as const)]);
}

/** Returns the named section if it exited with code 0, otherwise a lost section. */
export function successfulSection(sections: ProbeSections, name: string): ProbeSection {
  const section = finishedSection(sections, name);
  if (section.kind === "lost" || section.exitCode === 0) return section;
  return lost(section.stderr.trim() === "" ? `the check exited with code ${section.exitCode}` : tail(section.stderr));
}

/** Returns the named section with any exit code. For sections whose exit code is part of the result. */
export function finishedSection(sections: ProbeSections, name: string): ProbeSection {
  return sections.get(name) ?? lost("the section is missing from the probe output");
}

/** One line of a section, split into a key and its values. */
export type ProbeRecord = readonly [key: string, ...values: string[]];

export function recordsOf(stdout: string): readonly ProbeRecord[] {
  return stdout
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => {
      const [key, ...values] = line.split(" ");
      return [key ?? "", ...values];
    });
}

export function valuesOf(records: readonly ProbeRecord[], key: string): readonly (readonly string[])[] {
  return records.filter(([name]) => name === key).map(([, ...values]) => values);
}

/** A value that templates/nodes/parts/record.hbs printed as plain text, with ~ for a space and ^ for a newline. */
const plainValue = /^%[A-Za-z0-9/._:@,+=~^-]+$/;

/** Decodes a base64 or plain-text value into bytes. @throws Error if it is missing or invalid. */
export function decodeBytes(value: string | undefined): Buffer {
  if (value !== undefined && plainValue.test(value))
    return Buffer.from(value.slice(1).replaceAll("~", " ").replaceAll("^", "\n"));
  if (value === undefined || !/^[A-Za-z0-9+/]*={0,2}$/.test(value)) throw new Error("a value is not valid base64");
  return Buffer.from(value, "base64");
}

/** Decodes a value as UTF-8; invalid bytes become U+FFFD. @throws Error if it is missing or invalid. */
export function decodeText(value: string | undefined): string {
  return decodeBytes(value).toString("utf8");
}

/** A marker line that the probe prints to delimit its output. */
interface Mark {
  readonly start: number;
  /** Where the next line starts. */
  readonly end: number;
  /** The text after the boundary. */
  readonly label: string;
}

/** Finds the complete lines that start with `prefix`. */
function findMarks(text: string, prefix: string): readonly Mark[] {
  const marks: Mark[] = [];
  for (let start = text.indexOf(prefix); start >= 0; start = text.indexOf(prefix, start + 1)) {
    const stop = text.indexOf("\n", start);
    if (stop < 0) break;
    if (start > 0 && text[start - 1] !== "\n") continue;
    marks.push({ start, end: stop + 1, label: text.slice(start + prefix.length, stop) });
  }
  return marks;
}

function lost(reason: string): ProbeSection {
  return { kind: "lost", reason };
}

function tail(text: string): string {
  return withoutKeys(Buffer.from(text, "latin1").toString("utf8")).trim().slice(-500);
}
