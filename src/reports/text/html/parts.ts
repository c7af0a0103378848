// Helpers shared by the report builders.

import type { Detail, TextParts } from "../../../core/finding-text";
import type { Report, ReportAction, ReportTable } from "../../report";

/** Creates an action. Omitted fields are empty. */
export function actionOf(action: Partial<ReportAction>): ReportAction {
  return { title: "", what: "", why: "", command: undefined, reason: "", story: [], ...action };
}

/** Splits a next step into its instruction and the lines to paste, whose indentation matters. */
export function instructionOf(nextStep: string): Pick<ReportAction, "what" | "command"> {
  const [what = "", ...snippet] = nextStep.split("\n");
  return { what, command: snippet.length === 0 ? undefined : snippet.join("\n") };
}

/** Converts the text of a problem or a refusal to a `ReportAction`, the type of every list entry in a report. */
export function actionOfParts({ summary, code = "", details }: TextParts): ReportAction {
  const withRole = (role: Detail["role"]) => details.filter((detail) => detail.role === role);
  const textOf = (role: Detail["role"]) =>
    withRole(role)
      .flatMap(({ items }) => items)
      .join("; ");
  const story = withRole("effects").flatMap(({ label, items }) => items.map((item) => `${label}: ${item}`));
  return actionOf({ title: summary, ...instructionOf(textOf("next")), why: textOf("evidence"), reason: code, story });
}

/** Returns a section of notes, or no section if there are no lines. */
export function notesOf(title: string, lines: readonly string[]): Report["notes"] {
  return lines.length === 0 ? [] : [{ title, lines }];
}

/** Returns the table, or no table if it has no rows. */
export function tableOf(table: ReportTable): Report["tables"] {
  return table.rows.length === 0 ? [] : [table];
}
