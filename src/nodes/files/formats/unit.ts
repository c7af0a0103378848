// Parses a systemd unit or drop-in. Source: systemd.syntax(7).

import { type JsonObject, type JsonValue, mapValues } from "../../../core/json";
import { trimBlanks } from "./environment";
import { append, flagSettings, singlesOrLists, variableSetting, wordsOf } from "./flags";
import { invalid, type ParsedSettings, settings } from "./settings";

interface UnitLine {
  readonly line: string;
  /** The index of its last physical line. */
  readonly index: number;
  /** Set for a comment that old versions of systemd read differently. Its `line` is empty. */
  readonly isDoubtful?: boolean;
}

/** Returns the lines without comments, with continued lines joined. */
export function unitLines(text: string): readonly UnitLine[] {
  const lines: UnitLine[] = [];
  let continued = "";
  for (const [index, physical] of [...text.split(/\r\n?|\n/), ""].entries()) {
    if (/^[ \t]*[#;]/.test(physical)) {
      if (continued !== "" || physical.endsWith("\\")) lines.push({ line: "", index, isDoubtful: true });
    } else if (physical.replaceAll("\\\\", "").endsWith("\\")) {
      continued += `${physical.slice(0, -1)} `;
    } else {
      lines.push({ line: trimBlanks(continued + physical), index });
      continued = "";
    }
  }
  return lines;
}

export function parseUnit(text: string): ParsedSettings {
  const sections = new Map<string, Map<string, JsonValue[]>>();
  const doubts: string[] = [];
  let section: Map<string, JsonValue[]> | undefined;
  for (const { line, index, isDoubtful } of unitLines(text)) {
    if (isDoubtful === true) doubts.push("a comment in a continued line");
    const equals = line.indexOf("=");
    if (line.startsWith("[")) {
      if (!line.endsWith("]")) return invalid(`the section header at line ${index + 1} is not closed`);
      section = sections.get(line.slice(1, -1)) ?? new Map();
      sections.set(line.slice(1, -1), section);
    } else if (section !== undefined && equals > 0) {
      const key = trimBlanks(line.slice(0, equals));
      const value = trimBlanks(line.slice(equals + 1));
      append(section, key, key.startsWith("Exec") && value !== "" ? flagSettings(value) : value);
    } else if (line !== "") doubts.push(line);
  }
  return settings(mapValues(Object.fromEntries(sections), sectionSettings), doubts);
}

function sectionSettings(section: ReadonlyMap<string, readonly JsonValue[]>): JsonObject {
  const lines = section.get("Environment");
  const variables = lines && variablesOf(lines.map(String));
  return { ...singlesOrLists(section), ...(variables && { Environment: variables }) };
}

/** Returns undefined unless every word is a plain assignment. An empty line resets the variables of earlier files too. */
function variablesOf(lines: readonly string[]): JsonObject | undefined {
  const variables = new Map<string, JsonValue>();
  for (const word of lines.flatMap((line) => (line === "" ? [""] : wordsOf(line)))) {
    const [, , name, , value = ""] = /^(["']?)([A-Za-z_]\w*)=("?)([^"']*)\3\1$/.exec(word) ?? [];
    if (name === undefined) return undefined;
    variables.set(name, variableSetting(name, value));
  }
  return Object.fromEntries(variables);
}
