// Runs the commands of a page. Each row gives one command's setup and expected result.

import { expect } from "chai";
import { note } from "./outcomes";
import { commandsOf, type PageCommand } from "./page";
import { missingLine } from "./shown-output";
import type { Answer, Terminal, TypedEnd } from "./terminal";

/** `Place` is the environment in which the commands run and faults are injected. */
export interface TypedRow<Place> {
  /** The command on the page, or a prefix of it. */
  readonly types: string;
  /** Prepares the environment. `printed` is the latest output that contained a run ID or a demo directory. */
  readonly before?: (place: Place, printed: string) => unknown;
  /** Maps the command's placeholders, such as a URL or a time, to the reader's own values. */
  readonly fills?: (place: Place) => Readonly<Record<string, string>> | Promise<Readonly<Record<string, string>>>;
  /** Default: 0. */
  readonly exitCode?: number;
  /** Output that the page promises in prose. Output blocks on the page are compared separately. */
  readonly shows?: RegExp;
  readonly answers?: readonly Answer[];
  /** Runs the command elsewhere, such as on a node. Default: the reader's terminal. */
  readonly at?: (place: Place) => Pick<Terminal, "type">;
  /** Skips the comparison with the page's output blocks, because details differ in this environment. */
  readonly hasOtherDetails?: boolean;
}

/** Example values on a page (run IDs, demo directories) that are replaced with the latest value from the real output. */
const exampleValues = [/\b\d{8}T\d{6}Z\b/g, /quorate-demo-\w+/g];

/** Runs the rows' commands in the page's order. @throws AssertionError for the first command that does not behave as documented. */
export async function typePage<Place extends { readonly terminal: Terminal }>(
  page: string,
  rows: readonly TypedRow<Place>[],
  place: Place,
): Promise<void> {
  let printed = "";
  const own = new Map<RegExp, string>();
  for (const [command, row] of pair(commandsOf(page), rows)) {
    await row.before?.(place, printed);
    const values = [...own, ...Object.entries((await row.fills?.(place)) ?? {})];
    const typed = values.reduce((text, [name, value]) => text.replaceAll(name, value), command.text);
    const end = await (row.at?.(place) ?? place.terminal).type(typed, row.answers);
    for (const name of exampleValues) {
      const [value] = end.output.match(name) ?? [];
      if (value === undefined) continue;
      own.set(name, value);
      printed = end.output;
    }
    const fault = faultOf(command, row, end);
    note({ page, command: command.text, outcome: fault ?? `exited with ${end.exitCode}` });
    expect(fault, `$ ${typed}\n${end.output}`).to.equal(undefined);
  }
}

/** Pairs each row with its command on the page. Commands without a row are skipped. */
function pair<Place>(commands: readonly PageCommand[], rows: readonly TypedRow<Place>[]) {
  let at = 0;
  return rows.map((row) => {
    const found = commands.findIndex(({ text }, index) => index >= at && text.startsWith(row.types));
    const command = commands[found];
    if (command === undefined) return expect.fail(`command not found on the page, or out of order: ${row.types}`);
    at = found + 1;
    return [command, row] as const;
  });
}

function faultOf<Place>(
  { prints }: PageCommand,
  row: TypedRow<Place>,
  { exitCode, output }: TypedEnd,
): string | undefined {
  const wanted = row.exitCode ?? 0;
  if (exitCode !== wanted) return `exited with ${exitCode}, expected ${wanted}`;
  if (row.shows !== undefined && !row.shows.test(output)) return `output does not match ${row.shows}`;
  const missing = (row.hasOtherDetails === true ? [] : prints).flatMap((text) => missingLine(text, output) ?? []);
  return missing.length === 0 ? undefined : `output is missing: ${missing.join(" | ")}`;
}
